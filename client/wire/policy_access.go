package wire

// AccessRequest is the body of POST sys/policies/access. Set either `key` or `issuer`.
type AccessRequest struct {
	Key    string `json:"key,omitzero"`    // The name of a transit key. It may start with the path of its mount.
	Mount  string `json:"mount,omitzero"`  // The path of the key's mount. The default is `transit`.
	Issuer string `json:"issuer,omitzero"` // The name of an issuer.
	// One of the issuer's profiles. By default, access to any of them counts.
	Profile string `json:"profile,omitzero"`
}

// AccessData lists who can use a key, an issuer, or a profile. Each list has at most 1,000 entries.
type AccessData struct {
	// The operations that were checked, such as `sign`, `read`, and `manage`. They depend on the type of the key.
	Operations   []string      `json:"operations"`
	Policies     []AccessEntry `json:"policies"`     // The policies that allow an operation on their own, except for `root`.
	Roles        []AccessEntry `json:"roles"`        // The login roles and token roles whose tokens have access.
	Applications []AccessEntry `json:"applications"` // The applications, each with the access of all its roles.
	// The OAuth clients that can get tokens with the profile. Their only operation is `token`.
	Clients    []AccessEntry `json:"clients"`
	Tokens     AccessTokens  `json:"tokens"`           // The number of service tokens that have access now.
	Incomplete bool          `json:"incomplete"`       // Whether the result is known to leave something out.
	Caveats    []string      `json:"caveats,omitzero"` // A sentence for each reason why the result is incomplete.
	// The policies and roles that can get more access with another credential, such as a new token or secret ID.
	Indirect []IndirectAccess `json:"indirect,omitempty"`
	// The key's approval rule, if it has one. Every caller with `sign` then needs an approved request too.
	ApprovalRule *ApprovalRule `json:"approval_rule,omitzero"`
}

// IndirectAccess is a policy or role whose tokens can get a credential with more access than their own.
type IndirectAccess struct {
	Kind string `json:"kind" enum:"policy role"` // Whether this is a policy or a role.
	AccessEntry
	Via []string `json:"via"` // Up to ten paths at which it can take the first step toward such a credential.
}

// AccessEntry is a policy, role, application, or OAuth client that has access.
type AccessEntry struct {
	Name        string   `json:"name"`                 // The name of the policy, role, application, or client.
	Mount       string   `json:"mount,omitzero"`       // The path of a role's auth method, such as `auth/approle`.
	Type        string   `json:"type,omitzero"`        // The type of a role's auth method, or `token` for a token role.
	Application string   `json:"application,omitzero"` // The application that a role belongs to.
	Policies    []string `json:"policies,omitempty"`   // The policies whose rules give a role or an application its access.
	Operations  []string `json:"operations"`           // The operations that are allowed.
	// Whether the access is suspended, because the application is blocked or a restore closed the role.
	Blocked bool `json:"blocked,omitzero"`
}

// AccessTokens counts valid service tokens. It doesn't include console sessions or batch tokens.
type AccessTokens struct {
	Total       int            `json:"total"`        // The number of tokens with any access, including root tokens.
	Root        int            `json:"root"`         // The number of root tokens.
	ByOperation map[string]int `json:"by_operation"` // The number of tokens that are allowed each operation.
	// The number of tokens that can get more access with another credential.
	Indirect int `json:"indirect,omitzero"`
	// The entries of `caveats` that affect only these counts, and not the lists.
	Caveats []string `json:"caveats,omitzero"`
}
