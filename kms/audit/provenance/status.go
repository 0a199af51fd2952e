package provenance

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/signet-kms/signet/audit"
	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/gate"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/internal/random"
	"github.com/signet-kms/signet/kms/internal/replica"
	"github.com/signet-kms/signet/kms/internal/translate"
	"github.com/signet-kms/signet/kms/jwt"
	"github.com/signet-kms/signet/kms/state/feature"
	"github.com/signet-kms/signet/kms/state/keystate"
	"github.com/signet-kms/signet/raftstore"
)

// OperationNeverIssued names the audit record of a token that has a valid signature and was never issued.
const OperationNeverIssued = "jwt/never-issued"

const maxIDLength = 64 // bytes

// Status returns a token's state, and after at most a few seconds either its origin and history or the
// progress of the search. It requires update and sudo. Errors: those of [jwt.Service.Examine].
func (s *Service) Status(ctx context.Context, c *node.Call, issuer string, req wire.JWTStatusRequest) (out wire.JWTStatus, err error) {
	err = s.jwt.Examine(c, issuer, req.Token.Reveal(), req.JTI, func(a *gate.Admission, e *jwt.Examined) error {
		if len(req.ID) > maxIDLength {
			return errs.Errorf(errs.BadRequest, "id is longer than %d bytes; leave it out to start a search", maxIDLength)
		}
		out = e.Status
		out.ID = cmp.Or(req.ID, random.UUID())
		r := &a.Record
		q := question{ID: out.ID, Issuer: issuer, JTI: r.JTI, Hashes: e.Hashes, Asker: asker{
			s.node.Store.Identity().NodeID, c.RequestID, c.Remote, c.Caller.Accessor, c.Caller.DisplayName, c.Caller.Application,
			c.Trace,
		}}
		if err := s.trace(ctx, q, e, &out); err != nil || !out.Done {
			return err
		}
		a.Note("state", out.State)
		a.Note("origin", out.Origin)
		if out.Origin != wire.JWTOriginNeverIssued {
			return nil
		}
		leak := q.Asker.record(OperationNeverIssued)
		leak.Issuer, leak.KID, leak.KeyVersion, leak.JTI, leak.Input = gate.Scrub(issuer), r.KID, r.KeyVersion, gate.Scrub(r.JTI), r.Input
		leak.Detail = "a token has a valid signature and was never issued here: its key has leaked"
		return translate.Error(s.node.Audit.Append(leak))
	})
	return out, err
}

// trace searches the logs, and if that leaves only "never issued", has them verified.
func (s *Service) trace(ctx context.Context, q question, e *jwt.Examined, out *wire.JWTStatus) error {
	v, members, err := s.pass(ctx, q, out)
	if err != nil || !out.Done {
		return err
	}
	if conclude(e, out) {
		return nil
	}
	switch version := e.Version; {
	case len(e.Hashes) == 0:
		doubt(out, wire.JWTDoubtBareJTI, "no record proves that a token with this jti was issued; only the token itself can show that none was")
	case version == nil:
		doubt(out, wire.JWTDoubtSignature, "no record proves that it was issued, and its signature is wrong or cannot be checked here")
	case version.Device != nil:
		doubt(out, wire.JWTDoubtDeviceKey, "no record proves that it was issued, and its key is in a device, "+
			"where anyone with the PIN can sign without Signet; check the device's own log")
	case version.Imported:
		doubt(out, wire.JWTDoubtImportedKey, "its key was imported, so whoever had the key before may have signed it")
	default:
		w := windowOf(version, out.IssuedAt)
		if v.Ahead != 0 || out.IssuedAt.Before(time.Unix(0, v.AheadSince)) {
			w.To = math.MaxInt64 // the cluster's time may have been any distance ahead of the token's iat
		}
		if out.Doubts = append(out.Doubts, clusterDoubts(v, members, version, w)...); len(out.Doubts) > 0 {
			break
		}
		q.Window = &w
		if v, members, err = s.pass(ctx, q, out); err != nil || !out.Done || conclude(e, out) {
			return err
		}
		out.Doubts = append(out.Doubts, clusterDoubts(v, members, version, w)...) // a node may have left meanwhile
		if !slices.ContainsFunc(out.Doubts, func(d wire.JWTDoubt) bool { return d.Kind != wire.JWTDoubtReadBack }) {
			out.Origin = wire.JWTOriginNeverIssued
		}
	}
	return nil
}

