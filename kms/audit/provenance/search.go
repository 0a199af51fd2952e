package provenance

import (
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"golang.org/x/mod/sumdb/tlog"

	"github.com/signet-kms/signet/audit"
	"github.com/signet-kms/signet/audit/merkle"
	"github.com/signet-kms/signet/audit/operation"
	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/audit/checkpoint"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/replica"
	"github.com/signet-kms/signet/kms/internal/translate"
	"github.com/signet-kms/signet/kms/state/auditstate"
)

const (
	maxPerKind = 25          // events that one node returns
	headStart  = time.Second // a search runs this long before it yields to requests
)

// found is an event with what its record says besides.
type found struct {
	wire.JWTEvent
	JTI string `json:"jti"`

	lines []leaf // the record, and for a chunk the request that names its caller
}

// leaf is the hash of a line as it was read.
type leaf struct {
	seq  uint64
	hash tlog.Hash
}

func leafOf(e *audit.Entry) leaf { return leaf{e.Record.Seq, tlog.RecordHash(e.Line)} }

// reading is one node's work on one question.
type reading struct {
	*Service
	*job
	q     *question
	self  string
	jtis  []string           // the question's jti as records may spell it; empty if it has none
	view  *replica.View      // includes a checkpoint from after the question, if there are trees
	trees []*auditstate.Tree // those of this audit directory, oldest first

	events   map[string][]found // kind → its newest events
	repaired bool               // the tiles were rebuilt once
}

// run does a job.
func (s *Service) run(ctx context.Context, q *question, j *job) error {
	record := q.Asker.record("audit/question")
	record.Fields = map[string]string{"asked_by": q.Asker.Node, "mode": "jwt/status " + q.pass()}
	if err := s.node.Audit.Append(record); err != nil { // late records are written before it
		return translate.Error(err)
	}
	for {
		t, err := s.checkpoints.Checkpoint(ctx)
		if errors.Is(err, errs.ClusterLevel) && q.Window == nil || err == nil && t.Last() >= record.Seq {
			break
		} else if err != nil {
			return err
		}
	}
	r := &reading{Service: s, job: j, q: q, self: s.node.Store.Identity().NodeID, view: s.node.Replica.View(), events: map[string][]found{}}
	if r.view == nil {
		return errs.Sealed
	}
	r.trees = s.checkpoints.Local(r.view)
	if q.JTI != "" {
		hider := s.node.Audit.URLHider()
		if !hider.HasKey() {
			return errs.Sealed
		}
		r.jtis = slices.Compact([]string{q.JTI, hider.Hide("jti", q.JTI)})
	}

	read := r.verify
	if q.Window == nil {
		read = func(ctx context.Context) error { return r.search(ctx, record.Seq) }
	}
	if err := read(ctx); err != nil {
		return err
	}
	for _, events := range r.events {
		for _, f := range events {
			var err error
			if f.Proof, err = r.prove(ctx, f.lines...); err != nil {
				return err
			}
			j.answer.Found = append(j.answer.Found, f)
		}
	}
	slices.SortFunc(j.answer.Found, func(a, b found) int { return int(a.Seq) - int(b.Seq) })
	return nil
}

// search finds the token's records up to seq last by the index.
func (r *reading) search(ctx context.Context, last uint64) error {
	var terms []audit.Term
	for _, value := range slices.Concat(r.jtis, r.q.Hashes) {
		if value != "" {
			terms = append(terms, audit.Term{Value: value})
		}
	}
	r.of.Store(last)
	defer r.read.Store(last)
	return r.node.Audit.Scan(ctx, audit.Scan{
		Seqs: audit.Span{From: 1, To: last}, Terms: [][]audit.Term{terms}, HeadStart: headStart,
		Visit:  func(batch []audit.Entry) bool { r.note(batch); return true },
		Passed: func(seq uint64, _ time.Time) { r.read.Store(seq) },
	})
}

// note keeps the events in a record and its chunks.
func (r *reading) note(batch []audit.Entry) {
	request := &batch[0].Record.Record
	if batch[0].Hole != nil || !strings.HasPrefix(request.Operation, "jwt/") || request.Type == audit.TypeIntent {
		return
	}
	for i := range batch {
		record := &batch[i].Record
		own := audit.ItemHash{Input: record.Input, Output: record.Output, JTI: record.JTI, Code: record.Fields["reason"]}
		for _, item := range append([]audit.ItemHash{own}, record.Hashes...) {
			f, ok := r.q.eventOf(request, &item, r.jtis)
			if !ok {
				continue
			}
			f.Node, f.Seq, f.lines = r.self, record.Seq, []leaf{leafOf(&batch[0]), leafOf(&batch[i])}
			class := f.Kind
			if f.OtherToken { // a copy of the jti must not push out the token's own events
				class += " other"
			}
			if r.events[class] = append(r.events[class], f); len(r.events[class]) > maxPerKind {
				r.events[class] = slices.Delete(r.events[class], 0, 1)
				r.answer.Omitted++
			}
		}
	}
}

