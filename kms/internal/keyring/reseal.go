package keyring

import "github.com/signet-kms/signet/kms/state/keystate"

// Reseal returns v's private key encrypted under the active barrier key. It needs no Pass, because
// it neither parses nor uses the key. Errors: ErrSealed, or a barrier error.
func (k *Keyring) Reseal(v *keystate.KeyVersion) ([]byte, error) {
	s := k.session.Load()
	if s == nil {
		return nil, ErrSealed
	}
	a := newVersionAEAD(s.b, v)
	keyset, err := a.Decrypt(v.Sealed, a.label)
	if err != nil {
		return nil, err
	}
	return a.Encrypt(keyset, a.label) // Encrypt wipes keyset
}
