package state

import (
	"bytes"
	"cmp"
	"fmt"

	"github.com/signet-kms/signet/kms/state/internal/msgpack"
	"github.com/signet-kms/signet/kms/state/report"
	"github.com/signet-kms/signet/kms/state/stored"
)

// Merge returns the result of restoring a backup into a state of the same cluster. Missing records are restored, and
// definitions such as policies revert to the backup. Merge never undoes a restriction, a key's destruction or compromise, a
// credential's revocation or an application's block. Records created after the backup are kept, except credentials. The caller
// argument is the hash of the requesting token. That token and its ancestors are always kept.
//
// The state's index, command number, time and generation do not change. Merge is deterministic and idempotent. DESIGN.md lists
// the rule for each record type.
func Merge(s, backup *State, caller []byte) (*State, []report.Change) {
	tx := newTxn(s)
	changes := merge(tx, backup, caller)
	return tx.commit(), changes
}

// merger holds the working state of a merge. It modifies neither the current State nor the backup.
type merger struct {
	*txn
	backup  *State
	caller  []byte
	touched map[string]bool // names of issuers with a changed key version
	ahead   map[string]bool // names of issuers that have newer versions in the backup
	changes map[string]*report.Change
}

func merge(tx *txn, b *State, caller []byte) []report.Change {
	m := &merger{txn: tx, backup: b, caller: caller, touched: map[string]bool{}, ahead: map[string]bool{}, changes: map[string]*report.Change{}}
	m.mergeMounts()
	m.mergeTombstones()
	m.mergeKeys()
	m.mergeIssuers()
	m.mergeDefinitions()
	m.mergeApplications()
	m.mergeAppRoles()
	m.mergeSecretIDs()
	m.mergeTokens()
	for _, accessor := range m.wrapped.Clear() { // a wrapped response may hold a credential that the restore revokes
		m.report(report.OfTokens).Revoked.Add(accessor)
	}
	m.mergeJoinTokens()
	m.mergeIssued()
	var out []report.Change
	for _, recordType := range report.RecordTypes() {
		if c := m.changes[recordType]; c != nil {
			out = append(out, *c)
		}
	}
	return out
}

func (m *merger) report(recordType string) *report.Change {
	c := m.changes[recordType]
	if c == nil {
		c = &report.Change{RecordType: recordType}
		m.changes[recordType] = c
	}
	return c
}

// equalRecords reports whether two records have the same encoding.
func equalRecords(a, b any) bool {
	x, err := msgpack.Encode(a)
	if err != nil {
		return false
	}
	y, err := msgpack.Encode(b)
	return err == nil && bytes.Equal(x, y)
}

// keyName returns a key's display name, prefixed with its mount path.
func (m *merger) keyName(mount, name string) string {
	if known := cmp.Or(m.mounts.Read().Find(mount), m.backup.Mounts().Find(mount)); known != nil {
		return known.Path + name
	}
	return name
}

func (m *merger) versionName(v *stored.KeyVersion) string {
	return fmt.Sprintf("%s:%d", m.keyName(v.Mount, v.Name), v.Number)
}

// mergeMounts restores lost mounts whose path is free. A known mount keeps its path, its settings and
// its deletion, and takes only a longer grace period.
func (m *merger) mergeMounts() {
	for _, o := range m.backup.Mounts().All() {
		switch own := m.mounts.Read().Find(o.UUID); {
		case own == nil && (o.Deleted != 0 || m.mounts.Read().InTheWay(o.Path, "") == nil):
			m.mounts.Put(o)
			if o.Deleted == 0 {
				m.report(report.OfSettings).Restored.Add("mount " + o.Path)
			}
		case o.Deleted != 0:
		case own == nil || own.Deleted != 0 || own.Path != o.Path:
			m.report(report.OfSettings).Withheld.Add("mount " + o.Path)
		case o.GracePeriod() > own.GracePeriod():
			kept := *own
			kept.Grace = o.Grace
			m.mounts.Put(&kept)
			m.report(report.OfSettings).Changed.Add("grace period of the mount " + o.Path)
		}
	}
}

// mergeTombstones combines the tombstones of the cluster and the backup. If both have one for a key, the higher version
// number wins. A key that only the backup records as destroyed is destroyed in the cluster too; one that it records
// as lost is not.
func (m *merger) mergeTombstones() {
	m.backup.Trees.Tombstones.Root().Walk(func(path []byte, o *stored.Tombstone) bool {
		if _, there := m.keys.Get(path); there && o.Lost != nil { // the key is back, or its name is taken
			if o = o.WithoutLost(); o == nil {
				return false
			}
		}
		t := *o
		if own, ok := m.tombstones.Get(path); ok {
			t.Lost = own.StillLost(o)
			t.Last, t.Destroyed = max(t.Last, own.Last), max(t.Destroyed, own.Destroyed)
			t.KIDs = mergeKIDs(own.KIDs, o.KIDs)
			if equalRecords(&t, own) {
				return false
			}
		}
		m.tombstones.Insert(path, &t)
		if k, ok := m.keys.Get(path); ok && k.Created <= o.Destroyed {
			m.destroyUpTo(k, o.Last)
		}
		return false
	})
}

// mergeKIDs combines two kid lists. If the result is too long, the second list's oldest kids are dropped first.
func mergeKIDs(own, others []string) []string {
	t := stored.Tombstone{KIDs: own}
	var all []string
	for _, kid := range others {
		if !t.HasKID(kid) {
			all = append(all, kid)
		}
	}
	all = append(all, own...)
	return all[max(0, len(all)-stored.MaxTombstoneKIDs):]
}

// destroyUpTo erases a key's versions up to and including the given number. A key with no later version is destroyed.
func (m *merger) destroyUpTo(k *stored.Key, last uint32) {
	if k.Latest <= last {
		kept := *m.tombstone(k) // save the merged tombstone, which destroyKey overwrites
		m.destroyKey(k)
		t := *m.tombstone(k)
		t.Last, t.Destroyed = max(t.Last, kept.Last), kept.Destroyed
		t.KIDs = mergeKIDs(t.KIDs, kept.KIDs)
		m.tombstones.Insert(stored.AppendKeyPath(nil, k.Mount, k.Name), &t)
		m.report(report.OfKeys).Revoked.Add(m.keyName(k.Mount, k.Name))
		return
	}
	for _, v := range m.versionsOf(k.Mount, k.Name) {
		if v.Number <= last && (v.State != stored.Destroyed || v.IsLost()) {
			m.erase(v)
			m.touch(k)
			m.report(report.OfVersions).Revoked.Add(m.versionName(v))
		}
	}
}

func (m *merger) tombstone(k *stored.Key) *stored.Tombstone {
	t, _ := m.tombstones.Get(stored.AppendKeyPath(nil, k.Mount, k.Name))
	return t
}

// touch records that a version of k changed, so that its issuer gets a new revision.
func (m *merger) touch(k *stored.Key) {
	if k.Issuer != "" {
		m.touched[k.Issuer] = true
	}
}
