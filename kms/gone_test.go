package kms

import (
	"context"
	"errors"
	"sync"
	"testing"
	"time"
)

// That what was to be taken away is not there says that nobody has it any more. So it is
// told no sooner than the one who took it away is told that: not while this node cannot know.
func TestNotFoundIsToldWhenItIsSoEverywhere(t *testing.T) {
	n := newNode(t)
	n.role("r", AppRoleChange{})
	grace := time.Duration(0)
	verbs := map[string]func(c *Call) error{
		"token by accessor":      func(c *Call) error { return n.RevokeToken(t.Context(), c, TokenRef{Accessor: "none"}, false) },
		"token, not its orphans": func(c *Call) error { return n.RevokeToken(t.Context(), c, TokenRef{Token: newToken(nil)}, true) },
		"secret id by accessor":  func(c *Call) error { return n.DestroySecretID(t.Context(), c, "r", SecretIDRef{Accessor: "none"}) },
		"key": func(c *Call) error {
			return n.DeleteKey(t.Context(), c, KeyRef{Mount: "transit", Name: "none"}, &grace, 0)
		},
		"issuer": func(c *Call) error { return n.DeleteIssuer(t.Context(), c, "none", nil) },
	}
	late := map[string]*Call{}
	for what, take := range verbs {
		before := barriersPassed(t, n.Service)
		if err := take(n.rootCall("x")); !absent(err) {
			t.Errorf("%s: %v", what, err)
		}
		if barriersPassed(t, n.Service) == before {
			t.Errorf("%s: answered without the revocation barrier", what)
		}
		late[what] = n.rootCall("x")
	}
	n.store.Leases().Rest() // as without a leader: nothing is known to be current
	for what, take := range verbs {
		if err := take(late[what]); !errors.Is(err, ErrNoLease) {
			t.Errorf("%s, without the right to answer: %v", what, err)
		}
	}
}

// Of those who revoke one token at the same time all are told that it is revoked.
func TestAllWhoRevokeATokenAtOnceAreTold(t *testing.T) {
	n := newNode(t)
	for range 20 {
		token, _, err := n.CreateToken(t.Context(), n.rootCall("auth/token/create"), TokenRequest{Policies: []string{"default"}})
		if err != nil {
			t.Fatal(err)
		}
		var all sync.WaitGroup
		for range 8 {
			c := n.rootCall("auth/token/revoke")
			all.Go(func() {
				if err := n.RevokeToken(context.Background(), c, TokenRef{Token: token}, false); err != nil {
					t.Error(err)
				}
			})
		}
		all.Wait()
	}
}
