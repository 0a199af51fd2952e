package wire

// TokenRoleRequest is the body of POST auth/token/roles/:name. Absent fields are left unchanged. If a request has
// a setting under both names, the one that starts with `token_` wins.
type TokenRoleRequest struct {
	// Policies that the role grants, even to a caller who lacks them. If this field and `allowed_policies_glob` are
	// empty, the caller can grant only its own policies.
	AllowedPolicies StringList `json:"allowed_policies,omitzero"`
	// Policies that the role never grants.
	DisallowedPolicies StringList `json:"disallowed_policies,omitzero"`
	// Patterns of policies that the role grants, in which `*` matches any text.
	AllowedPoliciesGlob StringList `json:"allowed_policies_glob,omitzero"`
	// Patterns of policies that the role never grants.
	DisallowedPoliciesGlob StringList `json:"disallowed_policies_glob,omitzero"`
	// Create tokens that survive the revocation of their creator's token.
	Orphan Bool `json:"orphan,omitzero" widens:"on"`
	// Allow the tokens to be renewed.
	Renewable Bool `json:"renewable,omitzero" default:"true" widens:"on"`
	// Text to append to the tokens' creation path. You can revoke tokens by that path.
	PathSuffix String `json:"path_suffix,omitzero"`
	// Type of the tokens: `service` or `batch`, or `default-service` or `default-batch` to let the creator choose.
	TokenType String `json:"token_type,omitzero" default:"default-service" enum:"default service batch default-service default-batch"`
	// Lifetime of a token whose creator doesn't request one, or 0 for the default of `auth/token`.
	TokenTTL Duration `json:"token_ttl,omitzero" widens:"up unset=other"`
	// Maximum lifetime including renewals, or 0 for none. It also applies to periodic tokens.
	TokenExplicitMaxTTL Duration `json:"token_explicit_max_ttl,omitzero" widens:"up unset=any"`
	// Older name of `token_explicit_max_ttl`.
	ExplicitMaxTTL Duration `json:"explicit_max_ttl,omitzero" api:"compat"`
	// Lifetime that each renewal grants, or 0 if the tokens aren't periodic. A periodic token stays valid for as long
	// as it is renewed in time.
	TokenPeriod Duration `json:"token_period,omitzero"`
	Period      Duration `json:"period,omitzero" api:"compat"` // Older name of `token_period`.
	// Maximum number of requests per token, or 0 for no limit.
	TokenNumUses Int `json:"token_num_uses,omitzero" widens:"up unset=any"`
	// IP addresses and CIDR ranges that may use the tokens. An empty list allows all.
	TokenBoundCIDRs StringList `json:"token_bound_cidrs,omitzero" widens:"add unset=any"`
	BoundCIDRs      StringList `json:"bound_cidrs,omitzero" api:"compat"` // Older name of `token_bound_cidrs`.
	// Don't add the `default` policy to the tokens.
	TokenNoDefaultPolicy Bool `json:"token_no_default_policy,omitzero"`
	// Must be 0. Use `token_explicit_max_ttl` instead.
	TokenMaxTTL Duration `json:"token_max_ttl,omitzero" api:"compat"`
	// Must be empty. Use `allowed_policies` instead.
	TokenPolicies StringList `json:"token_policies,omitzero" api:"compat"`
	// Must be empty, because Signet has no entities.
	AllowedEntityAliases StringList `json:"allowed_entity_aliases,omitzero" api:"compat"`
	// Stored and reported, but has no effect because Signet has no entity aliases.
	AliasMetadata Map `json:"alias_metadata,omitzero" api:"compat"`
}

// TokenRoleData is the response data for GET auth/token/roles/:name. Renamed settings appear under both names.
type TokenRoleData struct {
	Name                   string   `json:"name"`                     // Name of the role.
	AllowedPolicies        []string `json:"allowed_policies"`         // Policies that the role grants.
	DisallowedPolicies     []string `json:"disallowed_policies"`      // Policies that the role never grants.
	AllowedPoliciesGlob    []string `json:"allowed_policies_glob"`    // Patterns of policies that the role grants.
	DisallowedPoliciesGlob []string `json:"disallowed_policies_glob"` // Patterns of policies that the role never grants.
	AllowedEntityAliases   []string `json:"allowed_entity_aliases"`   // Always empty.
	Orphan                 bool     `json:"orphan"`                   // Whether the tokens have no parent.
	Renewable              bool     `json:"renewable"`                // Whether the tokens can be renewed.
	PathSuffix             string   `json:"path_suffix"`              // Text that is appended to the tokens' creation path.
	// Type of the tokens, or `default-service` if the role sets none.
	TokenType string `json:"token_type"`
	// Lifetime of a new token in seconds, or 0 for the auth method's default.
	TokenTTL int64 `json:"token_ttl"`
	// Maximum lifetime in seconds that also applies to periodic tokens, or 0 for none.
	TokenExplicitMaxTTL int64 `json:"token_explicit_max_ttl"`
	ExplicitMaxTTL      int64 `json:"explicit_max_ttl"` // Older name of `token_explicit_max_ttl`.
	// Seconds that each renewal grants, or 0 if the tokens aren't periodic.
	TokenPeriod  int64 `json:"token_period"`
	Period       int64 `json:"period"`         // Older name of `token_period`.
	TokenNumUses int64 `json:"token_num_uses"` // Maximum number of requests per token, or 0 for no limit.
	// Addresses that may use the tokens. An empty list allows all.
	TokenBoundCIDRs      []string `json:"token_bound_cidrs,omitempty"`
	BoundCIDRs           []string `json:"bound_cidrs,omitempty"`   // Older name of `token_bound_cidrs`.
	TokenNoDefaultPolicy bool     `json:"token_no_default_policy"` // Whether the tokens lack the `default` policy.
	// Has no effect, and is returned as it was written.
	AliasMetadata map[string]string `json:"alias_metadata,omitempty"`
}
