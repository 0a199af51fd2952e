package keyring

import (
	"context"
	"errors"

	"github.com/signet-kms/signet/client/jose"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/device"
	"github.com/signet-kms/signet/kms/state/keystate"
)

// DeviceOptions returns the paddings and hashes to which a device may restrict a key of type t. The first element is
// the zero value, which is transit's default.
func DeviceOptions(t keystate.KeyType) []Options {
	if t == keystate.Ed25519 {
		return []Options{{}}
	}

	var all []Options
	for _, hash := range []Hash{"", SHA384, SHA512} {
		all = append(all, Options{Hash: hash})
		if t.RSA() {
			all = append(all, Options{Hash: hash, PKCS1v15: true})
		}
	}
	return all
}

// testKey has the device sign with alg, or if that is empty, with each of DeviceOptions until one works. It returns
// the options that worked, or else the error for the first ones.
func (k *Keyring) testKey(ctx context.Context, adopted *Adopted, alg jose.Alg) (Options, error) {
	public, err := parsePublic(adopted.Type, adopted.Public)
	if err != nil {
		return Options{}, err
	}
	candidates := DeviceOptions(adopted.Type)
	if alg != "" {
		candidates = []Options{JOSEOptions(alg)}
	}

	var firstErr error
	for _, o := range candidates {
		digest := adopted.TestDigest
		if o.Hash != "" {
			digest = o.Hash.Sum(digest)
		}
		signing := verifiedSigning(adopted.Device, public, o, digest)
		signing.Wait.Canceled = ctx.Done()
		signing.Trial = true

		_, err := device.Sign(k.devices, signing)
		mayBeRestricted := errors.Is(err, errs.KeyRejected) || errors.Is(err, device.ErrFailed)
		if !mayBeRestricted {
			return o, err
		}
		if firstErr == nil {
			firstErr = err
		}
	}
	return Options{}, firstErr
}
