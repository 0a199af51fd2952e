package wire

// PolicyCheckRequest is the body of POST sys/policies/check. At most one of Token, Accessor,
// Policies and Policy selects the policies to check; the default is the caller's token. Unknown
// fields are rejected.
type PolicyCheckRequest struct {
	Path         string     `json:"path,omitzero"` // without /v1/; omit it to check only the syntax of policy
	Capability   StringList `json:"capability,omitzero"`
	Capabilities StringList `json:"capabilities,omitzero"` // combined with capability; if both are empty, checks for any access
	Token        Secret     `json:"token,omitzero"`
	Accessor     String     `json:"accessor,omitzero"`
	Policies     StringList `json:"policies,omitzero"` // policy names; default is included only if listed
	Policy       String     `json:"policy,omitzero"`   // policy text, which does not have to be stored
}

// PolicyCheckData is the response data for a [PolicyCheckRequest] with a path.
type PolicyCheckData struct {
	Allowed      bool          `json:"allowed"` // whether access is allowed; if needed is empty, any capability counts
	Path         string        `json:"path"`
	Needed       []string      `json:"needed"`
	Capabilities []string      `json:"capabilities"` // granted by the deciding rule; ["deny"] for none, ["root"] for root
	Rule         *PolicyRule   `json:"rule"`         // the deciding rule; null if no rule matches
	Reason       string        `json:"reason"`       // human-readable explanation
	Others       []PolicyOther `json:"others"`       // matching rules with lower priority, highest first, at most 32
	More         int           `json:"more"`         // number of further matching rules omitted
	Hints        []string      `json:"hints"`        // human-readable suggestions
}

// PolicyRule is a rule in [PolicyCheckData].
type PolicyRule struct {
	Policy       string   `json:"policy"` // policy name; comma-separated if several policies have this path
	Path         string   `json:"path"`   // as written in the policy; empty for root
	Capabilities []string `json:"capabilities"`
}

// PolicyOther is a rule that matches but is overridden by the deciding rule.
type PolicyOther struct {
	PolicyRule
	Why string `json:"why"`
}

// PolicyTextData is the response data for a [PolicyCheckRequest] without a path, if the policy
// parses. Otherwise the request fails with [BadPolicy] and the position of the error.
type PolicyTextData struct {
	Valid bool `json:"valid"`
	Rules int  `json:"rules"` // number of rules, one per path
}
