package verdict

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/signet-kms/signet/client/auditproof"
	"github.com/signet-kms/signet/client/wire"
)

// Since says whether a log continues a saved checkpoint.
type Since struct {
	Origin string `json:"origin"`
	Size   int64  `json:"size"`   // of the saved checkpoint
	Result string `json:"result"` // one of the constants below
	Detail string `json:"detail"`

	// The source of Detail, if a terminal may word it differently.
	format string
	args   []any
}

// Values of Since.Result.
const (
	Continued = "continued"
	New       = "new" // the tree began after the file was saved
	Fork      = "fork"
	Pruned    = "pruned"  // the hashes for a proof were pruned
	Unknown   = "unknown" // there is no proof for another reason
	Invalid   = "invalid" // the log's key has not signed the saved checkpoint
)

// About returns a result for a saved checkpoint.
func About(saved auditproof.SavedCheckpoint, result, format string, args ...any) Since {
	return Since{
		Origin: saved.Origin,
		Size:   saved.N,
		Result: result,
		Detail: fmt.Sprintf(format, args...),
		format: format,
		args:   args,
	}
}

func (s Since) describe(say formatter) string {
	if s.format == "" {
		return s.Detail
	}
	return say(s.format, s.args...)
}

// Continues checks that the checkpoint of l extends a saved one. It calls prove only if that takes a
// proof, and returns its error.
func (l *Log) Continues(saved auditproof.SavedCheckpoint, keys *auditproof.Trust, prove func() (wire.AuditConsistency, error)) (Since, error) {
	if _, err := keys.OpenCheckpoint(saved.Signed); err != nil && !errors.Is(err, auditproof.ErrQuorum) {
		return About(saved, Invalid, "the saved checkpoint cannot be used: %s", Explain(err)), nil
	}
	now, last := auditproof.TreeOf(l.AuditTreeHead), l.FirstSeq+uint64(saved.N)-1
	if now.N < saved.N {
		return About(saved, Fork, "the saved checkpoint reaches seq %d, and this log only seq %d: it was rolled back, or is an older copy", last, l.LastSeq()), nil
	}
	var proof wire.AuditConsistency
	if 0 < saved.N && saved.N < now.N {
		var err error
		if proof, err = prove(); err != nil {
			return Since{}, err
		}
	}
	switch {
	case proof.Why == wire.AuditPruned:
		return About(saved, Pruned, "the hashes around seq %d were pruned with their records, so nothing can be said; use a later checkpoint", last), nil
	case proof.Why == wire.AuditRewritten:
		return About(saved, Unknown, "there is no proof from seq %d, because the hash tiles are missing or wrong", last), nil
	case proof.Why != "":
		return About(saved, Unknown, "there is no proof from seq %d, because the node did not answer: %s", last, phrase(Why(proof.Why))), nil
	case saved.N > 0 && auditproof.CheckConsistency(saved.Tree, now, proof.Proof) != nil:
		return About(saved, Fork, "the records up to seq %d are not those of the saved checkpoint", last), nil
	case l.State == wire.AuditTreeEnded:
		return About(saved, Continued, "from seq %d to seq %d, where the tree ended; see its finding", last, l.LastSeq()), nil
	}
	return About(saved, Continued, "from seq %d to seq %d", last, l.LastSeq()), nil
}

// Unsaved returns a result for each log that a file of checkpoints lacks. Such a file has no date, but
// it is older than every head that has outgrown one of its checkpoints.
func Unsaved(logs []*Log, saved []auditproof.SavedCheckpoint) (all []Since) {
	var outgrown []time.Time
	var lacking []*Log
	for _, l := range logs {
		size := int64(-1)
		for _, s := range saved {
			if s.Origin == l.Origin {
				size = max(size, s.N)
			}
		}
		if size < 0 && len(saved) > 0 {
			lacking = append(lacking, l)
		}
		for _, h := range append(slices.Clip(l.Earlier), l.AuditTreeHead) {
			if 0 <= size && size < h.Size {
				outgrown = append(outgrown, h.Time)
			}
		}
	}
	for _, l := range lacking {
		s := Since{Origin: l.Origin, Result: Unknown, Detail: "not compared: the file has no checkpoint of this tree; it is incomplete, another cluster's, or older than the tree"}
		if slices.ContainsFunc(outgrown, l.Began.After) {
			s.Result, s.Detail = New, "not compared: this tree began after the file was saved"
		}
		all = append(all, s)
	}
	return all
}
