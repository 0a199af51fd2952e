package wire

import (
	"slices"
	"testing"
)

// A log that replaces a lost one starts at seq 1 again, so several gaps can begin with the same seq.
func TestExtendListsARepeatedGapOnce(t *testing.T) {
	t.Parallel()
	gaps := []AuditGap{
		{From: 1, To: 55, Cause: "lost"},
		{From: 1, To: 212, Cause: "lost"},
		{From: 1, To: 212, Cause: "pruned"},
	}

	var sum AuditCoverage
	for range 3 {
		sum.Extend(AuditCoverage{Nodes: []AuditNode{{Node: "n1", Answered: true, Gaps: gaps}}})
	}

	if got := sum.Nodes[0].Gaps; !slices.Equal(got, gaps) {
		t.Errorf("the gaps are %+v, want %+v", got, gaps)
	}
}
