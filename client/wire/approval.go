package wire

import "time"

// ApprovalRuleRequest is the body of POST :mount/keys/:name/approval-rule. It replaces the whole rule. The response
// data is [ApprovalRule].
type ApprovalRuleRequest struct {
	// The path of the `oidc` or `jwt` auth method at which approvers log in, such as `oidc`.
	AuthMount String `json:"auth_mount,omitzero" api:"required"`
	// The role with which approvers log in.
	Role String `json:"role,omitzero" api:"required"`
	// The people who may approve, as exact values of the role's user claim. There can be up to 64.
	Approvers StringList `json:"approvers,omitzero" api:"required" widens:"add"`
	// How many of the approvers must approve a request, from 1 to 8.
	Required Int `json:"required,omitzero" api:"required" widens:"down"`
	// How long a request stays valid after it is approved, up to 7 days.
	TTL Duration `json:"ttl,omitzero" default:"1h" widens:"up"`
	// The most digests that one request can cover, up to 1,000.
	MaxSignatures Int `json:"max_signatures,omitzero" default:"10" widens:"up"`
	// The path of the `jwt` or `oidc` auth method at which the job logs in. It needs `requester_role`.
	RequesterMount String `json:"requester_mount,omitzero"`
	// The only role that may ask for signatures. The rule pins the current settings of this role and its auth method.
	RequesterRole String `json:"requester_role,omitzero"`
	// Let only the login token that asked, and its child tokens, sign under a request. Otherwise, any login with the
	// same name, claims, and login settings can sign.
	SameToken Bool `json:"same_token,omitzero" widens:"off"`
}

// ApprovalRule says whose approval a key needs before it signs.
type ApprovalRule struct {
	// The path of the approvers' auth method, without `auth/`. It is empty if the method no longer exists.
	AuthMount     string   `json:"auth_mount"`
	Role          string   `json:"role"`           // The role with which approvers log in.
	Approvers     []string `json:"approvers"`      // The people who may approve, in sorted order.
	Required      int      `json:"required"`       // How many of them must approve a request.
	TTL           int64    `json:"ttl"`            // The seconds for which a request stays valid after it is approved.
	MaxSignatures int      `json:"max_signatures"` // The most digests that one request can cover.
	// A hash of the settings that the auth method and the role had when the rule was written. Receipts show it too.
	LoginFingerprint string `json:"login_fingerprint"`
	// Whether the auth method or the role has changed since the rule was written, so that new logins can't approve.
	LoginChanged bool `json:"login_changed,omitzero"`

	// The path of the auth method of `requester_role`, without `auth/`. It is absent if the method no longer exists.
	RequesterMount string `json:"requester_mount,omitzero"`
	// The only role that may ask for signatures. If it is absent, any login may ask.
	RequesterRole string `json:"requester_role,omitzero"`
	// A hash of the settings that the requester's auth method and role had when the rule was written.
	RequesterFingerprint string `json:"requester_fingerprint,omitzero"`
	// Whether those settings have changed, so that new logins can't ask for signatures.
	RequesterChanged bool `json:"requester_changed,omitzero"`
	// Whether only the login token that asked, and its child tokens, can sign under a request.
	SameToken bool `json:"same_token,omitzero"`
}

// ApprovalRequest is the body of POST :mount/keys/:name/approvals. It needs exactly one of `digests`, `signatures`,
// `rule`, `remove_rule`, and `next_kid`. The response data is [Approval].
type ApprovalRequest struct {
	// Why you are asking, in one line of up to 256 bytes. Approvers and the audit log show it.
	Reason String `json:"reason,omitzero" api:"required"`
	// Up to 64 digests to sign, each as `ALGORITHM:HEX`. You can leave out the prefix `sha2-256:`.
	Digests StringList `json:"digests,omitzero"`
	// The number of different digests to sign, if you don't know them in advance.
	Signatures Int `json:"signatures,omitzero"`
	// The key version to sign with. By default, it is the version that signs now.
	KeyVersion Int `json:"key_version,omitzero"`
	// The rule that is to replace the key's approval rule.
	Rule *ApprovalRuleRequest `json:"rule,omitzero"`
	// Ask to remove the key's approval rule.
	RemoveRule Bool `json:"remove_rule,omitzero"`
	// Ask to adopt the device key with this key ID as the key's next version. A dry run of the adoption shows the ID.
	NextKID String `json:"next_kid,omitzero"`
}

// ApprovalDecisionRequest is the body of a request to approve, deny, or cancel. The response data is [Approval].
type ApprovalDecisionRequest struct {
	// A comment for the requester and the audit log, in one line of up to 256 bytes.
	Comment String `json:"comment,omitzero"`
}

// The states of an [Approval]. A request is open while it is pending or approved.
const (
	ApprovalPending  = "pending"
	ApprovalApproved = "approved"
	ApprovalDenied   = "denied"
	ApprovalCanceled = "canceled"
	ApprovalExpired  = "expired"
	ApprovalVoided   = "voided"  // the key's rule changed while the request was open
	ApprovalApplied  = "applied" // the requested change to the rule was made
)

