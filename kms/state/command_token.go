package state

import (
	"github.com/signet-kms/signet/kms/state/stateerr"
	"github.com/signet-kms/signet/kms/state/stored"
)

// CreateToken stores a new token. The Basis field is a hash of the token role used to create it. Result: nil.
type CreateToken struct {
	Token stored.Token `codec:"t"`
	Basis
}

func (c *CreateToken) apply(tx *txn) error {
	role, _ := tx.roles.Get([]byte(c.Token.Role))
	if err := checkBasis(c.Basis, role); err != nil {
		return err
	}
	return tx.insertToken(c.Token)
}

func (c *CreateToken) recordOnce(r *stored.OnceRecord) { r.Accessor = c.Token.Accessor }

func (c *CreateToken) downgrade(uint64) Command { d := *c; d.Basis = Basis{}; return &d }

// RenewToken changes a token's expiry. If the token came from an AppRole login, the command's Basis
// is a hash of that role, which determines the renewal period. Result: *Token.
type RenewToken struct {
	Hash   []byte `codec:"h"`
	Expire int64  `codec:"e"`           // new expiry in Unix nanoseconds
	Role   string `codec:"r,omitempty"` // name of the token's AppRole; "" unless the token came from a login
	Basis
}

func (c *RenewToken) apply(tx *txn) error {
	old, ok := tx.tokens.ByHash.Get(c.Hash)
	if !ok || old.Expired(tx.next.Time) {
		return stateerr.ErrTokenMissing
	}
	if !old.Renewable && tx.atLevel(2) {
		return stateerr.ErrStale // the token was renewable when the request checked it, but deleting its role has changed that
	}
	role, _ := tx.approles.Get([]byte(c.Role))
	if err := checkBasis(c.Basis, role); err != nil {
		return err
	}
	t := *old
	if t.Expire != 0 {
		tx.tokens.Expiries.Delete(stored.TimePath(t.Expire, t.Hash))
		t.Expire = c.Expire
		tx.tokens.Expiries.Insert(stored.TimePath(t.Expire, t.Hash), struct{}{})
	}
	t.Renewed = tx.next.Time
	tx.tokens.ByHash.Insert(t.Hash, &t)
	tx.result = &t
	return nil
}

func (c *RenewToken) recordOnce(r *stored.OnceRecord) { r.Token = c.Hash }

func (c *RenewToken) replayResult(tx *txn) any { return tx.tokenResult(c.Hash) }

func (c *RenewToken) downgrade(uint64) Command { d := *c; d.Basis, d.Role = Basis{}, ""; return &d }

// UseToken consumes one use of a limited-use token. Once no uses remain, the token is valid only for the current request.
// The used-up token is removed after three minutes; the Keep field can extend that. Result: the updated *Token.
type UseToken struct {
	Hash []byte `codec:"h"`
	Keep int64  `codec:"k,omitempty"` // nanoseconds to keep a used-up token; 0 for three minutes
}

func (c *UseToken) apply(tx *txn) error {
	old, ok := tx.tokens.ByHash.Get(c.Hash)
	if !ok || old.Expired(tx.next.Time) {
		return stateerr.ErrTokenMissing
	}
	t := *old
	tx.result = &t
	switch {
	case t.Uses == 0: // the token has no use limit
	case t.Uses == 1:
		t.Uses = 0
		if !tx.atLevel(2) {
			tx.tokens.RemoveTree(c.Hash)
			break
		}
		tx.exhaust(t, max(exhaustedKept, min(c.Keep, maxExhaustedKept)))
	default:
		t.Uses--
		tx.tokens.ByHash.Insert(t.Hash, &t)
	}
	return nil
}

func (c *UseToken) replayResult(tx *txn) any { return tx.tokenResult(c.Hash) }

func (c *UseToken) minLevel() uint64 {
	if c.Keep == 0 {
		return 0
	}
	return 2
}

func (c *UseToken) downgrade(uint64) Command { return &UseToken{Hash: c.Hash} }

// The default and maximum time that a used-up token is kept, in nanoseconds. The token must
// outlive the request that used it, because the response is sent only if the token still exists.
// Most requests have one minute to run and another to respond.
const (
	exhaustedKept    = 3 * 60 * 1e9
	maxExhaustedKept = 3 * 60 * 60 * 1e9
)

// RevokeToken removes a token and its descendants. If Orphan is set, its children become orphans
// instead, except its console sessions. Result: int, the number of tokens removed.
type RevokeToken struct {
	Hash   []byte `codec:"h"`
	Orphan bool   `codec:"o"`
}

// sessionEndLevel is the first feature level that removes console sessions with their token. Below it they
// become orphans, which only requests refuse; see stored.Token.IsOrphanedSession.
const sessionEndLevel uint64 = 7

func (c *RevokeToken) apply(tx *txn) error {
	if _, ok := tx.tokens.ByHash.Get(c.Hash); !ok {
		return stateerr.ErrTokenMissing
	}
	if c.Orphan {
		tx.tokens.OrphanChildren(c.Hash, func(t *stored.Token) bool { return !t.IsSession() || !tx.atLevel(sessionEndLevel) })
	}
	tx.result = tx.tokens.RemoveTree(c.Hash)
	return nil
}

func (tx *txn) insertToken(t stored.Token) error {
	if len(t.Hash) != 32 || t.Accessor == "" {
		return stateerr.Corruptf("token without hash or accessor")
	}
	if _, exists := tx.tokens.ByHash.Get(t.Hash); exists {
		return stateerr.ErrTokenExists
	}
	if _, exists := tx.applications.Get([]byte(t.Application)); !exists && t.Application != "" {
		// The application was deleted, along with its tokens, after the request read it.
		return stateerr.ErrApplicationMissing
	}
	if len(t.Parent) != 0 {
		if _, exists := tx.tokens.ByHash.Get(t.Parent); !exists {
			// The parent was revoked after the request read it. A child created now would survive
			// the revocation.
			return stateerr.ErrTokenMissing
		}
	}
	tx.tokens.Insert(&t)
	return nil
}

func (tx *txn) tokenResult(hash []byte) any {
	t, ok := tx.tokens.ByHash.Get(hash)
	switch {
	case !ok:
		return nil
	case t.Exhausted(): // a used-up token is stored with Uses == -1, but is reported with 0
		last := *t
		last.Uses = 0
		return &last
	}
	return t
}

// exhaust marks a token as used up, but keeps it for up to the given nanoseconds so its final request can finish. If the
// token is revoked or its application blocked meanwhile, checkCaller still refuses that request's writes.
func (tx *txn) exhaust(t stored.Token, kept int64) {
	if t.Expire != 0 {
		tx.tokens.Expiries.Delete(stored.TimePath(t.Expire, t.Hash))
	}
	until := tx.next.Time + kept
	if t.Expire == 0 || t.Expire > until {
		t.Expire = until
	}
	t.Uses = -1
	tx.tokens.Expiries.Insert(stored.TimePath(t.Expire, t.Hash), struct{}{})
	tx.tokens.ByHash.Insert(t.Hash, &t)
}

// roleDeleted reports whether the token role or AppRole that created t no longer exists.
func (tx *txn) roleDeleted(t *stored.Token) bool {
	exists := true
	switch {
	case t.FromLogin():
		m := tx.mounts.Read().OfLogin(t)
		if exists = m != nil; exists {
			_, exists = tx.approles.Get([]byte(m.RoleName(t.Meta[stored.LoginRole])))
		}
	case t.Role != "":
		_, exists = tx.roles.Get([]byte(t.Role))
	}
	return !exists
}
