package wire

import "time"

// AuditRecords is the response data for GET sys/audit/search.
type AuditRecords struct {
	Records []AuditRecord `json:"records"` // may be empty although Next is set
	// Tail is the cursor for follow=true. It points behind the records that existed when the
	// search began. When following, it points behind this page.
	Tail string `json:"tail"`
	AuditCoverage
}

// AuditRecord is one record of one node's audit log.
type AuditRecord struct {
	Node string    `json:"node"`
	Seq  uint64    `json:"seq"`
	Time time.Time `json:"time"`
	Line string    `json:"line"` // the log's own bytes, without the newline: a JSON object
	// Request is set for a chunk: the line of its batch's request record, which names the caller.
	Request string `json:"request,omitzero"`
}

// AuditCoverage describes the logs behind one page of an answer.
type AuditCoverage struct {
	Next string `json:"next,omitzero"` // cursor of the next page; empty on the last one
	// Incomplete is true if this page or an earlier one lacks a node, passed a gap, or has Caveats,
	// or Other or Unpaired requests.
	Incomplete bool        `json:"incomplete"`
	Nodes      []AuditNode `json:"nodes"`
	// Caveats has a sentence for each other reason for which the answer may lack records, such as a
	// move of the mount or a rebuild of the cluster.
	Caveats []string `json:"caveats,omitzero"`
}

// AuditNode is one node's part in an answer.
type AuditNode struct {
	Node     string     `json:"node"`
	Answered bool       `json:"answered"`
	Why      string     `json:"why,omitzero"`       // one of the AuditNode constants, if the node did not answer
	FirstSeq uint64     `json:"first_seq,omitzero"` // earlier records were pruned
	LastSeq  uint64     `json:"last_seq,omitzero"`  // later records are newer than the search
	Oldest   time.Time  `json:"oldest,omitzero"`    // time of FirstSeq
	UpTo     time.Time  `json:"up_to,omitzero"`     // the node's time when LastSeq was its newest record
	Gaps     []AuditGap `json:"gaps,omitzero"`      // unreadable records that this page passed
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

// AuditGap is an inclusive range of seqs that could not be searched.
type AuditGap struct {
	From  uint64 `json:"from"`
	To    uint64 `json:"to"`
	Cause string `json:"cause"` // "pruned", "missing" or "damaged"

	// If Exact is set, the time of every record in the gap is between Earliest and Latest, inclusive.
	// Otherwise they are the times of the adjoining records, or zero if those are unknown.
	Earliest time.Time `json:"earliest,omitzero"`
	Latest   time.Time `json:"latest,omitzero"`
	Exact    bool      `json:"exact,omitzero"`
}

// AuditCounts is the response data for GET sys/audit/count. The pages of one count add up.
type AuditCounts struct {
	Total  AuditTally   `json:"total"`
	Groups []AuditGroup `json:"groups"`         // by Start, then most requests first
	Other  AuditTally   `json:"other,omitzero"` // requests that found no room in Groups
	// Unpaired is the number of writes whose outcome could not be looked up. Total lacks those that
	// never got one.
	Unpaired int64 `json:"unpaired,omitzero"`
	AuditCoverage
}

// AuditTally is the size of a set of requests.
type AuditTally struct {
	Requests int64     `json:"requests"` // a write counts once, and so does a batch
	Items    int64     `json:"items"`    // like Requests, but a batch counts as its items
	First    time.Time `json:"first,omitzero"`
	Last     time.Time `json:"last,omitzero"`
}

// AuditGroup is the tally of one combination of values in one time bucket.
type AuditGroup struct {
	Values []string  `json:"values,omitzero"` // in the order of the parameter "by"
	Start  time.Time `json:"start,omitzero"`  // start of the time bucket
	AuditTally
}

// AuditHashRequest is the body of POST sys/audit-hash.
type AuditHashRequest struct {
	Key       string `json:"key"`                // name of a transit key or an issuer
	Mount     string `json:"mount,omitzero"`     // path of the key's mount; needed if several have a key of that name
	Operation string `json:"operation,omitzero"` // such as "transit/sign"; empty for all operations of the key
	Claim     string `json:"claim,omitzero"`     // name of a JWT claim, if Input is its value
	// Input is the exact bytes of a message or plaintext, or the text of a signature, HMAC,
	// ciphertext, JWT or claim.
	Input Bytes `json:"input,omitzero"`
}

// AuditHashes is the response data for POST sys/audit-hash.
type AuditHashes struct {
	Hashes []string `json:"hashes"` // one for each role that the value can have in the operation
	// Incomplete is true if the hashes miss some records of the value. The response's warnings say which.
	Incomplete bool `json:"incomplete,omitzero"`
}

// AuditInventory is the response data for GET sys/audit/inventory. It has the facts of an audit
// report that are in no log.
type AuditInventory struct {
	Time          time.Time           `json:"time"`
	Keys          []AuditKey          `json:"keys"` // without deleted ones
	LateRotations []AuditLateRotation `json:"late_rotations"`
	RootTokens    []AuditRootToken    `json:"root_tokens"` // valid ones
	Searches      []AuditSearcher     `json:"searches"`    // on the node that answered, most places first
}

// AuditSearcher is a token with searches, counts or followers in progress. Those of a console
// session belong to the token that opened it.
type AuditSearcher struct {
	Accessor    string `json:"accessor"`
	DisplayName string `json:"display_name"`
	Family      string `json:"family"` // the application, role or ancestor token whose share it uses
	Places      int    `json:"places"`
}

// AuditKey is a transit key or an issuer's key.
type AuditKey struct {
	Name    string    `json:"name"` // begins with the mount's path, unless that is transit/
	Kind    string    `json:"kind"` // "transit" or "issuer"
	Created time.Time `json:"created"`
	Owner   string    `json:"owner,omitzero"` // of a transit key, if it has one
	// FormerName is the name before the key's mount last moved, if it did.
	FormerName string `json:"former_name,omitzero"`
	// Moved is when the key's mount was last moved or undeleted, if the key existed then. Earlier
	// records of the key may have any path.
	Moved time.Time `json:"moved,omitzero"`
	// Reused is true if another key of this name, on any mount, was moved, deleted or destroyed. Its
	// records may have the same path as this key's.
	Reused bool `json:"reused,omitzero"`
}

// AuditLateRotation is a key whose own schedule was not kept.
type AuditLateRotation struct {
	Name string    `json:"name"`
	Kind string    `json:"kind"` // "transit", "issuer" or "barrier"
	Step string    `json:"step"` // "rotate", or "activate" for a pending version
	Due  time.Time `json:"due"`
}

// AuditRootToken is a token with the root policy.
type AuditRootToken struct {
	Accessor    string    `json:"accessor"`
	DisplayName string    `json:"display_name"`
	Created     time.Time `json:"created"`
	Expires     time.Time `json:"expires,omitzero"`
}
