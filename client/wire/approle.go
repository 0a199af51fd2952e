package wire

import "time"

// AppRoleRequest is the body of POST auth/approle/role/:role and of its subpaths that each update
// one setting. Absent fields are left unchanged. Some settings also have an old name. If a request
// uses both names, the new one wins.
type AppRoleRequest struct {
	// Name of the application that owns the role's tokens. This field is a Signet extension.
	Application String `json:"application,omitzero"`
	// ID that clients log in with, which must be unique across all AppRole mounts. A new role gets a random one by
	// default.
	RoleID String `json:"role_id,omitzero" api:"hmac"`
	// Require a secret ID to log in. A role without this requirement must restrict addresses instead.
	BindSecretID Bool `json:"bind_secret_id,omitzero" default:"true" widens:"off"`
	// IP addresses and CIDR ranges that may log in. An empty list allows all.
	SecretIDBoundCIDRs StringList `json:"secret_id_bound_cidrs,omitzero" widens:"add unset=any"`
	BoundCIDRList      StringList `json:"bound_cidr_list,omitzero" api:"compat"` // Older name of `secret_id_bound_cidrs`.
	// Maximum number of logins per secret ID, or 0 for no limit.
	SecretIDNumUses Int `json:"secret_id_num_uses,omitzero" widens:"up unset=any"`
	// Lifetime of a new secret ID, or 0 if it never expires.
	SecretIDTTL Duration `json:"secret_id_ttl,omitzero" widens:"up unset=any"`
	// Lifetime of a new token, or 0 for the auth method's default.
	TokenTTL Duration `json:"token_ttl,omitzero" widens:"up unset=other"`
	// Maximum lifetime including renewals, or 0 for the auth method's maximum. Each renewal uses the role's current
	// value. It doesn't limit the total lifetime of a periodic token.
	TokenMaxTTL Duration `json:"token_max_ttl,omitzero" widens:"up unset=any"`
	// Policies of the role's tokens. A login can't grant `root`.
	TokenPolicies StringList `json:"token_policies,omitzero"`
	Policies      StringList `json:"policies,omitzero" api:"compat"` // Older name of `token_policies`.
	// IP addresses and CIDR ranges that may use the tokens. An empty list allows all.
	TokenBoundCIDRs StringList `json:"token_bound_cidrs,omitzero" widens:"add unset=any"`
	// Maximum lifetime that is fixed at login, or 0 for none. It also applies to periodic tokens.
	TokenExplicitMaxTTL Duration `json:"token_explicit_max_ttl,omitzero" widens:"up unset=any"`
	// Don't add the `default` policy to the tokens.
	TokenNoDefaultPolicy Bool `json:"token_no_default_policy,omitzero"`
	// Maximum number of requests per token, or 0 for no limit.
	TokenNumUses Int `json:"token_num_uses,omitzero" widens:"up unset=any"`
	// Lifetime that each renewal grants, or 0 if the tokens aren't periodic. A periodic token stays valid for as long
	// as it is renewed in time.
	TokenPeriod Duration `json:"token_period,omitzero"`
	Period      Duration `json:"period,omitzero" api:"compat"` // Older name of `token_period`.
	// Type of the tokens, such as `service` or `batch`. With `default`, the auth method's `token_type` decides.
	// `default-service` acts as `service`, and `default-batch` is stored as `batch`.
	TokenType String `json:"token_type,omitzero" default:"default" enum:"default service batch default-service default-batch"`
	// Must be false, because secret IDs are always replicated.
	LocalSecretIDs Bool `json:"local_secret_ids,omitzero" api:"compat"`
	// Stored and reported, but has no effect because Signet has no entity aliases.
	AliasMetadata Map `json:"alias_metadata,omitzero" api:"compat"`
}

