package auditquery_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/signet-kms/signet/audit"
	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/kmstest"
)

// historyOf reads a history one record at a time, so that every intent is on another page than its outcome.
func historyOf(n *kmstest.Node, query string) (changes []wire.AuditChange) {
	n.T.Helper()
	for after := ""; ; {
		page, err := n.AuditQuery.History(n.T.Context(), n.RootCall("sys/audit/history"), query+"&limit=1"+after)
		n.Succeeds(err)
		changes = append(changes, page.Changes...)
		if page.Next == "" {
			return changes
		}
		after = "&after=" + page.Next
	}
}

func writePolicy(n *kmstest.Node, name, text string) {
	n.T.Helper()
	n.Succeeds(n.Auth.WritePolicy(n.T.Context(), n.RootCall("sys/policies/acl/"+name), name, text))
}

func wantEqual[T any](t *testing.T, what string, want, got T) {
	t.Helper()
	if diff := cmp.Diff(want, got); diff != "" {
		t.Fatalf("%s (-want +got):\n%s", what, diff)
	}
}

func TestHistoryOfAPolicy(t *testing.T) {
	t.Parallel()
	n := kmstest.NewNode(t)
	writePolicy(n, "ci", `path "a" { capabilities = ["read"] }`)
	writePolicy(n, "ci-2", `path "other" { capabilities = ["read"] }`)
	writePolicy(n, "ci", `path "a" { capabilities = ["read"] } path "*" { capabilities = ["update"] }`)
	for range 2 {
		n.Succeeds(n.Auth.DeletePolicy(t.Context(), n.RootCall("sys/policy/ci"), "ci"))
	}

	changes := historyOf(n, "kind=policy&name=CI")
	wantEqual(t, "number of changes", 3, len(changes))
	wantEqual(t, "latest change", "deleted policy ci", changes[0].Summary)
	wantEqual(t, "differences", []wire.AuditDifference{{Setting: "*", After: "update"}}, changes[1].Differences)
	wantEqual(t, "settings", map[string]string{"a": "read", "*": "update"}, changes[1].Settings)
	wantEqual(t, "notes", nil, changes[1].Notes)
	wantEqual(t, "caller", "root", changes[1].Caller)

	until := changes[1].Time.Format("2006-01-02T15:04:05.999999999Z")
	wantEqual(t, "earlier changes", changes[2:], historyOf(n, "kind=policy&name=ci&to="+until))
}

func TestPartialUpdateRecordsTheWholeRole(t *testing.T) {
	t.Parallel()
	n := kmstest.NewNode(t)
	n.Role("web", wire.AppRoleRequest{TokenPolicies: wire.StringList{"a", "b"}})
	n.Role("web", wire.AppRoleRequest{TokenNumUses: wire.IntOf(3)})

	change := historyOf(n, "kind=role&name=auth/approle/role/web")[0]
	wantEqual(t, "differences", []wire.AuditDifference{{Setting: "token_num_uses", After: "3"}}, change.Differences)
	wantEqual(t, "policies", "a, b", change.Settings["token_policies"])
}

func TestRolesThatDifferInCaseHaveSeparateHistories(t *testing.T) {
	t.Parallel()
	n := kmstest.NewNode(t)
	n.Role("web", wire.AppRoleRequest{})
	n.Role("Web", wire.AppRoleRequest{})

	for _, name := range []string{"approle/web", "approle/Web"} {
		changes := historyOf(n, "kind=role&name="+name)
		wantEqual(t, "number of changes", 1, len(changes))
		wantEqual(t, "name", name, changes[0].Name)
	}
}

func TestLargeRecordKeepsItsDifferences(t *testing.T) {
	t.Parallel()
	n := kmstest.NewNode(t)
	var rules strings.Builder
	for i := range 500 {
		fmt.Fprintf(&rules, "path \"transit/sign/a-key-with-a-long-name-%d\" { capabilities = [\"update\"] }\n", i)
	}
	const added = "transit/sign/z-key-with-the-longest-name-of-all"
	writePolicy(n, "big", rules.String())
	writePolicy(n, "big", rules.String()+`path "`+added+`" { capabilities = ["update"] }`)

	change := historyOf(n, "kind=policy&name=big")[0]
	wantEqual(t, "incomplete", true, change.Incomplete)
	wantEqual(t, "differences", []wire.AuditDifference{{Setting: added, After: "update"}}, change.Differences)
}

func TestHistoryOfUnusualRecords(t *testing.T) {
	t.Parallel()
	n := kmstest.NewNode(t)
	proposals := 0
	write := func(operation, outcome string, fields map[string]string) {
		proposals++
		r := audit.Record{Type: audit.TypeIntent, Operation: operation, Proposal: fmt.Sprint(proposals), Fields: fields}
		r.Path = fields["mount"] + "/role/r"
		n.Succeeds(n.Core.Audit.Append(new(r)))
		if outcome != "" {
			r.Type = audit.TypeOutcome
			r.Outcome = outcome
			n.Succeeds(n.Core.Audit.Append(&r))
		}
	}
	role := func(mount, outcome, previous, settings string) {
		write("auth/jwt/role/write", outcome,
			map[string]string{"mount": mount, "role": "r", wire.AuditPrevious: previous, wire.AuditSettings: settings})
	}
	role("auth/old", "ok", "", "")
	role("auth/other", "ok", "", `{}`)
	write("sys/mounts/move", "ok", map[string]string{"mount": "auth/old", "to": "auth/new"})
	role("auth/new", "ok", `{"a":"1"}`, `{"a":"2"}`)
	write("sys/storage/raft/restore", "ok", nil)
	role("auth/new", "failed", `{"a":"1"}`, `{"a":"9"}`)
	role("auth/new", "unknown", `{"a":"1"}`, `{"a":"3"}`)
	role("auth/new", "", `{"a":"3"}`, `{"a":"4"}`)
	role("auth/new", "ok", `{"a":"4"}`, `{"a":"cut o`)
	write("sys/mounts/delete", "ok", map[string]string{"mount": "auth/new"})

	changes := historyOf(n, "kind=role&name=new/r")
	want := []string{
		"disabled the mount auth/new", "too large", "took effect", "took effect", "release before 0.8.0",
		"updated role new/r", "moved the mount auth/old to auth/new", "wrote role old/r [The settings weren't recorded",
	}
	wantEqual(t, "number of changes", len(want), len(changes))
	for i, change := range changes {
		if got := fmt.Sprintf("%s %s", change.Summary, change.Notes); !strings.Contains(got, want[i]) {
			t.Errorf("change %d is %q, want %q", i, got, want[i])
		}
	}
}

func TestMalformedHistoryQueriesAreRejected(t *testing.T) {
	t.Parallel()
	n := kmstest.NewNode(t)
	for query, text := range map[string]string{
		"name=ci":                    "kind",
		"kind=key&name=ci":           "kind",
		"kind=policy":                "name",
		"kind=all&name=ci":           "leave out the name",
		"kind=policy&name=c*":        "wildcard",
		"kind=policy&name=a/b":       "slash",
		"kind=policy&name=" + n.Root: "token",
		"kind=policy&name=ci&who=a":  "unknown",

		"kind=policy&name=ci&from=2026-02-01T00:00:00Z&to=2026-01-01T00:00:00Z": "range",
	} {
		_, err := n.AuditQuery.History(t.Context(), n.RootCall("sys/audit/history"), query)
		wantError(t, err, errs.BadRequest, text)
	}
}
