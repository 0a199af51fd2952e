package node

import (
	"bytes"
	"maps"
	"time"

	"github.com/signet-kms/signet/kms/clock"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/replica"
	"github.com/signet-kms/signet/kms/state"
)

// overtaken is how long after the retirement of an issuer's version a token under
// it may still leave. state.Issuer.Lifetime allows for more.
const overtaken = 3 * time.Second

// ProducesWith notes a version that makes something for the answer. A body may arrive
// slowly, and the view is taken before it: what was suspended, given up or deleted
// meanwhile must not sign once more, see Confirm.
func (c *Call) ProducesWith(v *state.KeyVersion) {
	if n := len(c.used); n == 0 || c.used[n-1] != v {
		c.used = append(c.used, v)
	}
}

// AcceptsWith notes a version that decrypts or verifies something for the answer, as uses does
// for one that makes something.
func (c *Call) AcceptsWith(v *state.KeyVersion) {
	if n := len(c.Accepted); n == 0 || c.Accepted[n-1] != v {
		c.Accepted = append(c.Accepted, v)
	}
}

// stillUsable reports whether all versions that a call used may be used so in v, and whether
// tokens that it issued are those that it would issue by v.
func (c *Call) stillUsable(v *replica.View) error {
	if v == c.View {
		return nil
	}
	if err := c.stillIssues(v); err != nil {
		return err
	}
	for _, u := range c.Accepted {
		if err := mayAccept(v, u, v.Version(u.Mount, u.Name, u.Number)); err != nil {
			return err
		}
	}
	for _, u := range c.used {
		if err := mayProduce(v, u, v.Version(u.Mount, u.Name, u.Number)); err != nil {
			return err
		}
	}
	return nil
}

// stillIssues reports whether profile and application, which decide what is in a token, are
// still what they were. Who asks again gets a token by what they are now.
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

// mayProduce says whether what u made may leave; now is the version as it is now in
// v, or nil.
func mayProduce(v *replica.View, u, now *state.KeyVersion) error {
	k := v.Key(u.Mount, u.Name)
	switch {
	case k == nil || k.Deleted != 0 || now == nil:
		return deletedMeanwhile(u)
	case now.State == state.Retired && now.RemoveAt != 0:
		// A rotation breaks nobody: a request that it overtakes is within what the
		// version's end allows for, unless it took very long.
		if clock.Now().UnixNano()-now.Retired > int64(overtaken) {
			return errs.Errorf(errs.Busy, "the key of the issuer %s rotated while the request was under way; nothing was answered, ask again", u.Name)
		}
	case !now.State.Produces():
		return changedMeanwhile(now)
	}
	return nil
}

// mayAccept says whether what u decrypted or verified may leave; now is the version as it
// is now in v, or nil.
func mayAccept(v *replica.View, u, now *state.KeyVersion) error {
	k := v.Key(u.Mount, u.Name)
	switch {
	case k == nil || k.Deleted != 0 || now == nil:
		return deletedMeanwhile(u)
	case u.Number < k.MinDecryption:
		return errs.Errorf(errs.VersionTooOld, "version %d of the key %s went below the minimum version while the request was under way; nothing was answered", u.Number, u.Name)
	case !now.State.Accepts():
		return changedMeanwhile(now)
	}
	return nil
}

func deletedMeanwhile(u *state.KeyVersion) error {
	return errs.Errorf(errs.KeyDeleted, "the key %s was deleted while the request was under way", u.Name)
}

func changedMeanwhile(now *state.KeyVersion) error {
	return errs.Errorf(errs.VersionState, "version %d of the key %s became %s while the request was under way; nothing was answered, ask again", now.Number, now.Name, now.State)
}
