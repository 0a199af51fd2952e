package audit

import "github.com/signet-kms/signet/audit/internal/jsonl"

// Values of the "type" field.
const (
	TypeRequest = "request" // an operation and its outcome, in one record
	TypeIntent  = "intent"  // a write that is about to be proposed to raft
	TypeOutcome = "outcome" // the result of the intent with the same request_id
	TypeChunk   = "chunk"   // some items of a batch request; follows that request's record
	TypeSummary = "summary" // a count of events not recorded individually
	TypeNode    = "node"    // an action initiated by the node
)

// Values of the "outcome" field. Intents have no outcome.
const (
	OutcomeOK       = jsonl.OutcomeOK
	OutcomeRefused  = "refused"  // the request was not allowed or was malformed
	OutcomeFailed   = "failed"   // the request failed through the node's fault and changed nothing
	OutcomeUnknown  = "unknown"  // the write was proposed to raft and may still be applied
	OutcomeWithheld = "withheld" // the operation completed, but the caller was not given the result
)

// The record types. Package jsonl documents their fields and their encoding.
//
// Records are not encrypted. Never put a token, share, key, plaintext, header or body in one;
// record its hash from Log.Hash instead. The only headers that are recorded are those of a Trace.
type (
	Record   = jsonl.Record   // one line of the audit log
	Parsed   = jsonl.Parsed   // a Record that was read back
	ItemHash = jsonl.ItemHash // the audit data for one batch item
	Claim    = jsonl.Claim    // one claim of a JWT
	Trace    = jsonl.Trace    // the IDs that a caller attached to its request
)

// The entries of Record.Fields in which a parsed record has its Trace.
const (
	FieldTraceID       = jsonl.FieldTraceID
	FieldCorrelationID = jsonl.FieldCorrelationID
)

const (
	MaxRecord  = jsonl.MaxRecord  // size of the longest line in bytes
	ChunkItems = jsonl.ChunkItems // number of batch items that always fit in one record
)
