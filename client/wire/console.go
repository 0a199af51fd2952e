package wire

import "time"

// ConsoleSession is the data of POST sys/console/session and sys/console/session/renew. Only the web
// console needs it.
type ConsoleSession struct {
	// Session is the value for [HeaderSession]. It works only with the cookie of the same response,
	// and is absent from a renewal.
	Session  Secret    `json:"session,omitzero"`
	Accessor string    `json:"accessor"`
	Name     string    `json:"name"` // the caller's application, or its display name if it has none or is from an external login
	Policies []string  `json:"policies"`
	IdleAt   time.Time `json:"idle_at"` // when the session ends unless it is renewed
	EndsAt   time.Time `json:"ends_at"` // when it ends despite renewals, unless the token that opened it is renewed too
}

// ConsoleLogins is the data of GET sys/console/logins, which needs no token.
type ConsoleLogins struct {
	Methods []ConsoleLogin `json:"methods"` // in the order of their paths
}

// ConsoleLogin is an auth method at which people log in through an OpenID provider.
type ConsoleLogin struct {
	Mount       string `json:"mount"` // the path below auth/, such as "oidc"
	Description string `json:"description"`
	NeedsRole   bool   `json:"needs_role"` // the mount has no default_role
}
