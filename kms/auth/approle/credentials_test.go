package approle

import (
	"errors"
	"strings"
	"testing"

	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/access"
	"github.com/signet-kms/signet/kms/internal/credential"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/internal/replica"
	"github.com/signet-kms/signet/kms/state"
	"github.com/signet-kms/signet/kms/state/authstate"
	"github.com/signet-kms/signet/kms/state/btree"
	"github.com/signet-kms/signet/kms/state/grant"
	"github.com/signet-kms/signet/kms/state/issuerstate"
	"github.com/signet-kms/signet/kms/state/mounts"
	"github.com/signet-kms/signet/kms/state/stored"
)

const (
	past = 1 // in Unix nanoseconds

	goodRoleID = "the-role-id"
	goodSecret = "the-one-good-secret-id"
	endpoint   = "jwt/token/acme"

	here      = "10.0.0.0/8" // contains the address of every call
	elsewhere = "192.0.2.0/24"
)

// records describes a state in which the application shop is a confidential client of the issuer acme. A test changes
// a record, or sets it to nil.
type records struct {
	role        *authstate.AppRole
	secret      *authstate.SecretID
	application *authstate.Application
	policy      *authstate.Policy
	issuer      *issuerstate.Issuer
	client      *grant.Client
}

func unchanged(*records) {}

// callWith returns an unauthenticated call on the changed records.
func callWith(change func(*records)) *node.Call {
	key := stored.Secret(strings.Repeat("k", 32))
	hash := credential.SecretIDFrom(goodSecret).Hash(key, "web")
	r := records{
		role: &authstate.AppRole{
			Name:          "web",
			RoleID:        goodRoleID,
			TokenSettings: authstate.TokenSettings{Application: "shop"},
		},
		secret:      &authstate.SecretID{Role: "web", Hash: hash, Accessor: "accessor"},
		application: &authstate.Application{Name: "shop", Policies: []string{"p"}},
		policy:      &authstate.Policy{Text: `path "transit/*" { capabilities = ["update"] }`},
		issuer:      &issuerstate.Issuer{Name: "acme"},
		client:      &grant.Client{Name: "shop", AppRole: "web"},
	}
	change(&r)

	v := &replica.View{State: state.New()}
	v.Cluster.TokenKey = key
	if r.role != nil {
		insert(&v.AppRoleTree, []byte(r.role.Name), r.role)
		btree.Edit(new(btree.Batch), &v.RoleIDIndex).Insert([]byte(r.role.RoleID), r.role.Name)
	}
	insert(&v.SecretIDTree, authstate.SecretPath("web", hash), r.secret)
	insert(&v.ApplicationTree, []byte("shop"), r.application)
	insert(&v.PolicyTree, []byte("p"), r.policy)
	insert(&v.IssuerTree, []byte("acme"), r.issuer)
	if r.client != nil {
		issuer := grant.Issuer{Txn: grant.Edit(new(btree.Batch), &v.Grants), Name: "acme"}
		issuer.PutClient(*r.client)
	}
	access.Carry(nil, v)

	return &node.Call{Origin: node.Origin{Path: endpoint, Remote: "10.1.2.3"}, View: v}
}

func insert[T any](tree **btree.Tree[*T], key []byte, record *T) {
	if record != nil {
		btree.Edit(new(btree.Batch), tree).Insert(key, record)
	}
}

func verified(t *testing.T, c *node.Call) *credentials {
	t.Helper()
	found, cause := checkCredentials(c, nil, goodRoleID, goodSecret)
	if found == nil {
		t.Fatalf("the good credentials fail with the cause %q", cause)
	}
	return found
}

func wantError(t *testing.T, name string, got, want error) {
	t.Helper()
	if !errors.Is(got, want) {
		t.Errorf("%s: got error %v, want %v", name, got, want)
	}
}

