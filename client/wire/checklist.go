package wire

// Checklist is the response data for GET sys/checklist. It shows what is left to do before production.
type Checklist struct {
	Complete bool            `json:"complete"` // Whether every item that isn't optional is done.
	Items    []ChecklistItem `json:"items"`    // The items, with the required ones first.
}

// ChecklistItem is one task in a [Checklist].
type ChecklistItem struct {
	// The item's ID: `voters`, `backups`, `audit_retention`, `admin_login`, `root_token`, `auto_unseal`, or
	// `audit_sink`. Later releases may add items.
	ID    string `json:"id"`
	Title string `json:"title"` // The task, in a few words.
	// Either `done`, `todo`, or `unknown` if a node couldn't be checked.
	State    string `json:"state"`
	Optional bool   `json:"optional"` // Whether the checklist can be complete without this item.
	Detail   string `json:"detail"`   // What the server found, in complete sentences.
}

// The values of [ChecklistItem.State].
const (
	ChecklistDone    = "done"
	ChecklistTodo    = "todo"
	ChecklistUnknown = "unknown"
)
