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

// Rewrap encrypts each item's ciphertext anew, with the latest version or the one
// asked for. The plaintext does not leave the keyring, so update on this path lets
// nobody read it. Errors: as Decrypt.
func (s *Service) Rewrap(c *node.Call, ref KeyRef, items []Item, batch bool) ([]Result, error) {
	return s.run(c, &keyOperation{
		verb: node.Operation{Name: "transit/rewrap", Need: policy.Update, Action: pass.Rewrap}, ref: ref, items: items, batch: batch,
		missing: "encryption key not found",
		kinds:   [2]string{gate.HashCiphertext, gate.HashCiphertext},
		check:   encrypts("rewrapping"),
		each: func(u *keyring.Use, k *stored.Key, it *Item) (r Result, seen [2][]byte, err error) {
			from, old, err := parseCiphertext(c, k, it, "missing ciphertext to rewrap")
			seen[0] = old
			if err != nil {
				return r, seen, err
			}
			to, err := ProducingVersion(c, k, it.Version, "encryption")
			if err == nil {
				err = s.BookEncryption(c, to)
			}
			if err != nil {
				return r, seen, err
			}
			fresh, err := u.Rewrap(from, to, old, it.AAD.Bytes)
			if err != nil {
				return r, seen, err
			}
			seen[1] = fresh
			return Result{Text: formatResult(to.Number, fresh, false), Version: to.Number}, seen, nil
		},
	})
}

// parseCiphertext takes the ciphertext of an item apart and finds the version that made it.
// The bytes are nil if there are none.
func parseCiphertext(c *node.Call, k *stored.Key, it *Item, missing string) (*stored.KeyVersion, []byte, error) {
	it.Input = Field{Set: true} // there is none
	if _, err := it.take(""); err != nil {
		return nil, nil, err
	}
	if it.Ciphertext == "" {
		return nil, nil, errs.Errorf(errs.BadRequest, "%s", missing)
	}
	number, ct, err := parseResult(it.Ciphertext, false, errs.BadCiphertext)
	if err != nil {
		return nil, nil, err
	}
	v, err := acceptingVersion(c, k, number, errs.BadCiphertext)
	return v, ct, err
}
