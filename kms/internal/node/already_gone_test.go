package node_test

import (
	"context"
	"errors"
	"sync"
	"testing"
	"time"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/auth"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/credential"
	"github.com/signet-kms/signet/kms/internal/kmstest"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/transit"
)

// That what was to be taken away is not there says that nobody has it any more. So it is
// told no sooner than the one who took it away is told that: not while this node cannot know.
func TestNotFoundIsToldWhenItIsSoEverywhere(t *testing.T) {
	n := kmstest.NewNode(t)
	n.Role("r", wire.AppRoleRequest{})
	grace := time.Duration(0)
	verbs := map[string]func(c *node.Call) error{
		"token by accessor": func(c *node.Call) error {
			return n.Auth.RevokeToken(t.Context(), c, auth.TokenRef{Accessor: "none"}, false)
		},
		"token, not its orphans": func(c *node.Call) error {
			return n.Auth.RevokeToken(t.Context(), c, auth.TokenRef{Token: credential.NewToken(nil)}, true)
		},
		"secret id by accessor": func(c *node.Call) error {
			return n.Auth.DestroySecretID(t.Context(), c, "r", auth.SecretIDRef{Accessor: "none"})
		},
		"key": func(c *node.Call) error {
			return n.Transit.DeleteKey(t.Context(), c, transit.KeyRef{Mount: "transit", Name: "none"}, &grace, 0)
		},
		"issuer": func(c *node.Call) error { return n.JWT.DeleteIssuer(t.Context(), c, "none", nil) },
	}
	late := map[string]*node.Call{}
	for what, take := range verbs {
		before := barriersPassed(t, n.Service)
		if err := take(n.RootCall("x")); !node.Absent(err) {
			t.Errorf("%s: %v", what, err)
		}
		if barriersPassed(t, n.Service) == before {
			t.Errorf("%s: answered without the revocation barrier", what)
		}
		late[what] = n.RootCall("x")
	}
	n.Core.Store.Leases().StopServing() // as without a leader: nothing is known to be current
	for what, take := range verbs {
		if err := take(late[what]); !errors.Is(err, errs.NoLease) {
			t.Errorf("%s, without the right to answer: %v", what, err)
		}
	}
}

// Of those who revoke one token at the same time all are told that it is revoked.
func TestAllWhoRevokeATokenAtOnceAreTold(t *testing.T) {
	n := kmstest.NewNode(t)
	for range 20 {
		token, _, err := n.Auth.CreateToken(t.Context(), n.RootCall("auth/token/create"), auth.TokenRequest{Policies: []string{"default"}})
		if err != nil {
			t.Fatal(err)
		}
		var all sync.WaitGroup
		for range 8 {
			c := n.RootCall("auth/token/revoke")
			all.Go(func() {
				if err := n.Auth.RevokeToken(context.Background(), c, auth.TokenRef{Token: token}, false); err != nil {
					t.Error(err)
				}
			})
		}
		all.Wait()
	}
}
