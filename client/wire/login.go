package wire

// The types in this file are shared by the auth methods jwt, oidc, kubernetes and cert.

// TokenSettings are the fields of a role's request that describe the tokens of its logins. Absent
// fields are left unchanged. If a request has a setting under both names, the one with token_ wins.
type TokenSettings struct {
	// Application is the application that owns the role's tokens. It is a Signet extension.
	Application String `json:"application,omitzero"`

	TokenTTL             Duration   `json:"token_ttl,omitzero"`
	TokenMaxTTL          Duration   `json:"token_max_ttl,omitzero"`
	TokenPolicies        StringList `json:"token_policies,omitzero"`
	TokenBoundCIDRs      StringList `json:"token_bound_cidrs,omitzero"` // addresses that may log in and use the tokens
	TokenExplicitMaxTTL  Duration   `json:"token_explicit_max_ttl,omitzero"`
	TokenNoDefaultPolicy Bool       `json:"token_no_default_policy,omitzero"`
	TokenNumUses         Int        `json:"token_num_uses,omitzero"`
	TokenPeriod          Duration   `json:"token_period,omitzero"`
	TokenType            String     `json:"token_type,omitzero"` // "batch" for batch tokens; "default" or "service" for service tokens

	// Vault's older names.
	TTL        Duration   `json:"ttl,omitzero"`
	MaxTTL     Duration   `json:"max_ttl,omitzero"`
	Policies   StringList `json:"policies,omitzero"`
	BoundCIDRs StringList `json:"bound_cidrs,omitzero"`
	NumUses    Int        `json:"num_uses,omitzero"`
	Period     Duration   `json:"period,omitzero"`
}

// TokenSettingsData is the part of a role's response data that [TokenSettings] set. Lifetimes are in
// seconds, with 0 for unset. Vault's older names repeat the settings that are set.
type TokenSettingsData struct {
	Application string `json:"application"`
	// Closed is true for a role that a restore brought back. It refuses logins until it is written again.
	Closed bool `json:"closed,omitzero"`

	TokenTTL             int64    `json:"token_ttl"`
	TokenMaxTTL          int64    `json:"token_max_ttl"`
	TokenPolicies        []string `json:"token_policies"`
	TokenBoundCIDRs      []string `json:"token_bound_cidrs"`
	TokenExplicitMaxTTL  int64    `json:"token_explicit_max_ttl"`
	TokenNoDefaultPolicy bool     `json:"token_no_default_policy"`
	TokenNumUses         int64    `json:"token_num_uses"`
	TokenPeriod          int64    `json:"token_period"`
	TokenType            string   `json:"token_type"` // "default" if unset

	TTL        int64    `json:"ttl,omitzero"`
	MaxTTL     int64    `json:"max_ttl,omitzero"`
	Policies   []string `json:"policies,omitempty"`
	BoundCIDRs []string `json:"bound_cidrs,omitempty"`
	NumUses    int64    `json:"num_uses,omitzero"`
	Period     int64    `json:"period,omitzero"`
}

// JWTLoginRequest is the body of POST auth/:mount/login for the methods jwt and kubernetes.
type JWTLoginRequest struct {
	Role String `json:"role,omitzero"` // for jwt, the mount's default_role if absent
	JWT  Secret `json:"jwt,omitzero"`
}

// ExplainLoginRequest is the body of POST auth/:mount/explain, a Signet extension. It has the
// credential that the mount's method takes.
type ExplainLoginRequest struct {
	Role        String `json:"role,omitzero"`
	JWT         Secret `json:"jwt,omitzero"`
	Certificate String `json:"certificate,omitzero"` // PEM, the client's certificate first
}

// LoginExplanation is the response data for an [ExplainLoginRequest].
type LoginExplanation struct {
	Accepted bool         `json:"accepted"`
	Role     string       `json:"role"`
	Checks   []LoginCheck `json:"checks"` // in the order of a login; a check that depends on a failed one is absent

	// What the token would have, if the login is accepted.
	DisplayName string            `json:"display_name,omitempty"`
	Policies    []string          `json:"policies,omitempty"`
	Metadata    map[string]string `json:"metadata,omitempty"`
}

// LoginCheck is the result of one rule. The first that fails is the cause in a refused login's audit record.
type LoginCheck struct {
	Rule   string `json:"rule"` // the setting, such as "bound_audiences", or a word such as "signature"
	Passed bool   `json:"passed"`
	Detail string `json:"detail,omitempty"` // what the rule wants, and what the credential has
}
