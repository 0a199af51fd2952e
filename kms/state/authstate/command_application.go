package authstate

import (
	"github.com/signet-kms/signet/kms/state/stateerr"
	"github.com/signet-kms/signet/kms/state/stored"
)

// PutApplication creates or updates an application. An update keeps the times of creation and first login, and a
// blocked application stays blocked. Its Basis is a hash of the application being replaced. Result: *Application.
type PutApplication struct {
	Application Application `codec:"a"`
	stored.Basis
}

func (c *PutApplication) Apply(tx *Txn) error {
	a := c.Application
	if a.Name == "" {
		return stateerr.Corruptf("application has no name")
	}
	old, exists := tx.applications.Get([]byte(a.Name))
	if err := stored.CheckBasis(c.Basis, old); err != nil {
		return err
	}
	a.Created, a.Activated, a.Blocked, a.Reason = tx.Time, 0, 0, ""
	if exists {
		a.Created, a.Activated, a.Blocked, a.Reason = old.Created, old.Activated, old.Blocked, old.Reason
	}
	a.Updated = tx.Time
	tx.applications.Insert([]byte(a.Name), &a)
	tx.Result = &a
	return nil
}

func (c *PutApplication) ReplayResult(tx *Txn) any {
	return stored.Result(tx.Application(c.Application.Name))
}

func (c *PutApplication) Downgrade(uint64) stored.Command {
	d := *c
	d.Basis = stored.Basis{}
	return &d
}

// SetApplicationState blocks or unblocks an application. Blocking it again only updates the reason.
// Result: *Application.
type SetApplicationState struct {
	Name    string `codec:"n"`
	Blocked bool   `codec:"b,omitempty"`
	Reason  string `codec:"r,omitempty"`
}

func (c *SetApplicationState) Apply(tx *Txn) error {
	old, ok := tx.applications.Get([]byte(c.Name))
	switch {
	case !ok:
		return stateerr.ErrApplicationMissing
	case !c.Blocked && old.Blocked == 0:
		return stateerr.ErrNotBlocked
	}
	a := *old
	a.Reason = c.Reason
	switch {
	case !c.Blocked:
		a.Blocked, a.Reason = 0, ""
	case a.Blocked == 0:
		a.Blocked = tx.Time
	}
	tx.applications.Insert([]byte(a.Name), &a)
	tx.Result = &a
	return nil
}

func (c *SetApplicationState) ReplayResult(tx *Txn) any { return stored.Result(tx.Application(c.Name)) }

// RemoveApplication removes an application's record, and reports whether it existed. The caller must
// also call RevokeTokensOf.
func (tx *Txn) RemoveApplication(name string) bool {
	_, existed := tx.applications.Delete([]byte(name))
	return existed
}

// RevokeTokensOf removes an application's tokens with their descendants, and returns how many it removed.
func (tx *Txn) RevokeTokensOf(application string) int {
	return tx.revokeIn(namedGroup(byApplication, application), func(t *Token) bool { return t.Application == application })
}
