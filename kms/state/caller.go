package state

import (
	"github.com/signet-kms/signet/kms/state/authstate"
	"github.com/signet-kms/signet/kms/state/mounts"
	"github.com/signet-kms/signet/kms/state/stateerr"
	"github.com/signet-kms/signet/kms/state/stored"
)

// CheckCaller checks that the token that authorised a command is still valid. A write may be applied seconds after it was
// authorised, and a revocation in between must stop it. A token that reached its use limit with this request is accepted.
//
// This package cannot evaluate policies. If one of the token's policies has changed, the command is
// refused with ErrStale, and the node that received the request authorises it again.
//
// Internal commands, logins, joins and commands written below feature level 1 carry no token and always pass.
// Apply skips CheckCaller for a duplicate of an applied command, so a retry still gets its response even if the
// caller has revoked its own token. The arguments are as in Numbered.
// Errors: ErrCallerGone, ErrApplicationBlocked, ErrStale.
func (s *State) CheckCaller(caller []byte, rights uint64) error {
	if len(caller) == 0 {
		return nil
	}
	application, policies, valid := s.callerOf(caller)
	if !valid {
		return stateerr.ErrCallerGone
	}
	if application != "" {
		switch a, ok := s.ApplicationTree.Get([]byte(application)); {
		case !ok:
			return stateerr.ErrCallerGone
		case a.Blocked != 0:
			return stateerr.ErrApplicationBlocked
		}
	}
	if rights != 0 && rights != s.PolicyRevision(policies) {
		return stateerr.ErrStale
	}
	return nil
}

// callerOf returns the application and the policies of a caller, which is a token's hash or an encoded
// authstate.Batch. valid is false if the token is revoked or expired.
func (s *State) callerOf(caller []byte) (application string, policies []string, valid bool) {
	if authstate.IsBatchCaller(caller) {
		b := authstate.DecodeBatch(caller)
		if b == nil {
			return "", nil, false
		}
		return b.Application, b.Policies, s.batchAlive(b, s.Time, false)
	}
	t, ok := s.TokenTree.Get(caller)
	if !ok {
		return "", nil, false
	}
	return t.Application, t.Policies, t.Expire == 0 || s.Time < t.Expire
}

// NewBatch ties a new batch token, described by t, to the state s. appRole is the name of the role
// that was logged in to, or "".
func (s *State) NewBatch(t *authstate.Token, appRole string) *authstate.Batch {
	b := &authstate.Batch{
		Generation: s.Generation, Recovered: s.recovered(), Expire: t.Expire,
		Parent: string(t.Parent), Application: t.Application, Path: t.Path, AppRole: appRole, Policies: t.Policies,
	}
	if a := s.Application(t.Application); a != nil {
		b.ApplicationCreated = a.Created
	}
	if uuid, _ := mounts.CutRoleName(appRole); appRole != "" {
		b.MoveID = s.Mounts().Find(uuid).MoveID
	}
	return b
}

// recovered tells apart two disaster recoveries from one backup, which have the same generation.
func (s *State) recovered() int64 {
	if s.DisasterRecovery == nil {
		return 0
	}
	return s.DisasterRecovery.Time
}

// BatchAlive reports whether a batch token is valid at the given time, in Unix nanoseconds. As for a
// stored token, the caller must also check that its application is not blocked.
func (s *State) BatchAlive(b *authstate.Batch, now int64) bool { return s.batchAlive(b, now, true) }

// batchAlive holds every check of a batch token against the state, for requests and for Apply alike.
// Only requests refuse the descendants of an orphaned session.
func (s *State) batchAlive(b *authstate.Batch, now int64, request bool) bool {
	if now >= b.Expire || s.Membership.Level < stored.VaultLevel || b.Generation != s.Generation || b.Recovered != s.recovered() {
		return false
	}
	if uuid, _ := mounts.CutRoleName(b.AppRole); b.AppRole != "" {
		if m := s.mounts.Live(uuid); m == nil || m.MoveID != b.MoveID {
			return false
		}
	}
	if b.Application != "" {
		if a := s.Application(b.Application); a == nil || a.Created != b.ApplicationCreated {
			return false
		}
	}
	for hash := []byte(b.Parent); len(hash) != 0; {
		t := s.Token(hash)
		if t == nil || request && t.IsOrphanedSession() || t.Expire != 0 && now >= t.Expire {
			return false
		}
		hash = t.Parent
	}
	return true
}
