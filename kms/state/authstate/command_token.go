package authstate

import (
	"github.com/signet-kms/signet/kms/state/feature"
	"github.com/signet-kms/signet/kms/state/stateerr"
	"github.com/signet-kms/signet/kms/state/stored"
)

// CreateToken stores a new token. The Basis field is a hash of the token role used to create it. Result: nil.
type CreateToken struct {
	Token Token `codec:"t"`
	stored.Basis
}

func (c *CreateToken) Apply(tx *Txn) error {
	role, _ := tx.roles.Get([]byte(c.Token.Role))
	if err := stored.CheckBasis(c.Basis, role); err != nil {
		return err
	}
	return tx.InsertToken(c.Token)
}

func (c *CreateToken) OnceResult() (accessor string, token []byte) { return c.Token.Accessor, nil }

func (c *CreateToken) Downgrade(uint64) stored.Command { d := *c; d.Basis = stored.Basis{}; return &d }

// RenewToken changes a token's expiry. If the token came from a login, the command's Basis
// is a hash of that role, which determines the renewal period; see also Table.RenewalBasis. Result: *Token.
type RenewToken struct {
	Hash   []byte `codec:"h"`
	Expire int64  `codec:"e"`           // new expiry in Unix nanoseconds
	Role   string `codec:"r,omitempty"` // stored name of the token's role; "" unless the token came from a login
	stored.Basis
}

func (c *RenewToken) Apply(tx *Txn) error {
	old, ok := tx.tokens.Get(c.Hash)
	if !ok || old.Expired(tx.Time) {
		return stateerr.ErrTokenMissing
	}
	if !old.Renewable && tx.AtLevel(feature.RoleDeletionStopsRenewals) {
		return stateerr.ErrStale // the token was renewable when the request checked it, but deleting its role has changed that
	}
	if err := tx.checkRoleBasis(c.Role, c.Basis); err != nil {
		return err
	}
	t := *old
	if t.Expire != 0 {
		tx.tokenExpiries.Delete(stored.TimePath(t.Expire, t.Hash))
		t.Expire = c.Expire
		tx.tokenExpiries.Insert(t.newExpiryKey(), struct{}{})
	}
	t.Renewed = tx.Time
	tx.tokens.Insert(t.Hash, &t)
	tx.Result = &t
	return nil
}

// checkRoleBasis is stored.CheckBasis for the login role of any method.
func (tx *Txn) checkRoleBasis(role string, b stored.Basis) error {
	if r, m := tx.ExternalRole(role), mountOfRole(tx, role); r != nil && m != nil {
		return stored.CheckBasis(b, tx.revisions(m, r))
	}
	return stored.CheckBasis(b, tx.AppRole(role))
}

func (c *RenewToken) OnceResult() (accessor string, token []byte) { return "", c.Hash }

func (c *RenewToken) ReplayResult(tx *Txn) any { return tx.tokenResult(c.Hash) }

func (c *RenewToken) Downgrade(uint64) stored.Command {
	d := *c
	d.Basis, d.Role = stored.Basis{}, ""
	return &d
}

// UseToken consumes one use of a limited-use token. Once no uses remain, the token is valid only for the current request.
// The used-up token is removed after three minutes; the Keep field can extend that. Result: the updated *Token.
type UseToken struct {
	Hash []byte `codec:"h"`
	Keep int64  `codec:"k,omitempty"` // nanoseconds to keep a used-up token; 0 for three minutes
}

func (c *UseToken) Apply(tx *Txn) error {
	old, ok := tx.tokens.Get(c.Hash)
	if !ok || old.Expired(tx.Time) {
		return stateerr.ErrTokenMissing
	}
	t := *old
	tx.Result = &t
	switch {
	case t.Uses == 0: // the token has no use limit
	case t.Uses == 1:
		t.Uses = 0
		if !tx.AtLevel(feature.ExhaustedTokens) {
			tx.removeTree(c.Hash)
			break
		}
		tx.exhaust(t, max(ExhaustedKept, min(c.Keep, maxExhaustedKept)))
	default:
		t.Uses--
		tx.tokens.Insert(t.Hash, &t)
	}
	return nil
}

