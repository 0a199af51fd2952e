package pgpcmd

import (
	"bytes"
	"context"
	"crypto"
	"crypto/ecdsa"
	"crypto/ed25519"
	"crypto/rsa"
	"encoding/asn1"
	"encoding/binary"
	"errors"
	"hash"
	"math/big"
	"slices"
	"time"

	"github.com/ProtonMail/go-crypto/openpgp"
	"github.com/ProtonMail/go-crypto/openpgp/packet"

	"github.com/signet-kms/signet/cmd/signet/commands/pgpdigest"
	"github.com/signet-kms/signet/seal/pgp"
)

// Signature subpacket types (RFC 9580, section 5.2.3.7). None is marked as critical, which rpm 4.18 can reject.
const (
	subCreated           = pgpdigest.SubCreated
	subSignatureLifetime = 3
	subKeyLifetime       = 9
	subIssuerID          = 16
	subPreferredHashes   = 21
	subPrimaryUserID     = 25
	subKeyFlags          = 27
	subRevocationReason  = 29
	subIssuerFingerprint = pgpdigest.SubIssuerFingerprint
)

func encodePacket(tag uint8, parts ...[]byte) []byte {
	var out bytes.Buffer
	_ = (&packet.OpaquePacket{Tag: tag, Contents: slices.Concat(parts...)}).Serialize(&out) // a buffer can't fail
	return out.Bytes()
}

// subpacket encodes a subpacket of fewer than 191 bytes.
func subpacket(kind byte, body ...byte) []byte {
	return append([]byte{byte(len(body) + 1), kind}, body...)
}

func be16(n int) []byte { return binary.BigEndian.AppendUint16(nil, uint16(n)) }

func be32[N int | int64](n N) []byte { return binary.BigEndian.AppendUint32(nil, uint32(n)) }

// mpi encodes a big-endian number as a multiprecision integer (RFC 9580, section 3.2).
func mpi(number []byte) []byte {
	n := new(big.Int).SetBytes(number)
	return append(be16(n.BitLen()), n.Bytes()...)
}

// newPublicKey returns a version 4 primary key (RFC 9580, section 5.5.2.2).
func newPublicKey(public crypto.PublicKey, created time.Time) (*packet.PublicKey, error) {
	var algorithm packet.PublicKeyAlgorithm
	var curve asn1.ObjectIdentifier
	var point []byte
	switch k := public.(type) {
	case *rsa.PublicKey:
		return packet.NewRSAPublicKey(created.Truncate(time.Second), k), nil
	case ed25519.PublicKey: // in the legacy form, because GnuPG and rpm don't know the newer one
		algorithm, curve = packet.PubKeyAlgoEdDSA, asn1.ObjectIdentifier{1, 3, 6, 1, 4, 1, 11591, 15, 1}
		point = append([]byte{0x40}, k...)
	case *ecdsa.PublicKey:
		algorithm, curve = packet.PubKeyAlgoECDSA, map[int]asn1.ObjectIdentifier{
			256: {1, 2, 840, 10045, 3, 1, 7}, 384: {1, 3, 132, 0, 34}, 521: {1, 3, 132, 0, 35},
		}[k.Params().BitSize]
		point, _ = k.Bytes() // an invalid point fails below
	default:
		return nil, errors.New("OpenPGP signatures need an Ed25519, RSA, or ECDSA key")
	}
	oid, err := asn1.Marshal(curve)
	if err != nil {
		return nil, err
	}
	encoded := encodePacket(pgp.TagPublicKey, []byte{4}, be32(created.Unix()), []byte{byte(algorithm)}, oid[1:], mpi(point))
	p, err := packet.Read(bytes.NewReader(encoded))
	if err != nil {
		return nil, err
	}
	return p.(*packet.PublicKey), nil
}

// A signFunc signs the digest of a signature that has the given header. The result is that of a [crypto.Signer].
type signFunc func(ctx context.Context, header pgpdigest.Header, digest []byte) ([]byte, error)

// A signer makes OpenPGP signatures with one key version.
type signer struct {
	remote signFunc
	key    *packet.PublicKey
	hash   crypto.Hash
	time   time.Time // the date of its signatures
}

// newSigner uses SHA-512, which is the only hash that gpg accepts with every curve. Verifiers reject a signature that
// is older than its key, so it never uses an earlier date, even if this machine's clock is behind.
func newSigner(remote signFunc, key *packet.PublicKey) *signer {
	return &signer{remote, key, crypto.SHA512, time.Unix(max(time.Now().Unix(), key.CreationTime.Unix()), 0)}
}

func (s *signer) hashID() byte {
	id, _ := openpgp.HashToHashId(s.hash)
	return id
}

// sign returns a version 4 signature packet for the data that was written to h (RFC 9580, sections 5.2.3 and 5.2.4).
func (s *signer) sign(ctx context.Context, kind packet.SignatureType, h hash.Hash, subpackets []byte) ([]byte, error) {
	header := pgpdigest.Header{
		Type:        kind,
		Algorithm:   s.key.PubKeyAlgo,
		Hash:        s.hash,
		Created:     s.time,
		Fingerprint: s.key.Fingerprint,
		Subpackets:  subpackets,
	}
	digest := header.Digest(h)

	numbers, err := s.signDigest(ctx, header, digest)
	if err != nil {
		return nil, err
	}
	issuer := subpacket(subIssuerID, binary.BigEndian.AppendUint64(nil, s.key.KeyId)...)
	return encodePacket(pgp.TagSignature, header.Bytes(), be16(len(issuer)), issuer, digest[:2], numbers), nil
}

// signDigest returns the algorithm-specific part of a signature.
func (s *signer) signDigest(ctx context.Context, header pgpdigest.Header, digest []byte) ([]byte, error) {
	raw, err := s.remote(ctx, header, digest)
	if err != nil {
		return nil, err
	}
	switch s.key.PubKeyAlgo {
	case packet.PubKeyAlgoEdDSA:
		return append(mpi(raw[:len(raw)/2]), mpi(raw[len(raw)/2:])...), nil
	case packet.PubKeyAlgoECDSA:
		var sig struct{ R, S *big.Int }
		if _, err := asn1.Unmarshal(raw, &sig); err != nil {
			return nil, err
		}
		return append(mpi(sig.R.Bytes()), mpi(sig.S.Bytes())...), nil
	}
	return mpi(raw), nil
}

func (s *signer) hashOfKey() hash.Hash {
	h := s.hash.New()
	_ = s.key.SerializeForHash(h) // a hash can't fail
	return h
}

// certify returns the self-signature that binds a user ID to the key.
func (s *signer) certify(ctx context.Context, userID string, subpackets []byte) ([]byte, error) {
	h := s.hashOfKey()
	h.Write(slices.Concat([]byte{0xb4}, be32(len(userID)), []byte(userID)))
	return s.sign(ctx, packet.SigTypePositiveCert, h, subpackets)
}

// revocation returns a signature that revokes the key. It gives no reason, which verifiers treat like a compromise.
func (s *signer) revocation(ctx context.Context) ([]byte, error) {
	return s.sign(ctx, packet.SigTypeKeyRevocation, s.hashOfKey(), subpacket(subRevocationReason, byte(packet.NoReason)))
}
