package state

import (
	"github.com/signet-kms/signet/kms/state/authstate"
	"github.com/signet-kms/signet/kms/state/feature"
	"github.com/signet-kms/signet/kms/state/mounts"
	"github.com/signet-kms/signet/kms/state/stateerr"
)

// CheckCaller checks that the token that authorized a command is still valid (invariant 7: a command has no effect if
// its caller's token has been revoked or its policies have changed). A write may be applied seconds after it was
// authorized. A token that reached its use limit with this request is accepted.
//
// Apply skips CheckCaller for a duplicate of an applied command, so a retry still gets its response even if the caller
// has revoked its own token. The arguments are as in Numbered. Errors: ErrCallerGone, ErrApplicationBlocked, ErrStale.
func (s *State) CheckCaller(caller []byte, rights uint64) error {
	if len(caller) == 0 { // an internal command, a login, a join, or a command from below feature level 1
		return nil
	}

	application, policies, valid := s.callerOf(caller)
	if !valid {
		return stateerr.ErrCallerGone
	}

	if application != "" {
		a := s.Application(application)
		if a == nil {
			return stateerr.ErrCallerGone
		}
		if a.Blocked != 0 {
			return stateerr.ErrApplicationBlocked
		}
	}

	// This package can't evaluate policies. After ErrStale, the node that received the request authorizes it again.
	policiesChanged := rights != 0 && rights != s.PolicyRevision(policies)
	if policiesChanged {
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
	return t.Application, t.Policies, !t.PastExpiry(s.Time)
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

// batchAlive makes every check of a batch token against the state. The token isn't stored, so it is revoked through the
// records that it names, and must not become valid when they are restored or recreated (invariant 11: anything that was
// revoked stays that way).
//
// Apply passes false for rejectOrphanedSessions, because old logs must replay with the same result.
func (s *State) batchAlive(b *authstate.Batch, now int64, rejectOrphanedSessions bool) bool {
	expired := now >= b.Expire
	unsupported := s.Membership.Level < feature.BatchTokens
	restoredSince := b.Generation != s.Generation || b.Recovered != s.recovered()
	if expired || unsupported || restoredSince {
		return false
	}

	if b.AppRole != "" {
		uuid, _ := mounts.CutRoleName(b.AppRole)
		method := s.mounts.Live(uuid)
		if method == nil || method.MoveID != b.MoveID { // disabled or moved
			return false
		}
	}

	if b.Application != "" {
		a := s.Application(b.Application)
		if a == nil || a.Created != b.ApplicationCreated { // deleted, and perhaps created again
			return false
		}
	}

	for hash := []byte(b.Parent); len(hash) != 0; {
		ancestor := s.Token(hash)
		if ancestor == nil || ancestor.PastExpiry(now) {
			return false
		}
		if rejectOrphanedSessions && ancestor.IsOrphanedSession() {
			return false
		}
		hash = ancestor.Parent
	}
	return true
}
