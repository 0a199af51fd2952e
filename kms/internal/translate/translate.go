package translate

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/signet-kms/signet/audit"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/keyring"
	"github.com/signet-kms/signet/kms/policy"
	"github.com/signet-kms/signet/kms/state/clusterstate"
	"github.com/signet-kms/signet/kms/state/stateerr"
	"github.com/signet-kms/signet/kms/state/wrapped"
	"github.com/signet-kms/signet/raftstore"
	"github.com/signet-kms/signet/seal"
	"github.com/signet-kms/signet/seal/barrier"
)

// ErrOutcomeLost means that an action completed, but the audit log failed permanently before the
// result was recorded.
var ErrOutcomeLost = errs.Errorf(errs.OutcomeUnknown, "the audit log's disk failed before the outcome was recorded, "+
	"so this node is stopping; check the result on another node before trying again")

// Outcome classifies err for the audit record: ok, refused (the caller's fault), failed (the
// server's fault), withheld (the client disconnected) or unknown (the write may still be applied).
func Outcome(err error) string {
	if err == nil {
		return audit.OutcomeOK
	}
	switch errs.Code(err) {
	case errs.ClientLeft.Code():
		return audit.OutcomeWithheld
	case errs.OutcomeUnknown.Code():
		return audit.OutcomeUnknown
	case "internal", errs.Sealed.Code(), errs.NoLeader.Code(), errs.NoLease.Code(), errs.AuditUnavailable.Code(), errs.StorageFull.Code(), errs.Busy.Code(), errs.SealUnavailable.Code(),
		errs.IssuerUnavailable.Code(), errs.DeviceUnavailable.Code():
		return audit.OutcomeFailed
	}
	return audit.OutcomeRefused
}

// translated presents a lower package's error as a sentinel of package errs.
type translated struct {
	base *errs.Error
	text string
	from error // the original error; Unwrap does not return it, so errors.Is does not match it
}

func (t *translated) Error() string { return t.text }

func (t *translated) Unwrap() error { return t.base }

// Refusal returns the reason why the state machine rejected a command, or "" if err is not such a
// rejection.
func Refusal(err error) stateerr.Refusal {
	refusal, r := stateerr.Refusal(""), (*translated)(nil)
	if errors.As(err, &r) {
		err = r.from
	}
	errors.As(err, &refusal)
	return refusal
}

// conflicts lists the state machine's errors for a write that lost a race with a write from another
// node. The losing write is retried on the latest state. Writes on the same node do not race,
// because a lock serializes them.
var conflicts = []stateerr.Refusal{
	stateerr.ErrStale, stateerr.ErrVersionConflict, stateerr.ErrKeyExists, stateerr.ErrKeyDeleted, stateerr.ErrIssuerExists, stateerr.ErrIssuerDeleted,
	stateerr.ErrProfileMissing, stateerr.ErrApplicationMissing, stateerr.ErrRoleChanged, stateerr.ErrBadTerm, stateerr.ErrBadSeal,
	stateerr.ErrClientMissing,
}

// IsConflict reports whether err means that a write lost a race with a write from another node.
func IsConflict(err error) bool { return slices.Contains(conflicts, Refusal(err)) }

