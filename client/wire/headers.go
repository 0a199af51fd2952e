package wire

// Header names, in the canonical form of net/http.
const (
	// HeaderToken carries the token. "Authorization: Bearer" is equivalent.
	HeaderToken = "X-Vault-Token"
	// HeaderSession carries one half of a console session's token, and a cookie the other. See
	// [ConsoleSession].
	HeaderSession = "X-Signet-Session"
	// HeaderRequest is sent by Vault and Signet clients on every request, with the value "true". A
	// browser cannot send it cross-origin without a CORS preflight.
	HeaderRequest = "X-Vault-Request"
	// HeaderNamespace must be "", "root" or "root/". Other values are rejected with a 400.
	HeaderNamespace = "X-Vault-Namespace"
	// HeaderWrapTTL asks for a [WrappedResponse] whose token lives this long, in a form that
	// [ParseDuration] accepts. 0 means no wrapping.
	HeaderWrapTTL = "X-Vault-Wrap-Ttl"
	// HeaderIdempotencyKey makes a write take effect once, however often the same caller sends it.
	// The value is 1 to 255 printable ASCII characters.
	HeaderIdempotencyKey = "Idempotency-Key"
	// HeaderIndex holds a state index (a position in the raft log) in decimal. In a response, it is
	// the index of the state that a read saw, or the index of a write.
	//
	// In a request, the header asks for state at or after the given index. A node that does not
	// catch up within a second returns 503 no_lease. If the cluster itself has not reached the
	// index, the node returns 412 index_unknown.
	HeaderIndex = "X-Signet-Index"
	// HeaderConsistency, with the value "strict", asks for a linearizable read: the response
	// reflects all writes acknowledged earlier, by any node.
	HeaderConsistency = "X-Signet-Consistency"
	// HeaderCoalesce lets the SDK merge calls into a batch only where that changes no count. See
	// [CoalesceAsk].
	HeaderCoalesce = "X-Signet-Coalesce"
	// HeaderEffective confirms that a revocation or restriction is in force: every node applies it
	// to requests that start after this response. The header's value is "everywhere".
	HeaderEffective = "X-Signet-Effective"
	// HeaderBarrierMS is how long a committed write waited to be enforced on every node, in
	// milliseconds, rounded up. This wait is called the revocation barrier.
	HeaderBarrierMS = "X-Signet-Barrier-Ms"
	// HeaderWarning carries [Warnings] when the response has no [Envelope] to hold them, as in a
	// file download.
	HeaderWarning = "X-Signet-Warning"
	// HeaderRetryAfter is the number of seconds to wait before retrying after a 429 or 503.
	HeaderRetryAfter = "Retry-After"
	// HeaderRequestID, in a response, is the ID of the request in the audit log. Servers before 0.7.0 send the ID
	// only in the body.
	HeaderRequestID = "X-Signet-Request-Id"
	// HeaderTraceparent is the header of W3C Trace Context. The audit record contains its trace ID.
	HeaderTraceparent = "Traceparent"
	// HeaderCorrelationID carries an ID that the caller chose. The audit record contains it.
	HeaderCorrelationID = "X-Correlation-Id"
)

// Values of [HeaderCoalesce].
const (
	// CoalesceAsk, in a request, asks whether calls like this one may share a batch.
	CoalesceAsk = "ask"
	// CoalesceBatch, in a request, says that the batch's items are separate calls. If a rate limit or
	// the token's num_uses would count them, the node answers 400 and counts nothing.
	CoalesceBatch = "batch"
	// CoalesceAllowed, in the response to either, says that nothing counts this token's requests on
	// this path.
	CoalesceAllowed = "allowed"
)