func (c *UseToken) ReplayResult(tx *Txn) any { return tx.tokenResult(c.Hash) }

func (c *UseToken) MinLevel() uint64 { return stored.LevelIf(c.Keep != 0, feature.ExhaustedTokens) }

func (c *UseToken) Downgrade(uint64) stored.Command { return &UseToken{Hash: c.Hash} }

// The default and maximum time that a used-up token is kept, in nanoseconds. The token must
// outlive the request that used it, because the response is sent only if the token still exists.
// Most requests have one minute to run and another to respond.
const (
	ExhaustedKept    = 3 * 60 * 1e9
	maxExhaustedKept = 3 * 60 * 60 * 1e9
)

// RevokeToken removes a token and its descendants. If Orphan is set, its children become orphans
// instead, except its console sessions. Result: int, the number of tokens removed.
type RevokeToken struct {
	Hash   []byte `codec:"h"`
	Orphan bool   `codec:"o"`
}

func (c *RevokeToken) Apply(tx *Txn) error {
	if _, ok := tx.tokens.Get(c.Hash); !ok {
		return stateerr.ErrTokenMissing
	}
	if c.Orphan {
		tx.orphanChildren(c.Hash, func(t *Token) bool { return !t.IsSession() || !tx.AtLevel(feature.SessionsEndWithToken) })
	}
	tx.Result = tx.removeTree(c.Hash)
	return nil
}

// InsertToken stores a new token, unless its parent or its application is gone.
func (tx *Txn) InsertToken(t Token) error {
	if len(t.Hash) != 32 || t.Accessor == "" {
		return stateerr.Corruptf("token without hash or accessor")
	}
	if _, exists := tx.tokens.Get(t.Hash); exists {
		return stateerr.ErrTokenExists
	}
	if _, exists := tx.applications.Get([]byte(t.Application)); !exists && t.Application != "" {
		// The application was deleted, along with its tokens, after the request read it.
		return stateerr.ErrApplicationMissing
	}
	if len(t.Parent) != 0 {
		if _, exists := tx.tokens.Get(t.Parent); !exists {
			// The parent was revoked after the request read it. A child created now would survive
			// the revocation.
			return stateerr.ErrTokenMissing
		}
	}
	tx.indexToken(&t)
	return nil
}

func (tx *Txn) tokenResult(hash []byte) any {
	t, ok := tx.tokens.Get(hash)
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
// token is revoked or its application blocked meanwhile, CheckCaller still refuses that request's writes.
func (tx *Txn) exhaust(t Token, kept int64) {
	if t.Expire != 0 {
		tx.tokenExpiries.Delete(stored.TimePath(t.Expire, t.Hash))
	}
	until := tx.Time + kept
	if t.Expire == 0 || t.Expire > until {
		t.Expire = until
	}
	t.Uses = -1
	tx.tokenExpiries.Insert(t.newExpiryKey(), struct{}{})
	tx.tokens.Insert(t.Hash, &t)
}

// EndRenewalsOfDeletedRoles makes the tokens of deleted roles non-renewable, which a deletion below feature level 2 did not.
func (tx *Txn) EndRenewalsOfDeletedRoles() { tx.endRenewals(allTokens(), tx.roleDeleted) }

// roleDeleted reports whether the token role or AppRole that created t no longer exists.
func (tx *Txn) roleDeleted(t *Token) bool {
	exists := true
	switch {
	case t.FromLogin():
		m := t.LoginMount(*tx.Mounts)
		if exists = m != nil; exists {
			role := m.RoleName(t.Meta[LoginRole])
			exists = tx.AppRole(role) != nil || tx.ExternalRole(role) != nil
		}
	case t.Role != "":
		_, exists = tx.roles.Get([]byte(t.Role))
	}
	return !exists
}
