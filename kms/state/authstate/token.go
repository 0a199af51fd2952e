package authstate

import (
	"bytes"
	"encoding/hex"
	"strings"

	"github.com/signet-kms/signet/kms/state/stored"
)

// Token describes an auth token. Only the token's hash is stored. Stored tokens share their slices and maps with
// each other, so never modify those.
//
// The struct has 288 bytes, which is one of the allocator's size classes. The next one has 320 bytes.
type Token struct {
	Hash        []byte            `codec:"h"` // 32-byte hash of the token
	Accessor    string            `codec:"a"`
	Parent      []byte            `codec:"p"` // hash of the parent token; empty for an orphan
	Policies    []string          `codec:"o"` // sorted policy names, including "default" if the token has it
	Meta        map[string]string `codec:"m"`
	DisplayName string            `codec:"n"`
	Path        string            `codec:"w"` // API path that created the token
	Created     int64             `codec:"c"` // creation time in Unix nanoseconds
	TTL         int64             `codec:"l"` // original lifetime in seconds; 0 means no expiry
	Renewed     int64             `codec:"r"` // last renewal in Unix nanoseconds; 0 if never renewed
	Expire      int64             `codec:"e"` // expiry time in Unix nanoseconds; 0 means never
	Renewable   bool              `codec:"b"`

	Period      int64    `codec:"q,omitempty"` // seconds that each renewal grants a periodic token; 0 if the token is not periodic
	ExplicitMax int64    `codec:"x,omitempty"` // maximum lifetime in seconds; 0 means the system limit
	Uses        int64    `codec:"u,omitempty"` // remaining uses; 0 means unlimited, -1 exhausted
	Role        string   `codec:"k,omitempty"` // token role that the token was created with, if any
	BoundCIDRs  []string `codec:"s,omitempty"` // allowed client addresses; empty allows all
	Application string   `codec:"i,omitempty"` // application that owns the token, if any

	// Proof is the part of a login's credential that each renewal checks again. LoginExternal and the pages of
	// a snapshot carry it.
	Proof stored.Secret `codec:"-"`

	policySet *string // Policies joined by zero bytes; set by Derive
	batch     *Batch  // set for a batch token, which is never stored; see BatchToken
}

// PolicySet returns a string that is equal for tokens with the same policies. Derive precomputes it,
// because every request needs it.
func (t *Token) PolicySet() string {
	if t.policySet == nil {
		return strings.Join(t.Policies, "\x00")
	}
	return *t.policySet
}

// ID returns the token's hash in hex.
func (t *Token) ID() string { return hex.EncodeToString(t.Hash) }

// Derive computes the value that PolicySet returns. Call it before t is shared.
func (t *Token) Derive() { t.policySet = new(strings.Join(t.Policies, "\x00")) }

// Root reports whether the token has the root policy.
func (t *Token) Root() bool {
	for _, p := range t.Policies {
		if p == "root" {
			return true
		}
	}
	return false
}

// Expired reports whether the token has no uses left or has reached its expiry. It takes the
// current time in Unix nanoseconds.
func (t *Token) Expired(now int64) bool { return t.Exhausted() || t.PastExpiry(now) }

// PastExpiry is like Expired, but ignores the token's uses.
func (t *Token) PastExpiry(now int64) bool { return t.Expire != 0 && now >= t.Expire }

// Exhausted reports whether the token has no uses left. Such a token stays in the state for a few
// minutes, so that its last request can finish; see UseToken.
func (t *Token) Exhausted() bool { return t.Uses < 0 }

// An accessor starts with the first bytes of its token's hash, so the token can be found without an
// index. Building such an index during unseal would take as long as loading the tokens. The prefix
// does not help to guess the token, which has 192 random bits. Tokens created by earlier builds
// have other accessor formats.
const (
	accessorHash   = 8                  // number of hash bytes in an accessor
	accessorLength = 2*accessorHash + 8 // the hash bytes in hex, followed by 8 random characters
)

// AccessorFor returns the accessor for a token hash. tail must be 8 random characters.
func AccessorFor(hash []byte, tail string) string {
	return hex.EncodeToString(hash[:accessorHash]) + tail
}

// AccessorEmbedsHash reports whether accessor starts with a prefix of hash. If so, the token can be
// found by its accessor without an index entry.
func AccessorEmbedsHash(accessor string, hash []byte) bool {
	prefix, ok := AccessorPrefix(accessor)
	return ok && bytes.HasPrefix(hash, prefix)
}

// AccessorPrefix extracts the hash prefix from an accessor made by AccessorFor.
func AccessorPrefix(accessor string) ([]byte, bool) {
	if len(accessor) != accessorLength {
		return nil, false
	}
	prefix, err := hex.DecodeString(accessor[:2*accessorHash])
	return prefix, err == nil
}
