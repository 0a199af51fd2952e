package transit

import (
	"cmp"
	"fmt"

	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/gate"
	"github.com/signet-kms/signet/kms/internal/keyring"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/internal/pass"
	"github.com/signet-kms/signet/kms/policy"
	"github.com/signet-kms/signet/kms/state/keystate"
)

// Verify checks each item's signature or HMAC. It requires the update capability. A well-formed
// value that does not match is not an error; the item's Result.Valid is false.
//
// Errors: errs.BadSignature, errs.BadHMAC, errs.NoHMACKey, and the errors listed for Sign.
func (s *Service) Verify(c *node.Call, ref KeyRef, opts SignOptions, items []Item, batch bool) ([]Result, error) {
	signatures, macs := 0, 0
	for i := range items {
		switch it := &items[i]; {
		case it.Signature != "" && it.HMAC == "":
			signatures++
		case it.HMAC != "" && it.Signature == "":
			macs++
		}
	}
	if macs > 0 {
		return s.verifyHMAC(c, ref, opts, items, batch, signatures > 0)
	}
	return s.verifySignature(c, ref, opts, items, batch)
}

func (s *Service) verifySignature(c *node.Call, ref KeyRef, opts SignOptions, items []Item, batch bool) ([]Result, error) {
	var o keyring.Options
	return s.run(c, &keyOperation{
		op: node.Operation{Name: "transit/verify", Need: policy.Update, Action: pass.Verify}, ref: ref, items: items, batch: batch,
		notFound:  "signature verification key not found",
		hashKinds: [2]string{gate.HashVerified, gate.HashSignature},
		check: func(k *keystate.Key) (err error) {
			if !k.Type.Signs() {
				return fmt.Errorf("%w; an HMAC belongs in the field 'hmac'", wrongType(k.Type, "verification of a signature", keystate.KeyType.Signs))
			}
			if o, err = opts.parse(c, k); err != nil {
				return err
			}
			return blamePrehashed(k.Type, o, o.Check(k.Type))
		},
		process: func(u *keyring.Use, k *keystate.Key, it *Item) (r Result, audited [2][]byte, err error) {
			input, err := it.checkedInput("input", "verify")
			if err = cmp.Or(err, checkContext(k, it.Context)); err != nil {
				return r, audited, err
			}
			audited[0] = input
			warnOfContext(c, k, it.Context)
			if err := it.checkSignatureOrHMAC(); err != nil {
				return r, audited, err
			}
			number, sig, err := parseResult(it.Signature, o.JWS, errs.BadSignature)
			if err != nil {
				return r, audited, errs.InField("signature", err)
			}
			v, err := acceptingVersion(c, k, number, errs.BadSignature)
			if err != nil {
				return r, audited, errs.InField("signature", err)
			}
			audited[1] = sig
			valid, err := verifyWith(u, k, v, o, it, sig)
			if err == nil && !valid && !batch {
				explainInvalid(c, u, v, o, input, sig)
			}
			return Result{Valid: valid, Version: number}, audited, checkDigest(c, o, input, err)
		},
	})
}

// checkSignatureOrHMAC checks that the item has either a signature or an HMAC, and no CMAC.
func (it *Item) checkSignatureOrHMAC() error {
	switch {
	case it.CMAC:
		return errs.InField("cmac",
			errs.Errorf(errs.Unsupported, "cmac is not supported; send 'signature' or 'hmac'"))
	case it.Signature != "" && it.HMAC != "":
		return errs.Errorf(errs.BadRequest, "provide one of 'signature' or 'hmac', not both")
	case it.Signature == "" && it.HMAC == "":
		return errs.Errorf(errs.BadSignature, "neither a 'signature' nor an 'hmac' were given to verify")
	}
	return nil
}

// verifyWith is the counterpart of signWith.
func verifyWith(u *keyring.Use, k *keystate.Key, v *keystate.KeyVersion, o keyring.Options, it *Item, sig []byte) (bool, error) {
	if !k.Derived {
		return u.Verify(v, o, it.Input.Bytes, sig)
	}
	if err := checkPrivate(v, "derivation"); err != nil {
		return false, err
	}
	return u.Derive(it.Context.Bytes, false).Verify(v, o, it.Input.Bytes, sig)
}
