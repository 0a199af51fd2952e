package keyusage

import (
	"fmt"
	"time"

	"github.com/signet-kms/signet/client/wire"
)

// CauseLost is the cause of a gap whose records were lost with the audit directory or the end of the log.
const CauseLost = "lost"

// endIsKnown reports whether no record of the gap can be later than its Latest.
func endIsKnown(gap wire.AuditGap) bool {
	certain := gap.Exact || gap.Cause == "pruned" || gap.Cause == CauseLost
	return certain && !gap.Latest.IsZero()
}

// DescribeGap names the node and the period of a gap, in a clause that can follow "because".
func DescribeGap(node string, gap wire.AuditGap) string {
	if !endIsKnown(gap) {
		return fmt.Sprintf("audit records %d to %d of node %s are %s", gap.From, gap.To, node, gap.Cause)
	}

	end := gap.Latest.Add(time.Second).UTC().Format(time.RFC3339)
	period := "before " + end
	if !gap.Earliest.IsZero() {
		period = "between " + gap.Earliest.UTC().Format(time.RFC3339) + " and " + end
	}
	return fmt.Sprintf("audit records that node %s wrote %s are %s", node, period, gap.Cause)
}
