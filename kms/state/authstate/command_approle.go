package authstate

import (
	"github.com/signet-kms/signet/kms/state/btree"
	"github.com/signet-kms/signet/kms/state/feature"
	"github.com/signet-kms/signet/kms/state/mounts"
	"github.com/signet-kms/signet/kms/state/stateerr"
	"github.com/signet-kms/signet/kms/state/stored"
)

// PutAppRole writes a role and keeps its secret IDs. Its Basis is a hash of the role being replaced. Result: nil.
type PutAppRole struct {
	Role AppRole `codec:"r"`
	stored.Basis
}

func (c *PutAppRole) Apply(tx *Txn) error {
	r := c.Role
	if r.Name == "" || r.RoleID == "" {
		return stateerr.Corruptf("role lacks a name or role ID")
	}
	old, exists := tx.approles.Get([]byte(r.Name))
	if err := stored.CheckBasis(c.Basis, old); err != nil {
		return err
	}
	if mountOfRole(tx, r.Name) == nil {
		return stateerr.ErrMountMissing
	}
	if holder, taken := tx.roleIDs.Get([]byte(r.RoleID)); taken && holder != r.Name {
		return stateerr.ErrRoleIDTaken
	}
	if _, ok := tx.applications.Get([]byte(r.Application)); !ok && r.Application != "" {
		return stateerr.ErrApplicationMissing
	}
	if exists {
		tx.roleIDs.Delete([]byte(old.RoleID))
	}
	tx.roleIDs.Insert([]byte(r.RoleID), r.Name)
	tx.approles.Insert([]byte(r.Name), &r)
	return nil
}

func (c *PutAppRole) MinLevel() uint64 {
	return max(c.Basis.MinLevel(), c.Role.minLevel())
}

func (c *PutAppRole) Downgrade(uint64) stored.Command {
	if NamesBatch(c.Role.TokenType) {
		return c // without its type the role would mean something else, so the command is refused
	}
	d := *c
	d.Basis, d.Role.TokenType, d.Role.Policies = stored.Basis{}, "", LowerPolicyNames(c.Role.Policies)
	return &d
}

// DeleteAppRole removes a role and its secret IDs. A missing role is not an error. Tokens from
// earlier logins stay valid. Result: bool, whether it existed.
type DeleteAppRole struct {
	Name string `codec:"n"`
}

func (c *DeleteAppRole) Apply(tx *Txn) error {
	existed := tx.RemoveRole(c.Name)
	if existed && tx.AtLevel(feature.RoleDeletionStopsRenewals) {
		tx.endRenewalsOfRole(c.Name)
	}
	tx.Result = existed
	return nil
}

// endRenewalsOfRole makes the tokens of a login role non-renewable. It takes the role's stored name.
func (tx *Txn) endRenewalsOfRole(role string) {
	if m := mountOfRole(tx, role); m != nil {
		path := m.LoginPath()
		_, name := mounts.CutRoleName(role)
		tx.endRenewals(loginGroup(path, name), func(t *Token) bool { return t.Path == path && t.Meta[LoginRole] == name })
	}
}

// mountOfRole returns the mount of the role with the given stored name, or nil if it is deleted.
func mountOfRole(tx *Txn, role string) *mounts.Mount {
	uuid, _ := mounts.CutRoleName(role)
	return tx.Mounts.Live(uuid)
}

// RemoveRole removes a role with its secret IDs, and reports whether it existed.
func (tx *Txn) RemoveRole(name string) bool {
	r, existed := tx.approles.Delete([]byte(name))
	if !existed {
		return false
	}
	tx.roleIDs.Delete([]byte(r.RoleID))
	for _, s := range btree.Values(tx.SecretIDTree, SecretPath(name, nil)) {
		tx.removeSecretID(s)
	}
	return true
}

// CreateSecretID stores a new secret ID. Its Basis is a hash of the AppRole that the secret ID is for. Result: nil.
type CreateSecretID struct {
	SecretID SecretID `codec:"s"`
	stored.Basis
}

func (c *CreateSecretID) Apply(tx *Txn) error {
	s := c.SecretID
	if len(s.Hash) != 32 || s.Accessor == "" || s.Uses < 0 {
		return stateerr.Corruptf("secret ID lacks a hash or accessor")
	}
	r, ok := tx.approles.Get([]byte(s.Role))
	if err := stored.CheckBasis(c.Basis, r); err != nil {
		return err
	}
	if !ok || r.NoSecretID {
		return stateerr.ErrRoleMissing // the role was deleted or changed after the request read it
	}
	path := SecretPath(s.Role, s.Hash)
	if _, exists := tx.secretIDs.Get(path); exists {
		return stateerr.ErrSecretIDExists
	}
	tx.secretIDs.Insert(path, &s)
	if s.Expire != 0 {
		tx.secretExpiries.Insert(stored.TimePath(s.Expire, path), struct{}{})
	}
	return nil
}

func (c *CreateSecretID) OnceResult() (accessor string, token []byte) {
	return c.SecretID.Accessor, nil
}

func (c *CreateSecretID) Downgrade(uint64) stored.Command {
	d := *c
	d.Basis = stored.Basis{}
	return &d
}

// DeleteSecretID removes a secret ID. A missing one is not an error. Result: bool, whether it
// existed.
type DeleteSecretID struct {
	Role string `codec:"r"`
	Hash []byte `codec:"h"`
}

func (c *DeleteSecretID) Apply(tx *Txn) error {
	s, existed := tx.secretIDs.Get(SecretPath(c.Role, c.Hash))
	if existed {
		tx.removeSecretID(s)
	}
	tx.Result = existed
	return nil
}

