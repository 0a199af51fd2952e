package apitest_test

import (
	"bytes"
	"os"
	"testing"

	"github.com/signet-kms/signet/api/apitest"
	"github.com/signet-kms/signet/client/wire"
)

// findingsAfterVerify has all nodes compare their audit logs, and returns all findings on record.
func findingsAfterVerify(t *testing.T, n *apitest.Node) (findings []wire.AuditFinding) {
	t.Helper()
	v, err := n.Client(n.Root()).Sys().VerifyAudit(t.Context(), nil)
	must(t, err)
	for _, l := range v.Logs {
		findings = append(findings, l.Findings...)
	}
	return findings
}

// newFinding changes the year of the newest record for the time of a verification, and returns the
// number of the finding.
func newFinding(t *testing.T, n *apitest.Node) (number uint64) {
	t.Helper()
	n.Tampers()
	wantStatus(t, n.Get("auth/token/lookup-self", n.Root()), 200) // a record without a finding
	f, err := os.OpenFile(n.AuditLog(), os.O_WRONLY, 0)
	must(t, err)
	const before = `"time":"`
	at := int64(bytes.LastIndex(readFile(t, n.AuditLog()), []byte(before)) + len(before))
	_, err = f.WriteAt([]byte("1"), at)
	must(t, err)
	for _, finding := range findingsAfterVerify(t, n) {
		number = max(number, finding.Number)
	}
	_, err = f.WriteAt([]byte("2"), at)
	must(t, err, f.Close())
	if number == 0 {
		t.Fatal("a changed record was not found")
	}
	return number
}
