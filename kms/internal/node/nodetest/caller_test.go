package nodetest

import (
	"bytes"
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/signet-kms/signet/audit"
	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/auth"
	"github.com/signet-kms/signet/kms/auth/approle"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/credential"
	"github.com/signet-kms/signet/kms/internal/gate"
	"github.com/signet-kms/signet/kms/internal/kmstest"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/internal/random"
	"github.com/signet-kms/signet/kms/policy"
	"github.com/signet-kms/signet/kms/state"
	"github.com/signet-kms/signet/kms/state/authstate"
	"github.com/signet-kms/signet/kms/transit"
	"github.com/signet-kms/signet/test/harness/testtier"
)

// Revoking a token or policy also stops authenticated requests whose body has not arrived yet.
// Those requests sign nothing and write nothing.
func TestRevocationStopsInFlightRequests(t *testing.T) {
	t.Parallel()
	n := kmstest.NewNode(t)
	ref := n.Key("web", "ed25519")
	ctx := t.Context()
	versions := func() uint32 { return n.Latest("web").Number }
	write := func(text string) {
		t.Helper()
		if err := n.Auth.WritePolicy(ctx, n.RootCall("sys/policies/acl/p"), "p", text); err != nil {
			t.Fatal(err)
		}
	}
	const all, less = `path "*" { capabilities = ["create", "update", "sudo"] }`, `path "other" { capabilities = ["update"] }`
	for _, tc := range []struct {
		name   string
		revoke func(token string, accessor string)
		want   error
	}{
		{"the token", func(_, accessor string) {
			if err := n.Auth.RevokeToken(ctx, n.RootCall("auth/token/revoke-accessor"), auth.TokenRef{Accessor: accessor}, false); err != nil {
				t.Fatal(err)
			}
		}, errs.InvalidToken},
		{"a rule of its policy", func(_, _ string) { write(less) }, errs.PermissionDenied},
		{"its policy", func(_, _ string) {
			if err := n.Auth.DeletePolicy(ctx, n.RootCall("sys/policies/acl/p"), "p"); err != nil {
				t.Fatal(err)
			}
		}, errs.PermissionDenied},
	} {
		for _, uses := range []int64{0, 1, 2} {
			write(all)
			token, info, err := n.Auth.CreateToken(ctx, n.RootCall("auth/token/create"), auth.TokenRequest{Policies: []string{"p"}, Uses: uses})
			if err != nil {
				t.Fatal(err)
			}
			begin := func(path string) *node.Call {
				c, err := n.Core.Begin(node.Origin{RequestID: random.UUID(), Method: "POST", Path: path, Remote: "127.0.0.1"})
				if err == nil {
					err = n.Core.Identify(c, token.Reveal())
				}
				if err != nil {
					t.Fatal(err)
				}
				return c
			}
			sign, rotate, create := begin("transit/sign/web"), begin("transit/keys/web/rotate"), begin("auth/token/create-orphan")
			tokens, latest := len(n.Core.Replica.View().Accessors()), versions()
			tc.revoke(token.Reveal(), info.Accessor)
			if _, err := n.Transit.Sign(sign, ref, transit.SignOptions{}, []transit.Item{{Input: kmstest.Field("x")}}, false); !errors.Is(err, tc.want) {
				t.Errorf("%s removed, %d uses: Sign returned %v", tc.name, uses, err)
			}
			if _, err := n.Transit.RotateKey(ctx, rotate, ref); !errors.Is(err, tc.want) && !errors.Is(err, errs.InvalidToken) {
				t.Errorf("%s removed, %d uses: RotateKey returned %v", tc.name, uses, err)
			}
			if _, _, err := n.Auth.CreateToken(ctx, create, auth.TokenRequest{Orphan: true}); !errors.Is(err, tc.want) && !errors.Is(err, errs.InvalidToken) {
				t.Errorf("%s removed, %d uses: CreateToken returned %v", tc.name, uses, err)
			}
			if len(n.Core.Replica.View().Accessors()) > tokens || versions() != latest {
				t.Errorf("%s removed, %d uses: the state changed", tc.name, uses)
			}
		}
	}
}

