package auditquery_test

import (
	"net/url"
	"strings"
	"testing"

	"github.com/signet-kms/signet/audit"
	"github.com/signet-kms/signet/kms/internal/kmstest"
)

func TestCorrelationIDsThatAreURLs(t *testing.T) {
	t.Parallel()
	n := kmstest.NewNode(t)
	address := "https://ci.example/" + strings.Repeat("long.path/", 20) + "?" // with an HMAC, it exceeds the limit
	record := func(id string) {
		n.Succeeds(n.Core.Audit.Append(&audit.Record{Operation: "test/url", Trace: &audit.Trace{CorrelationID: id}}))
	}
	byID := func(id string) string { return "correlation_id=" + url.QueryEscape(id) }

	record(address + "swordfish=1")
	record(address + "swordfish=2")
	wantCount(n, byID(address+"swordfish=1"), 1, "")

	const grouped = "operation=test/url&by=fields.correlation_id"
	counts, err := n.AuditQuery.Count(t.Context(), n.RootCall("sys/audit/count"), grouped)
	n.Succeeds(err)
	if len(counts.Groups) != 2 {
		t.Fatalf("got the groups %+v, want 2", counts.Groups)
	}
	wantCount(n, byID(counts.Groups[0].Values[0]), 1, "")

	record(address + "[redacted]")
	wantCount(n, byID(address+"swordfish=1"), 1, "search with [redacted]")
	wantCount(n, byID(address+"[redacted]"), 3, "")

	if strings.Contains(string(n.AuditLog()), "swordfish") {
		t.Error("the log contains the query of a URL")
	}
}
