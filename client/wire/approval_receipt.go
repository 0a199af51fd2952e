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
