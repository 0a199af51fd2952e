package wire

// PolicyRequest is the body of PUT sys/policies/acl/:name.
type PolicyRequest struct {
	Policy String `json:"policy,omitzero" api:"required"` // The policy's text, in Vault's HCL syntax.
}

// PolicyData is the response data for GET sys/policies/acl/:name.
type PolicyData struct {
	Name   string `json:"name"`   // Name of the policy.
	Policy string `json:"policy"` // The policy's text.
}

// OlderPolicyRequest is the body of PUT sys/policy/:name, Vault's legacy policy endpoint. One of
// the two fields is required.
type OlderPolicyRequest struct {
	Policy String `json:"policy,omitzero"`             // The policy's text, in Vault's HCL syntax.
	Rules  String `json:"rules,omitzero" api:"compat"` // Older name of `policy`.
}

// OlderPolicyData is the response data for GET sys/policy/:name.
type OlderPolicyData struct {
	Name   string `json:"name"`   // Name of the policy.
	Rules  string `json:"rules"`  // The policy's text.
	Policy string `json:"policy"` // The same text as `rules`.
}

// OlderPolicyNames is the response data for GET sys/policy.
type OlderPolicyNames struct {
	Keys     []string `json:"keys"`     // Names of the policies.
	Policies []string `json:"policies"` // The same names as `keys`.
}

// CapabilitiesRequest is the body of POST sys/capabilities-self, which checks the caller's own token.
type CapabilitiesRequest struct {
	Path  StringList `json:"path,omitzero"`  // API paths to check, without `/v1/`. They are combined with `paths`.
	Paths StringList `json:"paths,omitzero"` // API paths to check, without `/v1/`. This field or `path` is required.
}

// TokenCapabilitiesRequest is the body of POST sys/capabilities.
type TokenCapabilitiesRequest struct {
	Token Secret     `json:"token,omitzero" api:"required"` // The token to check.
	Path  StringList `json:"path,omitzero"`                 // API paths to check, without `/v1/`. They are combined with `paths`.
	Paths StringList `json:"paths,omitzero"`                // API paths to check, without `/v1/`. This field or `path` is required.
}

// AccessorCapabilitiesRequest is the body of POST sys/capabilities-accessor.
type AccessorCapabilitiesRequest struct {
	// Accessor of the token to check.
	Accessor String     `json:"accessor,omitzero" api:"required"`
	Path     StringList `json:"path,omitzero"`  // API paths to check, without `/v1/`. They are combined with `paths`.
	Paths    StringList `json:"paths,omitzero"` // API paths to check, without `/v1/`. This field or `path` is required.
}

// Capabilities is the response data of the capabilities endpoints. It maps each path to a sorted
// list of the token's capabilities there, or to ["deny"] if there are none. If the request named
// exactly one path, that path's list also appears under the key `capabilities`.
type Capabilities map[string][]string

// CapabilitiesMember is the extra key in a single-path [Capabilities] response.
const CapabilitiesMember = "capabilities"
