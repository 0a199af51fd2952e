package wire

// Details of an approved signature's audit record. Records of release 0.6.0 don't have them.
const (
	// AuditApprovalScope says what the approvers agreed to: [ApprovalScopeDigest] or [ApprovalScopeAnyInput].
	AuditApprovalScope = "approval.scope"
	// AuditApprovalSignatures is the number of signatures that were approved under [ApprovalScopeAnyInput].
	AuditApprovalSignatures = "approval.signatures"
	// AuditApprovalRequesterLogin is the fingerprint of the requester's login settings, if they have one.
	AuditApprovalRequesterLogin = "approval.requester_fingerprint"
	// AuditApprovalRequesterPinned is "true" if the rule required the requester's login settings to be unchanged.
	AuditApprovalRequesterPinned = "approval.requester_pinned"
)

// Values of [AuditApprovalScope].
const (
	// ApprovalScopeDigest means that the request listed the digest that was signed.
	ApprovalScopeDigest = "digest"
	// ApprovalScopeAnyInput means that the request asked for a number of signatures, so the approvers saw no digest.
	ApprovalScopeAnyInput = "any-input"
)

// ApprovalReceipts is the response data for GET :mount/keys/:name/approvals/:approval/receipts. It covers up to 16 of
// the request's digests, each of which is in either `receipts` or `missing`.
type ApprovalReceipts struct {
	// One receipt for each digest that was signed, even if it was signed more than once.
	Receipts []ApprovalReceipt `json:"receipts"`
	// The digests that have no receipt. Unless `incomplete` is true, they haven't been signed under this request.
	Missing []string `json:"missing,omitempty"`
	// Whether a digest in `missing` may have been signed.
	Incomplete bool `json:"incomplete"`
	// Why the result is incomplete, such as a node that didn't respond.
	Problems []string `json:"problems,omitempty"`
	// The value of `after` for the next page. It is absent on the last page.
	Next string `json:"next,omitzero"`
}

// ApprovalReceipt proves that a digest was signed under an approved request.
type ApprovalReceipt struct {
	// The digest that was signed, as `ALGORITHM:HEX`.
	Digest string `json:"digest"`
	// The signature's audit record with proof that it is in the log, in the format of c2sp.org/tlog-proof.
	Receipt string `json:"receipt"`
}
