package jwttest

import (
	"errors"
	"strings"
	"testing"

	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/kmstest"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/internal/random"
	"github.com/signet-kms/signet/kms/jwt"
	"github.com/signet-kms/signet/kms/policy"
	"github.com/signet-kms/signet/kms/state/authstate"
)

func TestIntrospectionOfTokens(t *testing.T) {
	t.Parallel()
	n := kmstest.NewNode(t)
	n.Issuer("acme", "", `{"scopes":["orders:read"]}`)
	token := n.MustIssue("acme", "user:1")
	const inactive = `{"active":false}`
	c := func() *node.Call { return n.RootCall("jwt/introspect/acme") }
	if got := n.Introspect(c(), token, ""); !strings.HasPrefix(got, `{"active":true,"token_type":"Bearer",`) || !strings.Contains(got, `"sub":"user:1"`) {
		t.Fatal(got)
	}
	if got := n.Introspect(c(), token, "api://orders"); got == inactive {
		t.Fatal("refused for its own audience")
	}
	for name, got := range map[string]string{
		"audience": n.Introspect(c(), token, "api://other"), "garbage": n.Introspect(c(), "x", ""), "truncated": n.Introspect(c(), token[:len(token)-4], ""),
	} {
		if got != inactive {
			t.Errorf("%s: %s", name, got)
		}
	}
	// An application whose metadata lists audiences sees the token as active only if the list
	// includes the token's audience, api://orders.
	for list, want := range map[string]bool{"api://orders": true, "api://a api://orders": true, "api://a": false, "": false} {
		app := &authstate.PutApplication{Application: authstate.Application{Name: "rs", Metadata: map[string]string{jwt.AudienceMetadata: list}}}
		if _, err := n.Core.Proposer.Propose(t.Context(), random.ProposalID(), app); err != nil {
			t.Fatal(err)
		}
		call := c()
		call.Caller.Application = "rs"
		if got := n.Introspect(call, token, ""); (got != inactive) != want {
			t.Errorf("%q: %s", list, got)
		}
	}
	if v := verdict(n, "acme", token, jwt.VerifyOptions{SingleUse: true}); !v.Active {
		t.Fatalf("introspection used the token up: %+v", v)
	}
	mustRevoke(n, "acme", jwt.RevokeRequest{Token: token})
	if got := n.Introspect(c(), token, ""); got != inactive {
		t.Errorf("a revoked token: %s", got)
	}
	bad := jwt.Form{Token: token, Err: errs.Busy}
	if _, err := n.JWT.Introspect(c(), "acme", bad); !errors.Is(err, errs.Busy) {
		t.Error(err)
	}
	if _, err := n.JWT.Introspect(c(), "acme", jwt.Form{}); !errors.Is(err, errs.BadRequest) {
		t.Error(err)
	}
	unauthorized := c()
	unauthorized.Caller = policy.Caller{}
	if _, err := n.JWT.Introspect(unauthorized, "none", bad); !errors.Is(err, errs.PermissionDenied) {
		t.Errorf("want permission denied before any other error: %v", err)
	}
	if _, err := n.JWT.Revoke(t.Context(), unauthorized, "none", nil, false); !errors.Is(err, errs.PermissionDenied) {
		t.Errorf("want permission denied before any other error: %v", err)
	}
}
