package provenance

import (
	"bytes"
	"context"
	"slices"
	"strings"

	"github.com/signet-kms/signet/audit"
	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/audit/checkpoint"
	"github.com/signet-kms/signet/kms/state/auditstate"
)

const maxDoubts = 10 // of one kind, from one node

// Operations of the records at a start and at a clean stop.
const (
	opOpen = "audit/open"
	opStop = "node/stop"
)

// verify reads every record of the window, and notes the token's issuance and all that could hide it.
func (r *reading) verify(ctx context.Context) error {
	w, incarnation := *r.q.Window, r.node.Store.Identity().Incarnation
	trees := slices.DeleteFunc(r.view.Trees.OfNode(r.self), func(t *auditstate.Tree) bool { return t.Incarnation != incarnation })
	for i, t := range trees {
		if t.Previous != "" && t.Began > w.To || t.Ended && trees[i+1].Began < w.From {
			continue
		}
		from, to, open := w.seqs(t)
		if open && t.Ended {
			r.doubt(wire.JWTDoubtUncovered, to+1, max(to+1, trees[i+1].First-1), "its hash tree ended, and the records until the next one are lost or in none")
		}
		if from < t.First {
			r.doubt(wire.JWTDoubtPruned, from, t.First-1, "gone before the log's hash tree began")
			from = t.First
		}
		if from <= to {
			r.of.Add(to - from + 1)
			if err := r.verifyTree(ctx, t, wire.AuditSeqs{From: from, To: to}); err != nil {
				return err
			}
		}
	}
	return nil
}

func (r *reading) doubt(kind string, from, to uint64, message string) {
	d, same := doubtAt(kind, r.self, from, to, message), 0
	for _, other := range r.answer.Doubts {
		if other.Message == d.Message {
			return
		} else if other.Kind == kind {
			same++
		}
	}
	if same < maxDoubts {
		r.answer.Doubts = append(r.answer.Doubts, d)
	}
}

func (r *reading) verifyTree(ctx context.Context, t *auditstate.Tree, seqs wire.AuditSeqs) error {
	within := func(kind string, s wire.AuditSeqs, message string) bool {
		from, to := max(s.From, seqs.From), min(s.To, seqs.To)
		if from <= to {
			r.doubt(kind, from, to, message)
		}
		return from <= to
	}
	contradicted := false
	contradict := func(kind string, s wire.AuditSeqs) {
		contradicted = within(wire.JWTDoubtContradicted, s, "the log contradicts its checkpoint ("+kind+"); run 'signet audit verify'") || contradicted
	}
	for _, f := range t.Findings { // a cut or a fork leaves no trace in the files
		contradict(f.Problem.Kind, wire.AuditSeqs(f.Problem.Seqs))
	}
	if contradicted {
		return nil
	}
	if !slices.Contains(r.trees, t) { // today's files have other records under these seqs
		within(wire.JWTDoubtUncovered, seqs, "their audit directory was moved away or emptied")
		return nil
	}
	if within(wire.JWTDoubtUncovered, wire.AuditSeqs{From: checkpoint.InPlace(t).Last() + 1, To: t.Last()}, "the log was cut, and no checkpoint that is left covers them") {
		return nil
	}
	lines := &lineReader{seqs: seqs, next: seqs.From, note: r.note}
	for _, hash := range r.q.Hashes {
		lines.hashes = append(lines.hashes, []byte(strings.TrimPrefix(hash, audit.HashPrefix)))
	}
	before := r.read.Load()
	check, err := r.checkpoints.Check(ctx, t, checkpoint.Options{From: seqs.From, To: seqs.To, Paced: true, Visit: func(seq uint64, line []byte) {
		lines.visit(seq, line)
		r.read.Store(before + lines.next - seqs.From)
	}})
	if check == nil {
		return err
	}
	for _, p := range check.Problems {
		contradict(p.Kind, p.AuditSeqs)
	}
	if check.Seqs.From > seqs.From {
		lines.next = seqs.From // lines that were read before pruning overtook the comparison may be unproven
	}
	if lines.next <= seqs.To && !contradicted {
		r.doubt(wire.JWTDoubtPruned, lines.next, min(max(lines.next, check.Seqs.From-1), seqs.To), "pruned")
	}
	for _, s := range check.Unhashed {
		within(wire.JWTDoubtUncovered, s, "lost before they were hashed")
	}
	for _, s := range t.ReadBack {
		within(wire.JWTDoubtReadBack, wire.AuditSeqs(s), fromDisk)
	}
	if adopted := (wire.AuditSeqs{From: t.First, To: t.Adopted}); r.q.Window.From <= treesBegan(r.view) {
		within(wire.JWTDoubtAdopted, adopted, "older than the log's hash tree, which cannot show that they are complete")
	} else { // the node was restarted before it joined
		within(wire.JWTDoubtReadBack, adopted, fromDisk)
	}
	return r.checkStops(ctx, lines.crashes)
}

