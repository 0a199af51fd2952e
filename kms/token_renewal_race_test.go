package kms

import (
	"testing"
	"time"

	"github.com/signet-kms/signet/kms/internal/gate"
	"github.com/signet-kms/signet/kms/policy"
	"github.com/signet-kms/signet/kms/state"
)

// A renewal that was computed before its role was narrowed is decided again, and does not
// grant the former lifetime.
func TestARenewalWhileItsRoleIsNarrowed(t *testing.T) {
	n := newNode(t)
	id := n.role("role", AppRoleChange{TTL: ptr(time.Minute)})
	secret, _ := n.secretID("role", SecretIDRequest{})
	token, _, err := n.login(id, secret)
	if err != nil {
		t.Fatal(err)
	}
	c := n.call(token, "POST", "auth/token/renew-self")
	before := c.token
	_, err = n.write(t.Context(), c, verb{operation: "test", need: policy.Update}, func(*gate.Admission) (state.Command, error) {
		cmd, err := c.renewal(before, time.Hour)
		n.role("role", AppRoleChange{MaxTTL: ptr(time.Minute)})
		return cmd, err
	})
	if gained := time.Duration(n.currentView().Token(before.Hash).Expire - before.Expire); !Doubted(err) || gained != 0 {
		t.Errorf("the token gained %v: %v", gained, err)
	}
}
