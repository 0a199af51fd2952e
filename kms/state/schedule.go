package state

import (
	"cmp"
	"github.com/signet-kms/signet/kms/state/issuerstate"
	"github.com/signet-kms/signet/kms/state/keystate"
	"github.com/signet-kms/signet/kms/state/stored"
)

// Step is a scheduled transition in a key's lifecycle. A node carries it out by proposing a command.
// Steps are derived from the state, so a schedule survives leader changes.
type Step string

// Values of Step.
const (
	StepRotate    Step = "rotate"    // publish an issuer's next key version when rotation is due
	StepActivate  Step = "activate"  // start signing with a pending version once its lead time is over
	StepUnpublish Step = "unpublish" // remove a retired or compromised version once its tokens have expired
)

// Due is a Step scheduled for a particular key version and time.
type Due struct {
	Step   Step
	At     int64 // earliest time at which the step may run, in Unix nanoseconds
	Key    *keystate.Key
	Issuer *issuerstate.Issuer // issuer that owns Key; nil for a transit key
	Number uint32              // the affected version; for StepRotate, the signing version

	// A lagging node may still serve an old JWKS or sign with an old version. The step must therefore wait until all
	// nodes have applied the command that scheduled it, and then until that JWKS or token has expired.
	// The Since field is the time of that command, or 0 if no verifier depends on the step.
	// The Lasts field is how long that JWKS or token stays valid, in nanoseconds.
	Since, Lasts int64

	began int64 // when the period that ends at At began
}

// EachDueAt is like EachDue, but the steps' times are by a wall clock with the given reading.
func (s *State) EachDueAt(wall int64, fn func(Due)) {
	s.EachDue(func(d Due) {
		ahead := s.AheadFor(d.began, wall)
		d.At -= ahead
		if d.Since != 0 {
			d.Since -= ahead
		}
		fn(d)
	})
}

// EachDue calls fn for each upcoming step, key by key. Deleted keys are skipped.
func (s *State) EachDue(fn func(Due)) {
	s.Keys(func(k *keystate.Key) {
		switch {
		case k.Deleted != 0:
		case k.Issuer != "":
			if i := s.Issuer(k.Issuer); i != nil && i.Deleted == 0 {
				s.issuerDues(i, k, fn)
			}
		case k.Signer != 0: // Signer is set only if the latest version is not the one that signs, so that version may be pending
			if v := s.Version(k.Mount, k.Name, k.Latest); v != nil && v.State == keystate.Pending {
				fn(Due{Step: StepActivate, At: v.ActiveAt, Key: k, Number: v.Number, began: v.Created})
			}
		}
	})
}

func (s *State) issuerDues(i *issuerstate.Issuer, k *keystate.Key, fn func(Due)) {
	if i.Outbound {
		return // an operator takes each step
	}
	s.EachVersion(k, func(v *keystate.KeyVersion) {
		switch {
		case v.State == keystate.Pending:
			// Activation waits until every cached JWKS without this version has expired. Each was served with a max-age of at
			// most half the lead time, so wait no longer than that, even if max-age has been raised since.
			fn(Due{StepActivate, v.ActiveAt, k, i, v.Number, v.Created, min(i.CacheLifetime(v.Created), (v.ActiveAt-v.Created)/2), v.Created})
		// The next case leaves out Suspended versions on purpose: only an operator may remove those.
		case v.RemoveAt != 0 && (v.State == keystate.Retired || v.State == keystate.Compromised):
			d := Due{Step: StepUnpublish, At: v.RemoveAt, Key: k, Issuer: i, Number: v.Number}
			d.began = max(v.Retired, v.Compromised)
			if v.State == keystate.Retired {
				d.Since, d.Lasts = v.Retired, max(0, v.RemoveAt-v.Retired-stored.Nanos(issuerstate.RetirementLag))
			}
			fn(d)
		}
	})
	if at, activate := s.NextRotation(i); at != 0 {
		began := activate - stored.Nanos(i.Period)
		fn(Due{Step: StepRotate, At: at, Key: k, Issuer: i, Number: k.SignerNumber(), began: began})
	}
}

// RotationDue reports whether a transit key is due for automatic rotation at a reading of the wall clock. It is
// never due while a version is pending, or while a disaster-recovery restore has the signing version suspended.
func (s *State) RotationDue(k *keystate.Key, now int64) bool {
	if k.AutoRotate == 0 || k.Deleted != 0 || k.Issuer != "" {
		return false
	}
	if signer := s.Version(k.Mount, k.Name, k.SignerNumber()); signer != nil && s.AwaitsEnable(signer) {
		return false
	}
	latest := s.Version(k.Mount, k.Name, k.Latest)
	if latest == nil || latest.State == keystate.Pending {
		return false
	}
	return now+s.AheadFor(latest.Created, now) >= latest.Created+k.AutoRotate*1e9
}

// NextRotation returns when automatic rotation will publish and activate an issuer's next key version, in Unix nanoseconds.
// Activation falls at the end of the rotation period, which restarts if a rotation is cancelled. Both results are 0 if
// automatic rotation is off, a version is pending, or a disaster-recovery restore has the signing version suspended.
func (s *State) NextRotation(i *issuerstate.Issuer) (publish, activate int64) {
	k := s.Key(i.Mount, i.Name)
	if i.Period == 0 || k == nil || s.PendingVersion(i) != nil {
		return 0, 0
	}
	signer := s.Version(k.Mount, k.Name, k.SignerNumber())
	if signer == nil || s.AwaitsEnable(signer) {
		return 0, 0
	}
	since := max(signer.Activated, signer.Created)
	if latest := s.Version(k.Mount, k.Name, k.Latest); latest != nil && latest.Number > signer.Number {
		// A leak that is reported after the version's destruction must not postpone the next rotation.
		since = max(since, cmp.Or(latest.Destroyed, latest.Compromised))
	}
	lead := stored.Nanos(max(i.Lead, 2*i.MaxAge))
	publish = since + max(0, stored.Nanos(i.Period)-lead)
	return publish, publish + lead
}

// PendingVersion returns the version of an issuer's key that is published and not
// active yet, or nil.
func (s *State) PendingVersion(i *issuerstate.Issuer) *keystate.KeyVersion {
	k := s.Key(i.Mount, i.Name)
	if k == nil {
		return nil
	}
	if v := s.Version(k.Mount, k.Name, k.Latest); v != nil && v.State == keystate.Pending {
		return v
	}
	return nil
}
