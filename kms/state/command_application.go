package state

import (
	"github.com/signet-kms/signet/kms/state/feature"
	"github.com/signet-kms/signet/kms/state/issuerstate"
	"github.com/signet-kms/signet/kms/state/stateerr"
	"github.com/signet-kms/signet/kms/state/stored"
)

// DeleteApplication removes an application and revokes its auth tokens and JWTs. Without the revocation, deleting a blocked
// application would unblock its tokens, and a new application of the same name would inherit them. The command fails if a role
// or a client refers to the application. A missing application is not an error. Result: int, the number of auth tokens removed.
type DeleteApplication struct {
	Name  string `codec:"n"`
	Dated int64  `codec:"d,omitempty"` // latest iat of any JWT issued so far, so that the deletion can revoke by time; see Dating
}

func (c *DeleteApplication) Apply(tx *txn) error {
	if len(tx.next.RolesOf(c.Name)) != 0 {
		return stateerr.ErrApplicationInUse
	}
	if tx.grants.HasClient(c.Name) {
		return stateerr.ErrApplicationIsClient
	}
	existed := tx.auth.RemoveApplication(c.Name)
	if tx.AtLevel(feature.ApplicationDeletionRevokesJWTs) {
		if !existed {
			tx.Result = 0 // zero tokens were removed: none can belong to an application that does not exist
			return nil
		}
		tx.issuers.RevokeApplicationJWTs(c.Name, tx.issuers.IssuedBefore(c.Dated)+issuerstate.RetirementLag)
	}
	if tx.AtLevel(feature.BatchTokens) {
		// Batch tokens know their application by its creation time. Replicated time stands still while it is
		// ahead of the leader's clock, so make sure that a new application of this name gets a later one.
		tx.Time++
	}
	tx.Result = tx.auth.RevokeTokensOf(c.Name)
	return nil
}

// DatedUntil implements Dating.
func (c *DeleteApplication) DatedUntil(seconds int64) Command {
	next := *c
	next.Dated = seconds
	return &next
}

func (c *DeleteApplication) MinLevel() uint64 {
	return stored.LevelIf(c.Dated != 0, feature.DatedRevocations)
}

func (c *DeleteApplication) Downgrade(uint64) Command { return c.DatedUntil(0) }

func (c *DeleteApplication) Validate() error { return issuerstate.CheckDated(c.Dated) }

// Dating is implemented by commands that revoke all JWTs issued so far, by comparing their iat with a time. The
// current time is not enough: a previous leader whose clock was ahead may have issued JWTs with a later iat. The
// leader therefore supplies the latest iat that an existing token could have.
type Dating interface {
	Command
	// DatedUntil returns a copy of the command that covers tokens with an iat up to the given Unix
	// time.
	DatedUntil(seconds int64) Command
}
