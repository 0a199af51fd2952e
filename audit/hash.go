package audit

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/binary"
	"encoding/hex"
	"hash"
	"sync"

	"github.com/signet-kms/signet/client/redact"
)

// HashPrefix starts every keyed hash and names the algorithm.
const HashPrefix = "hmac-sha256:"

// Domain identifies the kind of a hashed value and the key, issuer or policy that the value belongs
// to. The same value has a different hash in each domain. An attacker who can get guesses hashed in
// one domain therefore cannot match them against logged hashes from another.
type Domain struct {
	Kind string // such as "signature"
	Key  string // the id of the key, issuer or policy that the value belongs to
	Name string // optional qualifier, such as a claim name
}

// hashKey holds the hashing key, derived from the cluster's audit key, as a pool of initialized
// HMAC states. Only code in this file handles the hashing key.
type hashKey struct {
	redact.Secret
	states sync.Pool // holds *hashState
}

// hashState is one HMAC and its scratch space. Reusing it means that Hash allocates only its
// result.
type hashState struct {
	mac    hash.Hash
	domain []byte
	sum    [sha256.Size]byte
	text   [len(HashPrefix) + 2*sha256.Size]byte
}

// newHashKey derives the hashing key from the audit key. The two must differ, because release 0.4
// hashes arbitrary text directly with the audit key. During a rolling upgrade, an attacker could
// otherwise make a 0.4 node compute this release's hashes.
//
// Sealing does not wipe the derived key, because a concurrent Hash may still be reading it. It is
// garbage collected with the last HMAC state.
func newHashKey(key []byte) *hashKey {
	extract := hmac.New(sha256.New, []byte("signet audit hashes by domain")) // derive the hashing key with HKDF-Extract (RFC 5869); the string is the salt
	extract.Write(key)
	key = extract.Sum(nil)
	k := new(hashKey)
	k.states.New = func() any {
		s := &hashState{mac: hmac.New(sha256.New, key)}
		copy(s.text[:], HashPrefix)
		return s
	}
	return k
}

func (k *hashKey) hash(d Domain, b []byte) string {
	s := k.states.Get().(*hashState)
	s.domain = s.domain[:0]
	for _, part := range [...]string{d.Kind, d.Key, d.Name} {
		s.domain = append(binary.AppendUvarint(s.domain, uint64(len(part))), part...)
	}
	s.mac.Reset()
	s.mac.Write(s.domain)
	s.mac.Write(b)
	hex.Encode(s.text[len(HashPrefix):], s.mac.Sum(s.sum[:0]))
	out := string(s.text[:])
	k.states.Put(s)
	return out
}

// LegacyHash returns the hash that release 0.4 and earlier ones recorded for a value, under the
// cluster's audit key. It has no domain, so use it only to search their records.
func LegacyHash(key, b []byte) string {
	mac := hmac.New(sha256.New, key)
	mac.Write(b)
	return HashPrefix + hex.EncodeToString(mac.Sum(nil))
}

// SetHashKey sets the key for Hash. Every node of a cluster uses the same key. The Log does not
// retain the slice. When the node seals, pass an empty slice to remove the key.
func (l *Log) SetHashKey(key []byte) {
	if len(key) == 0 {
		l.key.Store(nil)
		return
	}
	l.key.Store(newHashKey(key))
}

// Hash returns "hmac-sha256:" followed by the HMAC-SHA256 (RFC 2104) of the domain and value in
// lower-case hex. The result is deterministic, so it can be searched for, but reveals nothing
// without the cluster's key. If no key is set, Hash returns "", which omits the field from the
// record.
func (l *Log) Hash(d Domain, b []byte) string {
	k := l.key.Load()
	if k == nil {
		return ""
	}
	return k.hash(d, b)
}
