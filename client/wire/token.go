package wire

import "time"

// The types of token. A batch token is not stored, so creating it needs no write. It has no accessor,
// and cannot be renewed, be revoked by itself or create tokens.
const (
	ServiceToken = "service"
	BatchToken   = "batch"
)

// TokenCreateRequest is the body of POST auth/token/create, auth/token/create-orphan, and auth/token/create/:role.
// The response has the new token in `auth`.
type TokenCreateRequest struct {
	// Must be empty, because you can't choose a token's value.
	ID Secret `json:"id,omitzero" api:"compat"`
	// Policies of the new token. They default to the role's allowed policies, or else to the caller's.
	Policies StringList `json:"policies,omitzero"`
	Meta     Map        `json:"meta,omitzero"` // Names and values that a lookup of the token shows.
	// Lifetime of the token. It defaults to the role's `token_ttl`, or else to the default of `auth/token`.
	TTL   Duration `json:"ttl,omitzero"`
	Lease Duration `json:"lease,omitzero" api:"compat"` // Older name of `ttl`.
	// Maximum lifetime including renewals, or 0 for none. It also applies to a periodic token.
	ExplicitMaxTTL Duration `json:"explicit_max_ttl,omitzero"`
	// Lifetime that each renewal grants, which makes the token periodic. It requires `sudo`, or a role with a period.
	Period Duration `json:"period,omitzero"`
	// Create an orphan, which survives the revocation of the caller's token. It requires `sudo`, and is ignored if you
	// use a role.
	NoParent        Bool `json:"no_parent,omitzero"`
	NoDefaultPolicy Bool `json:"no_default_policy,omitzero"`        // Don't add the `default` policy to the token.
	Renewable       Bool `json:"renewable,omitzero" default:"true"` // Allow the token to be renewed.
	// Name of the token in lookups and in the audit log. Signet adds the prefix `token-`.
	DisplayName string `json:"display_name,omitzero"`
	NumUses     Int    `json:"num_uses,omitzero"` // Maximum number of requests, or 0 for no limit.
	// Type of the token, such as `service` or `batch`. It defaults to the role's type, or else to `service`.
	Type        string `json:"type,omitzero" enum:"service batch default default-service"`
	EntityAlias string `json:"entity_alias,omitzero" api:"compat"` // Must be empty, because Signet has no entities.
}

// TokenRequest names a token to look up or revoke, or a wrapping token to look up, unwrap, or rewrap.
type TokenRequest struct {
	Token Secret `json:"token,omitzero"` // The token.
}

// AccessorRequest is the body of POST auth/token/lookup-accessor and auth/token/revoke-accessor.
type AccessorRequest struct {
	Accessor string `json:"accessor,omitzero" api:"required"` // The token's accessor.
}

// RevokeOrphanRequest is the body of POST auth/token/revoke-orphan. Set exactly one of its fields.
type RevokeOrphanRequest struct {
	Token Secret `json:"token,omitzero"` // The token.
	// The token's accessor. It also requires the `update` capability on `auth/token/revoke-accessor`.
	Accessor string `json:"accessor,omitzero"`
}

// RenewRequest is the body of PUT auth/token/renew, PUT auth/token/renew-self, and POST auth/token/renew-accessor.
// The response describes the token in `auth`.
type RenewRequest struct {
	Token    Secret `json:"token,omitzero"`    // The token to renew. Only `renew` uses this field, and requires it.
	Accessor string `json:"accessor,omitzero"` // The token's accessor. Only `renew-accessor` uses this field, and requires it.
	// The lifetime that you want, counted from now. It defaults to the token's original lifetime.
	Increment Duration `json:"increment,omitzero"`
}

