package transit

import (
	"errors"

	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/keyring"
	"github.com/signet-kms/signet/kms/state/keystate"
)

// blameField names the request field that caused an error of the keyring, which doesn't know the API. It returns other
// errors, and those that already have a field, unchanged.
func blameField(err error) error {
	switch {
	case err == nil, errs.Field(err) != "":
		return err
	case errors.Is(err, keyring.ErrHash), errors.Is(err, keyring.ErrSHA1), errors.Is(err, keyring.ErrHashNone):
		return errs.InField("hash_algorithm", err)
	case errors.Is(err, keyring.ErrSalt):
		return errs.InField("salt_length", err)
	case errors.Is(err, keyring.ErrDigestLength):
		return errs.InField("input", err)
	}
	return err
}

// blamePrehashed names the field of err, the result of checking o, if a key that signs whole messages got a digest.
func blamePrehashed(t keystate.KeyType, o keyring.Options, err error) error {
	if o.Prehashed && (t.MLDSA() || t == keystate.Ed25519) {
		return errs.InField("prehashed", err)
	}
	return err
}
