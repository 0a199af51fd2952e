package checkpoint

import (
	"time"

	"github.com/signet-kms/signet/client/auditproof"
	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/internal/keyring"
	"github.com/signet-kms/signet/kms/state"
	"github.com/signet-kms/signet/kms/state/auditstate"
)

func origin(cluster, node, id string) string { return "signet/" + cluster + "/" + node + "/" + id }

// Describe returns a tree of st as clients see it. Its State is left empty.
func Describe(st *state.State, t *auditstate.Tree) *wire.AuditTree {
	head := func(h auditstate.Head) wire.AuditTreeHead {
		return wire.AuditTreeHead{Size: h.Size, Root: h.Root, Time: at(h.Time)}
	}
	d := &wire.AuditTree{
		ID: t.ID, Origin: origin(st.Cluster.ID, t.Node, t.ID), NodeID: t.Node, Previous: t.Previous, Began: at(t.Began),
		FirstSeq: t.First, AuditTreeHead: head(t.Head), Pruned: t.Pruned, Adopted: t.Adopted,
	}
	for _, h := range t.Earlier {
		d.Earlier = append(d.Earlier, head(h))
	}
	for _, seqs := range t.ReadBack {
		d.ReadBack = append(d.ReadBack, wire.AuditSeqs(seqs))
	}
	for _, f := range t.Findings {
		d.Findings = append(d.Findings, describeFinding(f))
	}
	return d
}

func at(nanos int64) time.Time { return time.Unix(0, nanos).UTC() }

func describeFinding(f auditstate.Finding) wire.AuditFinding {
	d := wire.AuditFinding{Number: f.Number, Time: at(f.Time), AuditProblem: describeProblem(f.Problem), Detail: f.Problem.Detail}
	if a := f.Acknowledged; a != nil {
		d.Acknowledged = &wire.AuditAcknowledgement{Time: at(a.Time), By: a.By, Reason: a.Reason}
	}
	if r := f.Repaired; r != nil {
		d.Repaired = &wire.AuditRepair{Time: at(r.Time)}
		for _, seqs := range r.Seqs {
			d.Repaired.Seqs = append(d.Repaired.Seqs, wire.AuditSeqs(seqs))
		}
	}
	return d
}

func describeProblem(p auditstate.Problem) wire.AuditProblem {
	return wire.AuditProblem{Kind: p.Kind, AuditSeqs: wire.AuditSeqs(p.Seqs), Digest: p.Digest}
}

func storeProblem(p wire.AuditProblem) auditstate.Problem {
	return auditstate.Problem{Kind: p.Kind, Seqs: auditstate.Seqs(p.AuditSeqs), Digest: p.Digest}
}

// Signed is what the key of a log vouches for.
type Signed struct {
	Key        string // the public key, as a verifier key of c2sp.org/signed-note
	Checkpoint []byte
	Statement  []byte // see auditproof.SignStatement
}

// Sign signs the head of a tree of st. Any node can do that for any tree. If edit is not nil, it may
// change the statement first.
func Sign(st *state.State, t *auditstate.Tree, edit func(*wire.AuditTree)) (*Signed, error) {
	d := Describe(st, t)
	key, err := keyring.NewLogKey(st.Cluster.AuditKey.Reveal(), d.Origin)
	if err != nil {
		return nil, err
	}
	s := &Signed{Key: key.Public}
	if s.Checkpoint, err = auditproof.SignCheckpoint(d, key); err != nil {
		return nil, err
	}
	if edit != nil {
		edit(d)
	}
	s.Statement, err = auditproof.SignStatement(d, key)
	return s, err
}
