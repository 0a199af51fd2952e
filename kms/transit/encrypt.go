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

// Encrypt encrypts each item's input. It requires the update capability and never creates a key;
// see Upsert.
//
// Errors: errs.KeyNotFound, errs.KeyTypeUnsupported, errs.BadRequest, errs.Unsupported,
// errs.VersionTooNew, errs.VersionTooOld, errs.VersionState, errs.EncryptionsSpent.
func (s *Service) Encrypt(c *node.Call, ref KeyRef, items []Item, batch bool) ([]Result, error) {
	return s.encrypt(c, policy.Update, ref, items, batch)
}

func (s *Service) encrypt(c *node.Call, need policy.Capability, ref KeyRef, items []Item, batch bool) ([]Result, error) {
	return s.run(c, &keyOperation{
		op: node.Operation{Name: "transit/encrypt", Need: need, Action: pass.Encrypt}, ref: ref, items: items, batch: batch,
		notFound:  "encryption key not found",
		hashKinds: [2]string{gate.HashEncrypted, gate.HashCiphertext},
		check:     requireEncryption("encryption"),
		process: func(u *keyring.Use, k *keystate.Key, it *Item) (Result, [2][]byte, error) {
			return s.encryptItem(c, u, k, it)
		},
	})
}

func (s *Service) encryptItem(c *node.Call, u *keyring.Use, k *keystate.Key, it *Item) (r Result, audited [2][]byte, err error) {
	if err := it.checkPlaintext(k); err != nil {
		return r, audited, err
	}
	warnOfCipherOptions(c, k, it)
	audited[0] = it.Input.Bytes
	v, err := s.encryptingVersion(c, k, it)
	if err != nil {
		return r, audited, err
	}
	ct, err := cipherFor(u, k, it).Encrypt(v, it.Input.Bytes, it.AAD.Bytes)
	if err != nil {
		return r, audited, err
	}
	audited[1] = ct
	return Result{Text: formatResult(v.Number, ct, false), Version: v.Number}, audited, nil
}

// Decrypt decrypts each item's ciphertext. It requires the update capability.
//
// Errors: errs.BadCiphertext, and the key and version errors listed for Encrypt.
func (s *Service) Decrypt(c *node.Call, ref KeyRef, items []Item, batch bool) ([]Result, error) {
	return s.run(c, &keyOperation{
		op: node.Operation{Name: "transit/decrypt", Need: policy.Update, Action: pass.Decrypt}, ref: ref, items: items, batch: batch,
		notFound:  "encryption key not found",
		hashKinds: [2]string{gate.HashCiphertext, gate.HashDecrypted},
		check:     requireEncryption("decryption"),
		process: func(u *keyring.Use, k *keystate.Key, it *Item) (r Result, audited [2][]byte, err error) {
			v, ct, err := parseCiphertext(c, k, it, "missing ciphertext to decrypt")
			audited[0] = ct
			if err != nil {
				return r, audited, err
			}
			plain, err := cipherFor(u, k, it).Decrypt(v, ct, it.AAD.Bytes)
			if err != nil {
				return r, audited, explainCiphertext(k, err)
			}
			audited[1] = plain
			return Result{Plain: plain, Version: v.Number}, audited, nil
		},
	})
}

func requireEncryption(purpose string) func(k *keystate.Key) error {
	return func(k *keystate.Key) error {
		if !k.Type.Encrypts() {
			return wrongType(k.Type, purpose, keystate.KeyType.Encrypts)
		}
		return nil
	}
}

// parseCiphertext decodes an item's ciphertext and finds its key version. The decoded bytes are
// returned even if the version is unusable. The last argument is the error message to use if the
// item has no ciphertext.
func parseCiphertext(c *node.Call, k *keystate.Key, it *Item, missing string) (*keystate.KeyVersion, []byte, error) {
	if err := it.checkCipherOptions(k); err != nil {
		return nil, nil, err
	}
	warnOfCipherOptions(c, k, it)
	if it.Ciphertext == "" {
		return nil, nil, errs.InField("ciphertext",
			errs.Errorf(errs.BadRequest, "%s: send it in the field 'ciphertext'", missing))
	}
	number, ct, err := parseResult(it.Ciphertext, false, errs.BadCiphertext)
	if err != nil {
		return nil, nil, errs.InField("ciphertext", err)
	}
	v, err := acceptingVersion(c, k, number, errs.BadCiphertext)
	if err != nil {
		return nil, ct, errs.InField("ciphertext", err)
	}
	return v, ct, checkPrivate(v, "decryption")
}
