package access

import (
	"net/netip"

	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/credential"
	"github.com/signet-kms/signet/kms/internal/replica"
	"github.com/signet-kms/signet/kms/state/authstate"
)

// CheckApplication returns an error if the application is blocked or deleted.
func CheckApplication(v *replica.View, name string) error {
	a := v.Application(name)
	switch {
	case a == nil:
		return errs.InvalidToken
	case a.Blocked != 0:
		return errs.Errorf(errs.ApplicationBlocked, "the application %s is blocked: %s", name, a.Reason)
	}
	return nil
}

// LookupToken returns the record of a live service token, or nil. Pass 0 as the current time to also find
// expired and exhausted tokens.
//
// The MAC needs no check: the state holds only the hashes of tokens that this cluster issued.
func LookupToken(v *replica.View, token string, now int64) *authstate.Token {
	hash := credential.TokenHash(token)
	t := v.Token(hash[:])
	if !TokenAlive(v, t, now) {
		return nil
	}

	includeExhausted := now == 0
	if t.Exhausted() && !includeExhausted {
		return nil
	}
	return t
}

// TokenAlive reports whether t, which may be nil, and all its ancestors exist and are unexpired (invariant 2: every
// route needs a valid token). The ancestors need checking because an expired token and its descendants stay in the
// state for a while. An exhausted token counts as alive, so that its last request can finish.
func TokenAlive(v *replica.View, t *authstate.Token, now int64) bool {
	if t != nil && t.Batch() != nil {
		return v.BatchAlive(t.Batch(), now)
	}

	for ; t != nil; t = v.Token(t.Parent) {
		if t.PastExpiry(now) || t.IsOrphanedSession() {
			return false
		}
		if len(t.Parent) == 0 {
			return true
		}
	}
	return false // the token or one of its ancestors was revoked
}

// UsableFrom reports whether a token's bound CIDRs, if it has any, include the client's address (invariant 2: every
// route needs a valid token).
func UsableFrom(t *authstate.Token, remote string) bool {
	return len(t.BoundCIDRs) == 0 || AddressIn(t.BoundCIDRs, remote)
}

// CallerAlive is TokenAlive for a token in the form of state.Numbered.Caller.
func CallerAlive(v *replica.View, caller []byte, now int64) bool {
	if b := authstate.DecodeBatch(caller); b != nil {
		return v.BatchAlive(b, now)
	}
	return TokenAlive(v, v.Token(caller), now)
}

// AddressIn reports whether the remote address matches one of the given addresses or prefixes. See
// authstate.ParseBound for their format. An invalid address matches nothing.
func AddressIn(bound []string, remote string) bool {
	addr, err := netip.ParseAddr(remote)
	if err != nil {
		return false
	}
	addr = addr.Unmap().WithZone("")
	for _, text := range bound {
		if p, err := authstate.ParseBound(text); err == nil && p.Contains(addr) {
			return true
		}
	}
	return false
}
