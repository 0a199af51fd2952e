package keystate

import (
	"fmt"

	"github.com/signet-kms/signet/kms/state/stateerr"
)

// VersionState is the lifecycle state of a key version (NIST SP 800-57 Part 1, section 7).
type VersionState string

// The version states. An ordinary issuer's key has one active version. A transit key can have many: as in
// Vault, rotation leaves the older versions active. So can an outbound issuer's key.
const (
	Pending     VersionState = "pending"     // the version is published, but does not sign yet
	Active      VersionState = "active"      // the version is fully usable
	Suspended   VersionState = "suspended"   // the version is unusable until re-enabled
	Retired     VersionState = "retired"     // the version can only verify and decrypt
	Compromised VersionState = "compromised" // the version is permanently unusable and not in the JWKS
	Destroyed   VersionState = "destroyed"   // the private key is erased
)

// VersionStates returns all states in lifecycle order.
func VersionStates() []VersionState {
	return []VersionState{Pending, Active, Suspended, Retired, Compromised, Destroyed}
}

// transitions maps each state to the states that may follow it. An active version must be retired
// or compromised before it is destroyed, so that its signatures expire or are rejected first.
var transitions = map[VersionState][]VersionState{
	Pending:     {Active, Compromised, Destroyed},
	Active:      {Suspended, Retired, Compromised},
	Suspended:   {Active, Retired, Compromised},
	Retired:     {Suspended, Compromised, Destroyed},
	Compromised: {Destroyed},
	Destroyed:   nil,
}

// Known reports whether s is a valid state.
func (s VersionState) Known() bool {
	_, known := transitions[s]
	return known
}

// MayBecome reports whether the transition from s to next is legal.
func (s VersionState) MayBecome(next VersionState) bool {
	for _, m := range transitions[s] {
		if m == next {
			return true
		}
	}
	return false
}

// Produces reports whether a version in state s can sign and encrypt.
func (s VersionState) Produces() bool { return s == Active }

// Accepts reports whether a version in state s can verify and decrypt.
func (s VersionState) Accepts() bool { return s == Active || s == Retired }

// MayReportLeak reports whether v is destroyed, but can still be marked as compromised. Copies of a private key can
// outlive the version, for example in the file from which it was imported. It needs feature level 13.
func (v *KeyVersion) MayReportLeak() bool {
	return v.State == Destroyed && !v.IsLost() && v.Compromised == 0
}

// CheckMove checks that an operator may move version v of k to the given state. It refuses
// transitions that only the scheduler, a rotation or jwt/compromise may make. The error wraps
// ErrBadMove and gives the reason.
func (k *Key) CheckMove(v *KeyVersion, to VersionState) error {
	if !to.Known() {
		return moveError(fmt.Sprintf("%s is not a valid state; use one of %v",
			stateerr.Quote(string(to)), VersionStates()))
	}

	because := func(reason string) error {
		version := fmt.Sprintf("version %d of %q", v.Number, k.Name)
		return moveError("can't " + fmt.Sprintf(moveActions[to], version) + " because " + reason)
	}
	switch from := v.State; {
	case v.IsLost() && to == Destroyed:
		return nil
	case v.IsLost():
		return because("it was lost in disaster recovery; restore a backup that contains it, " +
			"or destroy the version so that no backup can bring it back")
	case from == to:
		return because("it is already " + string(from))
	case from == Destroyed && to == Compromised && v.Compromised != 0:
		return because("it is already marked as compromised")
	case from == Destroyed && to == Compromised && k.Issuer != "":
		return because("it belongs to an issuer; use jwt/compromise/" + k.Issuer + " instead")
	case from == Destroyed:
		return because("it is destroyed")
	case from == Pending && to == Active && k.Outbound:
		return because("it belongs to an outbound issuer; use jwt/rotation/" + k.Issuer + "/activate instead")
	case from == Pending && to == Active:
		return because("it is pending, and becomes active automatically when its lead time ends")
	case !from.MayBecome(to):
		return because("it is " + string(from) + "; " + moveAdvice[to])
	case to == Active && v.Retired != 0:
		return because("it has been retired; to let it verify and decrypt again, set its state to retired")
	case k.Issuer == "":
		return nil
	case to == Compromised:
		return because("it belongs to an issuer; use jwt/compromise/" + k.Issuer + " instead")
	case from == Pending:
		return because("a rotation is under way; cancel it with jwt/rotation/" + k.Issuer + "/cancel")
	case k.Outbound && to == Retired && v.Number == k.SignerNumber():
		return because("it is the signing version; activate another version first")
	case to == Retired && v.Retired == 0 && !k.Outbound:
		return because("an issuer's version retires when the next one becomes active; use jwt/rotate/" + k.Issuer)
	}
	return nil
}

// moveError explains an ErrBadMove. Only ErrBadMove is stored with the proposal, so the explanation can be reworded.
type moveError string

func (e moveError) Error() string { return string(e) }

func (moveError) Unwrap() error { return stateerr.ErrBadMove }

// moveActions maps a target state to the action that leads to it, with a placeholder for the version.
var moveActions = map[VersionState]string{
	Pending:     "make %s pending",
	Active:      "activate %s",
	Suspended:   "suspend %s",
	Retired:     "retire %s",
	Compromised: "mark %s as compromised",
	Destroyed:   "destroy %s",
}

// moveAdvice maps a target state to the advice for an illegal transition into it. Compromised needs none, because
// every version that isn't already compromised or destroyed can become compromised.
var moveAdvice = map[VersionState]string{
	Pending:   "only a new version can be pending",
	Active:    "rotate the key to get a new active version",
	Suspended: "only an active or retired version can be suspended",
	Retired:   "only an active or suspended version can be retired",
	Destroyed: "it must be retired or compromised first",
}
