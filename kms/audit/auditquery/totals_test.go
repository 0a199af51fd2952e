package auditquery_test

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"github.com/signet-kms/signet/audit"
	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/internal/kmstest"
)

// Only a count reads the tables of a file, so the file is rebuilt only if the count tried to use it.
func TestACountNoticesDamagedTotals(t *testing.T) {
	t.Parallel()
	n := kmstest.NewNode(t)
	if !n.Core.Audit.TotalsFiles().HasRoom() {
		t.Skip("totals need 1 GiB of free disk space")
	}
	n.AuditQuery.NeverHurry()
	sign(n, n.Key("web", "ed25519"))
	n.RotateAuditLog()
	var name string
	written := func() bool {
		if names, _ := filepath.Glob(n.AuditPath(audit.TotalsDir, "*")); len(names) > 0 && name == "" {
			name = names[0]
		}
		info, err := os.Stat(name)
		return err == nil && info.Size() > 0
	}
	n.Eventually("the totals are written", written)
	n.Succeeds(os.Truncate(name, 0))
	n.Eventually("the totals are rebuilt", func() bool {
		out, err := n.AuditQuery.Count(t.Context(), n.RootCall("sys/audit/count"), "kind=use&key=web&by=who&every=1h")
		if err != nil || out.Total.Requests != 1 || out.Incomplete {
			t.Fatalf("%+v, %v", out, err)
		}
		return written()
	})
}

func TestAPeerSendsALargePageInParts(t *testing.T) {
	t.Parallel()
	n := kmstest.NewNode(t)
	n.AuditQuery.NeverHurry()
	records := make([]*audit.Record, 200)
	for i := range records {
		records[i] = &audit.Record{Type: audit.TypeRequest, Operation: "transit/sign", Key: fmt.Sprintf("%05000d", i), Outcome: "ok"}
	}
	n.Succeeds(n.Core.Audit.Append(records...))
	page, messages, err := n.AuditQuery.CountAsPeer(t.Context(), false)
	var sum wire.AuditCounts
	if sum.Add(page); err != nil || len(sum.Groups) != 200 || sum.Total.Requests != 200 || sum.Incomplete || messages != 3 {
		t.Errorf("%d groups in %d messages: %v", len(sum.Groups), messages, err)
	}
	page, messages, err = n.AuditQuery.CountAsPeer(t.Context(), true)
	if got := len(page.Groups); err != nil || got == 0 || got >= 100 || int(page.Total.Requests) != got || messages != 2 {
		t.Errorf("an earlier release sent %d groups in %d messages: %v", got, messages, err)
	}
	const unknown = `{"terms":{"mode":"count"},"from":"b","to":"SELF","in_parts":true,"rest":"expired"}`
	if why := n.AuditQuery.Deliver(t.Context(), "", unknown, true); why != wire.AuditNodeFailed {
		t.Errorf("an unknown ticket gives %q", why)
	}
}
