package issuerstate

import (
	"github.com/signet-kms/signet/kms/state/keystate"
	"github.com/signet-kms/signet/kms/state/stateerr"
	"github.com/signet-kms/signet/kms/state/stored"
)

// RegisterVersion stores what an outbound issuer's partner has on record for a version. Nil fields are left
// unchanged. Result: *Issuer.
type RegisterVersion struct {
	Issuer       string   `codec:"i"`
	Number       uint32   `codec:"v"`
	KID          *string  `codec:"k,omitempty"` // "" selects the kid that the version was made with
	Iss          *string  `codec:"s,omitempty"` // "" selects the issuer's
	Certificates [][]byte `codec:"e,omitempty"`
}

func (*RegisterVersion) IsCommand() {}

func (c *RegisterVersion) Validate() error {
	if len(c.Certificates) > keystate.MaxCertificates {
		return stateerr.Corruptf("a registered version has too many certificates")
	}
	return nil
}

func (c *RegisterVersion) Apply(tx *Txn) error {
	old, k, err := tx.IssuerKey(c.Issuer)
	if err != nil {
		return err
	}
	was := tx.VersionOf(k, c.Number)
	if !old.Outbound || was == nil || !was.Amendable() {
		return stateerr.ErrVersionConflict
	}
	v := *was
	stored.SetIfPresent(&v.PartnerKID, c.KID)
	stored.SetIfPresent(&v.Iss, c.Iss)
	if len(c.Certificates) != 0 {
		v.Certificates = c.Certificates
	}
	if tx.KIDInUse(&v, v.TokenKID()) {
		return stateerr.ErrKIDTaken
	}
	if err := tx.checkApart(old, &v); err != nil {
		return err
	}
	tx.PutVersion(&v)
	tx.PutIssuer(new(*old))
	return nil
}

func (c *RegisterVersion) ReplayResult(tx *Txn) any { return stored.Result(tx.Issuer(c.Issuer)) }
