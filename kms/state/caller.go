package state

import (
	"github.com/signet-kms/signet/kms/state/stateerr"
	"github.com/signet-kms/signet/kms/state/stored"
)

// checkCaller checks that the token that authorised a command is still valid. A write may be applied seconds after it
// was authorised, for example across an election. A revocation applied in between must stop the write.
//
// This package cannot evaluate policies. If one of the token's policies has changed, the command is refused with
// ErrStale and its node authorises the request again. A token whose last use went to this request is accepted.
//
// Apply skips this check for duplicates, so that a caller that revoked its own token still gets the response.
// Internal commands, logins, joins and all commands written below feature level 1 have no caller.
// Errors: ErrCallerGone, ErrApplicationBlocked, ErrStale.
func (tx *txn) checkCaller(n *Numbered) error {
	if len(n.Caller) == 0 {
		return nil
	}
	t, ok := tx.tokens.ByHash.Get(n.Caller)
	if !ok || t.Expire != 0 && tx.next.Time >= t.Expire {
		return stateerr.ErrCallerGone
	}
	if t.Application != "" {
		switch a, ok := tx.applications.Get([]byte(t.Application)); {
		case !ok:
			return stateerr.ErrCallerGone
		case a.Blocked != 0:
			return stateerr.ErrApplicationBlocked
		}
	}
	if n.Rights != 0 && n.Rights != policyRevision(tx.policies.Get, t.Policies) {
		return stateerr.ErrStale
	}
	return nil
}

// CheckCaller runs checkCaller against s, for changes that start outside the state machine. The arguments are a token
// hash and a policy revision, as in Numbered.Caller and Numbered.Rights.
func (s *State) CheckCaller(caller []byte, rights uint64) error {
	return newTxn(s).checkCaller(&Numbered{Caller: caller, Rights: rights})
}

// Rights returns a revision of t's policies that changes whenever one of them is written or
// deleted. It is never 0. See Numbered.Rights.
func (s *State) Rights(t *stored.Token) uint64 { return policyRevision(s.policies.Get, t.Policies) }

// policyRevision packs two values into one number: how many of the named policies exist, and the log index of the
// latest write to any of them. A deletion lowers the count, and a write raises the index.
func policyRevision(get func([]byte) (*stored.Policy, bool), names []string) uint64 {
	there, last := uint64(1), uint64(0)
	for _, name := range names {
		if p, ok := get([]byte(name)); ok {
			there++
			last = max(last, p.Index)
		}
	}
	return last<<16 | min(there, 1<<16-1)
}
