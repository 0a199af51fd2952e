package mounts

import (
	"strings"
	"time"
)

// Types of mount.
const (
	TransitMount = "transit"
	AppRoleMount = "approle"
	TokenMount   = "token"

	JWTMount        = "jwt"
	OIDCMount       = "oidc"
	KubernetesMount = "kubernetes"
	CertMount       = "cert"
)

// Mount is a transit engine or an auth method. The fields after Grace need feature level 6.
type Mount struct {
	UUID        string `codec:"u"` // never changes; a built-in auth method has its type as its UUID
	Path        string `codec:"p"` // with a trailing slash, such as "transit/" or "auth/ci/"
	Type        string `codec:"t"`
	Description string `codec:"d"`
	Accessor    string `codec:"a"`

	// Grace is how long a deleted key can still be undeleted by default, in nanoseconds. The value
	// 0 selects DefaultGrace, and NoGrace disables the grace period.
	Grace int64 `codec:"g,omitempty"` // field added in feature level 2
	// Upsert lets an encrypt request create its key.
	Upsert bool `codec:"s,omitempty"`

	DefaultTTL int64  `codec:"l,omitempty"` // default lifetime of an auth method's tokens in seconds; 0 means the system's
	MaxTTL     int64  `codec:"x,omitempty"` // their longest lifetime, likewise
	TokenType  string `codec:"k,omitempty"` // an auth method's token_type; "" means default-service
	Reported   []byte `codec:"r,omitempty"` // Vault's settings that have no effect here, as the JSON of a wire.Mount

	Enabled   int64  `codec:"e,omitempty"` // when an operator enabled the mount, in Unix nanoseconds; 0 for a built-in one
	Deleted   int64  `codec:"y,omitempty"` // deletion time, which the keys deleted with the mount share
	MovedFrom string `codec:"f,omitempty"` // path before the latest move
	MoveID    string `codec:"m,omitempty"` // UUID of the latest move or state.RevokePath, either of which ends the batch tokens of logins
}

// NoGrace is the Mount.Grace value that destroys keys as soon as they are deleted.
const NoGrace = -1

// DefaultGrace is the deletion grace period of a mount that has none configured.
const DefaultGrace = 7 * 24 * time.Hour

// GracePeriod returns the mount's effective deletion grace period.
func (m *Mount) GracePeriod() time.Duration {
	switch m.Grace {
	case 0:
		return DefaultGrace
	case NoGrace:
		return 0
	}
	return time.Duration(m.Grace)
}

// IsBuiltIn reports whether the mount exists without an operator having enabled or moved it.
func (m *Mount) IsBuiltIn() bool { return m.Enabled == 0 }

// IsExternal reports whether m is an auth method for identities that somebody else vouches for.
func (m *Mount) IsExternal() bool {
	return m.Type == JWTMount || m.Type == OIDCMount || m.Type == KubernetesMount || m.Type == CertMount
}

// Name returns the mount's path without the trailing slash.
func (m *Mount) Name() string { return strings.TrimSuffix(m.Path, "/") }

// LoginPath returns the Token.Path of an auth method's tokens. It identifies the mount, because a
// move or a deletion revokes them.
func (m *Mount) LoginPath() string { return m.Path + "login" }

// RoleName returns the name under which a role of this auth method is stored. Roles of the built-in
// AppRole mount have no prefix.
func (m *Mount) RoleName(name string) string {
	if m.UUID == AppRoleMount {
		return name
	}
	return m.UUID + "/" + name
}

// CutRoleName is the inverse of RoleName. It returns the mount's UUID and the name within the mount.
func CutRoleName(role string) (mount, name string) {
	if mount, name, ok := strings.Cut(role, "/"); ok {
		return mount, name
	}
	return AppRoleMount, role
}

// IssuerMount is the path of the mount that holds the keys of issuers. A mount is always there.
const IssuerMount = "transit/"
