package access

import (
	"net/netip"

	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/credential"
	"github.com/signet-kms/signet/kms/internal/replica"
	"github.com/signet-kms/signet/kms/state"
)

// CheckApplication refuses a blocked application, and one that is gone.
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

// LookupToken finds a live token. Only what carries this cluster's MAC is looked
// up, so a forged token costs one MAC and no search; a development cluster also
// knows tokens that were chosen by hand. With now 0 it finds expired ones too.
func LookupToken(v *replica.View, token string, now int64) *state.Token {
	if !credential.ValidToken(v.Cluster.TokenKey, token) && !v.Cluster.Dev {
		return nil
	}
	hash := credential.TokenHash(token)
	t := v.Token(hash[:])
	if t == nil || now != 0 && t.Exhausted() || !TokenAlive(v, t, now) {
		return nil
	}
	return t
}

// TokenAlive reports whether a token and those above it are there and not expired. A child is
// worth no more than its parents, which may have expired and not be removed yet.
func TokenAlive(v *replica.View, t *state.Token, now int64) bool {
	for ; t != nil; t = v.Token(t.Parent) {
		if t.Expire != 0 && now >= t.Expire {
			return false
		}
		if len(t.Parent) == 0 {
			return true
		}
	}
	return false
}

// AddressIn says whether a peer's address is one of those that a token is bound to:
// addresses and prefixes as state.ParseBound reads them. An address that is none is
// not.
func AddressIn(bound []string, remote string) bool {
	addr, err := netip.ParseAddr(remote)
	if err != nil {
		return false
	}
	addr = addr.Unmap().WithZone("")
	for _, text := range bound {
		if p, err := state.ParseBound(text); err == nil && p.Contains(addr) {
			return true
		}
	}
	return false
}
