package wire

import (
	"fmt"
	"slices"
	"time"
)

// AuditTree describes the hash tree over one audit log, as the cluster has accepted it. Leaf i is
// the line of the record with seq FirstSeq+i.
type AuditTree struct {
	ID       string    `json:"id"`
	Origin   string    `json:"origin"` // first line of its checkpoints, and the name of its key
	NodeID   string    `json:"node_id"`
	State    string    `json:"state,omitempty"`    // one of the AuditTree constants
	Previous string    `json:"previous,omitempty"` // id of the tree that could not be continued
	Began    time.Time `json:"began"`
	FirstSeq uint64    `json:"first_seq"`

	AuditTreeHead
	Earlier []AuditTreeHead `json:"earlier,omitempty"` // some earlier heads, oldest first; they date a change

	// Pruned is the highest seq that the node may have pruned. It announces that before it deletes.
	Pruned uint64 `json:"pruned,omitzero"`
	// Adopted is the last seq that was on disk before the tree began. Nothing shows what happened to
	// those records until then.
	Adopted uint64 `json:"adopted,omitzero"`
	// ReadBack has the records that were hashed from disk, because the process that wrote them ended first.
	ReadBack []AuditSeqs `json:"read_back,omitempty"`

	Findings []AuditFinding `json:"findings,omitempty"`
}

// States of an AuditTree.
const (
	AuditTreeActive  = "active"  // a member adds to it
	AuditTreeEnded   = "ended"   // it could not be continued, and its node began another
	AuditTreeRemoved = "removed" // its node has left the cluster, or came back with another data directory
)

// LastSeq returns the seq of the last leaf, which is below FirstSeq if there is none.
func (t *AuditTree) LastSeq() uint64 { return t.FirstSeq + uint64(t.Size) - 1 }

// AuditTreeHead is the size and the root hash of a tree (RFC 6962, section 2.1).
type AuditTreeHead struct {
	Size int64     `json:"size"`
	Root []byte    `json:"root"`
	Time time.Time `json:"time"` // when the cluster accepted it
}

// AuditSeqs is an inclusive range of seqs.
type AuditSeqs struct {
	From uint64 `json:"from"`
	To   uint64 `json:"to"`
}

// Has reports whether seq is in the range.
func (s AuditSeqs) Has(seq uint64) bool { return s.From <= seq && seq <= s.To }

// String returns "seq 7" or "seqs 7-12".
func (s AuditSeqs) String() string {
	if s.From == s.To {
		return fmt.Sprintf("seq %d", s.From)
	}
	return fmt.Sprintf("seqs %d-%d", s.From, s.To)
}

// AddAuditSeqs appends a range to ascending ranges, or extends the last one if it adjoins.
func AddAuditSeqs(ranges []AuditSeqs, from, to uint64) []AuditSeqs {
	if n := len(ranges) - 1; n >= 0 && ranges[n].To+1 == from {
		ranges[n].To = to
		return ranges
	}
	return append(ranges, AuditSeqs{from, to})
}

// AuditProblem is a place where an audit log contradicts a checkpoint.
type AuditProblem struct {
	Kind string `json:"kind"`
	AuditSeqs
	// Digest stands for the lines that are there now, if they are changed, rewritten or inserted. It
	// tells one forgery from another.
	Digest string `json:"digest,omitempty"`
}

// Kinds of an AuditProblem.
const (
	AuditChanged   = "changed"   // these lines differ from those that were hashed
	AuditRemoved   = "removed"   // these records are in no file, and were not pruned
	AuditReordered = "reordered" // these records are in the wrong place, or there twice
	AuditInserted  = "inserted"  // a line that the node did not write stands next to this record
	AuditRewritten = "rewritten" // at least one of these records differs, and the tiles were changed too
	AuditCut       = "cut"       // the log ended before these records, so that their seqs were used again
	AuditReplaced  = "replaced"  // the directory with these records is gone
	AuditMissing   = "missing"   // another program moved or emptied their file; its copy may have them
	AuditForked    = "forked"    // a witness or a signed checkpoint on disk has another history, or a longer one
)

// String describes the problem in a sentence without a full stop.
func (p AuditProblem) String() string {
	text, ok := map[string]string{
		AuditChanged:   "changed",
		AuditRemoved:   "removed, or unreadable",
		AuditReordered: "out of order, or there twice",
		AuditInserted:  "a line was inserted there",
		AuditRewritten: "at least one record was changed, and the hash tiles too",
		AuditCut:       "cut off the end, or an earlier copy of the log was put back",
		AuditReplaced:  "the audit directory was moved away or emptied",
		AuditMissing:   "missing, since another program moved or emptied the file",
		AuditForked:    "a witness has seen another history of the log, or the audit directory has a checkpoint of one",
	}[p.Kind]
	if !ok {
		text = p.Kind
	}
	return p.AuditSeqs.String() + ": " + text
}

// AuditFinding is a problem that the cluster has on record. Nothing removes it.
type AuditFinding struct {
	Number uint64    `json:"number"` // unique in the cluster
	Time   time.Time `json:"time"`
	AuditProblem
	Detail       string                `json:"detail,omitempty"`
	Acknowledged *AuditAcknowledgement `json:"acknowledged,omitempty"`
	Repaired     *AuditRepair          `json:"repaired,omitempty"`
}

// AuditRepair lists the seqs of a finding that have since matched the checkpoint again. For AuditForked, it
// means that all witnesses have cosigned again. Another problem with any of these seqs is a new finding.
type AuditRepair struct {
	Time time.Time   `json:"time"` // when seqs were last added
	Seqs []AuditSeqs `json:"seqs"` // ascending
}

// Explains reports whether f accounts for p, which a comparison of the given seqs has found: p lies within
// f, has the same lines, and includes no seq that was repaired. The lines cannot be compared if the comparison
// had only a part of f.
func (f AuditFinding) Explains(p AuditProblem, compared AuditSeqs) bool {
	if f.Repaired != nil && slices.ContainsFunc(f.Repaired.Seqs, func(s AuditSeqs) bool { return s.From <= p.To && p.From <= s.To }) {
		return false
	}
	same := f.Digest == "" || f.Digest == p.Digest || f.From < compared.From || compared.To < f.To
	return f.Has(p.From) && f.Has(p.To) && (f.Kind == p.Kind && same || f.Kind == AuditReplaced)
}

// AuditAcknowledgement ends the alarm of a finding.
type AuditAcknowledgement struct {
	Time   time.Time `json:"time"`
	By     string    `json:"by"` // display name of the caller
	Reason string    `json:"reason"`
}
