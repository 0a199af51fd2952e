package auth_test

import (
	"testing"
	"time"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/auth"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/gate"
	"github.com/signet-kms/signet/kms/internal/kmstest"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/policy"
	"github.com/signet-kms/signet/kms/state"
)

// A renewal that was computed before its role was narrowed is decided again, and does not
// grant the former lifetime.
func TestARenewalWhileItsRoleIsNarrowed(t *testing.T) {
	n := kmstest.NewNode(t)
	id := n.Role("role", wire.AppRoleRequest{TokenTTL: wire.DurationOf(time.Minute)})
	secret, _ := n.SecretID("role", auth.SecretIDRequest{})
	token, _, err := n.Login(id, secret)
	if err != nil {
		t.Fatal(err)
	}
	c := n.Call(token, "POST", "auth/token/renew-self")
	before := c.Token
	_, err = n.Core.Write(t.Context(), c, node.Operation{Name: "test", Need: policy.Update}, func(*gate.Admission) (state.Command, error) {
		cmd, err := auth.Renewal(c, before, time.Hour)
		n.Role("role", wire.AppRoleRequest{TokenMaxTTL: wire.DurationOf(time.Minute)})
		return cmd, err
	})
	if gained := time.Duration(n.Core.Replica.View().Token(before.Hash).Expire - before.Expire); !errs.IsStale(err) || gained != 0 {
		t.Errorf("the token gained %v: %v", gained, err)
	}
}