// translations maps errors from lower layers to the sentinels of package errs. The first match
// wins.
var translations = []struct {
	from error
	to   *errs.Error
}{
	{keyring.ErrSealed, errs.Sealed},
	{barrier.ErrWiped, errs.Sealed},
	{keyring.ErrKeyType, errs.UnknownKeyType},
	{keyring.ErrUnsupported, errs.KeyTypeUnsupported},
	{keyring.ErrHash, errs.BadRequest},
	{keyring.ErrSHA1, errs.BadRequest},
	{keyring.ErrHashNone, errs.BadRequest},
	{keyring.ErrPrehashedEd25519, errs.BadRequest},
	{keyring.ErrSalt, errs.BadRequest},
	{keyring.ErrDigestLength, errs.BadRequest},
	{keyring.ErrMessageLength, errs.BadRequest},
	{keyring.ErrCiphertext, errs.BadCiphertext},
	{keyring.ErrNoHMACKey, errs.NoHMACKey},
	{keyring.ErrKeySize, errs.BadRequest},
	{keyring.ErrUnwrap, errs.UnwrapFailed},
	{keyring.ErrImport, errs.KeyRejected},
	{stateerr.ErrImportedKey, errs.RotationNotAllowed},
	{stateerr.ErrNotImported, errs.BadRequest},
	{stateerr.ErrKIDTaken, errs.BadRequest},
	{stateerr.ErrKIDBarred, errs.BadRequest},
	{stateerr.ErrIssOfOtherKind, errs.BadRequest},
	{stateerr.ErrKeyOfOtherKind, errs.BadRequest},
	{stateerr.ErrKeyCompromised, errs.BadRequest},
	{stateerr.ErrKeyClaimed, errs.BadRequest},
	{stateerr.ErrKeyInSoftware, errs.BadRequest},
	{stateerr.ErrKeyOnDevice, errs.RotationNotAllowed},
	{stateerr.ErrLostDeviceKey, errs.BadRequest},
	{stateerr.ErrDevicePeriod, errs.BadRequest},
	{stateerr.ErrBadDeviceVersion, errs.KeyTypeUnsupported},
	{stateerr.ErrAdoptionNotApproved, errs.ApprovalRequired},
	{stateerr.ErrKeyExists, errs.BadRequest},
	{stateerr.ErrInconsistentTree, errs.BadRequest},
	{stateerr.ErrKeyMissing, errs.KeyNotFound},
	{stateerr.ErrNotRestored, errs.BadTransition},
	{stateerr.ErrKeyDeleted, errs.KeyDeleted},
	{stateerr.ErrKeyNotDeleted, errs.BadRequest},
	{stateerr.ErrGraceNotOver, errs.BadRequest},
	{stateerr.ErrBadTrim, errs.BadRequest},
	{stateerr.ErrKeyBound, errs.KeyBound},
	{stateerr.ErrIssuerMissing, errs.IssuerNotFound},
	{stateerr.ErrIssuerExists, errs.BadRequest},
	{stateerr.ErrCutOffAhead, errs.BadRequest},
	{stateerr.ErrIssuerDeleted, errs.KeyDeleted},
	{stateerr.ErrIssuerTaken, errs.BadRequest},
	{stateerr.ErrIssuerIsForeign, errs.BadRequest},
	{stateerr.ErrForeignName, errs.BadRequest},
	{stateerr.ErrForeignSubject, errs.BadRequest},
	{stateerr.ErrTooManyForeign, errs.BadRequest},
	{stateerr.ErrProfileMissing, errs.ProfileNotFound},
	{stateerr.ErrBadLead, errs.BadRequest},
	{stateerr.ErrRotationPending, errs.BadTransition},
	{stateerr.ErrNotPending, errs.BadTransition},
	{stateerr.ErrTooEarly, errs.BadTransition},
	{stateerr.ErrBadMove, errs.BadTransition},
	{stateerr.ErrNoNextVersion, errs.Busy},
	{stateerr.ErrOnceMismatch, errs.IdempotencyMismatch},
	{stateerr.ErrOnceSpent, errs.IdempotencySpent},
	{stateerr.ErrDeletionNotAllowed, errs.DeletionNotAllowed},
	{stateerr.ErrEncryptionsSpent, errs.EncryptionsSpent},
	{stateerr.ErrBadMinimum, errs.BadRequest},
	{stateerr.ErrVersionConflict, errs.Busy},
	{stateerr.ErrStale, errs.Busy},
	{stateerr.ErrTokenMissing, errs.TokenNotFound},
	{stateerr.ErrWrappedByCaller, errs.CannotWrap},
	{stateerr.ErrWrappedFull, errs.CannotWrap},
	{stateerr.ErrCallerGone, errs.InvalidToken},
	{stateerr.ErrApplicationMissing, errs.BadRequest},
	{stateerr.ErrApplicationInUse, errs.BadRequest},
	{stateerr.ErrApplicationIsClient, errs.BadRequest},
	{stateerr.ErrClientMissing, errs.BadRequest},
	{stateerr.ErrGrantMissing, errs.NotFound},
	{stateerr.ErrGrantTooLarge, errs.BadRequest},
	{stateerr.ErrFamilyEnded, errs.InvalidGrant},
	{stateerr.ErrApplicationBlocked, errs.ApplicationBlocked},
	{stateerr.ErrNotBlocked, errs.BadTransition},
	{stateerr.ErrRoleMissing, errs.NotFound},
	{stateerr.ErrRoleIDTaken, errs.BadRequest},
	{stateerr.ErrSecretIDExists, errs.BadRequest},
	{stateerr.ErrLogin, errs.InvalidCredentials},
	{stateerr.ErrRoleChanged, errs.Busy},
	{stateerr.ErrMountMissing, errs.NoMount},
	{stateerr.ErrTooManyMounts, errs.BadRequest},
	{stateerr.ErrBadTerm, errs.Busy},
	{stateerr.ErrBadSeal, errs.Busy},
	{stateerr.ErrGenesisTwice, errs.Initialized},
	{stateerr.ErrOvertaken, errs.NoLeader},
	{stateerr.ErrRestoreUnderWay, errs.Busy},
	{stateerr.ErrRestoreGone, errs.Busy},
	{stateerr.ErrOldGeneration, errs.BadSnapshot},
	{stateerr.ErrNewerBackup, errs.ClusterLevel},
	{stateerr.ErrForeignBackup, errs.BadSnapshot},
	{stateerr.ErrMembershipChanged, errs.Busy},
	{stateerr.ErrLevelFalls, errs.Busy}, // another leader has already raised the feature level
	{raftstore.ErrLevel, errs.ClusterLevel},
	{stateerr.ErrJoinToken, errs.InvalidCredentials},
	{stateerr.ErrTooManyJoinToken, errs.BadRequest},
	{stateerr.ErrApprovalRequired, errs.ApprovalRequired},
	{stateerr.ErrBadApprovalRule, errs.BadRequest},
	{stateerr.ErrKeyHasRule, errs.BadRequest},
	{stateerr.ErrMountHasRule, errs.BadRequest},
	{stateerr.ErrApproversMount, errs.BadRequest},
	{stateerr.ErrKeyHasCopy, errs.BadRequest},
	{stateerr.ErrCopyOfRuledKey, errs.BadRequest},
	{stateerr.ErrRequestsByCaller, errs.BadRequest},
	{stateerr.ErrRequestsFull, errs.BadRequest},
	{stateerr.ErrRequestClosed, errs.BadTransition},
	{stateerr.ErrApprovedTwice, errs.BadTransition},
	{stateerr.ErrAccountApproved, errs.ApprovalNotAllowed},
	{stateerr.ErrFullyApproved, errs.BadTransition},
	{stateerr.ErrOwnRequest, errs.ApprovalNotAllowed},
	{stateerr.ErrNotApprover, errs.ApprovalNotAllowed},
	{stateerr.ErrApproverLogin, errs.ApprovalNotAllowed},
	{stateerr.ErrApproverTrust, errs.ApprovalNotAllowed},
	// The next errors also match ErrNotProposed, so they must come before it in this table.
	{raftstore.ErrStorageFull, errs.StorageFull},
	{raftstore.ErrNotLeader, errs.NoLeader},
	{raftstore.ErrNotProposed, errs.NoLeader},
	{raftstore.ErrUnknownOutcome, errs.OutcomeUnknown},
	{policy.ErrInvalid, errs.BadPolicy},
	{policy.ErrName, errs.BadPolicy},
	{policy.ErrRoot, errs.PolicyProtected},
	{policy.ErrDefault, errs.PolicyProtected},
	{seal.ErrShareEncoding, errs.ShareEncoding},
	{seal.ErrShareVersion, errs.ShareEncoding},
	{seal.ErrShareLength, errs.ShareLength},
	{seal.ErrShareDamaged, errs.ShareDamaged},
	{seal.ErrShareForeign, errs.ShareForeign},
	{seal.ErrShareGeneration, errs.ShareGeneration},
	{seal.ErrShareIndex, errs.ShareIndex},
	{seal.ErrShareWrong, errs.ShareWrong},
	{seal.ErrShareRepeated, errs.ShareRepeated},
	{audit.ErrUnavailable, errs.AuditUnavailable},
}

