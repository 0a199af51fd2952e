package state

import (
	"github.com/signet-kms/signet/kms/state/grant"
	"github.com/signet-kms/signet/kms/state/issued"
	"github.com/signet-kms/signet/kms/state/stateerr"
	"github.com/signet-kms/signet/kms/state/stored"
)

// GrantLevel is the feature level that introduced clients and grants. Their rules are in package grant.
const GrantLevel uint64 = 5

// clientBasisLevel is the feature level that introduced grant.Ref.ClientUpdated.
const clientBasisLevel uint64 = 7

func refLevel(r *grant.Ref) uint64 { return levelIf(r.ClientUpdated != 0, clientBasisLevel) }

// IssuerRef names an issuer, and not a later one of the same name.
type IssuerRef struct {
	Issuer string `codec:"i"`
	UUID   string `codec:"u"`
}

// PutClient creates or replaces a client of an issuer. Result: *Issuer.
type PutClient struct {
	IssuerRef
	Client stored.Client `codec:"c"`
}

func (c *PutClient) apply(tx *txn) error {
	old, err := tx.issuerWithUUID(c.Issuer, c.UUID)
	if err != nil {
		return err
	}
	if _, ok := tx.applications.Get([]byte(c.Client.Name)); !ok {
		return stateerr.ErrApplicationMissing
	}
	grantsOf(tx, old).PutClient(c.Client)
	tx.putIssuer(new(*old)) // the issuer's metadata depends on its clients
	return nil
}

// DeleteClient removes a client and its grants, even from a deleted issuer. Result: *Issuer.
type DeleteClient struct {
	IssuerRef
	Name string `codec:"n"`
}

func (c *DeleteClient) apply(tx *txn) error {
	old, ok := tx.issuers.Get([]byte(c.Issuer))
	if !ok || old.UUID != c.UUID {
		return stateerr.ErrIssuerMissing
	}
	grantsOf(tx, old).DeleteClient(c.Name)
	tx.putIssuer(new(*old))
	return nil
}

// AddConsent records a login and begins a family of refresh tokens. Result: *grant.Result.
type AddConsent struct {
	IssuerRef
	grant.Consent
}

func (c *AddConsent) apply(tx *txn) error {
	i, err := c.serving(tx, c.Client)
	if err == nil {
		tx.result, err = grantsOf(tx, i).Consent(&c.Consent)
	}
	return err
}

func (c *AddConsent) replayResult(tx *txn) any { return c.replaying(tx).ConsentAgain(&c.Consent) }

func (c *AddConsent) validate() error { return c.Validate() }

func (c *AddConsent) minLevel() uint64 { return refLevel(&c.Ref) }

func (c *AddConsent) downgrade(uint64) Command { d := *c; d.ClientUpdated = 0; return &d }

// ReplaceGrant sets a grant's scope and rights. Result: nil.
type ReplaceGrant struct {
	IssuerRef
	grant.Terms
}

func (c *ReplaceGrant) apply(tx *txn) error {
	i, err := tx.issuerWithUUID(c.Issuer, c.UUID)
	if err != nil {
		return err
	}
	return grantsOf(tx, i).Replace(&c.Terms)
}

func (c *ReplaceGrant) validate() error { return c.Validate() }

func (c *ReplaceGrant) minLevel() uint64 { return refLevel(&c.Ref) }

func (c *ReplaceGrant) downgrade(uint64) Command { d := *c; d.ClientUpdated = 0; return &d }

// TurnRefresh uses an authorization code or a refresh token. Result: *grant.Result. Reuse is a result
// and not a refusal, because it changes the state.
type TurnRefresh struct {
	IssuerRef
	grant.Turn
}

func (c *TurnRefresh) apply(tx *txn) error {
	i, err := c.serving(tx, c.Client)
	if err != nil {
		return err
	}
	grants := grantsOf(tx, i)
	if tx.result, err = grants.Turn(&c.Turn); err == nil && grant.Ends(tx.result) {
		id := grants.Key.Grant(c.Subject, c.Client)
		tx.issued.Put(&id, tx.retentionForRevocation(i), issued.MarkRevokedBefore|issued.Mark(tx.issuedBefore(0)))
	}
	return err
}

func (c *TurnRefresh) replayResult(tx *txn) any { return c.replaying(tx).TurnAgain(&c.Turn) }

func (c *TurnRefresh) validate() error { return c.Validate() }

func (c *TurnRefresh) minLevel() uint64 { return refLevel(&c.Ref) }

func (c *TurnRefresh) downgrade(uint64) Command { d := *c; d.ClientUpdated = 0; return &d }

// serving returns the issuer, if it may issue tokens to the application.
func (r *IssuerRef) serving(tx *txn, application string) (*stored.Issuer, error) {
	if a, ok := tx.applications.Get([]byte(application)); ok && a.Blocked != 0 {
		return nil, stateerr.ErrApplicationBlocked
	}
	return tx.issuerWithUUID(r.Issuer, r.UUID)
}

// replaying returns the issuer's grants, or none if the issuer is gone.
func (r *IssuerRef) replaying(tx *txn) *grant.Issuer {
	if i, err := tx.issuerWithUUID(r.Issuer, r.UUID); err == nil {
		return grantsOf(tx, i)
	}
	return &grant.Issuer{Txn: tx.grants}
}

func grantsOf(tx *txn, i *stored.Issuer) *grant.Issuer {
	return &grant.Issuer{Txn: tx.grants, Name: i.Name, Key: tx.next.IssuedKey(i), Revoked: tx.issued.Table(), Time: tx.next.Time}
}
