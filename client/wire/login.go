package wire

// The types in this file are shared by the auth methods jwt, oidc, kubernetes and cert.

// TokenSettings are the settings of a role that describe the tokens of its logins. Absent fields are left
// unchanged. If a request has a setting under both names, the one that starts with `token_` wins.
type TokenSettings struct {
	// Name of the application that owns the role's tokens. This field is a Signet extension.
	Application String `json:"application,omitzero"`
	// Lifetime of a new token, or 0 for the auth method's default.
	TokenTTL Duration `json:"token_ttl,omitzero" widens:"up unset=other"`
	// Maximum lifetime including renewals, or 0 for the auth method's maximum. Each renewal uses the role's current
	// value. It doesn't limit the total lifetime of a periodic token.
	TokenMaxTTL Duration `json:"token_max_ttl,omitzero" widens:"up unset=any"`
	// Policies of the role's tokens. A login can't grant `root`.
	TokenPolicies StringList `json:"token_policies,omitzero"`
	// IP addresses and CIDR ranges that may log in and use the tokens. An empty list allows all.
	TokenBoundCIDRs StringList `json:"token_bound_cidrs,omitzero" widens:"add unset=any"`
	// Maximum lifetime that is fixed at login, or 0 for none. It also applies to periodic tokens.
	TokenExplicitMaxTTL  Duration `json:"token_explicit_max_ttl,omitzero" widens:"up unset=any"`
	TokenNoDefaultPolicy Bool     `json:"token_no_default_policy,omitzero"` // Don't add the `default` policy to the tokens.
	// Maximum number of requests per token, or 0 for no limit.
	TokenNumUses Int `json:"token_num_uses,omitzero" widens:"up unset=any"`
	// Lifetime that each renewal grants, or 0 if the tokens aren't periodic. A periodic token stays valid for as long
	// as it is renewed in time.
	TokenPeriod Duration `json:"token_period,omitzero"`
	// Type of the tokens, such as `service` or `batch`. With `default`, the auth method's `token_type` decides.
	// `default-service` acts as `service`, and `default-batch` is stored as `batch`.
	TokenType  String     `json:"token_type,omitzero" default:"default" enum:"default service batch default-service default-batch"`
	TTL        Duration   `json:"ttl,omitzero" api:"compat"`         // Older name of `token_ttl`.
	MaxTTL     Duration   `json:"max_ttl,omitzero" api:"compat"`     // Older name of `token_max_ttl`.
	Policies   StringList `json:"policies,omitzero" api:"compat"`    // Older name of `token_policies`.
	BoundCIDRs StringList `json:"bound_cidrs,omitzero" api:"compat"` // Older name of `token_bound_cidrs`.
	NumUses    Int        `json:"num_uses,omitzero" api:"compat"`    // Older name of `token_num_uses`.
	Period     Duration   `json:"period,omitzero" api:"compat"`      // Older name of `token_period`.
	// Stored and reported, but has no effect because Signet has no entity aliases.
	AliasMetadata Map `json:"alias_metadata,omitzero" api:"compat"`
}

// TokenSettingsData is the part of a role's response data that describes its tokens. A setting that is set also
// appears under its older name.
type TokenSettingsData struct {
	Application string `json:"application"` // Application that owns the role's tokens, if any.
	// Whether a restore brought the role back. A closed role denies all logins until you write it again.
	Closed bool `json:"closed,omitzero"`
	// Lifetime of a new token in seconds, or 0 for the auth method's default.
	TokenTTL int64 `json:"token_ttl"`
	// Maximum lifetime in seconds, including renewals, or 0 for the auth method's maximum.
	TokenMaxTTL     int64    `json:"token_max_ttl"`
	TokenPolicies   []string `json:"token_policies"`    // Policies of the role's tokens.
	TokenBoundCIDRs []string `json:"token_bound_cidrs"` // Addresses that may use the tokens. An empty list allows all.
	// Maximum lifetime in seconds that also applies to periodic tokens, or 0 for none.
	TokenExplicitMaxTTL  int64 `json:"token_explicit_max_ttl"`
	TokenNoDefaultPolicy bool  `json:"token_no_default_policy"` // Whether the tokens lack the `default` policy.
	TokenNumUses         int64 `json:"token_num_uses"`          // Maximum number of requests per token, or 0 for no limit.
	// Seconds that each renewal grants, or 0 if the tokens aren't periodic.
	TokenPeriod int64    `json:"token_period"`
	TokenType   string   `json:"token_type"`            // Type of the tokens, or `default` if the role sets none.
	TTL         int64    `json:"ttl,omitzero"`          // Older name of `token_ttl`.
	MaxTTL      int64    `json:"max_ttl,omitzero"`      // Older name of `token_max_ttl`.
	Policies    []string `json:"policies,omitempty"`    // Older name of `token_policies`.
	BoundCIDRs  []string `json:"bound_cidrs,omitempty"` // Older name of `token_bound_cidrs`.
	NumUses     int64    `json:"num_uses,omitzero"`     // Older name of `token_num_uses`.
	Period      int64    `json:"period,omitzero"`       // Older name of `token_period`.
	// Has no effect, and is returned as it was written.
	AliasMetadata map[string]string `json:"alias_metadata,omitempty"`
}

// JWTLoginRequest is the body of POST auth/:mount/login for the methods jwt and kubernetes.
type JWTLoginRequest struct {
	// Name of the role. A `jwt` mount uses its `default_role` if this field is absent.
	Role String `json:"role,omitzero"`
	JWT  Secret `json:"jwt,omitzero" api:"required"` // The JWT or Kubernetes service account token to log in with.
}

// ExplainLoginRequest is the body of POST auth/:mount/explain, a Signet extension. It has the
// credential that the mount's method takes.
type ExplainLoginRequest struct {
	Role String `json:"role,omitzero"` // Name of the role to check, as in a login.
	JWT  Secret `json:"jwt,omitzero"`  // The JWT to check, for the methods `jwt`, `oidc`, and `kubernetes`.
	// The PEM certificate chain to check, for the method `cert`. The client's certificate comes first.
	Certificate String `json:"certificate,omitzero"`
}

// LoginExplanation reports what a login with the given credential would do.
type LoginExplanation struct {
	Accepted bool   `json:"accepted"` // Whether the login would succeed.
	Role     string `json:"role"`     // Name of the role that was checked.
	// The checks, in the order in which a login makes them. A check that depends on a failed one is left out.
	Checks      []LoginCheck      `json:"checks"`
	DisplayName string            `json:"display_name,omitempty"` // The token's display name, if the login would succeed.
	Policies    []string          `json:"policies,omitempty"`     // The token's policies, if the login would succeed.
	Metadata    map[string]string `json:"metadata,omitempty"`     // The token's metadata, if the login would succeed.
}

// LoginCheck is the result of checking one rule. The audit record of a denied login names the first rule that
// failed as its cause.
type LoginCheck struct {
	Rule   string `json:"rule"`             // Name of the setting, such as `bound_audiences`, or of the step, such as `signature`.
	Passed bool   `json:"passed"`           // Whether the credential satisfies the rule.
	Detail string `json:"detail,omitempty"` // What the rule requires, and what the credential contains.
}
