package node_test

import (
	"errors"
	"testing"
	"time"

	"github.com/signet-kms/signet/audit"
	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/auth"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/credential"
	"github.com/signet-kms/signet/kms/internal/gate"
	"github.com/signet-kms/signet/kms/internal/kmstest"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/internal/random"
	"github.com/signet-kms/signet/kms/policy"
	"github.com/signet-kms/signet/kms/state"
	"github.com/signet-kms/signet/kms/state/stored"
	"github.com/signet-kms/signet/kms/transit"
)

// What was taken away while a request waited for its body, or while it was computed, is
// taken away from that request: nothing is signed, and nothing written.
func TestWhatIsTakenAwayMeanwhile(t *testing.T) {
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
	for _, way := range []struct {
		name string
		take func(token string, accessor string)
		want error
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
			way.take(token.Reveal(), info.Accessor)
			if _, err := n.Transit.Sign(sign, ref, transit.SignOptions{}, []transit.Item{{Input: kmstest.Field("x")}}, false); !errors.Is(err, way.want) {
				t.Errorf("%s, %d uses: signed after it was taken away: %v", way.name, uses, err)
			}
			if _, err := n.Transit.RotateKey(ctx, rotate, ref); !errors.Is(err, way.want) && !errors.Is(err, errs.InvalidToken) {
				t.Errorf("%s, %d uses: rotated after it was taken away: %v", way.name, uses, err)
			}
			if _, _, err := n.Auth.CreateToken(ctx, create, auth.TokenRequest{Orphan: true}); !errors.Is(err, way.want) && !errors.Is(err, errs.InvalidToken) {
				t.Errorf("%s, %d uses: a token was made after it was taken away: %v", way.name, uses, err)
			}
			if len(n.Core.Replica.View().Accessors()) > tokens || versions() != latest {
				t.Errorf("%s, %d uses: something was written", way.name, uses)
			}
		}
	}
}

// What was taken away while an answer was made keeps that answer back, and the log says so.
func TestAnAnswerThatIsReadyTooLate(t *testing.T) {
	n := kmstest.NewNode(t)
	n.Application("shop", wire.ApplicationRequest{Policies: []string{"p"}})
	id := n.Role("shop", wire.AppRoleRequest{Application: wire.StringOf("shop")})
	secret, _ := n.SecretID("shop", auth.SecretIDRequest{})
	for name, way := range map[string]struct {
		take func(accessor string) error
		want error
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
		err = n.Core.Read(c, node.Operation{Name: "transit/sign", Need: policy.Update}, func(*gate.Admission) error { return way.take(info.Accessor) })
		if !errors.Is(err, way.want) {
			t.Errorf("%s was taken away while the answer was made: %v", name, err)
		}
		if records := n.RecordsOf(c); len(records) != 2 || records[1].Outcome != audit.OutcomeWithheld {
			t.Errorf("%s: %d records, and none says that the answer was withheld", name, len(records))
		}
		if name == "the application" {
			n.Block("shop", false)
		}
	}
}

// A write whose caller's policies changed before it was applied is decided again.
func TestAWriteThatAPolicyOvertook(t *testing.T) {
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
		return &state.PutPolicy{Policy: stored.Policy{Name: "q", Text: "# q"}}, put(`# nothing`)
	})
	if !errs.IsStale(err) || !errors.Is(err, errs.Busy) || n.Core.Replica.View().Policy("q") != nil {
		t.Errorf("a write that was allowed by what is gone: %v", err)
	}
}

// A revocation reaches the request that spent the last use of its token as well.
func TestTheLastUseOfATokenIsRevoked(t *testing.T) {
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
			t.Fatal("there is a use left")
		}
		if err := n.Auth.RevokeToken(t.Context(), n.RootCall("auth/token/revoke"), by(token, info), false); err != nil {
			t.Errorf("by its %s: %v", name, err)
		}
		before := n.Latest("web").Number
		if _, err := n.Transit.RotateKey(t.Context(), last, ref); !errors.Is(err, errs.InvalidToken) || n.Latest("web").Number != before {
			t.Errorf("a rotation with a last use, after it was revoked by its %s: %v", name, err)
		}
	}
}

// A write that takes its time, and looks at the newest state meanwhile, is refused like others
// when its token was revoked: also with the last use of an orphan.
func TestASlowWriteOfARevokedToken(t *testing.T) {
	n := kmstest.NewNode(t)
	for _, uses := range []int64{0, 1, 2} {
		token, info := n.Token(auth.TokenRequest{Policies: []string{"root"}, Uses: uses, Orphan: true})
		c := n.Call(token, "POST", "sys/policies/acl/q")
		_, err := n.Core.Write(t.Context(), c, node.Operation{Name: "test", Need: policy.Update}, func(*gate.Admission) (state.Command, error) {
			err := n.Auth.RevokeToken(t.Context(), n.RootCall("auth/token/revoke-accessor"), auth.TokenRef{Accessor: info.Accessor}, false)
			n.Core.Refresh(c)
			return &state.PutPolicy{Policy: stored.Policy{Name: "q", Text: "# q"}}, err
		})
		if !errors.Is(err, errs.InvalidToken) || n.Core.Replica.View().Policy("q") != nil {
			t.Errorf("with %d uses: %v", uses, err)
		}
	}
}

// A token or secret id that expires while a request waits for its body, or while its answer
// is made, serves that request no more, though nothing was written meanwhile.
func TestACallerThatExpiresMeanwhile(t *testing.T) {
	n := kmstest.NewNode(t)
	ref := n.Key("web", "ed25519")
	if err := n.Auth.WritePolicy(t.Context(), n.RootCall("sys/policies/acl/p"), "p", `path "transit/sign/web" { capabilities = ["update"] }`); err != nil {
		t.Fatal(err)
	}
	role := n.Role("shop", wire.AppRoleRequest{TokenPolicies: []string{"p"}})
	const life = 2 * time.Second
	secret, _ := n.SecretID("shop", auth.SecretIDRequest{TTL: kmstest.Ptr(life)})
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
	ways := []struct {
		name       string
		identify   func(c *node.Call) error
		late, slow *node.Call
		want       error
	}{
		{name: "a token of five uses", identify: func(c *node.Call) error { return n.Core.Identify(c, counted) }, want: errs.InvalidToken},
		{name: "a token", identify: func(c *node.Call) error { return n.Core.Identify(c, token) }, want: errs.InvalidToken},
		{name: "a secret id", identify: func(c *node.Call) error { return n.Auth.IdentifyApplication(c, role, secret) }, want: errs.InvalidCredentials},
	}
	for i := range ways { // the first spends a use, and nothing is written after that
		w := &ways[i]
		w.late, w.slow = begin(w.identify), begin(w.identify)
		if err := n.Core.Reauthenticate(w.late); err != nil {
			t.Fatal(err)
		}
	}
	for _, w := range ways {
		err := n.Core.Read(w.late, node.Operation{Name: "transit/sign", Need: policy.Update}, func(*gate.Admission) error {
			time.Sleep(time.Until(expired))
			return nil
		})
		if !errors.Is(err, w.want) {
			t.Errorf("%s expired while the answer was made: %v", w.name, err)
		}
		if _, err := n.Transit.Sign(w.slow, ref, transit.SignOptions{}, []transit.Item{{Input: kmstest.Field("x")}}, false); !errors.Is(err, w.want) {
			t.Errorf("%s expired before the request was read: %v", w.name, err)
		}
	}
}

// A request that is decided again, with the use that it spent, finds that the node was sealed.
func TestDecidedAgainOnASealedNode(t *testing.T) {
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
