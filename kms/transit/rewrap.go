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
