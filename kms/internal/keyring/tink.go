package keyring

import (
	"crypto/ecdsa"
	"crypto/ed25519"
	"crypto/rsa"
	"math/big"

	"github.com/tink-crypto/tink-go/v2/aead/aesgcm"
	"github.com/tink-crypto/tink-go/v2/insecuresecretdataaccess"
	"github.com/tink-crypto/tink-go/v2/key"
	"github.com/tink-crypto/tink-go/v2/keyset"
	"github.com/tink-crypto/tink-go/v2/secretdata"
	tinkecdsa "github.com/tink-crypto/tink-go/v2/signature/ecdsa"
	tinked25519 "github.com/tink-crypto/tink-go/v2/signature/ed25519"
	tinkmldsa "github.com/tink-crypto/tink-go/v2/signature/mldsa"
	"github.com/tink-crypto/tink-go/v2/signature/rsassapss"

	"github.com/signet-kms/signet/kms/state/keystate"
)

// parameters returns Tink's parameters for key type t, always without an output prefix. The hash
// and padding that they specify are ignored, because signing goes through the standard library and
// takes both from the request. Error: ErrKeyType.
func parameters(t keystate.KeyType) (key.Parameters, error) {
	newParameters := algorithmOf(t).parameters
	if newParameters == nil {
		return nil, ErrKeyType
	}
	return newParameters()
}

func aesGCMParameters(keyBytes int) func() (key.Parameters, error) {
	return func() (key.Parameters, error) {
		return aesgcm.NewParameters(aesgcm.ParametersOpts{
			KeySizeInBytes: keyBytes,
			IVSizeInBytes:  12,
			TagSizeInBytes: 16,
			Variant:        aesgcm.VariantNoPrefix,
		})
	}
}

func ecdsaParameters(c tinkecdsa.CurveType, hash tinkecdsa.HashType) func() (key.Parameters, error) {
	return func() (key.Parameters, error) {
		return tinkecdsa.NewParameters(c, hash, tinkecdsa.DER, tinkecdsa.VariantNoPrefix)
	}
}

func ed25519Parameters() (key.Parameters, error) {
	p, err := tinked25519.NewParameters(tinked25519.VariantNoPrefix)
	return &p, err
}

func rsaParameters(bits int) func() (key.Parameters, error) {
	return func() (key.Parameters, error) {
		return rsassapss.NewParameters(rsassapss.ParametersValues{
			ModulusSizeBits: bits,
			SigHashType:     rsassapss.SHA256,
			MGF1HashType:    rsassapss.SHA256,
			PublicExponent:  65537, // FIPS 186-5, section A.1.1, requires an exponent above 2^16
			SaltLengthBytes: 32,
		}, rsassapss.VariantNoPrefix)
	}
}

func mldsaParameters(instance tinkmldsa.Instance) func() (key.Parameters, error) {
	return func() (key.Parameters, error) { return tinkmldsa.NewParameters(instance, tinkmldsa.VariantNoPrefix) }
}

// newKeyset generates a keyset with a primary key of type t and a companion HMAC key. Generating an
// RSA-4096 key takes seconds.
//
// A key of type HMAC has no companion. The size argument gives its length in bytes.
func newKeyset(t keystate.KeyType, size int) (*keyset.Handle, error) {
	m := keyset.NewManager() // a Manager is not safe for concurrent use, so each call makes its own
	id, err := addFresh(m, t, size)
	if err != nil {
		return nil, err
	}
	if err := m.SetPrimary(id); err != nil {
		return nil, err
	}
	if t == keystate.HMAC {
		return m.Handle()
	}
	return withSideKey(m)
}

// addFresh adds a new key of type t to the keyset. It builds symmetric keys directly from random
// bytes. Tink's own key generation is slower, because it marshals and reparses the parameters.
func addFresh(m *keyset.Manager, t keystate.KeyType, size int) (id uint32, err error) {
	if t == keystate.HMAC {
		return addFreshMAC(m, size)
	}
	if t.Asymmetric() {
		p, err := parameters(t)
		if err != nil {
			return 0, err
		}
		return m.AddNewKeyFromParameters(p)
	}
	raw, err := secretdata.NewBytesFromRand(uint32(symmetricBytes(t)))
	if err != nil {
		return 0, err
	}
	k, err := symmetricKey(t, raw)
	if err != nil {
		return 0, err
	}
	return m.AddKey(k)
}

// addFreshMAC adds a fresh HMAC key of size bytes.
func addFreshMAC(m *keyset.Manager, size int) (id uint32, err error) {
	raw, err := secretdata.NewBytesFromRand(uint32(size))
	if err != nil {
		return 0, err
	}
	k, err := tinkHMAC(raw)
	if err != nil {
		return 0, err
	}
	return m.AddKey(k)
}

// withSideKey adds a companion HMAC key and returns the keyset.
func withSideKey(m *keyset.Manager) (*keyset.Handle, error) {
	if _, err := addFreshMAC(m, sideKeySize); err != nil {
		return nil, err
	}
	return m.Handle()
}

// fromTink converts a keyset's main key to a secret. It returns ErrDamaged if the key's parameters
// do not match key type t. For type hmac, use fromTinkMAC instead.
func fromTink(t keystate.KeyType, k key.Key) (*secret, error) {
	want, err := parameters(t)
	if err != nil || !want.Equal(k.Parameters()) {
		return nil, ErrDamaged
	}
	switch k := k.(type) {
	case *tinkecdsa.PrivateKey:
		d := clearBytes(k.PrivateKeyValue())
		defer clear(d)
		ec, err := ecdsa.ParseRawPrivateKey(curve(t), d)
		if err != nil {
			return nil, ErrDamaged
		}
		return &secret{ec: ec}, nil
	case *tinked25519.PrivateKey:
		seed := clearBytes(k.PrivateKeyBytes())
		defer clear(seed)
		ed := [ed25519.PrivateKeySize]byte(ed25519.NewKeyFromSeed(seed))
		return &secret{ed: &ed}, nil
	case *rsassapss.PrivateKey:
		return fromTinkRSA(k)
	case *tinkmldsa.PrivateKey:
		return fromTinkMLDSA(t, k)
	}
	return fromTinkCipher(t, k)
}

func fromTinkRSA(k *rsassapss.PrivateKey) (*secret, error) {
	public, err := k.PublicKey()
	if err != nil {
		return nil, ErrDamaged
	}
	n, ok := public.(*rsassapss.PublicKey)
	if !ok {
		return nil, ErrDamaged
	}
	x := &rsa.PrivateKey{
		PublicKey: rsa.PublicKey{N: new(big.Int).SetBytes(n.Modulus()), E: 65537},
		D:         toBigInt(k.D()),
		Primes:    []*big.Int{toBigInt(k.P()), toBigInt(k.Q())},
	}
	x.Precomputed.Dp, x.Precomputed.Dq, x.Precomputed.Qinv = toBigInt(k.DP()), toBigInt(k.DQ()), toBigInt(k.QInv())
	// Precompute checks the key's consistency once. Otherwise every signature would repeat the
	// check.
	x.Precompute()
	if x.Validate() != nil {
		return nil, ErrDamaged
	}
	return &secret{rsa: x}, nil
}

func toBigInt(b secretdata.Bytes) *big.Int {
	d := clearBytes(b)
	defer clear(d)
	return new(big.Int).SetBytes(d)
}

// clearBytes returns a plaintext copy of Tink's secret bytes. It does not wipe b.
func clearBytes(b secretdata.Bytes) []byte { return b.Data(insecuresecretdataaccess.Token{}) }
