package authtest

import (
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/signet-kms/signet/kms/auth"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/kmstest"
)

func TestAChildHasNoMoreThanItsParent(t *testing.T) {
	t.Parallel()
	n := kmstest.NewNode(t)
	if err := n.Auth.WritePolicy(t.Context(), n.RootCall("sys/policies/acl/maker"), "maker", `path "auth/token/create" { capabilities = ["update"] }`); err != nil {
		t.Fatal(err)
	}
	parent, _, err := n.Auth.CreateToken(t.Context(), n.RootCall("auth/token/create"), auth.TokenRequest{Policies: []string{"maker"}, NoDefaultPolicy: true})
	if err != nil {
		t.Fatal(err)
	}
	child := func(req auth.TokenRequest) (auth.TokenInfo, error) {
		_, info, err := n.Auth.CreateToken(t.Context(), n.Call(parent.Reveal(), "POST", "auth/token/create"), req)
		return info, err
	}
	if info, err := child(auth.TokenRequest{}); err != nil || strings.Join(info.Policies, ",") != "maker" {
		t.Errorf("child: %v, %v", info.Policies, err)
	}
	for _, policies := range [][]string{{"default"}, {"root"}, {"other"}, {"ROOT"}} {
		if _, err := child(auth.TokenRequest{Policies: policies}); !errors.Is(err, errs.BadRequest) {
			t.Errorf("a child with %v: %v", policies, err)
		}
	}
	if _, err := child(auth.TokenRequest{Orphan: true}); !errors.Is(err, errs.BadRequest) {
		t.Errorf("an orphan without sudo: %v", err)
	}
}

func TestLifetimesDoNotOverflow(t *testing.T) {
	t.Parallel()
	n := kmstest.NewNode(t)
	for _, ttl := range []time.Duration{auth.MaxTTL + time.Second, 1<<63 - 1} {
		c := n.RootCall("auth/token/create")
		tok, info, err := n.Auth.CreateToken(t.Context(), c, auth.TokenRequest{TTL: ttl})
		if err != nil || info.Expires.Sub(info.Created) != auth.MaxTTL || len(c.Warned(errs.Normal)) != 1 {
			t.Fatalf("ttl %d: %+v, %v, %q", ttl, info, err, c.Warned(errs.Normal))
		}
		again, err := n.Auth.RenewToken(t.Context(), n.RootCall("auth/token/renew"), auth.TokenRef{Token: tok}, 1<<63-1)
		if err != nil || again.Left > auth.MaxTTL || again.Left < auth.MaxTTL-time.Minute {
			t.Fatalf("renewed: %+v, %v", again, err)
		}
	}
}

func TestRevokingTwiceIsNoError(t *testing.T) {
	t.Parallel()
	n := kmstest.NewNode(t)
	tok, _, err := n.Auth.CreateToken(t.Context(), n.RootCall("auth/token/create"), auth.TokenRequest{})
	if err != nil {
		t.Fatal(err)
	}
	for range 2 {
		if err := n.Auth.RevokeToken(t.Context(), n.RootCall("auth/token/revoke"), auth.TokenRef{Token: tok}, false); err != nil {
			t.Fatal(err)
		}
	}
	if err := n.Auth.RevokeToken(t.Context(), n.RootCall("auth/token/revoke-accessor"), auth.TokenRef{Accessor: "none"}, false); !errors.Is(err, errs.TokenNotFound) {
		t.Fatalf("an accessor that does not exist: %v", err)
	}
}

// A chain of child tokens has a maximum length, because every request checks all ancestors of its
// token. An orphan token starts a new chain.
func TestTokenChainDepthIsLimited(t *testing.T) {
	t.Parallel()
	n := kmstest.NewNode(t)
	token := n.Root
	made := 0
	for ; made < 2*maxGenerations; made++ {
		next, _, err := n.Auth.CreateToken(t.Context(), n.Call(token, "POST", "auth/token/create"), auth.TokenRequest{})
		if errors.Is(err, errs.BadRequest) {
			break
		}
		if err != nil {
			t.Fatal(err)
		}
		token = next.Reveal()
	}
	if made != maxGenerations-1 {
		t.Errorf("created a chain of %d tokens below root, want %d", made, maxGenerations-1)
	}
	if _, _, err := n.Auth.CreateToken(t.Context(), n.Call(token, "POST", "auth/token/create-orphan"), auth.TokenRequest{Orphan: true, OrphanPath: true}); err != nil {
		t.Errorf("an orphan: %v", err)
	}
}