// If the caller loses access while the response is computed, the response is withheld and the audit
// log records that.
func TestResponseIsWithheldAfterAccessLoss(t *testing.T) {
	t.Parallel()
	n := kmstest.NewNode(t)
	n.Application("shop", wire.ApplicationRequest{Policies: []string{"p"}})
	id := n.Role("shop", wire.AppRoleRequest{Application: wire.StringOf("shop")})
	secret, _ := n.SecretID("shop", approle.SecretIDRequest{})
	for name, tc := range map[string]struct {
		revoke func(accessor string) error
		want   error
	}{
		"the token": {func(accessor string) error {
			return n.Auth.RevokeToken(t.Context(), n.RootCall("auth/token/revoke-accessor"), auth.TokenRef{Accessor: accessor}, false)
		}, errs.InvalidToken},
		"the policy": {func(string) error {
			return n.Auth.DeletePolicy(t.Context(), n.RootCall("sys/policies/acl/p"), "p")
		}, errs.PermissionDenied},
		"the application": {func(string) error { n.Block("shop", true); return nil }, errs.ApplicationBlocked},
	} {
		if err := n.Auth.WritePolicy(t.Context(), n.RootCall("sys/policies/acl/p"), "p", `path "transit/sign/web" { capabilities = ["update"] }`); err != nil {
			t.Fatal(err)
		}
		token, info, err := n.Login(id, secret)
		if err != nil {
			t.Fatal(err)
		}
		c := n.Call(token, "POST", "transit/sign/web")
		err = n.Core.Read(c, node.Operation{Name: "transit/sign", Need: policy.Update}, func(*gate.Admission) error { return tc.revoke(info.Accessor) })
		if !errors.Is(err, tc.want) {
			t.Errorf("%s was revoked during Read: got %v", name, err)
		}
		if records := n.RecordsOf(c); len(records) != 2 || records[1].Outcome != audit.OutcomeWithheld {
			t.Errorf("%s: got %d records, want 2 with the last one withheld", name, len(records))
		} else if r := records[1]; r.Accessor != info.Accessor || r.DisplayName != "approle" || r.Application != "shop" {
			t.Errorf("%s: the withheld record names the caller %q, %q, %q", name, r.Accessor, r.DisplayName, r.Application)
		}
		if name == "the application" {
			n.Block("shop", false)
		}
	}
}

// A write is retried from the start if the caller's policies change before it is applied.
func TestWriteIsRetriedAfterPolicyChange(t *testing.T) {
	t.Parallel()
	n := kmstest.NewNode(t)
	put := func(text string) error {
		return n.Auth.WritePolicy(t.Context(), n.RootCall("sys/policies/acl/p"), "p", text)
	}
	if err := put(`path "sys/policies/acl/q" { capabilities = ["create", "update"] }`); err != nil {
		t.Fatal(err)
	}
	token, _ := n.Token(auth.TokenRequest{Policies: []string{"p"}})
	c := n.Call(token, "POST", "sys/policies/acl/q")
	_, err := n.Core.Write(t.Context(), c, node.Operation{Name: "test", Need: policy.Update}, func(*gate.Admission) (state.Command, error) {
		return &authstate.PutPolicy{Policy: authstate.Policy{Name: "q", Text: "# q"}}, put(`# nothing`)
	})
	if !errs.IsStale(err) || !errors.Is(err, errs.Busy) || n.Core.Replica.View().Policy("q") != nil {
		t.Errorf("write after a policy change: got %v, want a stale error and no effect", err)
	}
}

// Revoking a token stops a request in progress, even the request that exhausted the token.
func TestRevocationStopsRequestOnLastTokenUse(t *testing.T) {
	t.Parallel()
	n := kmstest.NewNode(t)
	ref := n.Key("web", "ed25519")
	for name, by := range map[string]func(credential.Token, auth.TokenInfo) auth.TokenRef{
		"token": func(token credential.Token, _ auth.TokenInfo) auth.TokenRef { return auth.TokenRef{Token: token} },
		"accessor": func(_ credential.Token, info auth.TokenInfo) auth.TokenRef {
			return auth.TokenRef{Accessor: info.Accessor}
		},
	} {
		token, info, err := n.Auth.CreateToken(t.Context(), n.RootCall("auth/token/create"), auth.TokenRequest{Policies: []string{"root"}, Uses: 1})
		if err != nil {
			t.Fatal(err)
		}
		last := n.Call(token.Reveal(), "POST", "transit/keys/web/rotate")
		if !last.LastUse() {
			t.Fatal("LastUse is false for a single-use token")
		}
		if err := n.Auth.RevokeToken(t.Context(), n.RootCall("auth/token/revoke"), by(token, info), false); err != nil {
			t.Errorf("by its %s: %v", name, err)
		}
		before := n.Latest("web").Number
		if _, err := n.Transit.RotateKey(t.Context(), last, ref); !errors.Is(err, errs.InvalidToken) || n.Latest("web").Number != before {
			t.Errorf("rotation on the last use, after revocation by %s: %v", name, err)
		}
	}
}

