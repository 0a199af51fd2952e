package node

import (
	"bytes"
	"cmp"
	"errors"
	"maps"
	"time"

	"github.com/signet-kms/signet/kms/clock"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/replica"
	"github.com/signet-kms/signet/kms/state/approval"
	"github.com/signet-kms/signet/kms/state/keystate"
	"github.com/signet-kms/signet/kms/state/mounts"
)

// condition is an extra check that Confirm runs before a response is sent. It receives a copy of
// the call with the latest view, and returns an error if the response is no longer allowed.
type condition func(now *Call) error

// Require registers a condition for Confirm to check again before the response is sent. Check the
// condition against c.View yourself before calling Require.
func (c *Call) Require(holds condition) { c.conditions = append(c.conditions, holds) }

// Confirm checks that a result may still be sent. The node must hold a serving lease and must not
// have been sealed since Begin. The caller must still be authorized, and the call's key versions
// and mount must still be usable. On error the result must be withheld.
//
// Errors: errs.Sealed, errs.NoLease, errs.NoLeader, errs.KeyDeleted, errs.VersionState,
// errs.VersionTooOld, errs.Busy, errs.ApprovalRequired, errs.OutcomeUnknown, and those of stillAllowed.
func (n *Node) Confirm(c *Call) error {
	v, err := n.servingView(c)
	if err != nil {
		return c.unknownIfSpent(err)
	}
	// Check the caller first: an unauthorized one must not learn the state of a key.
	err = n.stillAllowed(v, c)
	if errors.Is(err, errs.InvalidToken) {
		return c.unknownIfSpent(err) // clients log in again and retry after this error
	}
	if err != nil {
		return err
	}
	return cmp.Or(c.stillUsable(v), c.stillMounted(v), c.stillApproved(v))
}

// stillAllowed rechecks the caller, its policies and the call's conditions against the given view.
// Errors: errs.InvalidToken, errs.InvalidCredentials, errs.ApplicationBlocked,
// errs.PermissionDenied, or an error from a condition.
func (n *Node) stillAllowed(v *replica.View, c *Call) error {
	if c.Token == nil || v == c.authView && !c.expired() {
		return nil
	}
	_, caller, err := n.callerIn(v, c)
	if err != nil {
		return err
	}
	if c.Login != nil && len(n.Proposer.UnreportedPolicies(v, policiesOf(v, &caller))) != 0 {
		return errs.ChangedMeanwhile("caller", caller.DisplayName) // its role or application has gained a missing policy
	}
	if _, unmet := caller.UnmetWrapping(c.Path, c.needs, c.WrapTTL); unmet || !caller.Allow(c.Path, c.needs) {
		return errs.PermissionDenied
	}
	for _, holds := range c.conditions {
		now := *c
		now.View, now.Caller = v, caller
		if err := holds(&now); err != nil {
			return err
		}
	}
	return nil
}

// ConfirmSecret is like Confirm, for a response that contains a newly created secret. During a
// leader election it waits instead of failing, because the client cannot fetch the secret later. It
// reports every failure as errs.OutcomeUnknown, because Confirm's errors would wrongly suggest that
// nothing was written.
func (n *Node) ConfirmSecret(c *Call, kind string) error {
	err := n.ConfirmWaiting(c)
	if err == nil {
		return nil
	}
	n.Withhold(c, errs.OutcomeUnknown)
	return errs.Errorf(errs.OutcomeUnknown, "the %s was created but is withheld (%s), so nobody received it; to find it, search the audit log for this request's ID", kind, errs.Code(err))
}

// leaseWaitTimeout is how long ConfirmWaiting waits for a lease.
const leaseWaitTimeout = 15 * time.Second

// ConfirmWaiting is like Confirm, but waits for the node to regain its serving lease. This keeps an
// election from aborting a partly sent response.
func (n *Node) ConfirmWaiting(c *Call) error {
	for deadline := time.Now().Add(leaseWaitTimeout); ; {
		err := n.Confirm(c)
		if !errors.Is(err, errs.NoLease) && !errors.Is(err, errs.NoLeader) || time.Now().After(deadline) || n.Replica.Closing.Load() {
			return err
		}
		time.Sleep(50 * time.Millisecond)
	}
}

// RetirementGrace lets requests finish during an issuer's key rotation. If a key version signs a
// JWT and is then retired, the response may still be sent for this long. The version stays
// published long enough to verify such JWTs; see state.State.Lifetime.
const RetirementGrace = 3 * time.Second

// ProducesWith notes that a key version signed or encrypted part of the response. Confirm withholds
// the response if that version is suspended, compromised or deleted during the call, or falls below
// the key's minimum versions.
func (c *Call) ProducesWith(v *keystate.KeyVersion) {
	if n := len(c.produced); n == 0 || c.produced[n-1] != v {
		c.produced = append(c.produced, v)
	}
}

// AcceptsWith is like ProducesWith for a version that decrypted or verified input.
func (c *Call) AcceptsWith(v *keystate.KeyVersion) {
	if n := len(c.Accepted); n == 0 || c.Accepted[n-1] != v {
		c.Accepted = append(c.Accepted, v)
	}
}

// stillUsable checks that the key versions used by the call are still usable in the latest view of
// the state. If the call issued JWTs, it also checks that their claims are not outdated.
func (c *Call) stillUsable(v *replica.View) error {
	if v == c.View {
		return nil
	}
	if err := c.stillIssues(v); err != nil {
		return err
	}
	for _, u := range c.Accepted {
		if err := MayAccept(v, u, v.Version(u.Mount, u.Name, u.Number)); err != nil {
			return err
		}
	}
	for _, u := range c.produced {
		if err := MayProduce(v, u, v.Version(u.Mount, u.Name, u.Number)); err != nil {
			return err
		}
	}
	return nil
}

