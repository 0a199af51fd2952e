package wire

// PolicyHoldersData is the response data for GET sys/policies/holders.
type PolicyHoldersData struct {
	Policies   []PolicyHolders `json:"policies"`   // Up to 10,000 policies, in sorted order.
	Incomplete bool            `json:"incomplete"` // Whether there are more policies than the response contains.
}

// PolicyHolders says who has a policy. Each list contains up to 1,000 names if you ask about one policy, and up to
// five otherwise.
type PolicyHolders struct {
	Name   string `json:"name"`   // The name of the policy.
	Exists bool   `json:"exists"` // Whether the policy exists. Tokens and roles keep the name of a deleted policy.
	// The roles that give the policy to new tokens, such as `auth/approle/web`.
	Roles            []string `json:"roles"`
	RoleCount        int      `json:"role_count"`        // The number of such roles.
	Applications     []string `json:"applications"`      // The applications that give the policy to all their roles.
	ApplicationCount int      `json:"application_count"` // The number of such applications.
	// The number of valid service tokens that have the policy, without console sessions and batch tokens.
	Tokens int `json:"tokens"`
}
