package transit

import (
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/gate"
	"github.com/signet-kms/signet/kms/internal/keyring"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/internal/pass"
	"github.com/signet-kms/signet/kms/policy"
	"github.com/signet-kms/signet/kms/state/stored"
)

// HMAC authenticates each item's input with the HMAC key that keys of every type
// have; hash as in SignOptions. It needs update.
//
// Errors: errs.KeyNotFound, errs.BadRequest, errs.VersionTooNew, errs.VersionTooOld,
// errs.NoHMACKey.
func (s *Service) HMAC(c *node.Call, ref KeyRef, hash string, items []Item, batch bool) ([]Result, error) {
	var h keyring.Hash
	return s.run(c, &keyOperation{
		verb: node.Operation{Name: "transit/hmac", Need: policy.Update, Action: pass.HMAC}, ref: ref, items: items, batch: batch,
		missing: "hmac key not found",
		kinds:   [2]string{gate.HashMACed, gate.HashMAC},
		check: func(*stored.Key) (err error) {
			if h, err = keyring.ParseHash(hash); err != nil {
				return err
			}
			return h.CheckMAC()
		},
		each: func(u *keyring.Use, k *stored.Key, it *Item) (r Result, seen [2][]byte, err error) {
			input, err := it.take("missing input to hmac")
			if err != nil {
				return r, seen, err
			}
			seen[0] = input
			v, err := ProducingVersion(c, k, it.Version, "hmac")
			if err != nil {
				return r, seen, err
			}
			mac, err := u.HMAC(v, h, input)
			if err != nil {
				return r, seen, err
			}
			seen[1] = mac
			return Result{Text: formatResult(v.Number, mac, false), Version: v.Number}, seen, nil
		},
	})
}

// verifyHMAC is Verify where items have HMACs; mixed says that some have
// signatures, which is refused as Vault refuses it.
func (s *Service) verifyHMAC(c *node.Call, ref KeyRef, hash string, items []Item, batch, mixed bool) ([]Result, error) {
	var h keyring.Hash
	return s.run(c, &keyOperation{
		verb: node.Operation{Name: "transit/verify", Need: policy.Update, Action: pass.VerifyHMAC}, ref: ref, items: items, batch: batch,
		missing: "hmac verification key not found",
		kinds:   [2]string{gate.HashVerified, gate.HashMAC},
		check: func(*stored.Key) (err error) {
			if mixed {
				return errs.Errorf(errs.BadRequest, "elements of batch_input must all provide either 'signature' or 'hmac'")
			}
			if h, err = keyring.ParseHash(hash); err != nil {
				return err
			}
			return h.CheckVerifyMAC()
		},
		each: func(u *keyring.Use, k *stored.Key, it *Item) (r Result, seen [2][]byte, err error) {
			input, err := it.take("missing input to verify")
			if err != nil {
				return r, seen, err
			}
			seen[0] = input
			if err := it.oneProof(); err != nil {
				return r, seen, err
			}
			number, mac, err := parseResult(it.HMAC, false, errs.BadHMAC)
			if err != nil {
				return r, seen, err
			}
			v, err := acceptingVersion(c, k, number, errs.BadHMAC)
			if err != nil {
				return r, seen, err
			}
			seen[1] = mac
			valid, err := u.VerifyHMAC(v, h, input, mac)
			return Result{Valid: valid, Version: number}, seen, err
		},
	})
}
