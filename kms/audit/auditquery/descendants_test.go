package auditquery_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/signet-kms/signet/audit"
	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/auth"
	"github.com/signet-kms/signet/kms/auth/approle"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/kmstest"
)

func countsOf(n *kmstest.Node, query string) (map[string]int64, wire.AuditCoverage) {
	n.T.Helper()
	out, err := n.AuditQuery.Count(n.T.Context(), n.RootCall("sys/audit/count"), query)
	n.Succeeds(err)

	counts := map[string]int64{}
	for _, g := range out.Groups {
		counts[strings.Join(g.Values, "|")] = g.Requests
	}
	return counts, out.AuditCoverage
}

func creation(operation, parent, child string) *audit.Record {
	return &audit.Record{
		Type:      audit.TypeRequest,
		Operation: operation,
		Accessor:  parent,
		Fields:    map[string]string{"new_accessor": child},
	}
}

func TestSearchFollowsDescendants(t *testing.T) {
	t.Parallel()
	n := kmstest.NewNode(t)
	n.AuditQuery.NeverHurry()
	n.Succeeds(n.Core.Audit.Append(
		creation("auth/token/create", "session", "grandchild"), // the order of different nodes' logs is arbitrary
		creation("auth/token/create", "parent", "leaked"),
		creation("auth/token/create", "parent", "sibling"),
		creation("sys/console/session/open", "leaked", "session"),
	))
	for _, accessor := range []string{"parent", "leaked", "sibling", "session", "grandchild"} {
		use := &audit.Record{Type: audit.TypeRequest, Operation: "transit/sign", Accessor: accessor}
		n.Succeeds(n.Core.Audit.Append(use))
	}

	const query = "accessor=leaked&operation=transit/sign"
	counts, coverage := countsOf(n, query+"&by=accessor&descendants=true")
	wantEqual(t, "with descendants", map[string]int64{"leaked": 1, "session": 1, "grandchild": 1}, counts)
	wantEqual(t, "incomplete", false, coverage.Incomplete)
	counts, _ = countsOf(n, query+"&by=accessor")
	wantEqual(t, "without descendants", map[string]int64{"leaked": 1}, counts)

	// A page that runs out of time is empty, and a later one continues its work.
	free := n.AuditQuery.Occupy()
	first := find(n, query+"&descendants=true")
	free()
	n.AuditQuery.NeverHurry()
	wantEqual(t, "step", wire.AuditStepDescendants, first.Progress.Step)
	second := find(n, query+"&descendants=true&limit=2&after="+first.Next)
	wantEqual(t, "records", 2, len(second.Records))
	if p := second.Progress; p.Done == 0 || p.Done >= p.Total {
		t.Errorf("progress in the middle of the log is %+v", p)
	}

	for query, text := range map[string]string{
		"descendants=true":                        "accessor",
		"descendants=true&accessor=a&follow=true": "follow",
		"role=a*": "wildcard",
	} {
		_, err := n.AuditQuery.Search(t.Context(), n.RootCall("sys/audit/search"), query)
		wantError(t, err, errs.BadRequest, text)
	}
}

func TestTooManyDescendantsMakeASearchIncomplete(t *testing.T) {
	t.Parallel()
	n := kmstest.NewNode(t)
	n.AuditQuery.NeverHurry()
	for i := range 10 {
		var records []*audit.Record
		for j := range 1000 {
			records = append(records, creation("auth/token/create", "leaked", fmt.Sprint(i, "-", j)))
		}
		n.Succeeds(n.Core.Audit.Append(records...))
	}

	_, coverage := countsOf(n, "accessor=leaked&descendants=true&operation=transit/sign")
	wantEqual(t, "incomplete", true, coverage.Incomplete)
}

func TestRecordsNameTheCallersRole(t *testing.T) {
	t.Parallel()
	n := kmstest.NewNode(t)
	n.AuditQuery.NeverHurry()
	roleID := n.Role("billing", wire.AppRoleRequest{})
	secret, _ := n.SecretID("billing", approle.SecretIDRequest{})
	token, _, err := n.Login(roleID, secret)
	n.Succeeds(err)
	session, _, err := n.Auth.OpenSession(t.Context(), n.Call(token, "POST", "sys/console/session"), false)
	n.Succeeds(err)
	impostor, _ := n.Token(auth.TokenRequest{Meta: map[string]string{"role_name": "billing"}})

	for _, caller := range []string{token, session.Reveal(), impostor} {
		_, _ = n.Auth.ReadPolicy(n.Call(caller, "GET", "sys/policy/default"), "default") // denials name the role too
	}

	counts, _ := countsOf(n, "operation=sys/policy/read&by=who,caller")
	wantEqual(t, "callers", map[string]int64{"approle|role billing": 2, "token|token": 1}, counts)
	for _, role := range []string{"billing", "approle/billing", "auth/approle/role/billing", "role+billing"} {
		counts, _ = countsOf(n, "by=operation&role="+role)
		want := map[string]int64{"auth/approle/login": 1, "sys/console/session/open": 1, "sys/policy/read": 2}
		wantEqual(t, role, want, counts)
	}
	counts, _ = countsOf(n, "by=operation&role=jwt/billing")
	wantEqual(t, "another mount's role", map[string]int64{}, counts)
}
