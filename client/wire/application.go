package wire

import "time"

// ApplicationRequest is the body of POST identity/applications/:name. Absent fields are left unchanged.
type ApplicationRequest struct {
	// Name of the person or team that is responsible for the application.
	Owner String `json:"owner,omitzero"`
	// Free-form text that describes the application.
	Description String `json:"description,omitzero" widens:"never"`
	// Policies that the application's tokens get in addition to those of their role.
	Policies StringList `json:"policies,omitzero"`
	// Names and values that profiles can copy into claims. They replace all existing metadata.
	Metadata Map `json:"metadata,omitzero" api:"hmac"`
}

// BlockRequest is the body of POST identity/applications/:name/block.
type BlockRequest struct {
	// Explanation that the blocked application's callers receive, at most 256 bytes.
	Reason string `json:"reason,omitzero" api:"required"`
}

// The states of an application.
const (
	ApplicationStateRegistered = "registered" // the application exists but has never logged in
	ApplicationStateActive     = "active"
	ApplicationStateBlocked    = "blocked"
)

// ApplicationData is the response data for GET identity/applications/:name.
type ApplicationData struct {
	Name string `json:"name"` // Name of the application.
	// An application is `registered` until its first login, and `active` after it unless it is blocked.
	State       string            `json:"state" enum:"registered active blocked"`
	Owner       string            `json:"owner"`             // Person or team that is responsible for the application.
	Description string            `json:"description"`       // Free-form text that describes the application.
	Policies    []string          `json:"policies"`          // Policies that its tokens get in addition to their role's.
	Metadata    map[string]string `json:"metadata"`          // Names and values that profiles can copy into claims.
	Roles       []string          `json:"roles"`             // Login roles that refer to the application.
	Created     time.Time         `json:"creation_time"`     // When the application was registered.
	Updated     time.Time         `json:"last_updated_time"` // When the application was last changed.
	Activated   *time.Time        `json:"activation_time"`   // Time of the first login, or null if there was none.
	Blocked     *time.Time        `json:"block_time"`        // When it was blocked, or null if it isn't blocked.
	Reason      string            `json:"block_reason"`      // Why it was blocked, or empty if it isn't blocked.
}
