package wire

import (
	"fmt"
	"slices"
	"time"
)

// AuditTree describes the hash tree over one audit log, as the cluster has accepted it. Leaf i is the line of the
// record whose sequence number is `first_seq` plus i.
type AuditTree struct {
	ID     string `json:"id"`      // The ID of the tree.
	Origin string `json:"origin"`  // The first line of the tree's checkpoints, which is also the name of its key.
	NodeID string `json:"node_id"` // The ID of the node that writes the log.
	// The tree is `active` while its node adds to it, `ended` if the node had to start a new tree, and `removed` if the
	// node has left the cluster or has a new data directory.
	State    string    `json:"state,omitempty"`
	Previous string    `json:"previous,omitempty"` // The ID of the ended tree that this one follows.
	Began    time.Time `json:"began"`              // When the tree started.
	FirstSeq uint64    `json:"first_seq"`          // The sequence number of the first record in the tree.

	AuditTreeHead
	// Some earlier tree heads, oldest first. They help to determine when a record was changed.
	Earlier []AuditTreeHead `json:"earlier,omitempty"`

	// The highest sequence number that the node may have pruned. The node announces it before it deletes any records.
	Pruned uint64 `json:"pruned,omitzero"`
	// The last sequence number that was already on disk when the tree started. The tree can't show whether those
	// records were changed before then.
	Adopted uint64 `json:"adopted,omitzero"`
	// The records that were hashed from disk, because the process that wrote them stopped before it could hash them.
	ReadBack []AuditSeqs `json:"read_back,omitempty"`

	Findings []AuditFinding `json:"findings,omitempty"` // The integrity failures that were found in this log.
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
	Size int64     `json:"size"` // The number of records in the tree.
	Root []byte    `json:"root"` // The root hash.
	Time time.Time `json:"time"` // When the cluster accepted this tree head.
}

// AuditSeqs is an inclusive range of sequence numbers.
type AuditSeqs struct {
	From uint64 `json:"from"` // The first sequence number.
	To   uint64 `json:"to"`   // The last sequence number.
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
	// What happened to the records: `changed`, `removed`, `reordered`, `inserted`, `rewritten`, `cut`, `replaced`,
	// `missing`, or `forked`.
	Kind string `json:"kind"`
	AuditSeqs
	// For changed, rewritten, or inserted records, a hash of the lines that are there now. It distinguishes one forgery
	// from another.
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

// AuditFinding is an audit log integrity failure that the cluster has recorded. A finding is never removed.
type AuditFinding struct {
	Number uint64    `json:"number"` // The number of the finding, which is unique in the cluster.
	Time   time.Time `json:"time"`   // When the finding was recorded.
	AuditProblem
	Detail       string                `json:"detail,omitempty"`       // More information about the problem.
	Acknowledged *AuditAcknowledgement `json:"acknowledged,omitempty"` // Who acknowledged the finding, and why.
	Repaired     *AuditRepair          `json:"repaired,omitempty"`     // The records that have since been repaired.
}

// AuditRepair lists the records of a finding that match the checkpoint again. For the kind `forked`, it means that all
// witnesses have cosigned again. A later problem with any of these records is a new finding.
type AuditRepair struct {
	Time time.Time   `json:"time"` // When records were last added to the list.
	Seqs []AuditSeqs `json:"seqs"` // The repaired records, in ascending order.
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

// AuditAcknowledgement records that an operator has acknowledged a finding, which clears its alarm.
type AuditAcknowledgement struct {
	Time   time.Time `json:"time"`   // When the finding was acknowledged.
	By     string    `json:"by"`     // The display name of the token that acknowledged it.
	Reason string    `json:"reason"` // The explanation that was given.
}