// Error maps an error from a lower layer to the matching API error in package errs. It keeps the
// original message, which is more specific. Unknown errors are returned unchanged, and reach the
// client as "internal".
func Error(err error) error {
	if err == nil {
		return nil
	}
	var known *errs.Error
	if errors.As(err, &known) {
		return err
	}
	if errors.Is(err, raftstore.ErrTooLarge) {
		return &errs.TooLargeToStore{Text: fmt.Sprintf("nothing was changed, because one write can store at most %d KiB", raftstore.MaxEntry>>10)}
	}
	for _, t := range translations {
		if errors.Is(err, t.from) {
			text := strings.TrimPrefix(err.Error(), "seal: ") + limitOf(t.from)
			return errs.InField(errs.Field(err), &translated{t.to, text, t.from})
		}
	}
	return err
}

// limitOf names the limit behind a refusal, as the end of its message. The packages that define the
// limits import stateerr, so its texts cannot.
func limitOf(refusal error) string {
	switch refusal {
	case stateerr.ErrWrappedByCaller:
		return fmt.Sprintf(" (the limit is %d MiB)", wrapped.MaxPerOwner>>20)
	case stateerr.ErrWrappedFull:
		return fmt.Sprintf(" (the limit is %d MiB)", wrapped.MaxTotal>>20)
	case stateerr.ErrTooManyJoinToken:
		return fmt.Sprintf(" (the limit is %d)", clusterstate.MaxJoinTokens)
	}
	return ""
}

// Repeated converts a *stateerr.Spent to an *errs.SpentError, and returns other errors unchanged.
// Both types mean that a client retried an idempotent request, but the first response cannot be
// sent again because it contained a secret.
func Repeated(err error) error {
	if e := (*stateerr.Spent)(nil); errors.As(err, &e) {
		return &errs.SpentError{Accessor: e.Accessor}
	}
	return err
}
