package checkpoint

import (
	"context"
	"math"

	"github.com/signet-kms/signet/audit/merkle"
	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/internal/replica"
	"github.com/signet-kms/signet/kms/state/auditstate"
)

// reportAppended records a finding if another program has appended to the log of this process, and returns a
// state that includes it. No comparison would find those lines, because they come after the checkpoint.
func (s *Service) reportAppended(ctx context.Context, v *replica.View) (*replica.View, error) {
	seq, t := s.log.Appended(), s.current(v)
	if seq == s.appended || t == nil {
		return v, nil
	}
	err := s.Report(ctx, t, auditstate.Problem{
		Kind: wire.AuditInserted, Seqs: auditstate.Seqs{From: seq, To: seq},
		Detail: "another program appended to audit.log while the node was running",
		Digest: merkle.Changed(seq, merkle.Placeholder(seq)).Digest, // without one, it would explain any later insertion there
	})
	if err != nil {
		return nil, err
	}
	s.appended = seq
	return s.view()
}

// foreignFrom returns the seq after the head of t from which the lines on disk cannot be trusted, or the
// highest possible seq. Only reportAppended records an insertion that lies after the head.
func foreignFrom(t *auditstate.Tree) uint64 {
	seq := uint64(math.MaxUint64)
	for _, f := range t.Findings {
		if p := f.Problem; p.Kind == wire.AuditInserted && p.Seqs.To > t.Last() {
			seq = min(seq, p.Seqs.To)
		}
	}
	return seq
}
