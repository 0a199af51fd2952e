package wire

import "time"

// ConsoleSession is the data of POST sys/console/session and sys/console/session/renew. Only the web
// console needs it.
type ConsoleSession struct {
	// Value for the `X-Signet-Session` header. It works only together with the cookie from the same response, and is
	// absent from a renewal.
	Session  Secret `json:"session,omitzero"`
	Accessor string `json:"accessor"` // Accessor of the session's token.
	// The caller's application. It is the display name instead if the caller has no application or logged in with
	// `jwt`, `oidc`, `kubernetes`, or `cert`.
	Name     string    `json:"name"`
	Policies []string  `json:"policies"` // The session's policies.
	IdleAt   time.Time `json:"idle_at"`  // When the session expires unless it is renewed.
	// When the session expires despite renewals. Renewing the token that opened it can postpone this time.
	EndsAt time.Time `json:"ends_at"`
	// Up to 100 keys that the session can read or use, and that its policies name without a wildcard.
	Keys []GrantedKey `json:"keys,omitzero"`
}

// ConsoleLogins is the data of GET sys/console/logins, which needs no token.
type ConsoleLogins struct {
	Methods []ConsoleLogin `json:"methods"` // The auth methods that the console offers, sorted by path.
}

// ConsoleLogin is an auth method at which people log in through an OpenID provider.
type ConsoleLogin struct {
	Mount       string `json:"mount"`       // Path below `auth/`, such as `oidc`.
	Description string `json:"description"` // The mount's description.
	NeedsRole   bool   `json:"needs_role"`  // Whether a login must name a role, because the mount has no `default_role`.
}
