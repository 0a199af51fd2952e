package pgp

import (
	"bytes"
	"crypto"
	"crypto/ecdsa"
	"crypto/ed25519"
	"crypto/elliptic"
	"crypto/rsa"
	"errors"
	"fmt"
	"io"
	"slices"

	"github.com/ProtonMail/go-crypto/openpgp"
	"github.com/ProtonMail/go-crypto/openpgp/armor"
	pgpecdsa "github.com/ProtonMail/go-crypto/openpgp/ecdsa"
	"github.com/ProtonMail/go-crypto/openpgp/eddsa"
	"github.com/ProtonMail/go-crypto/openpgp/packet"
)

// Size limits in bytes, without ASCII armor.
const (
	MaxCertificate = 24 << 10
	maxRevocation  = 2 << 10
)

// Packet types (RFC 9580, section 5).
const (
	TagSignature    = 2
	TagSecretKey    = 5
	TagPublicKey    = 6
	TagSecretSubkey = 7
	tagTrust        = 12
	TagUserID       = 13
	tagPublicSubkey = 14
	TagAttribute    = 17
)

// Certificate is a version 4 OpenPGP certificate whose self-signatures are valid. It may have expired or been revoked.
type Certificate struct {
	*openpgp.Entity
	Binary []byte // contains only public packets
}

// ParseCertificate reads one certificate in any form that [Parse] accepts. Errors never quote the input.
func ParseCertificate(data []byte) (*Certificate, error) {
	binary, err := publicPackets(data)
	if err != nil {
		return nil, err
	}
	if p, _ := packet.NewOpaqueReader(bytes.NewReader(binary)).Next(); p != nil && p.Tag == TagSignature {
		return nil, errors.New("it is a signature or a revocation without its key: " +
			"import a revocation into gpg first, and then run 'gpg --export NAME'")
	}
	if err := checkPackets(binary); err != nil {
		return nil, err
	}
	entity, err := openpgp.ReadEntity(packet.NewReader(bytes.NewReader(binary)))
	if err != nil {
		return nil, errors.New("it has an invalid self-signature or no user ID: export the key again")
	}
	if self, _ := entity.PrimarySelfSignature(); self == nil {
		return nil, errors.New("it has no valid user ID: add one with 'gpg --quick-add-uid'")
	}
	return &Certificate{entity, binary}, nil
}

// publicPackets decodes data, and checks that each packet belongs in a public certificate. The library's reader
// can't do this, because it skips what it doesn't understand, which includes some secret keys.
func publicPackets(data []byte) ([]byte, error) {
	if len(data) > MaxKey {
		return nil, ErrTooLarge
	}
	binary, err := decode(data, false)
	if err != nil {
		return nil, err
	}
	var out bytes.Buffer
	for r := packet.NewOpaqueReader(bytes.NewReader(binary)); ; {
		p, err := r.Next()
		if err == io.EOF {
			return out.Bytes(), nil
		} else if err != nil {
			return nil, errNotKey
		}
		switch p.Tag {
		case TagSecretKey, TagSecretSubkey:
			return nil, errPrivate
		case TagPublicKey, tagPublicSubkey:
			if err := checkPublicKey(p); err != nil {
				return nil, err
			}
		case tagTrust: // gpg's local notes about a key
			continue
		case TagSignature, TagUserID, TagAttribute:
		default:
			return nil, errNotKey
		}
		_ = p.Serialize(&out) // writing to a buffer can't fail
	}
}

// ErrTooLarge is the error for a certificate that exceeds [MaxCertificate].
var ErrTooLarge = fmt.Errorf("it is larger than %d KiB: export it with "+
	"'gpg --export --export-options export-minimal,no-export-attributes NAME'", MaxCertificate>>10)

// checkPublicKey requires a version 4 public key with nothing after it, which is where a secret key would be.
func checkPublicKey(p *packet.OpaquePacket) error {
	parsed, _ := p.Parse()
	key, ok := parsed.(*packet.PublicKey)
	if !ok || key.Version != 4 {
		return errors.New("it contains a key with an unsupported version or algorithm: use version 4 keys")
	}
	var again bytes.Buffer
	if err := key.Serialize(&again); err != nil || !bytes.HasSuffix(again.Bytes(), p.Contents) {
		return errors.New("it contains a public key with extra data: export the key again")
	}
	return nil
}

// Fingerprint returns a key's fingerprint in uppercase hex, as gpg prints it.
func Fingerprint(key *packet.PublicKey) string { return fmt.Sprintf("%X", key.Fingerprint) }

// keys returns the primary key and the subkeys.
func (c *Certificate) keys() []openpgp.Key {
	self, _ := c.PrimarySelfSignature()
	keys := []openpgp.Key{{Entity: c.Entity, PublicKey: c.PrimaryKey, SelfSignature: self, Revocations: c.Revocations}}
	for _, s := range c.Subkeys {
		keys = append(keys, openpgp.Key{
			Entity: c.Entity, PublicKey: s.PublicKey, SelfSignature: s.Sig, Revocations: s.Revocations,
		})
	}
	return keys
}

