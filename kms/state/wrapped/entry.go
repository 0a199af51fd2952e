package wrapped

import (
	"crypto/sha256"
	"encoding/hex"
	"strings"

	"github.com/signet-kms/signet/kms/state/stateerr"
)

// Limits of the table. Commands are applied under them, so a change needs a new feature level.
const (
	MaxResponse = 256 << 10         // bytes of one response; a raft entry holds twice as much
	MaxTTL      = 32 * 24 * 60 * 60 // seconds
	MaxPerOwner = 4 << 20           // bytes charged to one owner, which any of its makers may use up
	MaxTotal    = 64 << 20          // bytes charged to all owners

	MakerShare    = 256 << 10 // bytes that each maker may hold even if its owner is at MaxPerOwner,
	MaxWithShares = 8 << 20   // until the owner holds this many

	maxSealed = MaxResponse + 512 // leaves room for the status, request id, nonce and tag
	overhead  = 512               // bytes charged for an entry's hash and indexes, which also bounds the number of entries
)

// Entry is a wrapped response.
type Entry struct {
	Hash    []byte `codec:"h"`           // hash of the wrapping token
	Owner   string `codec:"o"`           // whose share of the table the entry uses
	Path    string `codec:"p"`           // path of the request whose response this is
	Created int64  `codec:"c"`           // Unix nanoseconds
	TTL     int64  `codec:"t"`           // seconds
	Inner   string `codec:"i,omitempty"` // accessor of the token or secret id in the response
	Sealed  []byte `codec:"s"`           // the response, under a key that only the token yields

	// Maker is the token that asked for the entry, in the form of a command's caller. It is empty for
	// a login, and below feature level 7. Such entries of an owner count as those of one maker that
	// never ends.
	Maker []byte `codec:"m,omitempty"`
}

// Expire returns when the entry expires, in Unix nanoseconds.
func (e *Entry) Expire() int64 { return e.Created + e.TTL*1e9 }

// Accessor returns the accessor of the entry's wrapping token.
func (e *Entry) Accessor() string { return AccessorOf(e.Hash) }

// Size returns the bytes that the entry is charged with.
func (e *Entry) Size() int {
	return overhead + len(e.Owner) + len(e.Maker) + len(e.Path) + len(e.Inner) + len(e.Sealed)
}

// Validate returns a *stateerr.Corruption if e is malformed.
func (e *Entry) Validate() error {
	if e.Owner == "" || e.Created <= 0 || e.TTL <= 0 || e.TTL > MaxTTL || e.Expire() < e.Created || len(e.Sealed) == 0 || len(e.Sealed) > maxSealed {
		return stateerr.Corruptf("wrapped response lacks an owner, or its times or size are out of range")
	}
	return ValidateHash(e.Hash)
}

// ValidateHash returns a *stateerr.Corruption unless hash has the length of a token's hash.
func ValidateHash(hash []byte) error {
	if len(hash) != sha256.Size {
		return stateerr.Corruptf("hash of a wrapping token has %d bytes", len(hash))
	}
	return nil
}

// accessorSize is the number of bytes of the token's hash that an accessor shows.
const accessorSize = 16

// AccessorOf returns the accessor for the hash of a wrapping token. It is derived, so the audit log
// can name a token whose entry is gone.
func AccessorOf(hash []byte) string { return hex.EncodeToString(hash[:accessorSize]) }

// IsAccessor reports whether text has the form of a wrapping token's accessor. Accessors of service
// tokens are shorter.
func IsAccessor(text string) bool {
	return len(text) == 2*accessorSize && strings.Trim(text, "0123456789abcdef") == ""
}