// stillIssues checks that the JWT profile and the caller's application have not changed during the
// call. They determine the claims, so after a change the issued token is outdated and the client
// must retry.
func (c *Call) stillIssues(v *replica.View) error {
	if c.Profile == nil {
		return nil
	}
	if now := v.Profile(c.Profile.Issuer, c.Profile.Name); now == nil || !bytes.Equal(now.Definition, c.Profile.Definition) {
		return errs.ChangedMeanwhile("profile", c.Profile.Name)
	}
	was, now := c.View.Application(c.Caller.Application), v.Application(c.Caller.Application)
	if was != now && was != nil && now != nil && (was.Owner != now.Owner || !maps.Equal(was.Metadata, now.Metadata)) {
		return errs.ChangedMeanwhile("application", now.Name)
	}
	return nil
}

// MayProduce checks that a signature or ciphertext may still be sent. It takes the latest view and
// two copies of the key version: as it was when used, and as it is in that view (nil if deleted).
func MayProduce(v *replica.View, u, now *keystate.KeyVersion) error {
	k := v.Key(u.Mount, u.Name)
	switch {
	case k == nil || k.Deleted != 0 || now == nil:
		return deletedMeanwhile(u)
	case u.Number < max(k.MinEncryption, k.MinDecryption) && u.Number != k.SignerNumber():
		return errs.ChangedMeanwhile("minimum version of the key", u.Name)
	case now.State == keystate.Retired && now.RemoveAt != 0:
		// A rotation retired the key version during the request. Its public key stays published for
		// a while, so the token may still be sent within RetirementGrace.
		if clock.Now().UnixNano()-now.Retired > int64(RetirementGrace) {
			return errs.Errorf(errs.Busy, "the key of the issuer %s rotated during the request; no result was returned, try again", u.Name)
		}
	case !now.State.Produces():
		return changedMeanwhile(now)
	}
	return nil
}

// MayAccept is like MayProduce, for a result that version u decrypted or verified.
func MayAccept(v *replica.View, u, now *keystate.KeyVersion) error {
	k := v.Key(u.Mount, u.Name)
	switch {
	case k == nil || k.Deleted != 0 || now == nil:
		return deletedMeanwhile(u)
	case u.Number < k.MinDecryption:
		return errs.Errorf(errs.VersionTooOld, "version %d of the key %s went below the minimum version during the request; no result was returned", u.Number, u.Name)
	case !now.State.Accepts():
		return changedMeanwhile(now)
	}
	return nil
}

func deletedMeanwhile(u *keystate.KeyVersion) error {
	return errs.Errorf(errs.KeyDeleted, "the key %s was deleted during the request", u.Name)
}

func changedMeanwhile(now *keystate.KeyVersion) error {
	return errs.Errorf(errs.VersionState, "version %d of the key %s became %s during the request; no result was returned, try again", now.Number, now.Name, now.State)
}

// UsesMount notes the mount that the call has resolved. A write then takes effect only if the mount
// is unchanged, and Confirm withholds a result if it was moved or disabled. The first mount counts,
// because later steps may rest on it.
func (c *Call) UsesMount(m *mounts.Mount) {
	if c.mount == nil {
		c.mount = m
	}
}

// ForgetMount undoes UsesMount, for an operation that starts over within one call.
func (c *Call) ForgetMount() { c.mount = nil }

// stillMounted checks that the call's mount is still at the path that policy allowed. Error: errs.Busy.
func (c *Call) stillMounted(v *replica.View) error {
	if c.mount == nil {
		return nil
	}
	if now := v.Mounts().Live(c.mount.UUID); now == nil || now.MoveID != c.mount.MoveID {
		return errs.ChangedMeanwhile("mount", c.mount.Name())
	}
	return nil
}

// SignsUnder notes that a transit key signs part of the response, under the given request or, if that is nil, without
// an approval rule. Confirm withholds the response if the request is no longer approved, or if the key has gained a rule.
func (c *Call) SignsUnder(k *keystate.Key, request *approval.Request) {
	c.signer, c.approval = k, request
}

func (c *Call) stillApproved(v *replica.View) error {
	switch {
	case c.approval != nil && !v.Approvals.Request(c.approval.Ref).Approved(max(c.Now(), v.Time)):
		return errs.Errorf(errs.ApprovalRequired, "the approval expired or was withdrawn during the request, so no signature was returned")
	case c.approval == nil && c.signer != nil && v.Approvals.Rule(c.signer.Mount, c.signer.Name) != nil:
		return errs.Errorf(errs.ApprovalRequired,
			"the key %s got an approval rule during the request, so no signature was returned", c.signer.Name)
	}
	return nil
}

// NoteSpentJWT records that the call has used up a single-use JWT. If the node then can't audit or send the response,
// the call fails with errs.OutcomeUnknown, because a retry would be rejected as a replay.
func (c *Call) NoteSpentJWT() { c.spentJWT = true }

// unknownIfSpent returns the error to report for a failure of the node. See [Call.NoteSpentJWT].
func (c *Call) unknownIfSpent(failure error) error {
	if !c.spentJWT {
		return failure
	}
	return errs.Errorf(errs.OutcomeUnknown,
		"the single-use token was used up, but Signet can't return the verification result (%s); do not accept the token", errs.Code(failure))
}
