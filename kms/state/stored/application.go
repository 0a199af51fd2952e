package stored

import (
	"bytes"
	"encoding/hex"
)

// Application is a machine client, as opposed to the user it acts for. Its name is the client_id of
// the JWTs issued to it.
type Application struct {
	Name        string            `codec:"n"`
	Owner       string            `codec:"o,omitempty"`
	Description string            `codec:"d,omitempty"`
	Policies    []string          `codec:"p,omitempty"` // sorted; added to the role's policies at login
	Metadata    map[string]string `codec:"m,omitempty"`
	Created     int64             `codec:"c,omitempty"` // unix nanoseconds, like all times here
	Updated     int64             `codec:"u,omitempty"`
	Activated   int64             `codec:"a,omitempty"` // time of the first login, or 0
	Blocked     int64             `codec:"b,omitempty"` // when it was blocked, or 0
	Reason      string            `codec:"r,omitempty"` // why it was blocked
}

// The states of an application.
const (
	ApplicationRegistered = "registered" // no login yet
	ApplicationActive     = "active"
	ApplicationBlocked    = "blocked"
)

// State derives the application's state from its timestamps, so unblocking returns it to its
// previous state.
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
	RoleID      string   `codec:"i"`           // unique across roles
	Application string   `codec:"a,omitempty"` // the application that owns the role's tokens
	NoSecretID  bool     `codec:"b,omitempty"` // the role ID alone can log in, subject to SecretCIDRs
	SecretCIDRs []string `codec:"s,omitempty"` // addresses allowed to log in; empty allows all
	SecretUses  int64    `codec:"v,omitempty"` // default and maximum uses of a secret ID; 0 means unlimited
	SecretTTL   int64    `codec:"w,omitempty"` // default and maximum secret ID lifetime in seconds; 0 means unlimited
	Policies    []string `codec:"p,omitempty"` // in their original case; see LoginPolicies
	NoDefault   bool     `codec:"f,omitempty"` // do not add the "default" policy
	TTL         int64    `codec:"t,omitempty"` // seconds; 0 means the system default
	MaxTTL      int64    `codec:"l,omitempty"` // seconds, including renewals; 0 means the system limit
	ExplicitMax int64    `codec:"x,omitempty"` // seconds; 0 means no limit
	Period      int64    `codec:"q,omitempty"` // seconds; 0 if not periodic
	Uses        int64    `codec:"u,omitempty"` // uses per token; 0 means unlimited
	TokenCIDRs  []string `codec:"k,omitempty"` // addresses allowed to use the tokens; empty allows all
	TokenType   string   `codec:"y,omitempty"` // only echoed on reads; there is one token type
}

// SecretID describes an AppRole secret ID. Only its keyed hash is stored.
type SecretID struct {
	Role       string            `codec:"r"`
	Hash       []byte            `codec:"h"`           // 32 bytes
	Accessor   string            `codec:"a"`           // see SecretIDAccessor
	Created    int64             `codec:"c"`           // unix nanoseconds
	Updated    int64             `codec:"u"`           // time of the last counted use, or Created
	TTL        int64             `codec:"t,omitempty"` // seconds granted; 0 means no expiry
	Expire     int64             `codec:"e,omitempty"` // Unix nanoseconds; 0 means no expiry
	Uses       int64             `codec:"n,omitempty"` // remaining uses; 0 means unlimited
	Metadata   map[string]string `codec:"m,omitempty"` // copied to tokens at login
	CIDRs      []string          `codec:"s,omitempty"` // addresses allowed to log in; empty defers to the role
	TokenCIDRs []string          `codec:"k,omitempty"` // overrides AppRole.TokenCIDRs
}

// Expired reports whether now, in Unix nanoseconds, is at or after the secret ID's expiry.
func (s *SecretID) Expired(now int64) bool { return s.Expire != 0 && now >= s.Expire }

// A secret ID's accessor starts with a prefix of its hash, so it can be found without an index. The
// hash is keyed, so the prefix does not help to guess a user-chosen secret ID.
const secretAccessorHash = 8 // bytes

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
