package revocation

import (
	"crypto/sha256"

	"github.com/signet-kms/signet/client/redact"
)

// Key is the secret that is hashed into the IDs of one issuer's revocation entries. Without it,
// clients can neither choose an ID nor link one to a token or subject.
type Key struct {
	redact.Secret
	key [32]byte
}

// NewKey derives a Key from a cluster secret. owner is the issuer's URL or UUID, or "" for entries
// that apply to all issuers.
func NewKey(secret []byte, owner string) Key {
	h := sha256.New()
	h.Write([]byte("signet issued v1\x00"))
	h.Write(secret)
	h.Write([]byte(owner))
	return Key{key: [32]byte(h.Sum(nil))}
}

// id derives an entry ID from value. A value of up to 22 bytes, such as a jti that Signet
// generates, needs only one SHA-256 block.
func (k *Key) id(about Kind, kind byte, value string) ID {
	var buf [256]byte
	b := append(append(append(buf[:0], k.key[:]...), kind), value...)
	sum := sha256.Sum256(b)
	return ID(sum[:16]).WithKind(about)
}

// Token returns the entry ID for the token with the given jti.
func (k *Key) Token(jti string) ID { return k.id(KindToken, 'j', jti) }

// Payload returns the entry ID for a token without a jti, derived from its payload.
func (k *Key) Payload(payload []byte) ID {
	sum := sha256.Sum256(payload)
	return k.payloadDigest(sum[:])
}

func (k *Key) payloadDigest(sum []byte) ID { return k.id(KindToken, 'p', string(sum)) }

// Banned returns the ID of the entry that bans importing kid.
func (k *Key) Banned(kid string) ID { return k.id(KindToken, 'k', kid) }

// Reserved returns the ID of the entry that keeps an iss or a key from issuers of the other kind.
func (k *Key) Reserved(value string) ID { return k.id(KindToken, 'r', value) }

// NeedsKID returns the ID of the entry that restricts a key to verifying tokens with a kid header.
// The ID is derived from the public key, so all symmetric keys share one entry. Deriving it from a
// fingerprint would not work, because keys imported below feature level 3 have none.
func (k *Key) NeedsKID(public []byte) ID { return k.id(KindToken, 'n', string(public)) }

// Subject returns the entry ID for a subject's revoked-before time.
func (k *Key) Subject(sub string) ID { return k.id(KindSubject, 's', sub) }

// Grant returns the entry ID for the revoked-before time of a subject at one application. Names of
// applications contain no zero byte.
func (k *Key) Grant(sub, clientID string) ID { return k.id(KindSubject, 'g', clientID+"\x00"+sub) }

// TimeReached returns the ID of the entry that contains the replicated time just before the latest reset.
func (k *Key) TimeReached() ID { return k.id(KindApplication, 'T', "reached") }

// TimeReset returns the ID of the entry that contains the time of the latest reset.
func (k *Key) TimeReset() ID { return k.id(KindApplication, 'T', "reset") }

// Application returns the entry ID for an application's revoked-before time.
func (k *Key) Application(clientID string) ID {
	return k.id(KindApplication, 'c', clientID)
}
