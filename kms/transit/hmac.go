package transit

import (
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/gate"
	"github.com/signet-kms/signet/kms/internal/keyring"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/internal/pass"
	"github.com/signet-kms/signet/kms/policy"
	"github.com/signet-kms/signet/kms/state/keystate"
)

// HMAC computes the HMAC of each item's input. It works with keys of every type. The hash argument
// takes the same values as SignOptions.Hash. The caller needs the update capability. As in Vault,
// the HMAC key is never derived, and a context is ignored.
//
// Errors: errs.KeyNotFound, errs.BadRequest, errs.VersionTooNew, errs.VersionTooOld,
// errs.NoHMACKey.
func (s *Service) HMAC(c *node.Call, ref KeyRef, hash string, items []Item, batch bool) ([]Result, error) {
	var h keyring.Hash
	return s.run(c, &keyOperation{
		op: node.Operation{Name: "transit/hmac", Need: policy.Update, Action: pass.HMAC}, ref: ref, items: items, batch: batch,
		notFound:  "hmac key not found",
		hashKinds: [2]string{gate.HashMACed, gate.HashMAC},
		check: func(*keystate.Key) (err error) {
			warnOfHMACContext(c, items)
			if h, err = keyring.ParseHash(hash); err != nil {
				return err
			}
			return h.CheckMAC()
		},
		process: func(u *keyring.Use, k *keystate.Key, it *Item) (r Result, audited [2][]byte, err error) {
			input, err := it.checkedInput("input", "hmac")
			if err != nil {
				return r, audited, err
			}
			audited[0] = input
			v, err := it.producingVersion(c, k, "hmac")
			if err != nil {
				return r, audited, err
			}
			mac, err := u.HMAC(v, h, input)
			if err != nil {
				return r, audited, err
			}
			audited[1] = mac
			return Result{Text: formatResult(v.Number, mac, false), Version: v.Number}, audited, nil
		},
	})
}

// verifyHMAC implements Verify for HMACs. The caller sets mixed if the batch also contains
// signatures. As in Vault, such a batch is an error.
func (s *Service) verifyHMAC(c *node.Call, ref KeyRef, opts SignOptions, items []Item, batch, mixed bool) ([]Result, error) {
	var h keyring.Hash
	return s.run(c, &keyOperation{
		op: node.Operation{Name: "transit/verify", Need: policy.Update, Action: pass.VerifyHMAC}, ref: ref, items: items, batch: batch,
		notFound:  "hmac verification key not found",
		hashKinds: [2]string{gate.HashVerified, gate.HashMAC},
		check: func(*keystate.Key) (err error) {
			if mixed {
				return errs.InField("batch_input",
					errs.Errorf(errs.BadRequest, "elements of batch_input must all provide either 'signature' or 'hmac'"))
			}
			warnOfHMACContext(c, items)
			warnOfHMACOptions(c, &opts)
			if h, err = keyring.ParseHash(opts.Hash); err != nil {
				return err
			}
			return h.CheckVerifyMAC()
		},
		process: func(u *keyring.Use, k *keystate.Key, it *Item) (r Result, audited [2][]byte, err error) {
			input, err := it.checkedInput("input", "verify")
			if err != nil {
				return r, audited, err
			}
			audited[0] = input
			if err := it.checkSignatureOrHMAC(); err != nil {
				return r, audited, err
			}
			number, mac, err := parseResult(it.HMAC, false, errs.BadHMAC)
			if err != nil {
				return r, audited, errs.InField("hmac", err)
			}
			v, err := acceptingVersion(c, k, number, errs.BadHMAC)
			if err != nil {
				return r, audited, errs.InField("hmac", err)
			}
			audited[1] = mac
			valid, err := u.VerifyHMAC(v, h, input, mac)
			if err == nil && !valid && !batch {
				explainInvalidHMAC(c, h, mac)
			}
			return Result{Valid: valid, Version: number}, audited, err
		},
	})
}
