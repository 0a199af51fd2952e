package wire

// PolicyRequest is the body of PUT sys/policies/acl/:name. Policy is required.
type PolicyRequest struct {
	Policy String `json:"policy,omitzero"` // policy text in Vault's HCL syntax
}

// PolicyData is the response data for GET sys/policies/acl/:name. LIST returns [Keys].
type PolicyData struct {
	Name   string `json:"name"`
	Policy string `json:"policy"`
}

// OlderPolicyRequest is the body of PUT sys/policy/:name, Vault's legacy policy endpoint. One of
// the two fields is required.
type OlderPolicyRequest struct {
	Policy String `json:"policy,omitzero"` // policy text in Vault's HCL syntax
	Rules  String `json:"rules,omitzero"`  // old name for policy
}

// OlderPolicyData is the response data for GET sys/policy/:name.
type OlderPolicyData struct {
	Name   string `json:"name"`
	Rules  string `json:"rules"`
	Policy string `json:"policy"` // copy of the rules field
}

// OlderPolicyNames is the response data for GET sys/policy.
type OlderPolicyNames struct {
	Keys     []string `json:"keys"`
	Policies []string `json:"policies"` // copy of the keys field
}

// CapabilitiesRequest is the body of POST sys/capabilities-self, which checks the caller's own
// token. At least one field is required; the two lists are combined.
type CapabilitiesRequest struct {
	Path  StringList `json:"path,omitzero"`
	Paths StringList `json:"paths,omitzero"`
}

// TokenCapabilitiesRequest is the body of POST sys/capabilities. The token is required.
type TokenCapabilitiesRequest struct {
	Token Secret     `json:"token,omitzero"`
	Path  StringList `json:"path,omitzero"`
	Paths StringList `json:"paths,omitzero"`
}

// AccessorCapabilitiesRequest is the body of POST sys/capabilities-accessor. The accessor is
// required.
type AccessorCapabilitiesRequest struct {
	Accessor String     `json:"accessor,omitzero"`
	Path     StringList `json:"path,omitzero"`
	Paths    StringList `json:"paths,omitzero"`
}

// Capabilities is the response data of the capabilities endpoints. It maps each path to a sorted
// list of the token's capabilities there, or to ["deny"] if there are none. If the request named
// exactly one path, that path's list also appears under the key [CapabilitiesMember].
type Capabilities map[string][]string

// CapabilitiesMember is the extra key in a single-path [Capabilities] response.
const CapabilitiesMember = "capabilities"
