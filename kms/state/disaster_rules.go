package state

// This file decides what disaster recovery does with each key, version, and mount (invariant 11).

import (
	"cmp"

	"github.com/signet-kms/signet/kms/state/clusterstate"
	"github.com/signet-kms/signet/kms/state/keystate"
	"github.com/signet-kms/signet/kms/state/mounts"
	"github.com/signet-kms/signet/kms/state/tombstone"
)

// recoveryAction is what disaster recovery does with a version after it has applied the tombstones.
type recoveryAction string

const (
	recoveryErases          recoveryAction = "erases"           // its key is banned, and it would activate itself
	recoverySuspends        recoveryAction = "suspends"         // until EnableRestored
	recoveryKeepsSuspension recoveryAction = "keeps suspension" // EnableRestored must not undo an operator's decision
	recoveryIgnores         recoveryAction = "ignores"          // it is already unusable
)

// decideRecovery returns the action for v. earlier is the backup's record of a disaster recovery, or nil.
func decideRecovery(v *keystate.KeyVersion, earlier *clusterstate.DisasterRecovery) recoveryAction {
	switch {
	case v.State == keystate.Pending:
		return recoveryErases
	case v.State.Accepts(), v.SuspendedBy(earlier):
		return recoverySuspends
	case v.State == keystate.Suspended:
		return recoveryKeepsSuspension
	}
	return recoveryIgnores
}

// countsAsDestroyed reports whether a key that only the tombstones have must never return. Otherwise, it is lost.
// lastDestroyed is the highest version number of the destroyed keys with its name.
func countsAsDestroyed(k *tombstone.Key, lastDestroyed uint32) bool {
	return k.Deleted != 0 || lastDestroyed >= k.MinAvailable
}

// endVersion returns v with the restrictions that the tombstones record. It never lifts a restriction.
func endVersion(v *keystate.KeyVersion, e *tombstone.EndedVersion) *keystate.KeyVersion {
	next := *v
	next.KID = cmp.Or(v.KID, e.KID) // a placeholder has none
	next.Retired = cmp.Or(v.Retired, e.Retired)
	next.RemoveAt = cmp.Or(v.RemoveAt, e.RemoveAt)
	next.Compromised = cmp.Or(v.Compromised, e.Compromised)

	if v.IsLost() {
		restrictLostVersion(&next, e)
	} else {
		restrictVersion(&next, e)
	}
	return &next
}

// restrictLostVersion sets the state in which a later backup may bring v back.
func restrictLostVersion(v *keystate.KeyVersion, e *tombstone.EndedVersion) {
	switch e.State {
	case keystate.Suspended:
		v.Lost = keystate.Suspended
		v.Suspended = e.Suspended
	case keystate.Retired:
		if v.Lost == keystate.Active {
			v.Lost = keystate.Retired
		}
	default: // it was compromised or destroyed, so it must not return
		v.Lost = ""
		v.LostKID = ""
	}
}

// restrictVersion gives v the stricter of its own state and that of e. The cases begin with the strictest.
func restrictVersion(v *keystate.KeyVersion, e *tombstone.EndedVersion) {
	switch {
	case v.State == keystate.Destroyed:
	case e.State == keystate.Destroyed:
		v.State = keystate.Destroyed
		v.Destroyed = e.Destroyed
		v.Sealed = nil
		v.SecretSum = nil
	case v.State == keystate.Compromised:
	case e.State == keystate.Compromised:
		v.State = keystate.Compromised
		v.Suspended = 0
	case e.State == keystate.Suspended:
		v.State = keystate.Suspended
		v.Suspended = e.Suspended
	case v.State == keystate.Active && e.State == keystate.Retired:
		v.State = keystate.Retired
	}
}

// mountDeletions maps the UUID of each mount that t knows about to its deletion time, or to 0 if it is enabled.
func mountDeletions(backup mounts.Table, t *tombstone.Set) map[string]int64 {
	deleted := map[string]int64{}

	// Tombstones from below feature.LostKeys list no mounts. A mount that is disabled in the backup was undeleted if
	// one of its keys is in use. Otherwise, it has the deletion time of its last keys.
	inUse := map[string]bool{}
	for _, k := range t.Keys {
		m := backup.Find(k.Mount)
		if m == nil || m.Deleted == 0 {
			continue
		}

		deleted[m.UUID] = max(deleted[m.UUID], m.Deleted, k.Deleted)
		if k.Deleted == 0 {
			inUse[m.UUID] = true
		}
	}
	for uuid := range inUse {
		deleted[uuid] = 0
	}

	for _, m := range t.Mounts {
		deleted[m.UUID] = m.Deleted
	}
	return deleted
}

// recoveredMount returns the backup's mount with the tombstones' deletion time, or old itself if it doesn't change.
func recoveredMount(old *mounts.Mount, deleted, now int64) *mounts.Mount {
	mustExist := old.Deleted == 0 && old.Path == mounts.IssuerMount
	if deleted == old.Deleted || mustExist {
		return old
	}

	m := *old
	m.Deleted = deleted // an undelete brings back the keys with this deletion time
	if deleted == 0 {
		// Its new path is unknown, and a guess could put its keys under another mount's policies.
		m.Path = "restored-" + m.Accessor + "/"
		m.MovedFrom = old.Path
		m.Enabled = now
	}
	return &m
}
