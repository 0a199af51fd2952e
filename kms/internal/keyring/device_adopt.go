package keyring

import (
	"cmp"
	"context"
	"crypto/ecdsa"
	"crypto/ed25519"
	"crypto/rand"
	"crypto/rsa"
	"crypto/x509"
	"errors"

	"github.com/signet-kms/signet/client/jose"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/device"
	"github.com/signet-kms/signet/kms/internal/pass"
	"github.com/signet-kms/signet/kms/state/keystate"
	"github.com/signet-kms/signet/seal/barrier"
)

// An Adoption names an existing key in a device.
type Adoption struct {
	Device string
	Key    string           // the label
	Type   keystate.KeyType // if empty, any type that fits a device is accepted
	KID    string           // if empty, it is chosen as for a generated key
	Alg    jose.Alg         // the key must be able to sign with this; if empty, with any of DeviceOptions

	// Check rejects a key that already has an owner. It runs before the test signature, because a key with an approval
	// rule would otherwise sign without an approval (invariant 13). It may change Number and KID, to bring back
	// a version that was lost in disaster recovery.
	Check func(*Adopted) error
}

// Adopted is a device key as a new version in its stored form.
type Adopted struct {
	Generated
	Number uint32
	Type   keystate.KeyType
	Device *keystate.Device

	// TestDigest is what the device is asked to sign as a test. For a hash other than SHA-256, it is hashed again.
	TestDigest []byte
	// Tested has the options of the test signature that succeeded.
	Tested Options

	Extractable bool // the device doesn't report that the key was always sensitive and never extractable
}

// Adopt consumes p, and returns a version that refers to a key in a device. A test signature, which is discarded,
// proves that the private key belongs to the public key. Nothing is stored or cached.
//
// Errors: pass.ErrRedeemed, pass.ErrWrongUse, ErrVersion, ErrSealed, ErrImport, and those of a.Check and
// device.Set.Describe.
func (k *Keyring) Adopt(
	ctx context.Context, p *pass.Pass, mount, name string, number uint32, a Adoption,
) (*Adopted, error) {
	if err := p.Redeem(pass.Import, mount+"/"+name); err != nil {
		return nil, err
	}
	s := k.session.Load()
	if s == nil {
		return nil, ErrSealed
	}

	described, err := k.devices.Describe(ctx, a.Device, a.Key)
	if err != nil {
		return nil, err
	}
	adopted, err := a.accept(described)
	if err != nil {
		return nil, errs.InField("device_key", err)
	}

	adopted.Number = number
	if err := a.Check(adopted); err != nil {
		return nil, err
	}
	if err := checkNew(mount, name, adopted.Number, adopted.Type); err != nil {
		return nil, err
	}

	adopted.Sealed, err = s.sealReference(&keystate.KeyVersion{
		Mount:  mount,
		Name:   name,
		Number: adopted.Number,
		Public: adopted.Public,
		Device: adopted.Device,
	})
	if err != nil {
		return nil, err
	}

	adopted.Tested, err = k.testKey(ctx, adopted, a.Alg)
	if err != nil {
		return nil, err
	}
	return adopted, nil
}

// accept applies the rules for an imported key to a device's public key. Errors wrap ErrImport.
func (a *Adoption) accept(described *device.Key) (*Adopted, error) {
	keyType, err := DeviceKeyType(described.Public)
	if err != nil {
		return nil, err
	}
	if a.Type != "" && a.Type != keyType {
		return nil, importError("the key in the device has the type %s, but the type must be %s", keyType, a.Type)
	}

	// ImportPublic accepts only one encoding of each key, so a device can't present one key as two.
	checked, err := ImportPublic(keyType, described.Public)
	if err != nil {
		return nil, err
	}

	return &Adopted{
		Generated:  Generated{Public: checked.Public, KID: cmp.Or(a.KID, checked.KID)},
		Type:       keyType,
		Device:     &keystate.Device{Name: a.Device, Key: a.Key, Reported: described.Attributes()},
		TestDigest: SHA256.Sum([]byte("signet device adoption test v1\x00" + rand.Text())),

		Extractable: !described.NeverExtractable || !described.AlwaysSensitive,
	}, nil
}

// DeviceKeyType returns the type of a DER SubjectPublicKeyInfo, if a key in a device can have that type. Errors wrap
// ErrImport.
func DeviceKeyType(spki []byte) (keystate.KeyType, error) {
	public, _ := x509.ParsePKIXPublicKey(spki)
	if _, ok := public.(ed25519.PublicKey); ok {
		return keystate.Ed25519, nil
	}

	for _, t := range keystate.KeyTypes() {
		if !t.FitsDevice() {
			continue
		}
		if key, ok := public.(*ecdsa.PublicKey); ok && t.ECDSA() && key.Curve == curve(t) {
			return t, nil
		}
		if key, ok := public.(*rsa.PublicKey); ok && t.RSA() && key.N.BitLen() == rsaBits(t) {
			return t, nil
		}
	}
	return "", importError("a key in a device must be an ECDSA key on P-256, P-384, or P-521, " +
		"an RSA key of 2048, 3072, or 4096 bits, or an Ed25519 key")
}

func (s *session) sealReference(v *keystate.KeyVersion) ([]byte, error) {
	a := newVersionAEAD(s.b, v)
	sealed, err := a.Encrypt(deviceReference(v), a.label)
	if errors.Is(err, barrier.ErrWiped) {
		return nil, ErrSealed
	}
	return sealed, err
}
