package keyring

import (
	"cmp"
	"context"
	"crypto/ecdsa"
	"crypto/rand"
	"crypto/rsa"
	"crypto/x509"
	"errors"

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
	Type   keystate.KeyType // if empty, any ECDSA or RSA type is accepted
	KID    string           // if empty, it is chosen as for a generated key
	PSS    bool             // an RSA key must be able to sign with PSS, rather than with PKCS #1 v1.5

	// Check rejects a key that already has an owner. It runs before the test signature, because a key with an approval
	// rule would otherwise sign without an approval (invariant 13). It may change Number and KID, to bring back
	// a version that was lost in disaster recovery.
	Check func(*Adopted) error
}

// Adopted is a device key as a new version in its stored form.
type Adopted struct {
	Generated
	Number     uint32
	Type       keystate.KeyType
	Device     *keystate.Device
	TestDigest []byte // the SHA-256 digest that the device is asked to sign as a test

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

	if err := k.testSignature(ctx, adopted, Options{PKCS1v15: !a.PSS}); err != nil {
		return nil, err
	}
	return adopted, nil
}

// accept applies the rules for an imported key to a device's public key. Errors wrap ErrImport.
func (a *Adoption) accept(described *device.Key) (*Adopted, error) {
	public, _ := x509.ParsePKIXPublicKey(described.Public)
	keyType := deviceKeyType(public)
	if keyType == "" {
		return nil, importError("a key in a device must be an ECDSA key on P-256, P-384, or P-521, " +
			"or an RSA key of 2048, 3072, or 4096 bits")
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

// deviceKeyType returns the type of a public key, or "" if a key in a device can't have that type.
func deviceKeyType(public any) keystate.KeyType {
	for _, t := range keystate.KeyTypes() {
		if key, ok := public.(*ecdsa.PublicKey); ok && t.ECDSA() && key.Curve == curve(t) {
			return t
		}
		if key, ok := public.(*rsa.PublicKey); ok && t.RSA() && key.N.BitLen() == rsaBits(t) {
			return t
		}
	}
	return ""
}

func (s *session) sealReference(v *keystate.KeyVersion) ([]byte, error) {
	a := newVersionAEAD(s.b, v)
	sealed, err := a.Encrypt(deviceReference(v), a.label)
	if errors.Is(err, barrier.ErrWiped) {
		return nil, ErrSealed
	}
	return sealed, err
}

func (k *Keyring) testSignature(ctx context.Context, adopted *Adopted, o Options) error {
	public, err := parsePublic(adopted.Type, adopted.Public)
	if err != nil {
		return err
	}

	signing := verifiedSigning(adopted.Device, public, o, adopted.TestDigest)
	signing.Wait.Canceled = ctx.Done()
	signing.Trial = true
	_, err = device.Sign(k.devices, signing)
	return err
}
