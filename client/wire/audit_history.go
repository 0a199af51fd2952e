package wire

import (
	"strings"
	"time"
)

// Entries of an audit record's fields.
const (
	// AuditCallerRole is the role from which the caller's token descends, as MOUNT/NAME. A role of auth/approle has
	// only its name.
	AuditCallerRole = "caller_role"

	// AuditSettings is a JSON object with the settings of an object after a change. It is absent after a deletion.
	AuditSettings = "settings"
	// AuditPrevious is a JSON object with the earlier values of the settings that changed. It is absent if the object
	// is new.
	AuditPrevious = "settings_previous"
	// AuditIncomplete is the number of settings that didn't fit into the record.
	AuditIncomplete = "settings_incomplete"
	// AuditUnchanged is "true" if a write was committed although there was nothing to change.
	AuditUnchanged = "unchanged"
)

// AuditCaller returns the most useful name for the caller of a request. who is the record's application or display
// name, and role is its [AuditCallerRole]. The role replaces a name that only says which auth method was used.
func AuditCaller(who, role string) string {
	if role == "" {
		return who
	}

	mount := role[:max(strings.LastIndexByte(role, '/'), 0)]
	switch who {
	case "", "approle", "token", strings.ReplaceAll(mount, "/", "-"):
		return "role " + role
	}
	return who
}

// AuditProgress says how far an unfinished search has come.
type AuditProgress struct {
	// What the search is looking for: `records`, or before that a token's `descendants`, one generation at a time.
	Step  string `json:"step"`
	Done  uint64 `json:"done"`  // The number of records that this step has covered, on all nodes.
	Total uint64 `json:"total"` // The number of records in those nodes' logs.
}

// Values of AuditProgress.Step.
const (
	AuditStepRecords     = "records"
	AuditStepDescendants = "descendants"
)

// AuditHistory is the response data for GET sys/audit/history.
type AuditHistory struct {
	Changes []AuditChange `json:"changes"` // The changes, newest first. A page may be empty even though `next` is set.
	AuditCoverage
}

// AuditChange is one event in the history of an object.
type AuditChange struct {
	Time      time.Time `json:"time"`                // When the change was made.
	Node      string    `json:"node"`                // The ID of the node that recorded it.
	Seq       uint64    `json:"seq"`                 // The record's sequence number in that node's log.
	RequestID string    `json:"request_id,omitzero"` // The ID of the request.
	Operation string    `json:"operation"`           // The record's operation.
	Caller    string    `json:"caller,omitzero"`     // The person, application, role, or token that made the change.
	Accessor  string    `json:"accessor,omitzero"`   // The accessor of the caller's token.
	Address   string    `json:"address,omitzero"`    // The caller's IP address.

	// The kind of object, such as `policy`. It is absent if `action` is `related`. The history of all changes also has
	// the kinds `key`, `issuer`, `mount`, and `rate-limit`.
	Kind string `json:"kind,omitzero"`
	// The object's name at that time, with its mount or issuer. It is absent if `action` is `related`.
	Name string `json:"name,omitzero"`
	// What happened: `created`, `updated`, `deleted`, or `written` if the record doesn't say whether the object was
	// new, as for a restore that changed it. The action `related` is an event that can affect the object, such as the
	// move of its mount, or a change to the cluster.
	Action string `json:"action"`
	// The event in words, such as `updated policy ci`.
	Summary string `json:"summary"`
	// Whether the log doesn't show if the change took effect, as after a timeout or a crash.
	Uncertain bool `json:"uncertain,omitzero"`
	// Whether the record lacks some or all of the settings.
	Incomplete bool `json:"incomplete,omitzero"`
	// Sentences that explain what the record doesn't show.
	Notes []string `json:"notes,omitzero"`

	// The object's settings after the change, as text. For a policy, these are its paths and their capabilities.
	// Settings that aren't set are left out.
	Settings    map[string]string `json:"settings,omitzero"`
	Differences []AuditDifference `json:"differences"` // The settings that changed, sorted by name.
}

// Values of AuditChange.Action.
const (
	AuditCreated = "created"
	AuditUpdated = "updated"
	AuditDeleted = "deleted"
	AuditWritten = "written"
	AuditRelated = "related"
)

// AuditDifference is the change of one setting. For keys, issuers, transit mounts, rate limits, and the cluster, the
// log has only new values, so `before` is always absent.
type AuditDifference struct {
	Setting string `json:"setting"`         // The name of the setting, or a path in a policy.
	Before  string `json:"before,omitzero"` // The earlier value. It is absent if the setting wasn't set.
	After   string `json:"after,omitzero"`  // The new value. It is absent if the setting is no longer set.
}
