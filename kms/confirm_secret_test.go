package kms

import (
	"errors"
	"strings"
	"testing"

	"github.com/signet-kms/signet/audit"
)

func TestANewSecretIsWithheldFromARevokedCaller(t *testing.T) {
	t.Parallel()
	n := newNode(t)
	cfg := n.cfg
	cfg.Store.Listen = "127.0.0.1:0" // join tokens need a cluster port
	n.succeeds(n.Close())
	s, err := Open(cfg)
	n.succeeds(err)
	n.Service = s
	n.unseal()
	n.role("shop", AppRoleChange{})
	const orphan = "auth/token/create-orphan"
	for path, create := range map[string]func(*Call) error{
		orphan: func(c *Call) error {
			_, _, err := n.CreateToken(t.Context(), c, TokenRequest{Orphan: true, OrphanPath: true})
			return err
		},
		"auth/approle/role/shop/secret-id": func(c *Call) error {
			_, _, err := n.CreateSecretID(t.Context(), c, "shop", SecretIDRequest{})
			return err
		},
		"sys/storage/raft/join-token": func(c *Call) error {
			_, err := n.CreateJoinToken(t.Context(), c, JoinTokenRequest{NodeID: "other"})
			return err
		},
	} {
		token, _ := n.token(TokenRequest{Policies: []string{"root"}})
		c := n.call(token, "POST", path)
		// After the commit the node is briefly without a lease, and the token revokes itself.
		c.requires(func(*Call) error {
			n.succeeds(n.RevokeToken(t.Context(), n.call(token, "POST", "auth/token/revoke"), TokenRef{Token: TokenFrom(token)}, false))
			return ErrNoLease
		})
		if err := create(c); !errors.Is(err, ErrOutcomeUnknown) || !strings.Contains(err.Error(), Code(ErrInvalidToken)) {
			t.Errorf("%s: %v", path, err)
		}
		last, _ := n.token(TokenRequest{Policies: []string{"root"}, Uses: 1})
		if r := n.recordsOf(c); len(r) != 3 || r[1].Outcome != audit.OutcomeOK || r[2].Outcome != audit.OutcomeWithheld || r[2].Code != Code(ErrOutcomeUnknown) {
			t.Errorf("%s: %d records, want intent, ok and withheld", path, len(r))
		}
		if path != orphan { // a token with counted uses creates no tokens
			n.succeeds(create(n.call(last, "POST", path)))
		}
	}
}
