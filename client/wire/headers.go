package wire

// Header names, in the canonical form of net/http.
const (
	// HeaderToken carries the token. "Authorization: Bearer" is equivalent.
	HeaderToken = "X-Vault-Token"
	// HeaderRequest is "true" on every request from a Vault or Signet client. A browser cannot send
	// it cross-origin without a CORS preflight.
	HeaderRequest = "X-Vault-Request"
	// HeaderNamespace must be "", "root" or "root/". Other values are rejected with a 400.
	HeaderNamespace = "X-Vault-Namespace"
	// HeaderWrapTTL asks for response wrapping, which is refused with a 400.
	HeaderWrapTTL = "X-Vault-Wrap-Ttl"
	// HeaderIdempotencyKey makes a write take effect once, however often it is
	// sent by one caller: 1 to 255 printable ASCII characters.
	HeaderIdempotencyKey = "Idempotency-Key"
	// HeaderIndex is a state index in decimal. In a response, it is the index the request was
	// served from, or the index of the write. In a request, it requires state at or after that
	// index. A node that does not catch up within a second returns 503 no_lease, or 412
	// index_unknown if the cluster itself has not reached the index.
	HeaderIndex = "X-Signet-Index"
	// HeaderConsistency set to "strict" requests a response that reflects every write that any node
	// acknowledged before the request.
	HeaderConsistency = "X-Signet-Consistency"
	// HeaderEffective is "everywhere" after a write that revokes or restricts something: every node
	// applies the write to all requests that start after this response.
	HeaderEffective = "X-Signet-Effective"
	// HeaderBarrierMS is the time such a write spent in the revocation barrier after its commit, in
	// milliseconds, rounded up.
	HeaderBarrierMS = "X-Signet-Barrier-Ms"
	// HeaderWarning carries [Warnings] for a response that is a file, or has no envelope or body.
	HeaderWarning = "X-Signet-Warning"
	// HeaderRetryAfter holds whole seconds, on 429 and 503.
	HeaderRetryAfter = "Retry-After"
)
