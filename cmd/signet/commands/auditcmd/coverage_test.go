package auditcmd

import (
	"strings"
	"testing"
	"time"

	"github.com/signet-kms/signet/client/wire"
)

func TestGapNamesItsTimes(t *testing.T) {
	t.Parallel()
	at := time.Date(2026, 3, 20, 12, 0, 0, 5e8, time.UTC)
	for want, g := range map[string]wire.AuditGap{
		", written between 2026-03-20T12:00:00Z and 2026-03-20T13:00:01Z; search a different period": {Earliest: at, Latest: at.Add(time.Hour), Exact: true},
		", probably written between 2026-03-20T12:00:00Z and 2026-03-20T13:00:01Z; look for":         {Earliest: at, Latest: at.Add(time.Hour)},
		", probably written after 2026-03-20T12:00:00Z; look for":                                    {Earliest: at},
		", probably written before 2026-03-20T12:00:01Z; look for":                                   {Latest: at},
		"; look for": {},
	} {
		g.From, g.To, g.Cause = 57, 62, "missing"
		got := problemsOf(wire.AuditNode{Node: "a", Answered: true, Gaps: []wire.AuditGap{g}})
		if len(got) != 1 || !strings.HasPrefix(got[0], "node a: records 57 to 62 are missing"+want) {
			t.Errorf("%q, want %q", got, want)
		}
	}
}
