package errs

import (
	"errors"
	"net/http"

	"github.com/signet-kms/signet/client/wire"
)

// Error is an error that clients see: an HTTP status, a stable code for programs and the audit
// log, and a text for people. Add detail with Errorf, or with fmt.Errorf and %w.
type Error struct {
	status int
	code   wire.Code
	text   string
}

// New returns an Error.
func New(status int, code wire.Code, text string) *Error { return &Error{status, code, text} }

func (e *Error) Error() string { return e.text }

// Code returns the stable code.
func (e *Error) Code() string { return string(e.code) }

// Status returns the HTTP status.
func (e *Error) Status() int { return e.status }

// Sentinel errors, to be matched with errors.Is.
var (
	PermissionDenied    = New(http.StatusForbidden, wire.PermissionDenied, "permission denied")
	InvalidToken        = New(http.StatusForbidden, wire.InvalidToken, "permission denied: invalid token")
	Sealed              = New(http.StatusServiceUnavailable, wire.Sealed, "Vault is sealed")
	NotInitialized      = New(http.StatusServiceUnavailable, wire.NotInitialized, "Signet is not initialized: run 'signet operator init' once")
	Initialized         = New(http.StatusBadRequest, wire.AlreadyInitialized, "Vault is already initialized")
	NoLeader            = New(http.StatusServiceUnavailable, wire.NoLeader, "this node can't find a cluster leader; try again shortly")
	NotAdmitted         = New(http.StatusBadGateway, wire.NotAdmitted, "this node couldn't join the cluster")
	NoLease             = New(http.StatusServiceUnavailable, wire.NoLease, "this node may be behind the cluster, so it can't handle requests until it hears from the leader; try again shortly, or use another node")
	AuditUnavailable    = New(http.StatusServiceUnavailable, wire.AuditUnavailable, "the audit log cannot be written, so this node rejects requests")
	AuditContradicted   = New(http.StatusConflict, wire.AuditContradicted, "the audit log doesn't match its signed checkpoint")
	DeviceUnavailable   = New(http.StatusServiceUnavailable, wire.DeviceUnavailable, "this node can't use the key's device; run 'signet device status' to see why")
	ClientLeft          = New(http.StatusServiceUnavailable, wire.ClientLeft, "the client disconnected before the request finished; the remaining work was skipped")
	Busy                = New(http.StatusServiceUnavailable, wire.Overloaded, "the node is busy; nothing was done, try again shortly")
	StorageFull         = New(http.StatusServiceUnavailable, wire.StorageFull, "the disk of the data directory is almost full; nothing was written")
	OutcomeUnknown      = New(http.StatusConflict, wire.OutcomeUnknown, "the write was started, but its outcome is not known; check whether it took effect before trying again")
	IdempotencyMismatch = New(http.StatusConflict, wire.IdempotencyMismatch, "this idempotency key was used for another request; use a new one")
	IdempotencySpent    = New(http.StatusConflict, wire.IdempotencySpent, "this request was already executed, and its result is shown only once")
	BadRequest          = New(http.StatusBadRequest, wire.BadRequest, "bad request")
	NotFound            = New(http.StatusNotFound, wire.NotFound, "not found")
	NoMount             = New(http.StatusNotFound, wire.UnsupportedPath, "no engine is mounted at this path")
	Unsupported         = New(http.StatusBadRequest, wire.Unsupported, "not supported")
	CannotWrap          = New(http.StatusBadRequest, wire.WrappingUnsupported, "the response of this endpoint cannot be wrapped, and nothing was done: leave out X-Vault-Wrap-TTL")
	RateLimited         = New(http.StatusTooManyRequests, wire.RateLimited, "too many requests")

	KeyNotFound        = New(http.StatusBadRequest, wire.KeyNotFound, "key not found")
	UnknownKeyType     = New(http.StatusBadRequest, wire.UnknownKeyType, "unknown key type")
	KeyTypeUnsupported = New(http.StatusBadRequest, wire.KeyTypeUnsupported, "the key's type does not support this operation")
	KeyDeleted         = New(http.StatusBadRequest, wire.KeyDeleted, "the key is deleted; undelete it first")
	DeletionNotAllowed = New(http.StatusBadRequest, wire.DeletionNotAllowed, "deletion is not allowed for this key")
	ExportRefused      = New(http.StatusBadRequest, wire.ExportRefused, "private key material is not exportable: private keys never leave Signet, and plaintext backups aren't supported")
	VersionTooNew      = New(http.StatusBadRequest, wire.VersionTooNew, "requested version is higher than the latest key version")
	VersionTooOld      = New(http.StatusBadRequest, wire.VersionTooOld, "ciphertext or signature version is disallowed by policy (too old)")
	BadCiphertext      = New(http.StatusBadRequest, wire.BadCiphertext, "invalid ciphertext")
	BadSignature       = New(http.StatusBadRequest, wire.BadSignatureFormat, "invalid signature")
	BadHMAC            = New(http.StatusBadRequest, wire.BadHMACFormat, "invalid hmac")
	NoHMACKey          = New(http.StatusBadRequest, wire.NoHMACKey, "this key version has no HMAC key because an older release created it; rotate the key and use the new version")

	ApprovalRequired   = New(http.StatusForbidden, wire.ApprovalRequired, "the key's approvers must approve this first")
	ApprovalNotAllowed = New(http.StatusForbidden, wire.ApprovalNotAllowed, "the key's approval rule doesn't allow this caller to do that")

	KeyBound        = New(http.StatusBadRequest, wire.KeyBound, "the key belongs to an issuer, and can't be used for anything else")
	IssuerNotFound  = New(http.StatusBadRequest, wire.IssuerNotFound, "issuer not found")
	ProfileNotFound = New(http.StatusBadRequest, wire.ProfileNotFound, "profile not found")
	NoSigningKey    = New(http.StatusBadRequest, wire.NoSigningKey, "no version of the issuer's key is active")
	ClaimNotAllowed = New(http.StatusBadRequest, wire.ClaimNotAllowed, "the profile does not allow this claim")
	WrongClient     = New(http.StatusBadRequest, wire.WrongClient, "the token was issued to another client")

	IssuerUnavailable = New(http.StatusServiceUnavailable, wire.IssuerUnavailable, "this node cannot fetch the foreign issuer's keys, so the token couldn't be verified")

	InvalidGrant         = New(http.StatusBadRequest, wire.InvalidGrant, "the code or refresh token is unknown, has expired or was revoked")
	InvalidScope         = New(http.StatusBadRequest, wire.InvalidScope, "the scope is not granted")
	InvalidTarget        = New(http.StatusBadRequest, wire.InvalidTarget, "the resource is not granted")
	UnauthorizedClient   = New(http.StatusBadRequest, wire.UnauthorizedClient, "the client may not use this grant type")
	UnsupportedGrantType = New(http.StatusBadRequest, wire.UnsupportedGrantType, "grant_type must be authorization_code, refresh_token or client_credentials")
	InvalidDPoPProof     = New(http.StatusBadRequest, wire.InvalidDPoPProof, "the DPoP proof is invalid")
	UseDPoPNonce         = New(http.StatusBadRequest, wire.UseDPoPNonce, "the DPoP proof is not fresh: create a new one with the nonce from the DPoP-Nonce header")

	UnwrapFailed       = New(http.StatusBadRequest, wire.UnwrapFailed, "the imported key's ciphertext can't be unwrapped")
	KeyRejected        = New(http.StatusBadRequest, wire.KeyRejected, "the key is not imported")
	RotationNotAllowed = New(http.StatusBadRequest, wire.RotationNotAllowed, "the key was imported without allow_rotation, so Signet cannot generate versions of it")

	VersionState  = New(http.StatusBadRequest, wire.VersionState, "the state of the key version does not allow this operation")
	BadTransition = New(http.StatusBadRequest, wire.BadTransition, "the current state does not allow this transition")

	EncryptionsSpent = New(http.StatusBadRequest, wire.EncryptionsSpent, "this key version has reached its safe limit of encryptions, or its count is unknown after a restore; rotate the key")

	BadPolicy         = New(http.StatusBadRequest, wire.BadPolicy, "invalid policy")
	PolicyProtected   = New(http.StatusBadRequest, wire.PolicyProtected, "this policy is built in")
	TokenNotFound     = New(http.StatusBadRequest, wire.TokenNotFound, "bad token")
	TokenNotRenewable = New(http.StatusBadRequest, wire.TokenNotRenewable, "token is not renewable")

	InvalidCredentials = New(http.StatusBadRequest, wire.InvalidCredentials, "invalid role or secret ID")
	LoginRefused       = New(http.StatusBadRequest, wire.InvalidCredentials, "invalid credentials")
	LoginDenied        = New(http.StatusForbidden, wire.InvalidCredentials, "permission denied")
	ApplicationBlocked = New(http.StatusForbidden, wire.ApplicationBlocked, "the application is blocked")

	IndexUnknown    = New(http.StatusPreconditionFailed, wire.IndexUnknown, "the cluster has not reached the requested index: the index is from before a recovery or restore, or from another cluster")
	ClusterLevel    = New(http.StatusBadRequest, wire.ClusterLevel, "a node in the cluster is too old for this feature; upgrade every node first")
	SealUnavailable = New(http.StatusBadGateway, wire.SealUnavailable, "a configured seal is unavailable")
	BadSnapshot     = New(http.StatusBadRequest, wire.BadSnapshot, "the snapshot cannot be used")

	ShareEncoding   = New(http.StatusBadRequest, wire.ShareEncoding, "share is neither hex nor base64")
	ShareLength     = New(http.StatusBadRequest, wire.ShareLength, "share has the wrong length")
	ShareDamaged    = New(http.StatusBadRequest, wire.ShareDamaged, "share is damaged")
	ShareForeign    = New(http.StatusBadRequest, wire.ShareForeign, "share belongs to another cluster")
	ShareGeneration = New(http.StatusBadRequest, wire.ShareGeneration, "share belongs to another generation")
	ShareIndex      = New(http.StatusBadRequest, wire.ShareIndex, "share number out of range")
	ShareWrong      = New(http.StatusBadRequest, wire.ShareWrong, "share is wrong")
	ShareRepeated   = New(http.StatusBadRequest, wire.ShareRepeated, "share was already given")
	CeremonyRunning = New(http.StatusBadRequest, wire.CeremonyRunning, "a ceremony is already in progress")
	CeremonyNonce   = New(http.StatusBadRequest, wire.CeremonyNonce, "no rekey or root token generation with this nonce is in progress")
)

// Code returns the stable code of err: "" for nil, and "internal" if no error in its chain has a
// Code method.
func Code(err error) string {
	if err == nil {
		return ""
	}
	var coded interface {
		error
		Code() string
	}
	if errors.As(err, &coded) {
		return coded.Code()
	}
	return "internal"
}
