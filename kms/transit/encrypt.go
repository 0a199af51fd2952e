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

// Encrypt encrypts each item's input. It needs update, and never makes a key.
// Errors: errs.KeyNotFound, errs.KeyTypeUnsupported, errs.BadRequest, ErrVersion….
func (s *Service) Encrypt(c *node.Call, ref KeyRef, items []Item, batch bool) ([]Result, error) {
	return s.run(c, &keyOperation{
		verb: node.Operation{Name: "transit/encrypt", Need: policy.Update, Action: pass.Encrypt}, ref: ref, items: items, batch: batch,
		missing: "encryption key not found",
		kinds:   [2]string{gate.HashEncrypted, gate.HashCiphertext},
		check:   encrypts("encryption"),
		each: func(u *keyring.Use, k *stored.Key, it *Item) (Result, [2][]byte, error) {
			return s.encryptItem(c, u, k, it)
		},
	})
}

func (s *Service) encryptItem(c *node.Call, u *keyring.Use, k *stored.Key, it *Item) (r Result, seen [2][]byte, err error) {
	plain, err := it.take("missing plaintext to encrypt")
	if err != nil {
		return r, seen, err
	}
	seen[0] = plain
	v, err := ProducingVersion(c, k, it.Version, "encryption")
	if err == nil {
		err = s.BookEncryption(c, v)
	}
	if err != nil {
		return r, seen, err
	}
	ct, err := u.Encrypt(v, plain, it.AAD.Bytes)
	if err != nil {
		return r, seen, err
	}
	seen[1] = ct
	return Result{Text: formatResult(v.Number, ct, false), Version: v.Number}, seen, nil
}

// Decrypt decrypts each item's ciphertext. It needs update. Errors: as Encrypt,
// and errs.BadCiphertext.
func (s *Service) Decrypt(c *node.Call, ref KeyRef, items []Item, batch bool) ([]Result, error) {
	return s.run(c, &keyOperation{
		verb: node.Operation{Name: "transit/decrypt", Need: policy.Update, Action: pass.Decrypt}, ref: ref, items: items, batch: batch,
		missing: "encryption key not found",
		kinds:   [2]string{gate.HashCiphertext, gate.HashDecrypted},
		check:   encrypts("decryption"),
		each: func(u *keyring.Use, k *stored.Key, it *Item) (r Result, seen [2][]byte, err error) {
			v, ct, err := parseCiphertext(c, k, it, "missing ciphertext to decrypt")
			seen[0] = ct
			if err != nil {
				return r, seen, err
			}
			plain, err := u.Decrypt(v, ct, it.AAD.Bytes)
			if err != nil {
				return r, seen, err
			}
			seen[1] = plain
			return Result{Plain: plain, Version: v.Number}, seen, nil
		},
	})
}

func encrypts(what string) func(k *stored.Key) error {
	return func(k *stored.Key) error {
		if !k.Type.Encrypts() {
			return errs.Errorf(errs.KeyTypeUnsupported, "key type %s does not support %s", k.Type, what)
		}
		return nil
	}
}
