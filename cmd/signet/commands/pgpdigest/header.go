package pgpdigest

import (
	"crypto"
	"encoding/binary"
	"hash"
	"time"

	"github.com/ProtonMail/go-crypto/openpgp"
	"github.com/ProtonMail/go-crypto/openpgp/packet"
)

// These are the types of the subpackets that every header has (RFC 9580, section 5.2.3.7).
const (
	SubCreated           = 2
	SubIssuerFingerprint = 33
)

const version = 4

// A Header is the part of a signature packet that the signature covers (RFC 9580, section 5.2.3).
type Header struct {
	Type        packet.SignatureType
	Algorithm   packet.PublicKeyAlgorithm
	Hash        crypto.Hash
	Created     time.Time
	Fingerprint []byte // identifies the signing key, which may be a subkey
	Subpackets  []byte // further encoded subpackets, which only signatures on a key have
}

// Bytes returns the beginning of the signature packet's body.
func (h Header) Bytes() []byte {
	subpackets := binary.BigEndian.AppendUint32([]byte{5, SubCreated}, uint32(h.Created.Unix()))
	subpackets = append(subpackets, byte(2+len(h.Fingerprint)), SubIssuerFingerprint, version)
	subpackets = append(subpackets, h.Fingerprint...)
	subpackets = append(subpackets, h.Subpackets...)

	hashID, _ := openpgp.HashToHashId(h.Hash)
	encoded := []byte{version, byte(h.Type), byte(h.Algorithm), hashID}
	encoded = binary.BigEndian.AppendUint16(encoded, uint16(len(subpackets)))
	return append(encoded, subpackets...)
}

// Digest adds the header to the hash of the signed data, and returns the result (RFC 9580, section 5.2.4).
func (h Header) Digest(data hash.Hash) []byte {
	encoded := h.Bytes()
	data.Write(encoded)
	data.Write(binary.BigEndian.AppendUint32([]byte{version, 0xff}, uint32(len(encoded))))
	return data.Sum(nil)
}

// Prehash returns the hash function to name when signing the digest. It is 0 for Ed25519, which signs the digest as
// its message.
func (h Header) Prehash() crypto.Hash {
	if h.Algorithm == packet.PubKeyAlgoEdDSA {
		return 0
	}
	return h.Hash
}
