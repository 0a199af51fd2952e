package transit

import (
	"crypto/rand"

	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/gate"
	"github.com/signet-kms/signet/kms/internal/keyring"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/internal/pass"
	"github.com/signet-kms/signet/kms/policy"
	"github.com/signet-kms/signet/kms/state/keystate"
)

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
