package authtest

import (
	"bytes"
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/auth"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/credential"
	"github.com/signet-kms/signet/kms/internal/kmstest"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/state/feature"
)

func batchRequest() auth.TokenRequest {
	return auth.TokenRequest{Type: wire.BatchToken, Policies: []string{"p"}, TTL: time.Hour}
}

func TestBatchTokenHasOneSpelling(t *testing.T) {
	t.Parallel()
	n := kmstest.NewNode(t)
	token, _ := n.Token(batchRequest())
	others := []string{"sgb.", token + "A", token + "=", token + "\n", token[:20] + "\r\n" + token[20:], "sgt." + token[4:], "sgb." + strings.Repeat("A", 1<<20)}
	for i := range token {
		others = append(others, token[:i], token[:i]+string(token[i]^1)+token[i+1:])
	}
	// The token key never changes and is in every backup, so it must not be enough to make a token.
	key := n.Core.Replica.View().Cluster.TokenKey
	sealed := credential.SealedBatch(key, token)
	for i := range sealed {
		changed := bytes.Clone(sealed)
		changed[i] ^= 1
		others = append(others, credential.BatchToken(key, changed).Reveal())
	}
	for i, other := range others {
		if n.Authenticates(other) {
			t.Errorf("variant %d is accepted", i)
		}
	}
	n.Restart()
	if !n.Authenticates(token) {
		t.Error("the token is refused after a restart")
	}
}

// The replicated time counts even if this node's clock is behind it.
func TestBatchTokenExpiresWithItselfOrItsParent(t *testing.T) {
	t.Parallel()
	n := kmstest.NewNode(t)
	n.Grant(`path "auth/token/create" { capabilities = ["update"] }`)
	parent, _ := n.Token(auth.TokenRequest{Policies: []string{"p"}, TTL: 30 * time.Minute})
	child, _, err := n.Auth.CreateToken(t.Context(), n.Call(parent, "POST", "auth/token/create"), batchRequest())
	n.Succeeds(err)
	other, _ := n.Token(batchRequest())
	inFlight := n.Call(child.Reveal(), "GET", "auth/token/lookup-self")
	n.AdvanceTime(45 * time.Minute)
	n.WantConfirm(inFlight, "the parent's expiry", errs.InvalidToken)
	if n.Authenticates(child.Reveal()) || !n.Authenticates(other) {
		t.Error("after 45 minutes, only the child of the expired token must be refused")
	}
	n.AdvanceTime(2 * time.Hour)
	if n.Authenticates(other) {
		t.Error("an expired token is accepted")
	}
	index := n.LastChange()
	n.Succeeds(n.Auth.RevokeToken(t.Context(), n.RootCall("auth/token/revoke"), auth.TokenRef{Token: credential.TokenOf(other)}, false))
	if n.LastChange() != index {
		t.Error("revoking an expired token wrote a log entry")
	}
}

func TestBatchTokensNeedTheirLevel(t *testing.T) {
	t.Parallel()
	n := kmstest.NewNode(t)
	token, _ := n.Token(batchRequest())
	older := func(c *node.Call) *node.Call {
		st := *c.View.State
		st.Membership.Level = feature.BatchTokens - 1
		c.View = c.View.WithState(&st)
		return c
	}
	_, _, created := n.Auth.CreateToken(t.Context(), older(n.RootCall("auth/token/create")), batchRequest())
	if !errors.Is(created, errs.ClusterLevel) || !strings.Contains(created.Error(), "batch tokens") {
		t.Errorf("create: %v", created)
	}
	if err := n.Core.Identify(older(n.Begin("GET", "auth/token/lookup-self", "127.0.0.1")), token); !errors.Is(err, errs.InvalidToken) {
		t.Errorf("use: %v", err)
	}
}