// AppRoleData is the response data for GET auth/approle/role/:role. Renamed settings appear under both names.
type AppRoleData struct {
	Application        string   `json:"application"`           // Application that owns the role's tokens, if any.
	BindSecretID       bool     `json:"bind_secret_id"`        // Whether a login requires a secret ID.
	SecretIDBoundCIDRs []string `json:"secret_id_bound_cidrs"` // Addresses that may log in. An empty list allows all.
	SecretIDNumUses    int64    `json:"secret_id_num_uses"`    // Maximum number of logins per secret ID, or 0 for no limit.
	SecretIDTTL        int64    `json:"secret_id_ttl"`         // Lifetime of a new secret ID in seconds, or 0 for no expiry.
	LocalSecretIDs     bool     `json:"local_secret_ids"`      // Always false.
	// Lifetime of a new token in seconds, or 0 for the auth method's default.
	TokenTTL int64 `json:"token_ttl"`
	// Maximum lifetime in seconds, including renewals, or 0 for the auth method's maximum.
	TokenMaxTTL     int64    `json:"token_max_ttl"`
	TokenPolicies   []string `json:"token_policies"`    // Policies of the role's tokens.
	Policies        []string `json:"policies"`          // Older name of `token_policies`.
	TokenBoundCIDRs []string `json:"token_bound_cidrs"` // Addresses that may use the tokens. An empty list allows all.
	// Maximum lifetime in seconds that also applies to periodic tokens, or 0 for none.
	TokenExplicitMaxTTL  int64 `json:"token_explicit_max_ttl"`
	TokenNoDefaultPolicy bool  `json:"token_no_default_policy"` // Whether the tokens lack the `default` policy.
	TokenNumUses         int64 `json:"token_num_uses"`          // Maximum number of requests per token, or 0 for no limit.
	// Seconds that each renewal grants, or 0 if the tokens aren't periodic.
	TokenPeriod int64  `json:"token_period"`
	Period      int64  `json:"period"`     // Older name of `token_period`.
	TokenType   string `json:"token_type"` // Type of the tokens, or `default` if the role sets none.
	// Has no effect, and is returned as it was written.
	AliasMetadata map[string]string `json:"alias_metadata,omitempty"`
}

// RoleIDData is the response data for GET auth/approle/role/:role/role-id.
type RoleIDData struct {
	RoleID string `json:"role_id"` // ID that clients log in with. It isn't a secret.
}

// SecretIDRequest is the body of POST auth/approle/role/:role/secret-id and custom-secret-id.
type SecretIDRequest struct {
	// The secret ID of your choice. Only `custom-secret-id` uses this field, and requires it.
	SecretID Secret `json:"secret_id,omitzero"`
	// Names and values that each login copies to its token.
	Metadata KeyValues `json:"metadata,omitzero"`
	// IP addresses and CIDR ranges that may log in with this secret ID. They must be within the role's
	// `secret_id_bound_cidrs`.
	CIDRList StringList `json:"cidr_list,omitzero"`
	// IP addresses and CIDR ranges that may use the tokens. They must be within the role's `token_bound_cidrs`.
	TokenBoundCIDRs StringList `json:"token_bound_cidrs,omitzero"`
	// Lifetime of the secret ID. The role's `secret_id_ttl` is the default and the maximum.
	TTL Duration `json:"ttl,omitzero"`
	// Maximum number of logins. The role's `secret_id_num_uses` is the default and the maximum.
	NumUses Int `json:"num_uses,omitzero"`
}

// SecretIDCreated describes a new secret ID. The secret ID is never shown again.
type SecretIDCreated struct {
	SecretID Secret `json:"secret_id"`          // The secret ID.
	Accessor string `json:"secret_id_accessor"` // Identifies the secret ID for a lookup or for destroying it, but can't log in.
	NumUses  int64  `json:"secret_id_num_uses"` // Maximum number of logins, or 0 for no limit.
	TTL      int64  `json:"secret_id_ttl"`      // Lifetime in seconds, or 0 if it never expires.
}

// SecretIDRef identifies a secret ID, by value for POST secret-id/lookup and secret-id/destroy, or
// by accessor for secret-id-accessor/lookup and secret-id-accessor/destroy.
type SecretIDRef struct {
	SecretID Secret `json:"secret_id,omitzero"`          // The secret ID, for the paths below `secret-id`.
	Accessor string `json:"secret_id_accessor,omitzero"` // Its accessor, for the paths below `secret-id-accessor`.
}

// SecretIDData is the response data for a secret ID lookup, by value or by accessor.
type SecretIDData struct {
	Accessor        string            `json:"secret_id_accessor"` // Identifies the secret ID, but can't log in.
	NumUses         int64             `json:"secret_id_num_uses"` // Number of logins left, or 0 for no limit.
	TTL             int64             `json:"secret_id_ttl"`      // Original lifetime in seconds, or 0 for no expiry.
	CreationTime    time.Time         `json:"creation_time"`      // When the secret ID was created.
	ExpirationTime  time.Time         `json:"expiration_time"`    // When it expires. A date in the year 1 means never.
	LastUpdatedTime time.Time         `json:"last_updated_time"`  // When the number of logins left last changed.
	Metadata        map[string]string `json:"metadata"`           // Names and values that each login copies to its token.
	CIDRList        []string          `json:"cidr_list"`          // Addresses that may log in. The role's list also applies.
	// Addresses that may use the tokens, if they differ from the role's.
	TokenBoundCIDRs []string `json:"token_bound_cidrs"`
}

// LoginRequest is the body of POST auth/approle/login. The response has the new token in `auth`.
type LoginRequest struct {
	RoleID String `json:"role_id,omitzero" api:"required"` // The role's ID.
	// One of the role's secret IDs. It is required unless the role's `bind_secret_id` is false.
	SecretID Secret `json:"secret_id,omitzero"`
}
