package verdict

import (
	"strings"
	"testing"

	"github.com/signet-kms/signet/client/wire"
)

// A copy of an audit directory has no node that could add a finding, so the verdict itself must notice.
func TestAnAcknowledgementDoesNotCoverRepairedSeqs(t *testing.T) {
	t.Parallel()
	seqs := func(from, to uint64) wire.AuditSeqs { return wire.AuditSeqs{From: from, To: to} }
	for _, c := range []struct {
		repaired, removed wire.AuditSeqs
		valid             bool
		text              string
	}{
		{seqs(10, 20), seqs(10, 20), false, "problem     seqs 10-20"},
		{seqs(10, 20), seqs(15, 15), false, "; repaired at"},
		{seqs(10, 15), seqs(15, 20), false, "; seqs 10-15 repaired at"},
		{seqs(10, 15), seqs(16, 20), true, "as acknowledged"},
	} {
		l := new(Log)
		l.Done, l.Compared = true, new(seqs(1, 30))
		l.Problems = []wire.AuditProblem{{Kind: wire.AuditRemoved, AuditSeqs: c.removed}}
		l.Findings = []wire.AuditFinding{{
			AuditProblem: wire.AuditProblem{Kind: wire.AuditRemoved, AuditSeqs: seqs(10, 20)},
			Acknowledged: new(wire.AuditAcknowledgement), Repaired: &wire.AuditRepair{Seqs: []wire.AuditSeqs{c.repaired}},
		}}
		r, out := &Report{Logs: []*Log{l}}, new(strings.Builder)
		r.Judge(Options{AcceptAcknowledged: true}, true)
		if err := r.Print(out); err != nil || r.Valid != c.valid || !strings.Contains(out.String(), c.text) {
			t.Errorf("%v removed after %v were repaired: valid is %v, %v:\n%s", c.removed, c.repaired, r.Valid, err, out)
		}
	}
}
