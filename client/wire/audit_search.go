package wire

import "time"

// AuditRecords is the response data for GET sys/audit/search.
type AuditRecords struct {
	Records []AuditRecord `json:"records"` // The matching records. A page may be empty even though `next` is set.
	// The cursor for `follow=true`. It points just after the records that existed when the search started, or just
	// after this page if you are already following.
	Tail string `json:"tail"`
	AuditCoverage
}

// AuditRecord is one record of one node's audit log.
type AuditRecord struct {
	Node string    `json:"node"` // The ID of the node that wrote the record.
	Seq  uint64    `json:"seq"`  // The record's sequence number in that node's log.
	Time time.Time `json:"time"` // When the record was written.
	Line string    `json:"line"` // The exact line from the log, without its newline. It is a JSON object.
	// For a record that contains items of a batch, the line of the batch's request record, which identifies the caller.
	Request string `json:"request,omitzero"`
}

// AuditCoverage describes which logs one page of results covers.
type AuditCoverage struct {
	Next string `json:"next,omitzero"` // The cursor for the next page. It is absent on the last page.
	// Whether this page or an earlier one may be missing records. That is the case if a node didn't respond, a log has
	// a gap, or there are `caveats`. For a count, it also includes `other` and `unpaired` requests.
	Incomplete bool        `json:"incomplete"`
	Nodes      []AuditNode `json:"nodes"` // What was searched on each node.
	// A sentence for each other reason why records may be missing, such as a moved mount or a disaster recovery.
	Caveats []string `json:"caveats,omitzero"`
	// How far the search has come. It is absent on the last page.
	Progress AuditProgress `json:"progress,omitzero"`
}

// AuditNode describes what a search covered on one node.
type AuditNode struct {
	Node     string `json:"node"`     // The ID of the node.
	Answered bool   `json:"answered"` // Whether the node responded.
	// Why the node didn't respond: `sealed`, `silent` (unreachable or too slow), `too_old` (its release lacks the
	// query), `removed`, `replaced` (the cursor refers to another log), `audit_unavailable`, or `failed`.
	Why      string `json:"why,omitzero"`
	FirstSeq uint64 `json:"first_seq,omitzero"` // The sequence number of the node's oldest record. Earlier records were pruned.
	// The last sequence number that the search covers. Later records were written after it started.
	LastSeq uint64     `json:"last_seq,omitzero"`
	Oldest  time.Time  `json:"oldest,omitzero"` // The time of the record at `first_seq`.
	UpTo    time.Time  `json:"up_to,omitzero"`  // The node's time when `last_seq` was its newest record.
	Gaps    []AuditGap `json:"gaps,omitzero"`   // The records that this page may lack. Later pages can repeat a gap.
}

// Values of AuditNode.Why.
const (
	AuditNodeSealed      = "sealed"
	AuditNodeSilent      = "silent"            // down, unreachable or too slow
	AuditNodeTooOld      = "too_old"           // its release does not understand the question
	AuditNodeRemoved     = "removed"           // no longer a member
	AuditNodeReplaced    = "replaced"          // its log is not the one that the cursor refers to
	AuditNodeUnavailable = "audit_unavailable" // it cannot record the question
	AuditNodeFailed      = "failed"            // the server log has the cause
)

// AuditGap is a range of records that couldn't be searched.
type AuditGap struct {
	From uint64 `json:"from"` // The first sequence number in the gap.
	To   uint64 `json:"to"`   // The last sequence number in the gap.
	// Why the records are unreadable: `pruned`, `missing`, `damaged`, or `lost` with the audit directory or the end of
	// the log.
	Cause string `json:"cause"`

	Earliest time.Time `json:"earliest,omitzero"` // The time at which the gap starts. It is absent if it is unknown.
	Latest   time.Time `json:"latest,omitzero"`   // The time at which the gap ends. It is absent if it is unknown.
	// Whether every record in the gap is known to be between `earliest` and `latest`, inclusive. Otherwise, these are
	// the times of the neighboring records.
	Exact bool `json:"exact,omitzero"`
}

// AuditCounts is the response data for GET sys/audit/count. To get the full count, add up all pages.
type AuditCounts struct {
	Total  AuditTally   `json:"total"`          // All matching requests.
	Groups []AuditGroup `json:"groups"`         // The counts by group, sorted by `start` and then with the most requests first.
	Other  AuditTally   `json:"other,omitzero"` // The requests that didn't fit into `groups`.
	// The number of writes whose outcome couldn't be looked up. `total` excludes the writes that never got an outcome.
	Unpaired int64 `json:"unpaired,omitzero"`
	AuditCoverage
}

// AuditTally counts a set of requests.
type AuditTally struct {
	Requests int64     `json:"requests"`       // The number of requests. A write counts once, and so does a batch.
	Items    int64     `json:"items"`          // The number of requests, counting each item of a batch separately.
	First    time.Time `json:"first,omitzero"` // The time of the first request.
	Last     time.Time `json:"last,omitzero"`  // The time of the last request.
}