// eventOf describes what a request did with the token, if the item is about it.
func (q *question) eventOf(r *audit.Record, item *audit.ItemHash, jtis []string) (f found, ok bool) {
	same := slices.Contains(q.Hashes, item.Input) || slices.Contains(q.Hashes, item.Output)
	if !same && (!slices.Contains(jtis, item.JTI) || r.Issuer != q.Issuer) {
		return f, false
	}
	if f.Kind, f.Reason = kindOf(r, item); f.Kind == "" {
		return f, false
	}
	// The clones keep the buffer of the scan out of the job.
	c := strings.Clone
	f.OtherToken = !same && len(q.Hashes) > 0 && item.Input+item.Output != ""
	f.Time, f.JTI, f.Reason, f.Operation, f.RequestID, f.Profile = r.Time, c(item.JTI), c(f.Reason), c(r.Operation), c(r.RequestID), c(r.Profile)
	f.DisplayName, f.Accessor, f.Application, f.Remote = c(r.DisplayName), c(r.Accessor), c(r.Application), c(r.Remote)
	return f, true
}

// kindOf returns the kind of an event, or "" for a record that is none. Among the records of jwt/,
// only that of a new token has both a jti and an output.
func kindOf(r *audit.Record, item *audit.ItemHash) (kind, reason string) {
	issued := item.Output != "" && item.JTI != ""
	op, _ := operation.Named(r.Operation)
	switch {
	case !issued && (op.JWT == "" || op.JWT == operation.Issued):
		return "", ""
	case r.Outcome == audit.OutcomeWithheld:
		return wire.JWTEventWithheld, r.Code
	case issued:
		return wire.JWTEventIssued, ""
	case item.Code != "":
		return wire.JWTEventRefused, item.Code
	case r.Code != "":
		return wire.JWTEventRefused, r.Code
	}
	return string(op.JWT), ""
}

// prove returns how lines stand to the tree: the weakest wire.JWTProof of them all.
func (r *reading) prove(ctx context.Context, lines ...leaf) (string, error) {
	order := []string{wire.JWTProofTree, wire.JWTProofReadBack, wire.JWTProofAdopted, wire.JWTProofNone, wire.JWTProofFailed}
	weakest := 0
	for _, l := range slices.Compact(lines) {
		proof, err := r.proveLine(ctx, l)
		if err != nil {
			return "", err
		}
		weakest = max(weakest, slices.Index(order, proof))
	}
	return order[weakest], nil
}

func (r *reading) proveLine(ctx context.Context, l leaf) (string, error) {
	proof := wire.JWTProofNone
	for _, t := range r.trees { // two may have the same seqs
		if t = checkpoint.InPlace(t); l.seq < t.First || l.seq > t.Last() {
			continue
		}
		hash, err := r.leafAt(ctx, t, l.seq)
		switch {
		case err != nil && !errors.Is(err, merkle.ErrTiles):
			return "", err
		case err != nil && l.seq <= r.checkpoints.Pruned(): // the tile was pruned after the record was read
			return wire.JWTProofNone, nil
		case err != nil || hash != l.hash:
			proof = wire.JWTProofFailed
		case l.seq <= t.Adopted:
			return wire.JWTProofAdopted, nil
		case isReadBack(t, l.seq):
			return wire.JWTProofReadBack, nil
		case l.seq <= t.Pruned: // the tree forgets which pruned records were read back, and this one may have been put back
			return wire.JWTProofNone, nil
		default:
			return wire.JWTProofTree, nil
		}
	}
	return proof, nil
}

// leafAt returns the leaf that the head of t has for a seq. The tiles are a cache, so it has them rebuilt if need be.
func (r *reading) leafAt(ctx context.Context, t *auditstate.Tree, seq uint64) (tlog.Hash, error) {
	for {
		_, hash, err := r.node.Audit.Tree(t.ID).ProveRecord(t.Head.Tree(), int64(seq-t.First))
		if !errors.Is(err, merkle.ErrTiles) || r.repaired || t.Ended || seq <= r.checkpoints.Pruned() {
			return hash, err
		}
		r.repaired = true
		if c, err := r.checkpoints.Check(ctx, t, checkpoint.Options{Paced: true}); c == nil {
			return hash, err
		}
	}
}
