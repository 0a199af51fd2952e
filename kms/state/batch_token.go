package state

import (
	"github.com/signet-kms/signet/kms/state/mounts"
	"github.com/signet-kms/signet/kms/state/stateerr"
	"github.com/signet-kms/signet/kms/state/stored"
)

// NewBatch ties a new batch token, described by t, to the state s. appRole is the name of the role
// that was logged in to, or "".
func (s *State) NewBatch(t *stored.Token, appRole string) *stored.Batch {
	b := &stored.Batch{
		Generation: s.Generation, Recovered: s.recovered(), Expire: t.Expire,
		Parent: string(t.Parent), Application: t.Application, Path: t.Path, AppRole: appRole, Policies: t.Policies,
	}
	if a := s.Application(t.Application); a != nil {
		b.ApplicationCreated = a.Created
	}
	if uuid, _ := stored.CutRoleName(appRole); appRole != "" {
		b.MoveID = s.Mounts().Find(uuid).MoveID
	}
	return b
}

// recovered tells apart two disaster recoveries from one backup, which have the same generation.
func (s *State) recovered() int64 {
	if s.DisasterRecovery == nil {
		return 0
	}
	return s.DisasterRecovery.Time
}

// BatchAlive reports whether a batch token is valid at the given time, in Unix nanoseconds. As for a
// stored token, the caller must also check that its application is not blocked.
func (s *State) BatchAlive(b *stored.Batch, now int64) bool {
	token := func(hash []byte) (*stored.Token, bool) {
		t := s.Token(hash)
		return t, t != nil && !t.IsOrphanedSession()
	}
	return batchAlive(s, s.Mounts(), token, s.Trees.Applications.Get, b, now)
}

// batchAlive holds every check of a batch token against the state, for requests and for Apply alike.
// It reads only the scalar fields of s, because the trees of a transaction are elsewhere.
func batchAlive(s *State, table mounts.Reader, token func([]byte) (*stored.Token, bool), application func([]byte) (*stored.Application, bool), b *stored.Batch, now int64) bool {
	if now >= b.Expire || s.Membership.Level < VaultLevel || b.Generation != s.Generation || b.Recovered != s.recovered() {
		return false
	}
	if uuid, _ := stored.CutRoleName(b.AppRole); b.AppRole != "" {
		if m := table.Live(uuid); m == nil || m.MoveID != b.MoveID {
			return false
		}
	}
	if b.Application != "" {
		if a, ok := application([]byte(b.Application)); !ok || a.Created != b.ApplicationCreated {
			return false
		}
	}
	for hash := []byte(b.Parent); len(hash) != 0; {
		t, ok := token(hash)
		if !ok || t.Expire != 0 && now >= t.Expire {
			return false
		}
		hash = t.Parent
	}
	return true
}

// LoginBatch is LoginAppRole for a batch token, which it checks but does not store. It is proposed
// only to consume a use of the secret ID or to activate the application. Result: the updated
// *SecretID, or nil if the role requires none.
type LoginBatch struct {
	Role   string       `codec:"r"`
	RoleID string       `codec:"i"`
	Hash   []byte       `codec:"h,omitempty"` // hash of the secret ID; empty if the role requires none
	Token  stored.Token `codec:"t"`
}

func (c *LoginBatch) apply(tx *txn) error {
	r, s, err := tx.checkLogin(c.Role, c.RoleID, c.Hash)
	if err != nil {
		return err
	}
	a, _ := tx.applications.Get([]byte(r.Application))
	if !r.GrantsBatch(mountOfRole(tx, r.Name), a, s, &c.Token) {
		return stateerr.ErrRoleChanged
	}
	tx.useSecretID(s)
	if a != nil && a.Activated == 0 {
		active := *a
		active.Activated = tx.next.Time
		tx.applications.Insert([]byte(active.Name), &active)
	}
	return nil
}