// pass puts q to all nodes, and adds their answers or their progress to out. It returns the state and
// the members as of afterwards.
func (s *Service) pass(ctx context.Context, q question, out *wire.JWTStatus) (*replica.View, []raftstore.Member, error) {
	if err := s.node.Replica.AwaitFresh(ctx, 0, true); err != nil { // or a member that has just joined would be left out
		return nil, nil, err
	}
	answers, err := s.ask.AskAll(ctx, q)
	if err != nil {
		return nil, nil, err
	}
	v := s.node.Replica.View()
	if v == nil {
		return nil, nil, errs.Sealed
	}
	progress := &wire.JWTStatusProgress{Pass: q.pass()}
	var members []raftstore.Member
	out.Done = true
	for _, a := range answers {
		members = append(members, a.Member)
		progress.Read, progress.Of = progress.Read+a.Value.Read, progress.Of+a.Value.Of
		out.Done = out.Done && (a.Value.Done || a.Why != "")
		if a.Why != "" && !a.Member.Removed {
			out.Doubts = append(out.Doubts, wire.JWTDoubt{
				Kind: wire.JWTDoubtNoAnswer, Node: a.Member.NodeID, Message: fmt.Sprintf("node %s did not answer (%s); ask again when it is back", a.Member.NodeID, a.Why),
			})
		}
		out.Doubts, out.Omitted = append(out.Doubts, a.Value.Doubts...), out.Omitted+a.Value.Omitted
		for _, f := range a.Value.Found {
			if q.Window == nil || !slices.Contains(out.Events, f.JWTEvent) { // a comparison may pass a line twice
				out.Events = append(out.Events, f.JWTEvent)
			}
			if out.JTI == "" && isIssuance(f.JWTEvent) && f.Proof == wire.JWTProofTree {
				out.JTI = f.JTI
			}
		}
	}
	if !out.Done {
		out.Progress, out.Origin, out.Doubts, out.Events, out.Omitted = progress, "", nil, nil, 0
	}
	slices.SortStableFunc(out.Events, func(a, b wire.JWTEvent) int { return a.Time.Compare(b.Time) })
	return v, members, nil
}

func isIssuance(e wire.JWTEvent) bool { return e.Kind == wire.JWTEventIssued && !e.OtherToken }

// conclude sets the origin, and reports whether the logs have a record of the token's issuance.
func conclude(e *jwt.Examined, out *wire.JWTStatus) (recorded bool) {
	out.Origin = wire.JWTOriginUnknown
	var unproven []wire.JWTDoubt
	for _, event := range out.Events {
		switch {
		case !isIssuance(event):
		case event.Proof == wire.JWTProofTree:
			out.Origin = wire.JWTOriginIssued
		default:
			unproven = append(unproven, doubtOf(event))
		}
	}
	if out.Origin != wire.JWTOriginIssued {
		out.Doubts = append(out.Doubts, unproven...)
		return len(unproven) > 0
	}
	if out.State == wire.JWTStateUnknown {
		out.State = e.StateOf(out.JTI)
	}
	if len(e.Hashes) == 0 {
		doubt(out, wire.JWTDoubtBareJTI, "a token with this jti was issued, but a forger can copy a jti; give the token to be sure of it")
	}
	return true
}

