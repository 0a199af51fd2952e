package auditquery_test

import (
	"net/url"
	"strings"
	"testing"

	"github.com/signet-kms/signet/audit"
	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/auth"
	"github.com/signet-kms/signet/kms/auth/approle"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/kmstest"
)

func TestEmptyListIsNoRefusal(t *testing.T) {
	t.Parallel()
	n := kmstest.NewNode(t)
	_, err := n.Auth.ListTokenRoles(n.Call(n.Root, "LIST", "auth/token/roles"))
	wantError(t, err, errs.NotFound, "")
	if strings.Contains(string(n.AuditLog()), `"refused"`) {
		t.Errorf("recorded as refused: %s", n.AuditLog())
	}
	_, err = n.AppRole.ListSecretIDs(n.Call(n.Root, "LIST", "auth/approle/role/none/secret-id"), "none")
	wantError(t, err, errs.NotFound, "does not exist")
	n.Succeeds(n.Core.Audit.Append(&audit.Record{ // as release 0.5.0 wrote it
		Type: audit.TypeRequest, Operation: "transit/keys/list", Method: "LIST", Path: "transit/keys", Outcome: audit.OutcomeRefused, Code: "not_found",
	}))
	wantCount(n, "outcome=refused", 0, "")
	wantCount(n, "code=not_found", 1, "")
	wantCount(n, "text=/list&outcome=ok", 3, "")
	wantCount(n, "text=/list&skip_reads=true", 0, "")
}

func TestFiltersTakeTheNamesThatPeopleKnow(t *testing.T) {
	t.Parallel()
	n := kmstest.NewNode(t)
	sign(n, n.Key("web", "ed25519"))
	engine(n, "team/eu", "ed25519")
	n.Application("billing", wire.ApplicationRequest{})
	for _, name := range []string{"ci", "Release job_é", "root"} {
		token, _ := n.Token(auth.TokenRequest{DisplayName: name, Policies: []string{"default"}})
		_, err := n.Auth.ListTokenRoles(n.Call(token, "LIST", "auth/token/roles"))
		wantError(t, err, errs.PermissionDenied, "")
	}
	roleID := n.Role("shop", wire.AppRoleRequest{})
	secretID, _ := n.SecretID("shop", approle.SecretIDRequest{})
	_, _, err := n.Login(roleID, secretID)
	n.Succeeds(err)

	for _, c := range []struct {
		query    string
		requests int64
		warning  string
	}{
		{"who=ci", 1, ""},
		{"who=token-ci", 1, ""},
		{"who=" + url.QueryEscape("Release job_é"), 1, ""},
		{"who=root&outcome=refused", 0, ""},
		{"outcome=refused&exclude=who:+ci&exclude=Remote:192.0.2.9&by=REMOTE,display-name", 2, ""},
		{"who=shop", 1, "logins of a role"},
		{"who=role+shop", 1, "logins of a role"},
		{"kind=login&exclude=who:shop", 0, ""},
		{"outcome=Refused&code=Permission+denied&mount=auth/token/", 3, ""},
		{"mount=auth&outcome=refused", 3, ""},
		{"operation=/v1/transit/sign", 1, ""},
		{"kind=use&key=/v1/transit/keys/web", 1, ""},
		{"text=/v1/transit/sign/web", 1, ""},
		{"operation=transit/sign/web", 0, "key=web and operation=transit/sign*"},
		{"operation=team/eu/*", 0, "mount=team/eu"},
		{"mount=approle", 0, "mount=auth/approle"},
		{"key=jwt/web", 0, "leave out the mount"},
		{"key=WEB", 0, "key=web"},
		{"key=billing", 0, "who=billing"},
		{"application=shop", 0, "who=shop"},
		{"who=web", 0, "key=web"},
		{"who=default", 0, "text=default"},
		{"who=c*", 0, "wildcard"},
		{"who=ci%E2%80%8B", 0, "U+200B"},
		{"code=403", 0, "HTTP"},
		{"code=expired", 0, "text=expired"},
		{"type=intent&outcome=ok", 0, "type=outcome"},
		{"outcome=ok&code=bad_request", 0, "no error code"},
		{"outcome=refused&exclude=key:wbe", 3, "no key or issuer"},
	} {
		call := n.RootCall("sys/audit/count")
		out, err := n.AuditQuery.Count(t.Context(), call, c.query)
		warnings := strings.Join(call.Warned(errs.Normal), "\n")
		if err != nil {
			t.Fatalf("%s: %v", c.query, err)
		}
		if out.Total.Requests != c.requests {
			t.Errorf("%s: got %d requests, want %d", c.query, out.Total.Requests, c.requests)
		}
		if !strings.Contains(warnings, c.warning) {
			t.Errorf("%s: got the warnings %q, want %q", c.query, warnings, c.warning)
		}
		if c.warning == "" && warnings != "" {
			t.Errorf("%s: got the warnings %q, want none", c.query, warnings)
		}
	}
}