func TestCheckCredentials(t *testing.T) {
	t.Parallel()
	noSecretFrom := func(cidr string) func(*records) {
		return func(r *records) {
			r.role.NoSecretID = true
			r.role.SecretCIDRs = []string{cidr}
		}
	}
	roleElsewhere := func(r *records) { r.role.SecretCIDRs = []string{elsewhere} }

	for _, tc := range []struct {
		name           string
		roleID, secret string
		change         func(*records)
		want           string
	}{
		{"valid", goodRoleID, goodSecret, unchanged, ""},
		{"line breaks", goodRoleID + "\r\n", goodSecret + "\n", unchanged, ""},
		{"role ID in quotes", `"` + goodRoleID + `"`, goodSecret, unchanged, ""},
		{"quotes that belong to the role ID", `"a"`, goodSecret, func(r *records) { r.role.RoleID = `"a"` }, ""},
		{"long role ID", strings.Repeat("a", credential.MaxRoleID+1), goodSecret, unchanged, "form"},
		{"long secret ID", goodRoleID, strings.Repeat("a", credential.MaxCustomSecret+1), unchanged, "form"},
		{"unknown role ID", "other", goodSecret, unchanged, "role_id"},
		{"wrong secret ID", goodRoleID, "another-long-secret-id", unchanged, "secret_id"},
		{"no secret ID", goodRoleID, "", unchanged, "secret_id"},
		{"expired", goodRoleID, goodSecret, func(r *records) { r.secret.Expire = past }, "expired"},
		{"other address", goodRoleID, goodSecret, roleElsewhere, "address"},
		{"other address and no secret ID", goodRoleID, "", roleElsewhere, "secret_id"},
		{"role without secret IDs", goodRoleID, "", noSecretFrom(here), ""},
		{"role without secret IDs, other address", goodRoleID, "", noSecretFrom(elsewhere), "address"},
	} {
		found, cause := checkCredentials(callWith(tc.change), nil, tc.roleID, tc.secret)
		if cause != tc.want {
			t.Errorf("%s: got the cause %q, want %q", tc.name, cause, tc.want)
		}
		if accepted := found != nil; accepted != (tc.want == "") {
			t.Errorf("%s: accepted is %v with the cause %q", tc.name, accepted, cause)
		}
	}
}

func TestRoleIsKnownOnlyAtItsMount(t *testing.T) {
	t.Parallel()
	for _, tc := range []struct {
		name string
		at   *mounts.Mount
		want bool
	}{
		{"any mount", nil, true},
		{"its mount", &mounts.Mount{UUID: mounts.AppRoleMount}, true},
		{"another mount", &mounts.Mount{UUID: "other"}, false},
	} {
		if _, known := roleOrDummy(callWith(unchanged), tc.at, goodRoleID); known != tc.want {
			t.Errorf("%s: known is %v, want %v", tc.name, known, tc.want)
		}
	}
}

func TestViolatedLimit(t *testing.T) {
	t.Parallel()
	const now = 100
	type role = authstate.AppRole
	type secret = authstate.SecretID
	tokensHere := role{TokenSettings: authstate.TokenSettings{TokenCIDRs: []string{here}}}

	for _, tc := range []struct {
		name   string
		role   role
		secret secret
		want   string
	}{
		{"no limits", role{}, secret{}, ""},
		{"about to expire", role{}, secret{Expire: now + 1}, ""},
		{"just expired", role{}, secret{Expire: now}, "expired"},
		{"expired at another address", role{}, secret{Expire: now, CIDRs: []string{elsewhere}}, "expired"},
		{"in both lists", role{SecretCIDRs: []string{here}}, secret{CIDRs: []string{here}}, ""},
		{"only in the role's", role{SecretCIDRs: []string{here}}, secret{CIDRs: []string{elsewhere}}, "address"},
		{"only in the secret ID's", role{SecretCIDRs: []string{elsewhere}}, secret{CIDRs: []string{here}}, "address"},
		{"narrower token addresses", tokensHere, secret{TokenCIDRs: []string{"10.9.0.0/16"}}, ""},
		{"wider token addresses", tokensHere, secret{TokenCIDRs: []string{"10.0.0.0/7"}}, "token_bound_cidrs"},
	} {
		if got := violatedLimit(&tc.role, &tc.secret, "10.1.2.3", now); got != tc.want {
			t.Errorf("%s: got %q, want %q", tc.name, got, tc.want)
		}
	}
}

