package wire

import "time"

// NeverExpiring lists the credentials that have no end date. It contains none of their values.
type NeverExpiring struct {
	// Up to 2,000 credentials of each kind, sorted by kind, and then with the oldest first.
	Credentials []LastingCredential `json:"credentials"`
	// The number of further credentials that aren't listed, by kind.
	Omitted map[string]int `json:"omitted,omitempty"`
}

// Values of [LastingCredential.Kind].
const (
	LastingToken         = "token"
	LastingPeriodicToken = "periodic_token"
	LastingSecretID      = "secret_id"
	LastingRoleID        = "role_id"
	LastingJoinToken     = "join_token"
)

// LastingCredential is a credential that can stay valid until someone revokes it.
type LastingCredential struct {
	// A `token` has no TTL. A `periodic_token` lasts as long as it and its ancestors are renewed. A `role_id` is listed
	// if its AppRole needs no secret ID.
	Kind string `json:"kind" enum:"token periodic_token secret_id role_id join_token"`
	// A token's display name, the path and name of an AppRole, or the nodes that a join token admits.
	Name string `json:"name"`
	// The accessor of a token or a secret ID, or the ID of a join token.
	Accessor    string    `json:"accessor,omitzero"`
	Application string    `json:"application,omitzero"` // The application that the credential belongs to.
	Policies    []string  `json:"policies,omitempty"`   // The policies of the token, or of a login with the credential.
	Created     time.Time `json:"created,omitzero"`     // When the credential was created. It is absent for a role ID.
	UsesLeft    int64     `json:"uses_left,omitzero"`   // The remaining uses. It is absent if they are unlimited.
}
