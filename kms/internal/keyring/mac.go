package keyring

import (
	"crypto/hmac"
	"fmt"

	"github.com/tink-crypto/tink-go/v2/key"
	tinkhmac "github.com/tink-crypto/tink-go/v2/mac/hmac"
	"github.com/tink-crypto/tink-go/v2/secretdata"

	"github.com/signet-kms/signet/client/redact"
	"github.com/signet-kms/signet/kms/internal/pass"
	"github.com/signet-kms/signet/kms/state/keystate"
	"github.com/signet-kms/signet/kms/state/stateerr"
)

// HMAC key sizes in bytes. The minimum is the output size of SHA-256 (RFC 2104, section 3).
const (
	MinKeySize     = 32
	MaxKeySize     = 512
	DefaultKeySize = 32
)

// sideKeySize is the length in bytes of a companion HMAC key. Every key type except hmac stores
// such a key next to its main key.
const sideKeySize = 32

// CheckKeySize validates a requested key size in bytes and returns the size to use, or ErrKeySize.
// A size of 0 selects the default. The result is 0 for types with a fixed size.
func CheckKeySize(t keystate.KeyType, size int) (int, error) {
	switch {
	case size == 0 && t == keystate.HMAC:
		return DefaultKeySize, nil
	case size != 0 && (t != keystate.HMAC || size < MinKeySize || size > MaxKeySize):
		return 0, ErrKeySize
	}
	return size, nil
}

// macParameters returns Tink's parameters for an HMAC key of size bytes. Their HashType is unused,
// because each request chooses its own hash function.
func macParameters(size int) (key.Parameters, error) {
	return tinkhmac.NewParameters(tinkhmac.ParametersOpts{
		KeySizeInBytes: size, TagSizeInBytes: 32, HashType: tinkhmac.SHA256, Variant: tinkhmac.VariantNoPrefix,
	})
}

// tinkHMAC builds a Tink HMAC key from raw bytes.
func tinkHMAC(raw secretdata.Bytes) (key.Key, error) {
	p, err := macParameters(raw.Len())
	if err != nil {
		return nil, err
	}
	return tinkhmac.NewKey(raw, p.(*tinkhmac.Parameters), 0)
}

// macKey is a plaintext HMAC key.
type macKey struct {
	redact.Secret
	bytes []byte
}

// fromTinkMAC converts a Tink HMAC key to a macKey. It returns ErrDamaged if the key's parameters
// differ from macParameters, or if its length in bytes is outside [shortest, longest].
func fromTinkMAC(k key.Key, shortest, longest int) (*macKey, error) {
	mac, ok := k.(*tinkhmac.Key)
	if !ok {
		return nil, ErrDamaged
	}
	b := clearBytes(mac.KeyBytes())
	want, err := macParameters(len(b))
	if err != nil || len(b) < shortest || len(b) > longest || !want.Equal(mac.Parameters()) {
		clear(b)
		return nil, ErrDamaged
	}
	return &macKey{bytes: b}, nil
}

// CheckMAC returns ErrHash or ErrSHA1 unless h may be used for new HMACs.
func (h Hash) CheckMAC() error {
	if err := h.CheckVerifyMAC(); err != nil {
		return err
	}
	if h == SHA1 {
		return ErrSHA1
	}
	return nil
}

// CheckVerifyMAC returns ErrHash unless h may be used to verify HMACs.
func (h Hash) CheckVerifyMAC() error {
	if h.std() == 0 {
		return fmt.Errorf("%w %s for an hmac", ErrHash, stateerr.Quote(string(h)))
	}
	return nil
}

// HMAC returns the untruncated HMAC (RFC 2104) of the input under a key version's HMAC key. All key
// types support HMAC. Errors: ErrClosed, pass.ErrWrongUse, ErrSealed, ErrKeyType, ErrNoHMACKey,
// ErrHash, ErrSHA1, ErrDamaged.
func (u *Use) HMAC(v *keystate.KeyVersion, h Hash, input []byte) ([]byte, error) {
	k, err := u.macKey(pass.HMAC, v, h.CheckMAC())
	if err != nil {
		return nil, err
	}
	return k.sum(h, input), nil
}

// VerifyHMAC reports, in constant time, whether mac is the untruncated HMAC of input under v.
// Errors are the same as for HMAC, except that SHA-1 is allowed.
func (u *Use) VerifyHMAC(v *keystate.KeyVersion, h Hash, input, mac []byte) (bool, error) {
	k, err := u.macKey(pass.VerifyHMAC, v, h.CheckVerifyMAC())
	if err != nil {
		return false, err
	}
	return hmac.Equal(k.sum(h, input), mac), nil
}

// macKey returns a key version's HMAC key. Callers pass in any error from validating the hash
// algorithm, and macKey returns that error only after the permission and key type checks pass.
func (u *Use) macKey(action pass.Action, v *keystate.KeyVersion, hashErr error) (*macKey, error) {
	s, err := u.admit(action, v)
	if err != nil {
		return nil, err
	}
	if !v.Type.Known() {
		return nil, unknownType(v.Type)
	}
	if hashErr != nil {
		return nil, hashErr
	}
	x, err := u.secret(s, v)
	if err != nil {
		return nil, err
	}
	if x.mac == nil {
		return nil, ErrNoHMACKey
	}
	return x.mac, nil
}

func (k *macKey) sum(h Hash, input []byte) []byte {
	m := hmac.New(h.std().New, k.bytes)
	m.Write(input)
	return m.Sum(nil)
}
