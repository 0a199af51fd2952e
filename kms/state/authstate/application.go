package authstate

import (
	"bytes"
	"encoding/hex"
)

// Application is the identity of a service that logs in to Signet. Its name is the client_id of the
// JWTs issued to it.
type Application struct {
	Name        string            `codec:"n"`
	Owner       string            `codec:"o,omitempty"`
	Description string            `codec:"d,omitempty"`
	Policies    []string          `codec:"p,omitempty"` // sorted policy names, added to the AppRole's policies at login
	Metadata    map[string]string `codec:"m,omitempty"`
	Created     int64             `codec:"c,omitempty"` // creation time; all times in this struct are Unix nanoseconds
	Updated     int64             `codec:"u,omitempty"`
	Activated   int64             `codec:"a,omitempty"` // time of the first login, or 0
	Blocked     int64             `codec:"b,omitempty"` // when the application was blocked; 0 if it is not blocked
	Reason      string            `codec:"r,omitempty"` // the operator's reason for the block
}

// The states of an application.
const (
	ApplicationRegistered = "registered" // the application has never logged in
	ApplicationActive     = "active"
	ApplicationBlocked    = "blocked"
)

// State derives the application's state from its timestamps. Clearing Blocked therefore restores
// the state that the application had before it was blocked.
func (a *Application) State() string {
	switch {
	case a.Blocked != 0:
		return ApplicationBlocked
	case a.Activated != 0:
		return ApplicationActive
	}
	return ApplicationRegistered
}

// AppRole defines the token that a client gets by logging in with a role ID and a secret ID.
type AppRole struct {
	Name        string   `codec:"n"`
	RoleID      string   `codec:"i"`           // ID that clients log in with; unique across roles
	NoSecretID  bool     `codec:"b,omitempty"` // if true, a login needs only the role ID; SecretCIDRs still applies
	SecretCIDRs []string `codec:"s,omitempty"` // addresses allowed to log in; empty allows all
	SecretUses  int64    `codec:"v,omitempty"` // default and maximum uses of a secret ID; 0 means unlimited
	SecretTTL   int64    `codec:"w,omitempty"` // default and maximum secret ID lifetime in seconds; 0 means unlimited

	TokenSettings
}

// SecretID describes an AppRole secret ID. Only its keyed hash is stored.
type SecretID struct {
	Role       string            `codec:"r"`
	Hash       []byte            `codec:"h"`           // 32-byte keyed hash of the secret ID
	Accessor   string            `codec:"a"`           // non-secret identifier, made by SecretIDAccessor
	Created    int64             `codec:"c"`           // creation time in Unix nanoseconds
	Updated    int64             `codec:"u"`           // when Uses was last decremented; initially equal to Created
	TTL        int64             `codec:"t,omitempty"` // original lifetime in seconds; 0 means no expiry
	Expire     int64             `codec:"e,omitempty"` // expiry time in Unix nanoseconds; 0 means never
	Uses       int64             `codec:"n,omitempty"` // remaining uses; 0 means unlimited
	Metadata   map[string]string `codec:"m,omitempty"` // metadata that each login copies to its token
	CIDRs      []string          `codec:"s,omitempty"` // addresses allowed to log in; if empty, only the role's list applies
	TokenCIDRs []string          `codec:"k,omitempty"` // addresses allowed to use the tokens; overrides AppRole.TokenCIDRs
}

// Expired reports whether now, in Unix nanoseconds, is at or after the secret ID's expiry.
func (s *SecretID) Expired(now int64) bool { return s.Expire != 0 && now >= s.Expire }

// An accessor begins with the first secretAccessorHash bytes of its secret ID's hash, so a lookup
// by accessor needs no index. The hash is keyed, so these bytes do not help to guess the secret ID.
const secretAccessorHash = 8

// SecretIDAccessor returns a secret ID's accessor, formatted as a UUID. tail must be 8 random
// bytes.
func SecretIDAccessor(hash, tail []byte) string {
	h := hex.EncodeToString(append(bytes.Clone(hash[:secretAccessorHash]), tail...))
	return h[:8] + "-" + h[8:12] + "-" + h[12:16] + "-" + h[16:20] + "-" + h[20:]
}

// SecretAccessorPrefix extracts the hash prefix from a secret ID's accessor.
func SecretAccessorPrefix(accessor string) ([]byte, bool) {
	if len(accessor) != 36 || accessor[8] != '-' || accessor[13] != '-' {
		return nil, false
	}
	prefix, err := hex.DecodeString(accessor[:8] + accessor[9:13] + accessor[14:18])
	return prefix, err == nil
}

// SecretPath returns the path under which the state stores a SecretID. A zero byte follows the role
// name, so that a prefix search for role "a" does not match role "ab". Names cannot contain that
// byte.
func SecretPath(role string, hash []byte) []byte {
	path := make([]byte, 0, len(role)+1+len(hash))
	return append(append(append(path, role...), 0), hash...)
}
