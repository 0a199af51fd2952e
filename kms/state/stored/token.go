package stored

import (
	"bytes"
	"encoding/hex"
	"strings"
)

// Token describes an auth token. Only the token's hash is stored.
type Token struct {
	Hash        []byte            `codec:"h"` // 32 bytes
	Accessor    string            `codec:"a"`
	Parent      []byte            `codec:"p"` // hash of the parent; empty for an orphan
	Policies    []string          `codec:"o"` // sorted; includes "default" unless opted out
	Meta        map[string]string `codec:"m"`
	DisplayName string            `codec:"n"`
	Path        string            `codec:"w"` // the path that created it
	Created     int64             `codec:"c"` // unix nanoseconds
	TTL         int64             `codec:"l"` // seconds granted at creation; 0 means no expiry
	Renewed     int64             `codec:"r"` // last renewal in Unix nanoseconds; 0 if never renewed
	Expire      int64             `codec:"e"` // Unix nanoseconds; 0 means no expiry
	Renewable   bool              `codec:"b"`

	Period      int64    `codec:"q,omitempty"` // seconds granted by each renewal, indefinitely; 0 if not periodic
	ExplicitMax int64    `codec:"x,omitempty"` // maximum lifetime in seconds; 0 means the system limit
	Uses        int64    `codec:"u,omitempty"` // remaining uses; 0 means unlimited, -1 exhausted
	Role        string   `codec:"k,omitempty"` // the token role used to create it
	BoundCIDRs  []string `codec:"s,omitempty"` // allowed client addresses; empty allows all
	Application string   `codec:"i,omitempty"` // the application it belongs to

	policySet string // derived: the policies joined by zero bytes
	id        string // derived: the hash in hex
}

// PolicySet returns a string that is equal for tokens with the same policies. It is precomputed
// because every request needs it.
func (t *Token) PolicySet() string { return t.policySet }

// ID returns the token's hash in hex. It is precomputed.
func (t *Token) ID() string { return t.id }

// Derive computes the values returned by PolicySet and ID. Call it before t is shared.
func (t *Token) Derive() {
	t.policySet, t.id = strings.Join(t.Policies, "\x00"), hex.EncodeToString(t.Hash)
}

// Root reports whether the token has the root policy.
func (t *Token) Root() bool {
	for _, p := range t.Policies {
		if p == "root" {
			return true
		}
	}
	return false
}

// Expired reports whether the token has no uses left or has reached its expiry. The time now is in
// Unix nanoseconds.
func (t *Token) Expired(now int64) bool { return t.Exhausted() || t.Expire != 0 && now >= t.Expire }

// Exhausted reports whether the token has no uses left. It is kept for a few minutes so that its
// last request can finish; see state.UseToken.
func (t *Token) Exhausted() bool { return t.Uses < 0 }

// An accessor starts with the first bytes of its token's hash, so the token can be found without an
// index. Building such an index during unseal would take as long as loading the tokens. The prefix
// reveals nothing, because the hash covers 192 random bits. Tokens created by earlier builds have
// other accessor formats.
const (
	accessorHash   = 8                  // bytes of the hash
	accessorLength = 2*accessorHash + 8 // hex digits, then 8 characters chosen by the caller
)

// AccessorFor returns the accessor for a token hash. tail must be 8 random characters.
func AccessorFor(hash []byte, tail string) string {
	return hex.EncodeToString(hash[:accessorHash]) + tail
}

// AccessorEmbedsHash reports whether accessor starts with a prefix of hash, so that it needs no
// index entry.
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
