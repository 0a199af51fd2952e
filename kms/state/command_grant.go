package state

import (
	"github.com/signet-kms/signet/kms/state/feature"
	"github.com/signet-kms/signet/kms/state/grant"
	"github.com/signet-kms/signet/kms/state/issuerstate"
	"github.com/signet-kms/signet/kms/state/revocation"
	"github.com/signet-kms/signet/kms/state/stateerr"
	"github.com/signet-kms/signet/kms/state/stored"
)

func refLevel(r *grant.Ref) uint64 { return stored.LevelIf(r.ClientUpdated != 0, feature.ClientBasis) }

// termsLevel keeps large rights from older members. Downgrade cannot drop them, so the command is refused.
func termsLevel(t *grant.Terms) uint64 {
	return max(refLevel(&t.Ref), stored.LevelIf(len(t.Rights) > grant.OldMaxRights, feature.LargeGrants))
}

func downgradeRef(r *grant.Ref, level uint64) {
	if level < feature.ClientBasis {
		r.ClientUpdated = 0
	}
}

// IssuerRef names an issuer, and not a later one of the same name.
type IssuerRef struct {
	Issuer string `codec:"i"`
	UUID   string `codec:"u"`
}

// PutClient creates or replaces a client of an issuer. Result: *Issuer.
type PutClient struct {
	IssuerRef
	Client grant.Client `codec:"c"`
}

func (c *PutClient) Apply(tx *txn) error {
	old, err := tx.issuers.IssuerWithUUID(c.Issuer, c.UUID)
	if err != nil {
		return err
	}
	if _, ok := tx.next.ApplicationTree.Get([]byte(c.Client.Name)); !ok {
		return stateerr.ErrApplicationMissing
	}
	tx.issuers.GrantsOf(old).PutClient(c.Client)
	tx.issuers.PutIssuer(new(*old)) // the issuer's metadata depends on its clients
	return nil
}

func (c *PutClient) MinLevel() uint64 {
	return max(stored.LevelIf(c.Client.DPoP, feature.DPoP),
		stored.LevelIf(c.Client.NonceWithoutPKCE, feature.NonceWithoutPKCE))
}

// Downgrade keeps every setting, so that the write is refused instead of, say, leaving the client's tokens unbound.
func (c *PutClient) Downgrade(uint64) Command { return c }

// DeleteClient removes a client and its grants, even from a deleted issuer. Result: *Issuer.
type DeleteClient struct {
	IssuerRef
	Name string `codec:"n"`
}

func (c *DeleteClient) Apply(tx *txn) error {
	old, ok := tx.next.IssuerTree.Get([]byte(c.Issuer))
	if !ok || old.UUID != c.UUID {
		return stateerr.ErrIssuerMissing
	}
	tx.issuers.GrantsOf(old).DeleteClient(c.Name)
	tx.issuers.PutIssuer(new(*old))
	return nil
}

// AddConsent records a login and begins a family of refresh tokens. Result: *grant.Result.
type AddConsent struct {
	IssuerRef
	grant.Consent
}

func (c *AddConsent) Apply(tx *txn) error {
	i, err := c.serving(tx, c.Client)
	if err == nil {
		tx.Result, err = tx.issuers.GrantsOf(i).Consent(&c.Consent)
	}
	return err
}

func (c *AddConsent) ReplayResult(tx *txn) any { return c.replaying(tx).ConsentAgain(&c.Consent) }

func (c *AddConsent) MinLevel() uint64 {
	return max(termsLevel(&c.Terms), stored.LevelIf(c.SID != "", feature.IDTokens))
}

func (c *AddConsent) Downgrade(level uint64) Command {
	d := *c
	d.SID = ""
	downgradeRef(&d.Ref, level)
	return &d
}

// ReplaceGrant sets a grant's scope and rights. Result: nil.
type ReplaceGrant struct {
	IssuerRef
	grant.Terms
}

func (c *ReplaceGrant) Apply(tx *txn) error {
	i, err := tx.issuers.IssuerWithUUID(c.Issuer, c.UUID)
	if err != nil {
		return err
	}
	return tx.issuers.GrantsOf(i).Replace(&c.Terms)
}

func (c *ReplaceGrant) MinLevel() uint64 { return termsLevel(&c.Terms) }

func (c *ReplaceGrant) Downgrade(level uint64) Command {
	d := *c
	downgradeRef(&d.Ref, level)
	return &d
}

// TurnRefresh uses an authorization code or a refresh token. Result: *grant.Result. Reuse is a result
// and not a refusal, because it changes the state.
type TurnRefresh struct {
	IssuerRef
	grant.Turn
}

func (c *TurnRefresh) Apply(tx *txn) error {
	i, err := c.serving(tx, c.Client)
	if err != nil {
		return err
	}
	grants := tx.issuers.GrantsOf(i)
	if tx.Result, err = grants.Turn(&c.Turn); err == nil && grant.Ends(tx.Result) {
		id := grants.Key.Grant(c.Subject, c.Client)
		tx.revocations.Put(&id, tx.issuers.RetentionForRevocation(i), revocation.MarkRevokedBefore|revocation.Mark(tx.issuers.IssuedBefore(0)))
	}
	return err
}

func (c *TurnRefresh) ReplayResult(tx *txn) any { return c.replaying(tx).TurnAgain(&c.Turn) }

func (c *TurnRefresh) MinLevel() uint64 {
	return max(refLevel(&c.Ref), stored.LevelIf(c.Vouched, feature.VouchedRefresh))
}

func (c *TurnRefresh) Downgrade(level uint64) Command {
	d := *c
	d.Vouched = false
	downgradeRef(&d.Ref, level)
	return &d
}

// serving returns the issuer, if it may issue tokens to the application.
func (r *IssuerRef) serving(tx *txn, application string) (*issuerstate.Issuer, error) {
	if a, ok := tx.next.ApplicationTree.Get([]byte(application)); ok && a.Blocked != 0 {
		return nil, stateerr.ErrApplicationBlocked
	}
	return tx.issuers.IssuerWithUUID(r.Issuer, r.UUID)
}

// replaying returns the issuer's grants, or none if the issuer is gone.
func (r *IssuerRef) replaying(tx *txn) *grant.Issuer {
	if i, err := tx.issuers.IssuerWithUUID(r.Issuer, r.UUID); err == nil {
		return tx.issuers.GrantsOf(i)
	}
	return &grant.Issuer{Txn: tx.grants}
}
