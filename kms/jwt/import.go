package jwt

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/gate"
	"github.com/signet-kms/signet/kms/internal/keyring"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/jose"
	"github.com/signet-kms/signet/kms/state/stored"
	"github.com/signet-kms/signet/kms/transit"
)

// maxKID is how long a kid that somebody chose is at most.
const maxKID = 128

// checkKID refuses what no kid is. It stands in the header of every token, in the
// JWKS and in commands, so it is as plain as kids of this world are: base64 of both
// alphabets, hex, names and thumbprints. Error: errs.BadRequest.
func checkKID(kid string) error {
	bad := len(kid) > maxKID || gate.LooksSecret(kid)
	for i := 0; i < len(kid) && !bad; i++ {
		c := kid[i]
		letter := c >= 'a' && c <= 'z' || c >= 'A' && c <= 'Z' || c >= '0' && c <= '9'
		bad = !letter && c != '.' && c != '_' && c != '~' && c != '-' && c != '+' && c != '/' && c != '=' && c != ':'
	}
	if bad {
		return errs.Errorf(errs.BadRequest, "'kid' has 1 to %d letters, digits and characters of ._~-+/=: and is no secret; leave it out for the thumbprint of the key (RFC 7638)", maxKID)
	}
	return nil
}

// issuerVersion makes version at of an issuer's key: of i, or a new one of size
// bytes if i is nil. Of an imported one it returns the size that it has.
func (s *Service) issuerVersion(ctx context.Context, c *node.Call, a *gate.Admission, at transit.VersionID, typ stored.KeyType, alg jose.Alg, size int, i *wire.IssuerImport) (*stored.KeyVersion, int, error) {
	if i == nil {
		v, err := s.transit.Generate(ctx, a, at.Mount, at.Name, at.Number, typ, size)
		return v, size, err
	}
	if err := checkKID(i.KID.Value); err != nil {
		return nil, 0, err
	}
	v, size, err := s.transit.ImportVersion(ctx, c, a, at, typ, alg.MinKeySize(), i)
	if errors.Is(err, keyring.ErrImport) { // it speaks of a type, and the caller chose an alg
		err = fmt.Errorf("%w (alg is %s)", err, alg)
	}
	if err == nil && c.View.KIDTaken(at.Mount, at.Name, v.KID) {
		err = errs.Errorf(errs.BadRequest, "a key of the issuer %s has, or had, this kid; tokens name their key by nothing else", at.Name)
	}
	if err == nil {
		v.FormerTTL = int64(i.TokenTTL.Value / time.Second)
		a.Note("token_ttl", fmt.Sprint(v.FormerTTL))
	}
	return v, size, err
}