// AuditGroup counts the requests with one combination of values in one time bucket.
type AuditGroup struct {
	Values []string  `json:"values,omitzero"` // The group's values, in the order of the `by` parameter.
	Start  time.Time `json:"start,omitzero"`  // The start of the time bucket.
	AuditTally
}

// AuditHashRequest is the body of POST sys/audit-hash.
type AuditHashRequest struct {
	Key   string `json:"key" api:"required"` // The name of a transit key or an issuer.
	Mount string `json:"mount,omitzero"`     // The path of the key's mount. You need it if several mounts have a key with that name.
	// An operation, such as `transit/sign`. By default, all operations of the key are covered.
	Operation string `json:"operation,omitzero"`
	Claim     string `json:"claim,omitzero"` // The name of a JWT claim, if `input` is its value.
	// The exact bytes of a message or plaintext, or the text of a signature, HMAC, ciphertext, JWT, or claim.
	Input Bytes `json:"input,omitzero" api:"required"`
}

// AuditHashes is the response data for POST sys/audit-hash.
type AuditHashes struct {
	// The HMACs that can represent the value in the audit log, one for each way in which the operation can use it.
	Hashes []string `json:"hashes"`
	// Whether the hashes miss some records of the value. The response's warnings say which.
	Incomplete bool `json:"incomplete,omitzero"`
}

// AuditInventory is the response data for GET sys/audit/inventory. It lists the keys of all mounts and issuers, and
// the other facts that an audit report needs from the cluster's current state.
type AuditInventory struct {
	Time          time.Time           `json:"time"`           // When the inventory was taken.
	Keys          []AuditKey          `json:"keys"`           // The selected keys. Deleted keys are never included.
	LateRotations []AuditLateRotation `json:"late_rotations"` // The automatic rotations that are overdue.
	RootTokens    []AuditRootToken    `json:"root_tokens"`    // The root tokens that are still valid.
	// The tokens that are searching the audit log on the node that responded, with the most requests first.
	Searches []AuditSearcher `json:"searches"`
	// The private keys that are both a transit key and an issuer's key. Releases before 0.7.0 omit this field.
	SharedKeys []SharedKey `json:"shared_keys"`
	// The credentials that have no end date. It is absent with `keys_only`, and in releases before 0.8.0.
	NeverExpiring *NeverExpiring `json:"never_expiring,omitzero"`
	// A summary of the keys on all pages. It is absent if the request has no parameters.
	Totals AuditKeyTotals `json:"totals,omitzero"`
	// The period and the logs that were counted, if the request has the `usage` parameter.
	Usage AuditUsage `json:"usage,omitzero"`
}

// AuditSearcher is a token that is currently searching, counting, or following the audit log. The requests of a console
// session count toward the token that opened it.
type AuditSearcher struct {
	Accessor    string `json:"accessor"`     // The token's accessor.
	DisplayName string `json:"display_name"` // The token's display name.
	Family      string `json:"family"`       // The application, role, or ancestor token whose limit on concurrent searches applies.
	Places      int    `json:"places"`       // The number of its requests in progress.
}

// AuditKey is a transit key or an issuer's key.
type AuditKey struct {
	// The name of the key. It starts with the mount's path, unless that is `transit/`.
	Name string `json:"name"`
	Kind string `json:"kind"` // Either `transit` or `issuer`.
	// When the key was created. For a key from a key backup, this is the date of its oldest version.
	Created    time.Time `json:"created"`
	Owner      string    `json:"owner,omitzero"`       // The owner of a transit key, if it has one.
	FormerName string    `json:"former_name,omitzero"` // The key's name before its mount last moved.
	// When the key's mount was last moved or undeleted, if the key existed then. Earlier records of the key may have
	// any path.
	Moved time.Time `json:"moved,omitzero"`
	// Whether another key with this name, on any mount, was moved, deleted, or destroyed. That key's records may have
	// the same path as this one's.
	Reused bool `json:"reused,omitzero"`
	// The key's approval rule, if it has one.
	ApprovalRule *ApprovalRule `json:"approval_rule,omitzero"`
	AuditKeyDetails
}

// AuditLateRotation is a key whose automatic rotation is overdue.
type AuditLateRotation struct {
	Name string    `json:"name"` // The name of the key.
	Kind string    `json:"kind"` // The kind of key: `transit`, `issuer`, or `barrier`.
	Step string    `json:"step"` // The overdue step: `rotate`, or `activate` for a pending version.
	Due  time.Time `json:"due"`  // When the step was due.
}

// AuditRootToken is a token with the root policy.
type AuditRootToken struct {
	Accessor    string    `json:"accessor"`         // The token's accessor.
	DisplayName string    `json:"display_name"`     // The token's display name.
	Created     time.Time `json:"created"`          // When the token was created.
	Expires     time.Time `json:"expires,omitzero"` // When the token expires. It is absent if the token doesn't expire.
}
