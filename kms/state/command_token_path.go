package state

import (
	"strings"

	"github.com/signet-kms/signet/kms/state/authstate"
	"github.com/signet-kms/signet/kms/state/mounts"
	"github.com/signet-kms/signet/kms/state/stateerr"
)

// RevokePath removes the tokens that were issued at or below a path, with their descendants, and ends the
// batch tokens of the logins there. Result: int, the number of tokens removed.
type RevokePath struct {
	Prefix string `codec:"p"` // whole segments, without a trailing slash
	ID     string `codec:"i"` // the new mounts.Mount.MoveID of the auth methods, to which their batch tokens are bound
}

func (c *RevokePath) Validate() error {
	if c.Prefix == "" || c.ID == "" {
		return stateerr.Corruptf("token revocation lacks a path or an ID")
	}
	return nil
}

func (c *RevokePath) Apply(tx *txn) error {
	for _, old := range c.Methods(tx.next.mounts) {
		m := *old
		m.MoveID = c.ID
		tx.mounts.Put(&m)
	}
	tx.Result = tx.auth.RevokeTokens(func(t *authstate.Token) bool { return c.Covers(t.Path) })
	return nil
}

// Covers reports whether c revokes the tokens with the given Token.Path. As in Vault, it spares the root
// tokens that come from the shares, since only a quorum of shares could replace them.
func (c *RevokePath) Covers(path string) bool {
	rest, ok := strings.CutPrefix(path, c.Prefix)
	return ok && (rest == "" || rest[0] == '/') && path != authstate.RootPath
}

// Methods returns the auth methods whose logins c covers.
func (c *RevokePath) Methods(table mounts.Table) (covered []*mounts.Mount) {
	for _, m := range table.All() {
		if m.Type != mounts.TransitMount && m.Type != mounts.TokenMount && c.Covers(m.LoginPath()) {
			covered = append(covered, m)
		}
	}
	return covered
}