// SigningKeys returns the keys that the certificate marks for signing, even if they have expired or been revoked.
// Each has proved that it belongs to the certificate, with a self-signature or a back-signature.
func (c *Certificate) SigningKeys() []openpgp.Key {
	return slices.DeleteFunc(c.keys(), func(k openpgp.Key) bool { return !k.SelfSignature.FlagSign })
}

// Find returns the signing key that has the given public key.
func (c *Certificate) Find(public crypto.PublicKey) (openpgp.Key, bool) {
	if public, ok := public.(interface{ Equal(crypto.PublicKey) bool }); ok {
		for _, k := range c.SigningKeys() {
			if public.Equal(StandardKey(k.PublicKey)) {
				return k, true
			}
		}
	}
	return openpgp.Key{}, false
}

// StandardKey returns key as a type of the standard library, or nil if Signet can't sign with such a key.
func StandardKey(key *packet.PublicKey) crypto.PublicKey {
	switch k := key.PublicKey.(type) {
	case *rsa.PublicKey:
		return k
	case *eddsa.PublicKey:
		if len(k.X) == ed25519.PublicKeySize {
			return ed25519.PublicKey(k.X)
		}
	case *pgpecdsa.PublicKey:
		for _, curve := range []elliptic.Curve{elliptic.P256(), elliptic.P384(), elliptic.P521()} {
			if public, err := ecdsa.ParseUncompressedPublicKey(curve, k.MarshalPoint()); err == nil {
				return public
			}
		}
	}
	return nil
}

// Revoked reports whether k or its primary key has a revocation, regardless of the revocation's date.
func Revoked(k openpgp.Key) bool { return len(k.Revocations)+len(k.Entity.Revocations) != 0 }

// KeepsRevocations reports whether c contains every revocation of a key or subkey that old contains.
func (c *Certificate) KeepsRevocations(old *Certificate) bool {
	kept := c.revocations()
	return !slices.ContainsFunc(old.revocations(), func(r string) bool { return !slices.Contains(kept, r) })
}

// revocations identifies each revocation by its key and its signed fields.
func (c *Certificate) revocations() (all []string) {
	for _, k := range c.keys() {
		for _, r := range k.Revocations {
			all = append(all, Fingerprint(k.PublicKey)+string(r.HashSuffix))
		}
	}
	return all
}

// KeepsUpdates reports whether c has old's latest signature, or a newer one, on each user ID and subkey. It may omit
// one altogether, unless that is a revoked user ID.
func (c *Certificate) KeepsUpdates(old *Certificate) bool {
	for name, was := range old.Identities {
		id := c.Identities[name]
		if id == nil && len(was.Revocations) != 0 || id != nil && lastSigned(id) < lastSigned(was) {
			return false
		}
	}
	for _, was := range old.Subkeys {
		for _, s := range c.Subkeys {
			if s.PublicKey.KeyId == was.PublicKey.KeyId && s.Sig.CreationTime.Before(was.Sig.CreationTime) {
				return false
			}
		}
	}
	return true
}

// lastSigned returns the Unix time at which the primary key last certified or revoked id.
func lastSigned(id *openpgp.Identity) (last int64) {
	if id.SelfSignature != nil {
		last = id.SelfSignature.CreationTime.Unix()
	}
	for _, r := range id.Revocations {
		last = max(last, r.CreationTime.Unix())
	}
	return last
}

// ParseRevocation checks that data is a single signature that revokes c's primary key, and returns it in binary form.
func (c *Certificate) ParseRevocation(data []byte) ([]byte, error) {
	binary, _ := publicPackets(data)
	r := bytes.NewReader(binary)
	p, err := packet.Read(r)
	sig, ok := p.(*packet.Signature)
	if err != nil || !ok || r.Len() != 0 || len(binary) > maxRevocation ||
		sig.SigType != packet.SigTypeKeyRevocation || c.PrimaryKey.VerifyRevocationSignature(sig) != nil {
		return nil, fmt.Errorf("it must be one signature of at most %d KiB that revokes the certificate's primary key",
			maxRevocation>>10)
	}
	return binary, nil
}

// WithRevocation inserts a revocation after the primary key of a valid binary certificate, unless it is already there.
func WithRevocation(certificate, revocation []byte) []byte {
	if bytes.Contains(certificate, revocation) {
		return certificate
	}
	r := bytes.NewReader(certificate)
	_, _ = packet.NewOpaqueReader(r).Next() // skips the primary key
	at := len(certificate) - r.Len()
	return slices.Concat(certificate[:at], revocation, certificate[at:])
}

// Armor returns packets in ASCII armor. It includes the optional checksum, because GnuPG 2.2 can fail without it.
func Armor(blockType string, packets []byte) string {
	var out bytes.Buffer // writing to a buffer can't fail
	w, _ := armor.EncodeWithChecksumOption(&out, blockType, nil, true)
	_, _ = w.Write(packets)
	_ = w.Close()
	return out.String() + "\n"
}
