package approle

import (
	"testing"

	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/state/grant"
)

// outcome is what a caller gets at an endpoint below /issuers/NAME/.
type outcome struct {
	endpoint bool // it may use the endpoint without a policy
	err      error
	cause    string
}

var (
	asClient    = outcome{endpoint: true}
	needsPolicy = outcome{}
)

func invalid(cause string) outcome { return outcome{err: errs.InvalidCredentials, cause: cause} }

type clientCase struct {
	name       string
	id, secret string
	use        ClientUse
	change     func(*records)
	want       outcome
}

// check identifies the caller, and then checks it again as the end of a request does.
func (tc clientCase) check(t *testing.T) {
	t.Helper()
	c := callWith(tc.change)
	l := new(Service).newClientLogin(c.View, "acme", tc.id, tc.secret, tc.use)

	_, caller, err := l.identify(c)
	wantError(t, tc.name, err, tc.want.err)
	if got := c.RefusalFields["cause"]; got != tc.want.cause {
		t.Errorf("%s: got the cause %q, want %q", tc.name, got, tc.want.cause)
	}
	if got := caller.Endpoint == endpoint; got != tc.want.endpoint {
		t.Errorf("%s: has the endpoint: %v, want %v", tc.name, got, tc.want.endpoint)
	}
	if caller.Public && caller.ACL != nil {
		t.Errorf("%s: a public client got its application's policies", tc.name)
	}

	_, again, err := l.CallerIn(c.View, c)
	wantError(t, tc.name+", checked again", err, tc.want.err)
	if again.Endpoint != caller.Endpoint {
		t.Errorf("%s: checked again, the endpoint is %q, want %q", tc.name, again.Endpoint, caller.Endpoint)
	}
}

func TestConfidentialClient(t *testing.T) {
	t.Parallel()
	noClient := func(r *records) { r.client = nil }
	otherRole := func(r *records) { r.client.AppRole = "other" }
	noSecretIDs := func(r *records) { r.role.NoSecretID = true }
	noApplication := func(r *records) { r.role.Application = "" }
	issuerDeleted := func(r *records) { r.issuer.Deleted = past }
	tokensElsewhere := func(r *records) { r.role.TokenCIDRs = []string{elsewhere} }
	blocked := func(r *records) { r.application.Blocked = past }

	for _, tc := range []clientCase{
		{"by name", "shop", goodSecret, UseToken, unchanged, asClient},
		{"by role ID", goodRoleID, goodSecret, UseToken, unchanged, asClient},
		{"by a pasted role ID", goodRoleID + "\n", goodSecret, UseToken, unchanged, asClient},
		{"revocation", "shop", goodSecret, UseRevoke, unchanged, asClient},
		{"introspection", "shop", goodSecret, UseIntrospect, unchanged, needsPolicy},
		{"no secret", "shop", "", UseToken, unchanged, invalid("secret_id")},
		{"unknown name", "other", goodSecret, UseToken, unchanged, invalid("role_id")},
		{"its role is gone", "shop", goodSecret, UseToken, otherRole, invalid("role_id")},
		{"its role needs no secret", "shop", "", UseRevoke, noSecretIDs, invalid("client")},
		{"its role left the application", "shop", goodSecret, UseRevoke, noApplication, invalid("client")},
		{"issuer deleted", "shop", goodSecret, UseToken, issuerDeleted, invalid("client")},
		{"other address", "shop", goodSecret, UseToken, tokensElsewhere, invalid("address")},
		{"blocked", "shop", goodSecret, UseToken, blocked, outcome{err: errs.ApplicationBlocked}},
		{"blocked, without a secret", "shop", "", UseToken, blocked, invalid("secret_id")},
		{"a plain role asks for a token", goodRoleID, goodSecret, UseToken, noClient, invalid("client")},
		{"a plain role revokes", goodRoleID, goodSecret, UseRevoke, noClient, needsPolicy},
		{"another role of the application", goodRoleID, goodSecret, UseRevoke, otherRole, needsPolicy},
	} {
		tc.check(t)
	}
}

func TestPublicClient(t *testing.T) {
	t.Parallel()
	public := func(change func(*records)) func(*records) {
		return func(r *records) {
			r.client = &grant.Client{Name: "shop", AuthMethod: grant.NoSecret}
			change(r)
		}
	}
	denied := func(r *records) { r.policy.Text = `path "jwt/*" { capabilities = ["deny"] }` }
	issuerDeleted := func(r *records) { r.issuer.Deleted = past }
	blocked := func(r *records) { r.application.Blocked = past }

	for _, tc := range []clientCase{
		{"token", "shop", "", UseToken, public(unchanged), asClient},
		{"revocation", "shop", "", UseRevoke, public(unchanged), asClient},
		{"introspection", "shop", "", UseIntrospect, public(unchanged), invalid("client")},
		{"with a secret", "shop", goodSecret, UseToken, public(unchanged), invalid("role_id")},
		{"denied by a policy", "shop", "", UseToken, public(denied), needsPolicy},
		{"issuer deleted", "shop", "", UseToken, public(issuerDeleted), invalid("client")},
		{"blocked", "shop", "", UseToken, public(blocked), invalid("client")},
	} {
		tc.check(t)
	}
}

func TestNameOfOneClientWithTheSecretOfAnother(t *testing.T) {
	t.Parallel()
	l := &clientLogin{issuer: "acme", name: "other", secret: &login{roleID: goodRoleID}}
	if l.isClient(callWith(unchanged).View, "shop") {
		t.Error("the credentials of the client shop passed for those of the client other")
	}
}
