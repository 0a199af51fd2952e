package wire

import "time"

// JWTStatusRequest is the body of POST jwt/status/:issuer. Set either Token or JTI.
type JWTStatusRequest struct {
	Token Secret `json:"token,omitzero"` // signed, or signed and encrypted
	JTI   string `json:"jti,omitzero"`
	ID    string `json:"id,omitzero"` // of the search to go on with; empty to start one
}

// JWTStatus is the response data for POST jwt/status/:issuer. Until Done is set, send the same request
// again with the ID, within a minute.
type JWTStatus struct {
	ID       string             `json:"id"`
	Done     bool               `json:"done"`
	Progress *JWTStatusProgress `json:"progress,omitzero"` // only until Done

	State  string    `json:"state"`           // a JWTState constant
	Reason JWTReason `json:"reason,omitzero"` // why the state is JWTStateInvalid

	// These come from the token, and only if its signature is valid. JTI may also be the request's, or
	// that in the record of the issuance.
	JTI        string    `json:"jti,omitzero"`
	KID        string    `json:"kid,omitzero"`
	KeyVersion uint32    `json:"key_version,omitzero"`
	IssuedAt   time.Time `json:"issued_at,omitzero"`
	ExpiresAt  time.Time `json:"expires_at,omitzero"`

	// The rest is set once Done is.
	Origin  string     `json:"origin,omitzero"`  // a JWTOrigin constant
	Doubts  []JWTDoubt `json:"doubts,omitzero"`  // why the origin is unknown; with another origin, what limits the answer
	Events  []JWTEvent `json:"events,omitzero"`  // oldest first
	Omitted int        `json:"omitted,omitzero"` // events left out: each node gives the newest 25 of each kind
}

// JWTStatusProgress counts the records of all nodes in the current pass over the logs.
type JWTStatusProgress struct {
	Pass string `json:"pass"` // "searching" by the index, or "verifying" every line
	Read uint64 `json:"read"`
	Of   uint64 `json:"of"`
}

// States of a token. They say what jwt/verify would, and nothing about its origin.
const (
	JWTStateActive  = "active"
	JWTStateExpired = "expired"
	JWTStateRevoked = "revoked"
	JWTStateUsed    = "used" // by a verification with single_use
	JWTStateInvalid = "invalid"
	JWTStateUnknown = "unknown" // only the jti is known, and it is not listed as revoked or used
)

// Origins of a token.
const (
	JWTOriginIssued      = "issued"       // a record that matches its node's tree says so
	JWTOriginNeverIssued = "never_issued" // the signature is valid, and no node made it: the key has leaked
	JWTOriginUnknown     = "unknown"
)

// JWTDoubt is something that the audit logs cannot show about a token.
type JWTDoubt struct {
	Kind    string     `json:"kind"` // a JWTDoubt constant
	Node    string     `json:"node,omitzero"`
	Seqs    *AuditSeqs `json:"seqs,omitzero"`
	Message string     `json:"message"` // for people, with node and seqs; its wording may change
}

// Kinds of a JWTDoubt.
const (
	JWTDoubtBareJTI      = "bare_jti"     // only the token itself can be shown not to have been issued
	JWTDoubtSignature    = "signature"    // it is wrong, or cannot be checked
	JWTDoubtImportedKey  = "imported_key" // whoever had the key before can sign too
	JWTDoubtLevel        = "level"        // the cluster is below feature level 8
	JWTDoubtNoAnswer     = "no_answer"    // a member is down, sealed, too old, or has failed
	JWTDoubtFormerNode   = "former_node"  // a node was removed or replaced since, or given up in a recovery
	JWTDoubtRebuild      = "rebuild"      // the key is older than a rebuild from a backup
	JWTDoubtPruned       = "pruned"       // records of that time are gone
	JWTDoubtUncovered    = "uncovered"    // records of that time are in no tree, or were never written
	JWTDoubtContradicted = "contradicted" // records are missing, or do not match the tree
	JWTDoubtUncleanStop  = "unclean_stop" // with durability os, the last records may be lost
	JWTDoubtAdopted      = "adopted"      // records are older than their tree
	JWTDoubtReadBack     = "read_back"    // records were hashed from disk, after a restart
)

// JWTEvent is an audit record about a token. Node and Seq name it in POST sys/audit-log/receipt.
type JWTEvent struct {
	Kind   string    `json:"kind"` // a JWTEvent constant
	Time   time.Time `json:"time"`
	Node   string    `json:"node"`
	Seq    uint64    `json:"seq"`
	Proof  string    `json:"proof"`           // a JWTProof constant
	Reason string    `json:"reason,omitzero"` // of JWTEventRefused and JWTEventWithheld

	// OtherToken is set if the record has the token's jti and the hash of another token. One of the two
	// is a copy, or the other is this token in an encrypted form.
	OtherToken bool `json:"other_token,omitzero"`

	Operation   string `json:"operation"`
	RequestID   string `json:"request_id,omitzero"`
	Profile     string `json:"profile,omitzero"`
	DisplayName string `json:"display_name,omitzero"`
	Accessor    string `json:"accessor,omitzero"`
	Application string `json:"application,omitzero"`
	Remote      string `json:"remote,omitzero"`
}

// Kinds of a JWTEvent.
const (
	JWTEventIssued   = "issued"
	JWTEventWithheld = "withheld" // the response to an earlier event was not sent
	JWTEventVerified = "verified"
	JWTEventRefused  = "refused"
	JWTEventUsed     = "used"
	JWTEventRevoked  = "revoked"
)

// How a record stands to its node's tree.
const (
	JWTProofTree     = "tree"      // it matches, and was hashed as it was written
	JWTProofReadBack = "read_back" // it matches, and was hashed from disk after a restart
	JWTProofAdopted  = "adopted"   // it matches, and is older than the tree
	JWTProofNone     = "none"      // no checkpoint covers it
	JWTProofFailed   = "failed"    // it does not match
)