// LoginAppRole consumes one use of a secret ID, stores the new token and marks the application
// active. This is atomic, so a crash cannot leave a token whose login was not counted. A token that
// exceeds the role's current limits is refused with ErrRoleChanged. Result: the updated *SecretID,
// or nil if the role requires none.
type LoginAppRole struct {
	Role   string `codec:"r"`
	RoleID string `codec:"i"`           // role ID that the client presented; checked again when the command is applied
	Hash   []byte `codec:"h,omitempty"` // hash of the secret ID; empty if the role requires none
	Token  Token  `codec:"t"`
}

func (c *LoginAppRole) Apply(tx *Txn) error {
	r, s, err := tx.checkLogin(c.Role, c.RoleID, c.Hash)
	if err != nil {
		return err
	}
	if c.Token.Application != r.Application {
		return stateerr.ErrLogin // the role moved to another application after the request read it
	}
	if m := mountOfRole(tx, r.Name); tx.AtLevel(feature.Mounts) && (m == nil || c.Token.Path != m.LoginPath()) {
		return stateerr.ErrLogin // the mount moved after the request read it
	}
	a, _ := tx.applications.Get([]byte(r.Application))
	if !r.Grants(a, s, &c.Token) {
		return stateerr.ErrRoleChanged // the role changed after c.Token was built from it, and no longer grants that token
	}
	if err := tx.InsertToken(c.Token); err != nil {
		return err
	}
	tx.finishLogin(a, s)
	return nil
}

// UseSecretID consumes one use of a secret ID without creating a token. Result: the updated
// *SecretID, or nil if the role requires none.
type UseSecretID struct {
	Role   string `codec:"r"`
	RoleID string `codec:"i"`
	Hash   []byte `codec:"h,omitempty"`
}

func (c *UseSecretID) Apply(tx *Txn) error {
	_, s, err := tx.checkLogin(c.Role, c.RoleID, c.Hash)
	if err != nil {
		return err
	}
	tx.useSecretID(s)
	return nil
}

func (tx *Txn) removeSecretID(s *SecretID) {
	path := SecretPath(s.Role, s.Hash)
	tx.secretIDs.Delete(path)
	if s.Expire != 0 {
		tx.secretExpiries.Delete(stored.TimePath(s.Expire, path))
	}
}

// expireSecretIDs removes up to ExpireBatch expired secret IDs. It judges expiry by the time in the replicated state.
func (tx *Txn) expireSecretIDs() {
	for range ExpireBatch {
		first, _, ok := btree.Minimum(tx.secretExpiries.Root())
		if !ok || stored.PathTime(first) > tx.Time {
			return
		}
		tx.secretExpiries.Delete(first)
		tx.secretIDs.Delete(first[8:])
	}
}

// checkLogin returns a login's role and secret ID if both are still valid. Either may have changed between proposing the
// command and applying it. The secret ID is nil if the role requires none.
func (tx *Txn) checkLogin(role, roleID string, hash []byte) (*AppRole, *SecretID, error) {
	r, ok := tx.approles.Get([]byte(role))
	if !ok {
		return nil, nil, stateerr.ErrLogin
	}

	var s *SecretID
	if !r.NoSecretID {
		s, _ = tx.secretIDs.Get(SecretPath(role, hash))
	}
	if !r.stillAccepts(roleID, hash, s, tx.Time) {
		return nil, nil, stateerr.ErrLogin
	}

	if a, ok := tx.applications.Get([]byte(r.Application)); ok && a.Blocked != 0 {
		return nil, nil, stateerr.ErrApplicationBlocked
	}
	return r, s, nil
}

// stillAccepts reports whether the role ID and the secret ID's hash that a node verified still log in to r
// (invariant 7: access is checked again at the end of a request). s is the secret ID with that hash, or nil.
func (r *AppRole) stillAccepts(roleID string, hash []byte, s *SecretID, now int64) bool {
	if r.RoleID != roleID {
		return false
	}

	verifiedSecretID := len(hash) != 0
	if r.NoSecretID {
		return !verifiedSecretID
	}
	return verifiedSecretID && s != nil && !s.Expired(now)
}

// finishLogin consumes a use of the secret ID and activates the application. Either may be nil.
func (tx *Txn) finishLogin(a *Application, s *SecretID) {
	tx.useSecretID(s)
	if a != nil && a.Activated == 0 {
		active := *a
		active.Activated = tx.Time
		tx.applications.Insert([]byte(active.Name), &active)
	}
}

// useSecretID consumes one use of a limited-use secret ID and deletes it when no uses remain.
func (tx *Txn) useSecretID(old *SecretID) {
	if old == nil {
		return
	}
	s := *old
	tx.Result = &s
	switch {
	case s.Uses == 0: // the secret ID has no use limit
	case s.Uses == 1:
		s.Uses = 0
		tx.removeSecretID(old)
	default:
		s.Uses--
		s.Updated = tx.Time
		tx.secretIDs.Insert(SecretPath(s.Role, s.Hash), &s)
	}
}

// LoginBatch is LoginAppRole for a batch token, which it checks but does not store. It is proposed
// only to consume a use of the secret ID or to activate the application. Result: the updated
// *SecretID, or nil if the role requires none.
type LoginBatch struct {
	Role   string `codec:"r"`
	RoleID string `codec:"i"`
	Hash   []byte `codec:"h,omitempty"` // hash of the secret ID; empty if the role requires none
	Token  Token  `codec:"t"`
}

func (c *LoginBatch) Apply(tx *Txn) error {
	r, s, err := tx.checkLogin(c.Role, c.RoleID, c.Hash)
	if err != nil {
		return err
	}
	a, _ := tx.applications.Get([]byte(r.Application))
	if !r.GrantsBatch(mountOfRole(tx, r.Name), a, s, &c.Token) {
		return stateerr.ErrRoleChanged
	}
	tx.finishLogin(a, s)
	return nil
}
