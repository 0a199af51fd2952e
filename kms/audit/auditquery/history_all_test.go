package auditquery_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/signet-kms/signet/audit"
	"github.com/signet-kms/signet/audit/operation"
	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/internal/kmstest"
)

func TestHistoryOfAllHasEveryOperation(t *testing.T) {
	t.Parallel()
	n := kmstest.NewNode(t)
	n.StopBackgroundWork()
	n.AuditQuery.NeverHurry()
	from := fromNow()

	var records []*audit.Record
	var want, got []string
	for _, op := range operation.All() {
		if strings.HasPrefix(op.Name, "audit/") { // the log itself interprets these
			continue
		}

		name := strings.Replace(op.Name, "*", "cert", 1)
		records = append(records, &audit.Record{Type: audit.TypeOutcome, Operation: name, Path: "a/b", Outcome: "ok"})
		if op.InHistory() {
			want = append(want, name)
		}
	}
	n.Succeeds(n.Core.Audit.Append(records...))

	page, err := n.AuditQuery.History(t.Context(), n.RootCall("sys/audit/history"), "kind=all&limit=1000"+from)
	n.Succeeds(err)
	for _, change := range slices.Backward(page.Changes) {
		got = append(got, change.Operation)
		if strings.ContainsAny(change.Summary, "{}") {
			t.Errorf("the summary %q has a placeholder", change.Summary)
		}
	}
	wantEqual(t, "operations", want, got)
}

func TestHistoryOfAllDescribesEachChangeOnce(t *testing.T) {
	t.Parallel()
	n := kmstest.NewNode(t)
	n.StopBackgroundWork()
	isOther := func(c wire.AuditChange) bool { return c.Operation != "sys/init" }
	wantEqual(t, "initializations", 1, len(slices.DeleteFunc(historyOf(n, "kind=all"), isOther)))

	type fields = map[string]string
	from := fromNow()
	add := func(recordType, name string, values fields) {
		n.Succeeds(n.Core.Audit.Append(&audit.Record{
			Type: recordType, Operation: name, Path: "team/keys/web", Key: "web", Outcome: "ok", Fields: values,
		}))
	}
	add(audit.TypeRequest, "sys/seal", nil)
	add(audit.TypeRequest, "transit/keys/create", nil) // the key existed
	add(audit.TypeOutcome, "sys/storage/raft/remove-peer", fields{"node_id": "b", "asked_by": "b"})
	searched := n.Core.Store.Identity().NodeID
	add(audit.TypeOutcome, "sys/storage/raft/remove-peer", fields{"node_id": "c", "asked_by": searched})
	add(audit.TypeOutcome, "sys/storage/raft/remove-peer", fields{"node_id": "c"})
	add(audit.TypeOutcome, "jwt/rotate", fields{"imported": "true"})
	add(audit.TypeOutcome, "jwt/rotate", fields{wire.AuditDevice: "hsm", "key_type": "ed25519"})
	add(audit.TypeOutcome, "transit/keys/config", fields{"public_jwks": "true", "owner": "", "metadata.team": "a"})

	wantEqual(t, "summaries", []string{
		"configured key team/web",
		"rotated issuer web with a key in the device hsm",
		"rotated issuer web with an imported key",
		"removed node c",
		"removed node b",
		"sealed the node",
	}, summariesOf(n, "kind=all"+from))

	latest := historyOf(n, "kind=all"+from)[0]
	wantEqual(t, "kind", "key", latest.Kind)
	wantEqual(t, "name", "team/web", latest.Name)
	wantEqual(t, "values", []wire.AuditDifference{
		{Setting: "owner", After: `""`}, {Setting: "public_jwks", After: "true"},
	}, latest.Differences)
}
