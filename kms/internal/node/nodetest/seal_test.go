package nodetest

import (
	"errors"
	"testing"

	"github.com/signet-kms/signet/kms/auth"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/kmstest"
	"github.com/signet-kms/signet/kms/internal/node"
)

func TestSealWithALeaseConsumesATokenUse(t *testing.T) {
	t.Parallel()
	n := kmstest.NewNode(t)

	// A seal waits only two seconds for the use to commit, which a busy machine can miss.
	var token string
	var c *node.Call
	n.Eventually("a seal consumes the use in time", func() bool {
		token, _ = n.Token(auth.TokenRequest{Policies: []string{"root"}, Uses: 1})
		c = n.Call(token, "POST", "sys/seal")
		n.Succeeds(n.Sealing.Seal(c))
		n.Unseal()
		return c.UseConsumed
	})

	if n.Authenticates(token) {
		t.Error("the token still works after its only use")
	}
	for _, record := range n.RecordsOf(c) {
		for _, field := range []string{"lease", "token_use"} {
			if value := record.Fields[field]; value != "" {
				t.Errorf("the record of an ordinary seal has %s=%s", field, value)
			}
		}
	}
}

func TestSealIsDeniedIfAnotherRequestTookTheLastUse(t *testing.T) {
	t.Parallel()
	n := kmstest.NewNode(t)
	token, _ := n.Token(auth.TokenRequest{Policies: []string{"root"}, Uses: 1})

	c := n.Call(token, "POST", "sys/seal")
	n.Call(token, "GET", "auth/token/lookup-self")

	if err := n.Sealing.Seal(c); !errors.Is(err, errs.InvalidToken) {
		t.Errorf("got %v, want an invalid token", err)
	}
	if n.Sealing.Sealed() {
		t.Error("the node was sealed")
	}
}

func TestSealDoesNotWaitForAHungCheckpoint(t *testing.T) {
	t.Parallel()
	n := kmstest.NewNode(t)
	n.Core.BeforeSeal = func() { <-t.Context().Done() }

	n.Succeeds(n.Sealing.Seal(n.RootCall("sys/seal")))
	if !n.Sealing.Sealed() {
		t.Error("the node isn't sealed")
	}
}

func TestSealIsDeniedIfTheTokenWasRevokedDuringTheRequest(t *testing.T) {
	t.Parallel()
	n := kmstest.NewNode(t)
	token, info := n.Token(auth.TokenRequest{Policies: []string{"root"}})

	c := n.Call(token, "POST", "sys/seal")
	revocation := n.RootCall("auth/token/revoke-accessor")
	n.Succeeds(n.Auth.RevokeToken(t.Context(), revocation, auth.TokenRef{Accessor: info.Accessor}, false))

	if err := n.Sealing.Seal(c); !errors.Is(err, errs.InvalidToken) {
		t.Errorf("got %v, want an invalid token", err)
	}
	if n.Sealing.Sealed() {
		t.Error("the node was sealed")
	}
}