// Approval describes a request for approval.
type Approval struct {
	ID    string `json:"id"`    // The ID of the request.
	Mount string `json:"mount"` // The path of the key's mount, such as `transit`.
	Key   string `json:"key"`   // The name of the key.
	// The state of the request: `pending`, `approved`, `denied`, `canceled`, `expired`, `voided`, or `applied`.
	State     string            `json:"state"`
	Reason    string            `json:"reason"`    // The reason that the requester gave. Signet doesn't verify it.
	Requester ApprovalRequester `json:"requester"` // Who asked.
	// Whether you are the requester. If the rule sets `same_token`, you must also have the login that asked.
	Mine bool `json:"mine,omitzero"`
	// Whether the request has served its purpose: the requester has used every signature, or has used some of
	// `signatures` and then canceled the request or let it expire. A denied request is never completed.
	Completed bool `json:"completed,omitzero"`
	// Whether only the login token that asked, and its child tokens, can sign. It is absent once the request is closed.
	SameToken bool `json:"same_token,omitzero"`

	KeyVersion int      `json:"key_version,omitzero"` // The key version that may sign.
	Digests    []string `json:"digests,omitempty"`    // The digests that the requester listed, each as `ALGORITHM:HEX`.
	// The number of different digests that the requester may choose, if it didn't list them.
	Signatures     int           `json:"signatures,omitzero"`
	SignaturesUsed int           `json:"signatures_used,omitzero"` // How many of `signatures` have been used.
	Rule           *ApprovalRule `json:"rule,omitzero"`            // The rule that is to replace the key's rule.
	// Whether `rule` trusts another auth method, role, or identity provider configuration than the key's rule does.
	ChangesLogin bool `json:"changes_login,omitzero"`
	// With `changes_login`, the settings of the auth method and the role that `rule` trusts, except those that aren't
	// set. It is absent from lists, and while the current settings differ from the trusted ones.
	LoginSettings map[string]string `json:"login_settings,omitempty"`
	RemoveRule    bool              `json:"remove_rule,omitzero"` // Whether the request is to remove the key's rule.
	// Whether `rule` adds, changes, or removes the pinned requester, or turns off `same_token`.
	ChangesRequester bool `json:"changes_requester,omitzero"`
	// With `changes_requester`, the settings of the auth method and the role that `rule` pins. It is absent from lists,
	// and while the current settings differ from the pinned ones.
	RequesterSettings map[string]string `json:"requester_settings,omitempty"`
	// The key ID of the device key that is to become the key's next version.
	NextKID string `json:"next_kid,omitzero"`

	Required  int                `json:"required"`          // The number of approvals that the request needs.
	Approvals []ApprovalDecision `json:"approvals"`         // The approvals so far, oldest first.
	EndedBy   *ApprovalDecision  `json:"ended_by,omitzero"` // Who denied or canceled the request.

	CreationTime time.Time `json:"creation_time"` // When the request was made.
	// When the request expires. The last required approval sets this time anew, from the rule's `ttl`.
	ExpireTime time.Time `json:"expire_time"`
}

// ApprovalRequester is the login that asked for approval.
type ApprovalRequester struct {
	AuthMount string `json:"auth_mount"` // The path of the login's auth method, without `auth/`.
	Name      string `json:"name"`       // The user claim of the login or, for an AppRole login, the name of the role.
	// The login's metadata, such as the claims that its role maps.
	Claims map[string]string `json:"claims"`
	// The type of the auth method, such as `jwt` or `approle`.
	AuthType string `json:"auth_type,omitzero"`
	// The names of the claims that came from a JWT, a certificate, or a Kubernetes API server that the auth method
	// trusted. The other claims name the role, or were chosen by whoever created an AppRole secret ID.
	VerifiedClaims []string `json:"verified_claims,omitempty"`
	// For a `jwt` or `oidc` login, a hash of the settings that the auth method and the role had at the login.
	LoginFingerprint string `json:"login_fingerprint,omitzero"`
	// How those settings compare: `pinned` by the rule, `unchanged` since the role's last approved request, `changed`
	// since that request or since the login, or `unknown`. It is absent from lists, and once the request is closed.
	LoginStatus string `json:"login_status,omitzero"`
}

// The values of [ApprovalRequester.LoginStatus].
const (
	RequesterPinned    = "pinned"
	RequesterUnchanged = "unchanged"
	RequesterChanged   = "changed"
	RequesterUnknown   = "unknown"
)

// ApprovalDecision is one approval, denial, or cancellation.
type ApprovalDecision struct {
	Name    string    `json:"name"`             // Who decided.
	Time    time.Time `json:"time"`             // When they decided.
	Comment string    `json:"comment,omitzero"` // Their comment.
}

// ApprovalList is the response data for GET :mount/keys/:name/approvals and GET sys/approvals.
type ApprovalList struct {
	Requests []Approval `json:"requests"` // Up to 256 requests, newest first.
	// Whether older requests were left out. The list of a single key is always complete.
	Truncated bool `json:"truncated,omitzero"`
}

// The names of the audit record fields that prove an approved signature.
const (
	AuditApprovalID            = "approval.id"
	AuditApprovalDigest        = "approval.digest" // ALGORITHM:HEX
	AuditApprovalReason        = "approval.reason"
	AuditApprovalRequester     = "approval.requester"
	AuditApprovalRequesterAuth = "approval.requester_mount"
	AuditApprovalApprovers     = "approval.approvers" // separated by a comma and a space
	AuditApprovalApproverAuth  = "approval.approver_mount"
	AuditApprovalLogin         = "approval.login_fingerprint"
)
