package authtest

import (
	"sync"
	"testing"
	"time"

	"github.com/signet-kms/signet/kms/auth"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/credential"
	"github.com/signet-kms/signet/kms/internal/kmstest"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/state/authstate"
)

func TestNoRenewalLiftsTheIdleLimitOfASession(t *testing.T) {
	t.Parallel()
	n := kmstest.NewNode(t)
	token, _ := n.Token(auth.TokenRequest{})
	session, opened, err := n.Auth.OpenSession(t.Context(), n.Call(token, "POST", authstate.SessionPath), false)
	n.Succeeds(err)
	for c, ref := range map[*node.Call]auth.TokenRef{
		n.Call(session.Reveal(), "POST", "auth/token/renew-self"): {Self: true},
		n.RootCall("auth/token/renew-accessor"):                   {Accessor: opened.Accessor},
	} {
		info, err := n.Auth.RenewToken(t.Context(), c, ref, 8*time.Hour)
		if err != nil || info.Left > 30*time.Minute || len(c.Warned(errs.Normal)) != 1 {
			t.Errorf("%s: got %v, a TTL of %s, and the warnings %q", c.Path, err, info.Left, c.Warned(errs.Normal))
		}
	}
	if n.AdvanceTime(31 * time.Minute); n.Authenticates(session.Reveal()) {
		t.Error("the session has outlived its idle limit")
	}
}

func TestConcurrentLoginsKeepTheLimitOnSessions(t *testing.T) {
	t.Parallel()
	n := kmstest.NewNode(t)
	token, _ := n.Token(auth.TokenRequest{})
	var logins sync.WaitGroup
	for range 200 {
		c := n.Call(token, "POST", authstate.SessionPath)
		logins.Go(func() { _, _, _ = n.Auth.OpenSession(t.Context(), c, false) })
	}
	logins.Wait()
	if got := n.Core.Replica.View().Sessions(credential.TokenFrom(token).Hash(), 0); got != 32 {
		t.Errorf("%d sessions, want 32", got)
	}
}