// A write fails if its token is revoked while the write runs. This holds even if the write then
// refreshes its view of the state, or if it took the last use of an orphan token.
func TestASlowWriteOfARevokedToken(t *testing.T) {
	t.Parallel()
	n := kmstest.NewNode(t)
	for _, uses := range []int64{0, 1, 2} {
		token, info := n.Token(auth.TokenRequest{Policies: []string{"root"}, Uses: uses, Orphan: true})
		c := n.Call(token, "POST", "sys/policies/acl/q")
		_, err := n.Core.Write(t.Context(), c, node.Operation{Name: "test", Need: policy.Update}, func(*gate.Admission) (state.Command, error) {
			err := n.Auth.RevokeToken(t.Context(), n.RootCall("auth/token/revoke-accessor"), auth.TokenRef{Accessor: info.Accessor}, false)
			n.Core.Refresh(c)
			return &authstate.PutPolicy{Policy: authstate.Policy{Name: "q", Text: "# q"}}, err
		})
		if !errors.Is(err, errs.InvalidToken) || n.Core.Replica.View().Policy("q") != nil {
			t.Errorf("with %d uses: %v", uses, err)
		}
	}
}

// A request fails if its token or secret id expires while the body is read or the response is
// computed, even if the state has not changed.
func TestCredentialExpiryFailsInFlightRequest(t *testing.T) {
	testtier.SkipIfQuick(t, "waits for credentials to expire in real time")
	t.Parallel()
	n := kmstest.NewNode(t)
	ref := n.Key("web", "ed25519")
	if err := n.Auth.WritePolicy(t.Context(), n.RootCall("sys/policies/acl/p"), "p", `path "transit/sign/web" { capabilities = ["update"] }`); err != nil {
		t.Fatal(err)
	}
	role := n.Role("shop", wire.AppRoleRequest{TokenPolicies: []string{"p"}})
	const life = 4 * time.Second
	secret, _ := n.SecretID("shop", approle.SecretIDRequest{TTL: kmstest.Ptr(life)})
	token, _ := n.Token(auth.TokenRequest{Policies: []string{"p"}, TTL: life})
	counted, _ := n.Token(auth.TokenRequest{Policies: []string{"p"}, TTL: life, Uses: 5})
	expired := time.Now().Add(life)
	begin := func(identify func(c *node.Call) error) *node.Call {
		c, err := n.Core.Begin(node.Origin{RequestID: random.UUID(), Method: "POST", Path: "transit/sign/web", Remote: "127.0.0.1"})
		if err == nil {
			err = identify(c)
		}
		if err != nil {
			t.Fatal(err)
		}
		return c
	}
	cases := []struct {
		name       string
		identify   func(c *node.Call) error
		late, slow *node.Call
		want       error
	}{
		{name: "a limited-use token", identify: func(c *node.Call) error { return n.Core.Identify(c, counted) }, want: errs.InvalidToken},
		{name: "a token", identify: func(c *node.Call) error { return n.Core.Identify(c, token) }, want: errs.InvalidToken},
		{name: "a secret id", identify: func(c *node.Call) error { return n.AppRole.IdentifyApplication(c, role, secret) }, want: errs.InvalidCredentials},
	}
	// Only the first case changes the state, by consuming a token use. All calls therefore end up
	// with the current view.
	for i := range cases {
		w := &cases[i]
		w.late, w.slow = begin(w.identify), begin(w.identify)
		if err := n.Core.Reauthenticate(w.late); err != nil {
			t.Fatal(err)
		}
	}
	for _, w := range cases {
		err := n.Core.Read(w.late, node.Operation{Name: "transit/sign", Need: policy.Update}, func(*gate.Admission) error {
			time.Sleep(time.Until(expired))
			return nil
		})
		if !errors.Is(err, w.want) {
			t.Errorf("%s expired during Read: got %v", w.name, err)
		}
		if _, err := n.Transit.Sign(w.slow, ref, transit.SignOptions{}, []transit.Item{{Input: kmstest.Field("x")}}, false); !errors.Is(err, w.want) {
			t.Errorf("%s expired before the request was read: %v", w.name, err)
		}
	}
}