func TestConfirmUnchanged(t *testing.T) {
	t.Parallel()
	const now, expiry = 100, 200
	for _, tc := range []struct {
		name            string
		change          func(*records)
		now, latestTime int64
		want            error
	}{
		{"unrelated write", unchanged, now, now, nil},
		{"secret ID destroyed", func(r *records) { r.secret = nil }, now, now, errs.InvalidCredentials},
		{"secret ID replaced", func(r *records) { r.secret = new(*r.secret) }, now, now, errs.InvalidCredentials},
		{"expired by the clock", unchanged, expiry, now, errs.InvalidCredentials},
		{"expired by the state's time", unchanged, now, expiry, errs.InvalidCredentials},
		{"role written", func(r *records) { r.role = new(*r.role) }, now, now, errs.Busy},
		{"role deleted", func(r *records) { r.role = nil }, now, now, errs.Busy},
	} {
		var found credentials
		latest := callWith(func(r *records) {
			r.secret.Expire = expiry
			found = credentials{role: r.role, secret: r.secret}
			tc.change(r)
		}).View.State
		latest.Time = tc.latestTime

		wantError(t, tc.name, found.confirmUnchanged(latest, tc.now), tc.want)
	}
}

func TestConfirmAddress(t *testing.T) {
	t.Parallel()
	for _, tc := range []struct {
		name   string
		change func(*records)
		want   error
	}{
		{"still allowed", func(r *records) { r.role.SecretCIDRs = []string{here} }, nil},
		{"shut out", func(r *records) { r.role.SecretCIDRs = []string{elsewhere} }, errs.InvalidCredentials},
		{"deleted role is left to the state machine", func(r *records) { r.role = nil }, nil},
	} {
		c := callWith(unchanged)
		wantError(t, tc.name, verified(t, c).confirmAddress(callWith(tc.change).View.State, c.Remote), tc.want)
	}
}

func TestBasicIsCheckedAgain(t *testing.T) {
	t.Parallel()
	invalid := errs.InvalidCredentials
	blocked := errs.ApplicationBlocked
	secretNarrowsTokens := func(r *records) {
		r.role.TokenCIDRs = []string{here}
		r.secret.TokenCIDRs = []string{"10.9.0.0/16"}
	}

	for _, tc := range []struct {
		name             string
		change           func(*records)
		want             error
		wantAfterLastUse error
	}{
		{"unrelated write", unchanged, nil, nil},
		{"secret ID gone", func(r *records) { r.secret = nil }, invalid, nil},
		{"role deleted", func(r *records) { r.role = nil }, invalid, invalid},
		{"role ID changed", func(r *records) { r.role.RoleID = "other" }, invalid, invalid},
		{"role ID given to another role", func(r *records) { r.role.Name = "other" }, invalid, invalid},
		{"role left its application", func(r *records) { r.role.Application = "" }, nil, invalid},
		{"logins shut out", func(r *records) { r.role.SecretCIDRs = []string{elsewhere} }, invalid, invalid},
		{"tokens shut out", func(r *records) { r.role.TokenCIDRs = []string{elsewhere} }, invalid, invalid},
		{"the secret ID's token addresses apply", secretNarrowsTokens, invalid, nil},
		{"application blocked", func(r *records) { r.application.Blocked = past }, blocked, blocked},
	} {
		c := callWith(unchanged)
		c.Caller.Application = "shop"
		latest := callWith(tc.change).View
		l := &login{roleID: goodRoleID, secret: credential.SecretIDFrom(goodSecret)}

		_, _, err := l.CallerIn(latest, c)
		wantError(t, tc.name, err, tc.want)

		l.removed = verified(t, c).secret
		_, _, err = l.CallerIn(latest, c)
		wantError(t, tc.name+" after the last use", err, tc.wantAfterLastUse)
	}
}