// doubtOf explains why a record of an issuance proves nothing.
func doubtOf(e wire.JWTEvent) wire.JWTDoubt {
	kind, why := wire.JWTDoubtUncovered, "no checkpoint covers that record"
	switch e.Proof {
	case wire.JWTProofReadBack:
		kind, why = wire.JWTDoubtReadBack, "the node stopped before that record had a checkpoint, so it could have been added while the node was down"
	case wire.JWTProofAdopted:
		kind, why = wire.JWTDoubtAdopted, "that record is older than the log's hash tree, so it could have been added before the tree began"
	case wire.JWTProofFailed:
		kind, why = wire.JWTDoubtContradicted, "that record does not match the log's hash tree; run 'signet audit verify'"
	}
	return doubtAt(kind, e.Node, e.Seq, e.Seq, "it is recorded as issued, but "+why)
}

func doubt(out *wire.JWTStatus, kind, message string) {
	out.Doubts = append(out.Doubts, wire.JWTDoubt{Kind: kind, Message: message})
}

func doubtAt(kind, node string, from, to uint64, message string) wire.JWTDoubt {
	seqs := wire.AuditSeqs{From: from, To: to}
	return wire.JWTDoubt{Kind: kind, Node: node, Seqs: &seqs, Message: fmt.Sprintf("node %s, %s: %s", node, seqs, message)}
}

// clusterDoubts returns the reasons for which today's members may not have all the logs of a window.
func clusterDoubts(v *replica.View, members []raftstore.Member, version *keystate.KeyVersion, w window) (doubts []wire.JWTDoubt) {
	add := func(kind, format string, args ...any) {
		doubts = append(doubts, wire.JWTDoubt{Kind: kind, Message: fmt.Sprintf(format, args...)})
	}
	format := func(nanos int64) string { return time.Unix(0, nanos).UTC().Format(time.RFC3339) }
	if !v.AtLevel(feature.AuditTrees) {
		add(wire.JWTDoubtLevel, "the audit logs have hash trees from feature level %d on, and the cluster is at %d: upgrade all nodes", feature.AuditTrees, v.Membership.Level)
		return doubts
	}
	// The cluster that made the backup may still be signing, so no iat rules this out.
	if r := v.DisasterRecovery; r != nil && version.Created <= r.Time {
		add(wire.JWTDoubtRebuild, "its key is older than the rebuild at %s, and the former nodes cannot be asked", format(r.Time))
		return doubts
	}
	// A new cluster begins its first tree with its first unseal, a moment after which a script may have made the key.
	if began := treesBegan(v); w.From <= began && began-v.Cluster.Created > int64(time.Minute) {
		add(wire.JWTDoubtAdopted, "it may be older than the hash trees, which began at %s and cannot show that earlier records are complete", format(began))
	}
	departed := v.Membership.Departed
	if departed == 0 && slices.ContainsFunc(members, func(m raftstore.Member) bool { return m.Removed || m.Rejoined != 0 }) {
		departed = treesBegan(v) // it happened at a lower level
	}
	if departed != 0 && w.From <= departed {
		add(wire.JWTDoubtFormerNode, "a node that was removed or replaced, at %s or before, may have issued it; search a copy of its audit log", format(departed))
	}
	return doubts
}

// treesBegan returns when the cluster's first tree began, or the state's time if there is none yet.
func treesBegan(v *replica.View) int64 {
	if all := v.Trees.All(); len(all) > 0 {
		return all[0].Began
	}
	return v.Time
}

// asker is the request behind a question.
type asker struct {
	Node        string `json:"node"`
	RequestID   string `json:"request_id"`
	Remote      string `json:"remote"`
	Accessor    string `json:"accessor"`
	DisplayName string `json:"display_name"`
	Application string `json:"application"`

	Trace *audit.Trace `json:"trace,omitzero"`
}

func (a asker) record(operation string) *audit.Record {
	return &audit.Record{
		Type: audit.TypeNode, Operation: operation, Outcome: audit.OutcomeOK,
		RequestID: a.RequestID, Trace: a.Trace,
		Remote: a.Remote, Accessor: a.Accessor, DisplayName: a.DisplayName, Application: a.Application,
	}
}
