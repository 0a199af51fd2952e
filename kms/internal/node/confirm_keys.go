package node

import (
	"bytes"
	"maps"
	"time"

	"github.com/signet-kms/signet/kms/clock"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/replica"
	"github.com/signet-kms/signet/kms/state/keystate"
)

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
