package wire

import "time"

// ApplicationRequest is the body of POST identity/applications/:name. Absent fields are left
// unchanged.
type ApplicationRequest struct {
	Owner       String     `json:"owner,omitzero"`
	Description String     `json:"description,omitzero"`
	Policies    StringList `json:"policies,omitzero"` // policies that the application's tokens get in addition to their role's policies
	Metadata    Map        `json:"metadata,omitzero"` // new metadata, which replaces all existing metadata
}

// BlockRequest is the body of POST identity/applications/:name/block.
type BlockRequest struct {
	Reason string `json:"reason,omitzero"` // explanation shown to the blocked application's callers; required
}

// The states of an application.
const (
	ApplicationStateRegistered = "registered" // the application exists but has never logged in
	ApplicationStateActive     = "active"
	ApplicationStateBlocked    = "blocked"
)

// ApplicationData is the response data for GET identity/applications/:name. LIST returns [Keys].
type ApplicationData struct {
	Name        string            `json:"name"`
	State       string            `json:"state"`
	Owner       string            `json:"owner"`
	Description string            `json:"description"`
	Policies    []string          `json:"policies"`
	Metadata    map[string]string `json:"metadata"`
	Roles       []string          `json:"roles"` // AppRole roles that refer to this application
	Created     time.Time         `json:"creation_time"`
	Updated     time.Time         `json:"last_updated_time"`
	Activated   *time.Time        `json:"activation_time"` // time of the first login; null if there was none
	Blocked     *time.Time        `json:"block_time"`      // when the application was blocked; null if it is not blocked
	Reason      string            `json:"block_reason"`
}
