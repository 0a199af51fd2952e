package wire

import "time"

// JWTStatusRequest searches the audit logs for a token's history. Set either `token` or `jti`.
//
// It is the body of POST jwt/status/:issuer.
type JWTStatusRequest struct {
	Token Secret `json:"token,omitzero"` // The token, which may be encrypted.
	JTI   string `json:"jti,omitzero"`   // The token's unique ID.
	ID    string `json:"id,omitzero"`    // The ID of the search to continue. Omit it to start a search.
}

// JWTStatus is a token's state and history. Until `done` is true, send the same request again with `id`, within a
// minute.
//
// It is the response data for POST jwt/status/:issuer.
type JWTStatus struct {
	ID       string             `json:"id"`                // The ID of the search.
	Done     bool               `json:"done"`              // Whether the search has finished.
	Progress *JWTStatusProgress `json:"progress,omitzero"` // How far the search has come, until it finishes.

	// What verifying the token would report: `active`, `expired`, `revoked`, `used`, `invalid`, or `unknown`.
	State  string    `json:"state"`
	Reason JWTReason `json:"reason,omitzero"` // Why the state is `invalid`.

	// The token's unique ID. It comes from the request, from a token with a valid signature, or from the record of its
	// issuance.
	JTI        string    `json:"jti,omitzero"`
	KID        string    `json:"kid,omitzero"`         // The ID of the signing key, if the signature is valid.
	KeyVersion uint32    `json:"key_version,omitzero"` // The version of the signing key, if the signature is valid.
	IssuedAt   time.Time `json:"issued_at,omitzero"`   // When the token was issued, if the signature is valid.
	ExpiresAt  time.Time `json:"expires_at,omitzero"`  // When the token expires, if the signature is valid.

	// Whether Signet issued the token: `issued`, `never_issued`, or `unknown`. With `never_issued`, the signature is
	// valid but no node made it, so the key has leaked. This and the following fields are absent until the search
	// finishes.
	Origin  string     `json:"origin,omitzero"`
	Doubts  []JWTDoubt `json:"doubts,omitzero"`  // Why the origin is unknown, or what else limits the result.
	Events  []JWTEvent `json:"events,omitzero"`  // The audit records about the token, oldest first.
	Omitted int        `json:"omitted,omitzero"` // The number of events left out. Each node returns the newest 25 of each kind.
}

// JWTStatusProgress counts the records of all nodes in the current pass over the audit logs.
type JWTStatusProgress struct {
	Pass string `json:"pass"` // The current pass: `searching` uses the index, and `verifying` reads every record.
	Read uint64 `json:"read"` // The number of records read so far.
	Of   uint64 `json:"of"`   // The number of records to read.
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

// JWTDoubt is something that the audit logs can't prove about a token.
type JWTDoubt struct {
	Kind    string     `json:"kind"`          // The kind of doubt, such as `imported_key`, `no_answer`, or `pruned`.
	Node    string     `json:"node,omitzero"` // The node whose log is affected.
	Seqs    *AuditSeqs `json:"seqs,omitzero"` // The sequence numbers of the affected records.
	Message string     `json:"message"`       // An explanation for people. Its wording may change.
}

// Kinds of a JWTDoubt.
const (
	JWTDoubtBareJTI      = "bare_jti"     // only the token itself can be shown not to have been issued
	JWTDoubtSignature    = "signature"    // it is wrong, or cannot be checked
	JWTDoubtImportedKey  = "imported_key" // whoever had the key before can sign too
	JWTDoubtDeviceKey    = "device_key"   // anyone with the device's PIN can sign too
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

// JWTEvent is an audit record about a token. To get a receipt for it, send its `node` and `seq` to
// `sys/audit-log/receipt`.
type JWTEvent struct {
	Kind string    `json:"kind"` // What happened: `issued`, `withheld`, `verified`, `refused`, `used`, or `revoked`.
	Time time.Time `json:"time"` // When it happened.
	Node string    `json:"node"` // The node whose log has the record.
	Seq  uint64    `json:"seq"`  // The record's sequence number in that log.
	// How the record compares with the node's hash tree. It matches with `tree`, `read_back`, or `adopted`, and
	// doesn't with `failed`. With `none`, no checkpoint covers it.
	Proof  string `json:"proof"`
	Reason string `json:"reason,omitzero"` // Why the token was rejected, or the response was withheld.

	// Whether the record has this token's `jti` but the HMAC of another token. Either one of the two is a copy, or the
	// other is this token in encrypted form.
	OtherToken bool `json:"other_token,omitzero"`

	Operation   string `json:"operation"`             // The recorded operation, such as `jwt/sign`.
	RequestID   string `json:"request_id,omitzero"`   // The ID of the request.
	Profile     string `json:"profile,omitzero"`      // The profile that the request named.
	DisplayName string `json:"display_name,omitzero"` // The display name of the caller's Signet token.
	Accessor    string `json:"accessor,omitzero"`     // The accessor of the caller's Signet token.
	Application string `json:"application,omitzero"`  // The caller's application.
	Remote      string `json:"remote,omitzero"`       // The caller's network address.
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
