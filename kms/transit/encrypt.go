package transit

import (
	"cmp"
	"crypto/rand"
	"fmt"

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

// DataKeyRequest holds the parameters of DataKey.
type DataKeyRequest struct {
	Bits      int64 // size of the data key: 128, 256 or 512; 0 means 256
	Plaintext bool  // whether to return the data key in plaintext too
	Item      Item  // encryption options; only AAD, Version, Context, Nonce and EncryptPadding are read
}

// DataKey generates a random key for the caller and encrypts it with the transit key. The result
// includes the plaintext key only if the request asks for it. The caller needs the update
// capability. Errors are the same as for Encrypt.
func (s *Service) DataKey(c *node.Call, ref KeyRef, req DataKeyRequest) (Result, error) {
	bits := req.Bits
	if bits == 0 {
		bits = 256
	}
	var plain []byte
	results, err := s.run(c, &keyOperation{
		op: node.Operation{Name: "transit/datakey", Need: policy.Update, Action: pass.Encrypt}, ref: ref, items: []Item{req.Item},
		notFound:  "encryption key not found",
		hashKinds: [2]string{"", gate.HashCiphertext},
		check: func(k *keystate.Key) error {
			switch bits {
			case 128, 256, 512:
				return requireEncryption("encryption")(k)
			}
			return errs.InField("bits",
				errs.Errorf(errs.BadRequest, "invalid bit length %d; use 128, 256 or 512", req.Bits))
		},
		process: func(u *keyring.Use, k *keystate.Key, it *Item) (r Result, audited [2][]byte, err error) {
			plain = make([]byte, bits/8)
			_, _ = rand.Read(plain) // never fails: crypto/rand crashes the process instead
			it.Input = Field{Bytes: plain, Set: true}
			return s.encryptItem(c, u, k, it)
		},
	})
	if err != nil || !req.Plaintext {
		clear(plain) // wipe the data key, since the caller will not get it
	}
	if err != nil {
		return Result{}, err
	}
	if req.Plaintext {
		results[0].Plain = plain
	}
	return results[0], nil
}

// Rewrap re-encrypts each item's ciphertext with the requested or default key version. It requires
// the update capability, and returns the same errors as Encrypt and Decrypt. The plaintext never
// leaves the keyring, so the caller does not see it.
func (s *Service) Rewrap(c *node.Call, ref KeyRef, items []Item, batch bool) ([]Result, error) {
	return s.run(c, &keyOperation{
		op: node.Operation{Name: "transit/rewrap", Need: policy.Update, Action: pass.Rewrap}, ref: ref, items: items, batch: batch,
		notFound:  "encryption key not found",
		hashKinds: [2]string{gate.HashCiphertext, gate.HashCiphertext},
		check:     requireEncryption("rewrapping"),
		process: func(u *keyring.Use, k *keystate.Key, it *Item) (r Result, audited [2][]byte, err error) {
			if err := it.checkRewrapOptions(k); err != nil {
				return r, audited, err
			}
			from, old, err := parseCiphertext(c, k, it, "missing ciphertext to rewrap")
			audited[0] = old
			if err != nil {
				return r, audited, err
			}
			to, err := s.encryptingVersion(c, k, it)
			if err != nil {
				return r, audited, err
			}
			fresh, err := cipherFor(u, k, it).Rewrap(from, to, old, it.AAD.Bytes)
			if err != nil {
				return r, audited, explainCiphertext(k, err)
			}
			audited[1] = fresh
			return Result{Text: formatResult(to.Number, fresh, false), Version: to.Number, from: from}, audited, nil
		},
	})
}

// checkRewrapOptions validates the nonce, and the padding schemes under the names that they have in a rewrap.
func (it *Item) checkRewrapOptions(k *keystate.Key) error {
	return cmp.Or(
		it.checkNoNonce(),
		errs.InField("decrypt_padding_scheme", checkPadding(k, it.DecryptPadding)),
		errs.InField("encrypt_padding_scheme", checkPadding(k, it.EncryptPadding)),
	)
}

// noteDecrypted records the version with which a rewrap decrypted, or the range of a batch's versions.
func noteDecrypted(a *gate.Admission, results []Result) {
	var first, last *keystate.KeyVersion
	for i := range results {
		switch v := results[i].from; {
		case v == nil:
		case first == nil:
			first, last = v, v
		case v.Number < first.Number:
			first = v
		case v.Number > last.Number:
			last = v
		}
	}
	if first != last {
		a.Note("decrypted_version", fmt.Sprintf("%d-%d", first.Number, last.Number))
	} else if first != nil {
		a.Note("decrypted_version", fmt.Sprint(first.Number))
		a.Note("decrypted_kid", first.KID)
	}
}