// TokenData is the response data for a token lookup.
type TokenData struct {
	// The token that the caller sent, which Vault's login command reads. It is empty in a lookup by accessor.
	ID Secret `json:"id"`
	// Identifies the token, but can't be used as one. It is empty for a batch token.
	Accessor string `json:"accessor"`
	// For a batch token, the value of the `accessor` field in its audit records.
	AuditID     string            `json:"audit_id,omitzero"`
	Policies    []string          `json:"policies"`     // The token's policies.
	Path        string            `json:"path"`         // API path that created the token.
	Meta        map[string]string `json:"meta"`         // Names and values from the token's creator or login.
	DisplayName string            `json:"display_name"` // Name of the token in the audit log.
	// Number of requests left. 0 means no limit, and -1 means that this request was the last.
	NumUses      int64      `json:"num_uses"`
	Orphan       bool       `json:"orphan"`        // Whether the token has no parent.
	CreationTime int64      `json:"creation_time"` // When the token was created, in Unix seconds.
	CreationTTL  int64      `json:"creation_ttl"`  // Original lifetime in seconds.
	ExpireTime   *time.Time `json:"expire_time"`   // When the token's own lifetime ends, or null if it never does.
	IssueTime    time.Time  `json:"issue_time"`    // When the token was created.
	// Seconds until `expire_time`, or 0 if that is null.
	TTL             int64      `json:"ttl"`
	ExplicitMaxTTL  int64      `json:"explicit_max_ttl"`           // Maximum lifetime in seconds, or 0 for none.
	Period          int64      `json:"period,omitzero"`            // Seconds that each renewal grants a periodic token.
	Role            string     `json:"role,omitzero"`              // Token role that the token was created with.
	BoundCIDRs      []string   `json:"bound_cidrs,omitempty"`      // Addresses that may use the token, if it is restricted.
	Application     string     `json:"application,omitzero"`       // Application that owns the token.
	LastRenewal     *time.Time `json:"last_renewal,omitzero"`      // When the token was last renewed.
	LastRenewalTime int64      `json:"last_renewal_time,omitzero"` // The same time as `last_renewal`, in Unix seconds.
	EntityID        string     `json:"entity_id"`                  // Always empty, because Signet has no entities.
	Type            string     `json:"type" enum:"service batch"`  // Type of the token.
	Renewable       bool       `json:"renewable"`                  // Whether the token can be renewed.
	// Role of the auth method that issued the token, if the token comes from a login.
	LoginRole string `json:"login_role,omitzero"`
	ParentLimits
	// The tokens that are revoked along with this one. A list of tokens omits this field.
	Descendants *Descendants `json:"descendants,omitzero"`
}

// ParentLimits describes how a token's ancestors limit its lifetime. A token expires as soon as any of them does.
type ParentLimits struct {
	// When the token expires with an ancestor. It is present only if that happens before the token's own lifetime ends.
	EffectiveExpireTime *time.Time `json:"effective_expire_time,omitzero"`
	EffectiveTTL        int64      `json:"effective_ttl,omitzero"` // Seconds until `effective_expire_time`.
	// When an ancestor expires even if it is renewed as far as possible. It is absent if there is no such limit.
	ParentMaxExpireTime *time.Time `json:"parent_max_expire_time,omitzero"`
}

// Descendants counts a token's valid children, their children, and so on, without console sessions and batch tokens.
type Descendants struct {
	Count int  `json:"count"`         // Number of descendants.
	More  bool `json:"more,omitzero"` // Whether Signet stopped counting, so that there may be more.
	// How many of them `auth/token/revoke-orphan` keeps. It can't keep those that the token's console sessions created.
	Keepable int      `json:"keepable"`
	Names    []string `json:"names,omitempty"` // Up to five of their display names.
}

// PathTokens is the response data for GET sys/leases/revoke-prefix/:prefix.
type PathTokens struct {
	// Number of valid service tokens that were issued at or below the path, including their descendants.
	Count          int      `json:"count"`
	Names          []string `json:"names,omitempty"` // Up to five of their display names.
	IncludesCaller bool     `json:"includes_caller"` // Whether the caller's own token is one of them.
}

// RevokePathRequest is the body of PUT sys/leases/revoke-prefix/:prefix.
type RevokePathRequest struct {
	Sync Bool `json:"sync,omitzero" api:"compat"` // Has no effect, because the revocation is always complete when Signet responds.
}

// RevokedTokens is the response data for PUT sys/leases/revoke-prefix/:prefix.
type RevokedTokens struct {
	// Number of service tokens that were revoked, including descendants. It is 0 if the request was a retry with the
	// same idempotency key.
	Tokens int `json:"tokens"`
}