const fromDisk = "hashed from disk after a restart, so a change while the node was down would not show"

// checkStops notes each unclean stop. It prevents "never issued" unless the process synced every record.
func (r *reading) checkStops(ctx context.Context, crashes []crash) error {
	for _, c := range crashes {
		if c.durability == "" {
			var err error
			if c.durability, err = r.durabilityBefore(ctx, c.seq); err != nil {
				return err
			}
		}
		switch audit.Durability(c.durability) {
		case audit.DurabilitySync:
			r.doubt(wire.JWTDoubtReadBack, c.seq, c.seq, "it started after an unclean stop, so records that were cut off while it was down would not show")
		case "":
			r.doubt(wire.JWTDoubtUncleanStop, c.seq, c.seq, "it started after an unclean stop, and no record shows whether it had synced the last ones")
		default:
			r.doubt(wire.JWTDoubtUncleanStop, c.seq, c.seq, "it started after an unclean stop with durability os, which may have lost the last records")
		}
	}
	return nil
}

// durabilityBefore returns the durability of the process that wrote the record before seq, or "".
func (r *reading) durabilityBefore(ctx context.Context, seq uint64) (durability string, err error) {
	var start leaf
	err = r.node.Audit.Scan(ctx, audit.Scan{
		Seqs: audit.Span{From: 1, To: seq - 1}, Backward: true, Terms: [][]audit.Term{{{Field: "operation", Value: opOpen}}}, HeadStart: headStart,
		Visit: func(batch []audit.Entry) bool {
			if e := &batch[0]; e.Hole == nil && e.Record.Operation == opOpen {
				start, durability = leafOf(e), strings.Clone(e.Record.Fields["durability"])
			}
			return batch[0].Hole == nil && start.seq == 0
		},
	})
	if err != nil || start.seq == 0 {
		return "", err
	}
	if proof, err := r.prove(ctx, start); err != nil || proof == wire.JWTProofFailed {
		return "", err
	}
	return durability, nil
}

// crash is a start that follows no clean stop.
type crash struct {
	seq        uint64
	durability string // of the process before; "" if that started before the window
}

// lineReader follows the raw lines of a comparison, which may pass over them several times.
type lineReader struct {
	seqs   wire.AuditSeqs
	hashes [][]byte
	note   func([]audit.Entry) // gets the records that may be of the issuance

	// Of the latest pass.
	next       uint64 // first seq that has not come in its turn
	stopped    bool
	durability string
	crashes    []crash
}

func (l *lineReader) visit(seq uint64, line []byte) {
	if !l.seqs.Has(seq) {
		return
	}
	if seq == l.seqs.From {
		l.next, l.stopped, l.durability, l.crashes = seq, seq == 1, "", nil
	}
	if seq == l.next {
		l.next++
	}
	// The encoding is canonical, so these find every such record. The parser sorts out the others.
	has := func(text []byte) bool { return bytes.Contains(line, text) }
	switch {
	case has([]byte(`"operation":"jwt/`)) && has([]byte(`"output":"`)) && slices.ContainsFunc(l.hashes, has):
		if record, err := audit.ParseLine(line); err == nil {
			l.note([]audit.Entry{{Line: line, Record: record}})
		}
	case has([]byte(`"type":"` + audit.TypeNode + `"`)):
		switch record, _ := audit.ParseLine(line); record.Operation {
		case opStop:
			l.stopped = true
		case opOpen:
			room := maxDoubts
			if l.durability != string(audit.DurabilitySync) { // harmless ones must not push it out
				room *= 2
			}
			if !l.stopped && len(l.crashes) < room {
				l.crashes = append(l.crashes, crash{seq, l.durability})
			}
			l.stopped, l.durability = false, strings.Clone(record.Fields["durability"])
		}
	}
}
