package auditquery_test

import (
	"strings"
	"testing"
	"time"

	"github.com/signet-kms/signet/audit"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/kmstest"
)

func TestRoleFilterWarnsOfOlderRecords(t *testing.T) {
	t.Parallel()
	n := kmstest.NewNode(t)
	n.AuditQuery.NeverHurry()
	warns := func(query string) bool {
		call := n.RootCall("sys/audit/count")
		_, err := n.AuditQuery.Count(t.Context(), call, query)
		n.Succeeds(err)
		return strings.Contains(strings.Join(call.Warned(errs.Normal), "\n"), "0.7.0")
	}
	wantEqual(t, "a cluster that was never upgraded", false, warns("role=ci"))

	n.Succeeds(n.Core.Audit.Append(&audit.Record{
		Type:      audit.TypeOutcome,
		Operation: "cluster/level",
		Outcome:   audit.OutcomeOK,
		Fields:    map[string]string{"feature_level": "12"},
	}))
	later := time.Now().Add(time.Minute).UTC().Format(time.RFC3339)

	for query, want := range map[string]bool{
		"role=ci":               true,
		"by=role":               true,
		"role=ci&from=" + later: false,
		"who=ci":                false,
	} {
		wantEqual(t, query, want, warns(query))
	}
}
