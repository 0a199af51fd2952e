package nodetest

import (
	"errors"
	"strings"
	"testing"

	"github.com/signet-kms/signet/audit"
	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms"
	"github.com/signet-kms/signet/kms/auth"
	"github.com/signet-kms/signet/kms/auth/approle"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/credential"
	"github.com/signet-kms/signet/kms/internal/kmstest"
	"github.com/signet-kms/signet/kms/internal/node"
)

func TestANewSecretIsWithheldFromARevokedCaller(t *testing.T) {
	t.Parallel()
	n := kmstest.NewNode(t)
	cfg := n.Core.Config
	cfg.Store.Listen = "127.0.0.1:0" // join tokens need a cluster port
	n.Succeeds(n.Close())
	s, err := kms.Open(cfg)
	n.Succeeds(err)
	n.Service = s
	n.Unseal()
	n.Role("shop", wire.AppRoleRequest{})
	const orphan = "auth/token/create-orphan"
	for path, create := range map[string]func(*node.Call) error{
		orphan: func(c *node.Call) error {
			_, _, err := n.Auth.CreateToken(t.Context(), c, auth.TokenRequest{Orphan: true, OrphanPath: true})
			return err
		},
		"auth/approle/role/shop/secret-id": func(c *node.Call) error {
			_, _, err := n.AppRole.CreateSecretID(t.Context(), c, "shop", approle.SecretIDRequest{})
			return err
		},
		"sys/storage/raft/join-token": func(c *node.Call) error {
			_, err := n.Members.CreateJoinToken(t.Context(), c, wire.JoinTokenRequest{NodeID: "other"})
			return err
		},
	} {
		token, _ := n.Token(auth.TokenRequest{Policies: []string{"root"}})
		c := n.Call(token, "POST", path)
		// Simulate a brief loss of the serving lease after the commit, during which the caller's
		// token is revoked.
		c.Require(func(*node.Call) error {
			n.Succeeds(n.Auth.RevokeToken(t.Context(), n.Call(token, "POST", "auth/token/revoke"), auth.TokenRef{Token: credential.TokenFrom(token)}, false))
			return errs.NoLease
		})
		if err := create(c); !errors.Is(err, errs.OutcomeUnknown) || !strings.Contains(err.Error(), errs.Code(errs.InvalidToken)) {
			t.Errorf("%s: %v", path, err)
		}
		last, _ := n.Token(auth.TokenRequest{Policies: []string{"root"}, Uses: 1})
		if r := n.RecordsOf(c); len(r) != 3 || r[1].Outcome != audit.OutcomeOK || r[2].Outcome != audit.OutcomeWithheld || r[2].Code != errs.Code(errs.OutcomeUnknown) {
			t.Errorf("%s: %d records, want intent, ok and withheld", path, len(r))
		} else if r[2].DisplayName != "token" || r[2].Accessor != r[1].Accessor {
			t.Errorf("%s: the withheld record names the caller %q, %q", path, r[2].Accessor, r[2].DisplayName)
		}
		// The same request must succeed with a token that has one use left. Skip the route that
		// creates a token, because limited-use tokens may not call it.
		if path != orphan {
			n.Succeeds(create(n.Call(last, "POST", path)))
		}
	}
}