// A request that consumed a token use and is then retried must fail if the node was sealed between
// the attempts.
func TestRetryFailsIfSealedBetweenAttempts(t *testing.T) {
	t.Parallel()
	n := kmstest.NewNode(t)
	token, _ := n.Token(auth.TokenRequest{Policies: []string{"root"}, Uses: 5})
	first := n.Call(token, "POST", "transit/sign/web")
	again, err := n.Core.BeginAt(t.Context(), first.Origin, node.BeginOptions{Previous: first})
	if err != nil {
		t.Fatal(err)
	}
	if err := n.Sealing.Seal(n.RootCall("sys/seal")); err != nil {
		t.Fatal(err)
	}
	if err := n.Core.Reauthenticate(again); !errors.Is(err, errs.Sealed) {
		t.Errorf("after the node was sealed: %v", err)
	}
}

// A token used from outside its bound CIDRs is rejected like any invalid token, and the audit
// record has its accessor.
func TestTokensAreBoundToAddresses(t *testing.T) {
	t.Parallel()
	n := kmstest.NewNode(t)
	err := n.Auth.WriteTokenRole(t.Context(), n.RootCall("auth/token/roles/near"), "near", wire.TokenRoleRequest{
		AllowedPolicies: []string{"default", "p"}, TokenBoundCIDRs: []string{"10.1.2.3/8", "192.0.2.7", "2001:db8::/32"},
	})
	if err != nil {
		t.Fatal(err)
	}
	tok, info, err := n.Auth.CreateToken(t.Context(), n.RootCall("auth/token/create/near"), auth.TokenRequest{Role: "near"})
	if err != nil || strings.Join(info.BoundCIDRs, " ") != "10.1.2.3/8 192.0.2.7 2001:db8::/32" {
		t.Fatalf("%q, %v", info.BoundCIDRs, err)
	}
	for remote, good := range map[string]bool{
		"10.255.0.1": true, "192.0.2.7": true, "2001:db8::1": true, "2001:db8::1%eth0": true, "::ffff:10.0.0.1": true,
		"11.0.0.1": false, "192.0.2.8": false, "2001:db9::1": false, "127.0.0.1": false, "": false, "10.0.0.1:99": false, "::a00:1": false,
	} {
		if err := n.Core.Authenticate(n.Begin("GET", "auth/token/lookup-self", remote), tok.Reveal()); (err == nil) != good || !good && !errors.Is(err, errs.InvalidToken) {
			t.Errorf("from %q: %v", remote, err)
		}
	}
	c := n.Begin("POST", "auth/token/create-orphan", "10.0.0.1")
	if err := n.Core.Authenticate(c, tok.Reveal()); err != nil {
		t.Fatal(err)
	}
	n.Grant(`path "auth/token/create-orphan" { capabilities = ["update"] }`)
	// A new token inherits its creator's CIDRs. Otherwise brief access from an allowed address
	// would be enough to get a token that works anywhere.
	if _, child, err := n.Auth.CreateToken(t.Context(), c, auth.TokenRequest{Policies: []string{"default"}, Orphan: true, OrphanPath: true}); err != nil || len(child.BoundCIDRs) != 3 {
		t.Errorf("a child without its parent's bounds: %+v, %v", child, err)
	}
	refused := n.Begin("GET", "auth/token/lookup-self", "11.0.0.1")
	if err := n.Core.Authenticate(refused, tok.Reveal()); err == nil {
		t.Fatal("the token was accepted outside its bound CIDRs")
	}
	n.Core.Reject(refused.Origin, refused, errs.InvalidToken)
	logged := func() bool {
		for line := range bytes.Lines(n.AuditLog()) {
			if bytes.Contains(line, []byte(`"code":"invalid_token"`)) && bytes.Contains(line, []byte(`"accessor":"`+info.Accessor+`"`)) {
				return true
			}
		}
		return false
	}
	n.Eventually("an invalid_token record has the accessor", logged)
}
