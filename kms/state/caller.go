package state

import (
	"github.com/signet-kms/signet/kms/state/stateerr"
	"github.com/signet-kms/signet/kms/state/stored"
)

// checkCaller checks that the token that authorised a command is still valid. A write may be
// applied seconds after it was authorised, for example across an election, and a revocation applied
// in between must stop it. Policies are not compiled in this package, so they are not evaluated
// again. If one has changed, the command is refused with ErrStale and its node authorises the
// request again.
//
// A token that this request exhausted still exists and passes the check.
//
// Duplicates are not checked, or a caller that revokes its own token could not get the response.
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

// CheckCaller runs Apply's caller check against s for a token hash and policy revision; see
// Numbered. It is used for changes that start outside the state machine.
func (s *State) CheckCaller(caller []byte, rights uint64) error {
	return newTxn(s).checkCaller(&Numbered{Caller: caller, Rights: rights})
}

// Rights returns a revision of t's policies that changes whenever one of them is written or
// deleted. It is never 0. See Numbered.Rights.
func (s *State) Rights(t *stored.Token) uint64 { return policyRevision(s.policies.Get, t.Policies) }

// policyRevision combines the number of named policies that exist with the latest log index at
// which one was written. A deletion lowers the number, and a write raises the index.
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
