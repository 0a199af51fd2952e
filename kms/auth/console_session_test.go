package auth_test

import (
	"sync"
	"testing"

	"github.com/signet-kms/signet/kms/auth"
	"github.com/signet-kms/signet/kms/internal/credential"
	"github.com/signet-kms/signet/kms/internal/kmstest"
	"github.com/signet-kms/signet/kms/state/authstate"
)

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
