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

// Published reports whether an issuer's version in state s appears in the JWKS.
func (s VersionState) Published() bool { return s == Pending || s == Active || s == Retired }

// CheckMove checks that an operator may move version v of k to the given state. It refuses
// transitions that only the scheduler, a rotation or jwt/compromise may make. The error wraps
// ErrBadMove and gives the reason.
func (k *Key) CheckMove(v *KeyVersion, to VersionState) error {
	no := func(why string) error {
		return fmt.Errorf("%w: version %d of %s is %s and cannot become %s, %s", stateerr.ErrBadMove, v.Number, k.Name, v.State, to, why)
	}
	switch from := v.State; {
	case !to.Known():
		return fmt.Errorf("%w: %s is not a valid state; use one of %v", stateerr.ErrBadMove, stateerr.Quote(string(to)), VersionStates())
	case v.IsLost() && to == Destroyed:
		return nil
	case v.IsLost():
		return fmt.Errorf("%w: version %d of %s was lost when the cluster was rebuilt; restore a backup that has it, or destroy it so that none brings it back", stateerr.ErrBadMove, v.Number, k.Name)
	case from == to:
		return no("because it is already in that state")
	case from == Destroyed:
		return no("because its private key is erased")
	case from == Pending && to == Active && k.Outbound:
		return no("because that takes an activation; use jwt/rotation/" + k.Issuer + "/activate")
	case from == Pending && to == Active:
		return no("because it is activated automatically when its lead time is over")
	case !from.MayBecome(to):
		return no(transitionErrors[to])
	case to == Active && v.Retired != 0:
		return no("because it was retired meanwhile; it comes back as retired")
	case k.Issuer == "":
		return nil
	case to == Compromised && k.Outbound:
		return no("by this request; use jwt/compromise/" + k.Issuer)
	case to == Compromised:
		return no("because the issuer needs a replacement immediately; use jwt/compromise/" + k.Issuer)
	case from == Pending:
		return no("because a rotation is under way; cancel it with jwt/rotation/" + k.Issuer + "/cancel")
	case k.Outbound && to == Retired && v.Number == k.SignerNumber():
		return no("because it is the one that signs; activate another version first")
	case to == Retired && v.Retired == 0 && !k.Outbound:
		return no("because an issuer's version retires when the next one becomes active; use jwt/rotate/" + k.Issuer)
	}
	return nil
}

// transitionErrors maps a target state to the explanation for an illegal transition into it.
var transitionErrors = map[VersionState]string{
	Pending:     "because only a new version is pending",
	Active:      "because only a suspended version can be re-enabled; rotate to get an active one",
	Suspended:   "because only an active or retired version can be suspended",
	Retired:     "because only an active or suspended version can be retired",
	Compromised: "because it is already unusable",
	Destroyed:   "because it must be retired or compromised first: its signatures and ciphertexts would become unusable immediately",
}
