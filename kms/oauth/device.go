package oauth

import (
	"bytes"
	"context"
	"math"
	"slices"
	"time"

	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/gate"
	"github.com/signet-kms/signet/kms/profile"
)

// commitReserve is how much of a request's time must be left for its commit once the device has signed. A commit that
// times out may still consume the client's code.
const commitReserve = 3 * time.Second

var errNotSigned = errs.Rephrase(errs.InvalidGrant, "the code or refresh token was consumed, "+
	"but the issuer's device didn't sign the new tokens; don't send it again, and start a new login")

// signBeforeCommit signs the tokens that prepare has checked, if the issuer's key is in a device. If the device fails,
// the request then changes nothing, and the client can retry it any number of times without being suspected of reuse.
// The tokens are released only if the commit allows them.
func (w *session) signBeforeCommit(ctx context.Context, a *gate.Admission) error {
	if !w.minter.OnDevice() {
		return nil
	}

	// Each use of a key needs a durable record (invariant 1), even if a public client's request commits nothing.
	a.Authenticated()
	a.Note("signs_before_commit", "true")

	tokens, err := w.minter.MintLogin(a, w.checked, w.checkedAt, w.token.Nonce)
	if err != nil {
		return err
	}

	deadline, limited := ctx.Deadline()
	if limited && time.Until(deadline) < commitReserve {
		return errs.Errorf(errs.Busy, "too little time was left to finish the request after the issuer's device "+
			"had signed; nothing was changed, so try again")
	}

	w.early = &tokens
	return nil
}

// earlyTokensFit decides whether the tokens that were signed before the commit may be released. They must have the
// claims q that the grant had at the commit. They must not be dated after it, or a later revocation could miss them
// (invariant 11), and an earlier revocation must not cover them. The times are in Unix seconds.
func (w *session) earlyTokensFit(q *profile.Request, committed, revokedBefore int64) bool {
	sameClaims := q.Scope == w.checked.Scope &&
		slices.Equal(q.Audience, w.checked.Audience) &&
		bytes.Equal(q.Claims, w.checked.Claims)
	postdated := w.checkedAt > committed
	revoked := w.checkedAt < revokedBefore

	return sameClaims && !postdated && !revoked
}

// retryMayBeReuse reports whether presenting the request's code or refresh token again could count as reuse, however
// late the client does so. Call it after the commit.
func (w *session) retryMayBeReuse() bool {
	family := w.issuer.Grant(w.c, w.client, w.token.Subject).Family(w.token.FamilyHash())
	return family != nil && family.Reused(w.token.Generation, math.MaxUint32, w.vouched)
}
