package state

import (
	"github.com/signet-kms/signet/kms/state/issued"
	"github.com/signet-kms/signet/kms/state/stateerr"
	"github.com/signet-kms/signet/kms/state/stored"
	"github.com/signet-kms/signet/kms/state/tables"
)

// PutApplication creates or updates an application. An update keeps the times of creation and first login, and a
// blocked application stays blocked. Its Basis is a hash of the application being replaced. Result: *Application.
type PutApplication struct {
	Application stored.Application `codec:"a"`
	Basis
}

func (c *PutApplication) apply(tx *txn) error {
	a := c.Application
	if a.Name == "" {
		return stateerr.Corruptf("application has no name")
	}
	old, exists := tx.applications.Get([]byte(a.Name))
	if err := checkBasis(c.Basis, old); err != nil {
		return err
	}
	a.Created, a.Activated, a.Blocked, a.Reason = tx.next.Time, 0, 0, ""
	if exists {
		a.Created, a.Activated, a.Blocked, a.Reason = old.Created, old.Activated, old.Blocked, old.Reason
	}
	a.Updated = tx.next.Time
	tx.applications.Insert([]byte(a.Name), &a)
	tx.result = &a
	return nil
}

func (c *PutApplication) replayResult(tx *txn) any { return tx.applicationResult(c.Application.Name) }

func (c *PutApplication) downgrade(uint64) Command { d := *c; d.Basis = Basis{}; return &d }

// SetApplicationState blocks or unblocks an application. Blocking it again only updates the reason.
// Result: *Application.
type SetApplicationState struct {
	Name    string `codec:"n"`
	Blocked bool   `codec:"b,omitempty"`
	Reason  string `codec:"r,omitempty"`
}

func (c *SetApplicationState) apply(tx *txn) error {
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
		a.Blocked = tx.next.Time
	}
	tx.applications.Insert([]byte(a.Name), &a)
	tx.result = &a
	return nil
}

func (c *SetApplicationState) replayResult(tx *txn) any { return tx.applicationResult(c.Name) }

// DeleteApplication removes an application and revokes its auth tokens and JWTs. Without the revocation, deleting a blocked
// application would unblock its tokens, and a new application of the same name would inherit them. The command fails if a role
// or a client refers to the application. A missing application is not an error. Result: int, the number of auth tokens removed.
type DeleteApplication struct {
	Name  string `codec:"n"`
	Dated int64  `codec:"d,omitempty"` // latest iat of any JWT issued so far, so that the deletion can revoke by time; see Dating
}

func (c *DeleteApplication) apply(tx *txn) error {
	if len(tables.RolesOf(tx.approles.Root(), c.Name)) != 0 {
		return stateerr.ErrApplicationInUse
	}
	if tx.grants.HasClient(c.Name) {
		return stateerr.ErrApplicationIsClient
	}
	_, existed := tx.applications.Delete([]byte(c.Name))
	if tx.atLevel(2) {
		if !existed {
			tx.result = 0 // zero tokens were removed: none can belong to an application that does not exist
			return nil
		}
		tx.revokeApplicationJWTs(c.Name, tx.issuedBefore(c.Dated)+stored.RetirementLag)
	}
	if tx.atLevel(VaultLevel) {
		// Batch tokens know their application by its creation time. Replicated time stands still while it is
		// ahead of the leader's clock, so make sure that a new application of this name gets a later one.
		tx.next.Time++
	}
	tx.result = tx.tokens.RemoveTrees(func(t *stored.Token) bool { return t.Application == c.Name })
	return nil
}

// DatedUntil implements Dating.
func (c *DeleteApplication) DatedUntil(seconds int64) Command {
	next := *c
	next.Dated = seconds
	return &next
}

func (c *DeleteApplication) minLevel() uint64 { return levelIf(c.Dated != 0, 2) }

func (c *DeleteApplication) downgrade(uint64) Command { return c.DatedUntil(0) }

func (c *DeleteApplication) validate() error { return checkDated(c.Dated) }

func (tx *txn) applicationResult(name string) any {
	if a, ok := tx.applications.Get([]byte(name)); ok {
		return a
	}
	return nil
}

// revokeApplicationJWTs revokes the JWTs issued to an application before the given Unix time in
// seconds. It covers deleted issuers too, since they can be undeleted.
func (tx *txn) revokeApplicationJWTs(name string, before int64) {
	tx.issuers.Root().Walk(func(_ []byte, i *stored.Issuer) bool {
		key := tx.next.IssuedKey(i)
		id := key.Application(name)
		tx.issued.Put(&id, tx.retentionForRevocation(i), issued.MarkRevokedBefore|issued.Mark(before))
		return false
	})
	if !tx.atLevel(3) {
		return
	}
	// Also revoke JWTs from destroyed and lost issuers, which would verify again after an import or a restore.
	// Those issuers' URLs are no longer known, so add one revocation entry that is not tied to any issuer.
	tx.tombstones.Root().Walk(func(_ []byte, t *stored.Tombstone) bool {
		if !t.OfIssuer() {
			return false
		}
		id := tx.next.deletedApplicationID(name)
		tx.issued.Put(&id, tx.maxRetention(), issued.MarkRevokedBefore|issued.Mark(before))
		return true
	})
}
