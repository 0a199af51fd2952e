package keystate

import (
	"cmp"
	"fmt"

	"github.com/signet-kms/signet/kms/state/btree"
	"github.com/signet-kms/signet/kms/state/clusterstate"
	"github.com/signet-kms/signet/kms/state/internal/msgpack"
	"github.com/signet-kms/signet/kms/state/mounts"
	"github.com/signet-kms/signet/kms/state/revocation"
)

// Backup is the part of a backup that Merge needs.
type Backup struct {
	*Table
	Cluster *clusterstate.Table
	Mounts  mounts.Table
	Bans    *revocation.Table // the cluster gets these only after the keys
	// Forbidden reports whether a version's private key must not come back. Merge then withholds the whole key.
	Forbidden func(*KeyVersion) bool
}

// Issuers is what Merge needs from the issuers, because an issuer and its key are restored together.
// Package issuerstate implements it. Each method but Restore also accepts a key without an issuer.
type Issuers interface {
	// Restore restores the issuer of the backup's key k, and returns false if it cannot.
	Restore(k *Key) bool
	// Clashes reports whether v, as a version of k, would share its key or iss with an issuer of the other kind.
	Clashes(k *Key, v *KeyVersion) bool
	// DestroyKey erases k and removes its issuer.
	DestroyKey(k *Key)
	// RaiseMarks raises the marks of k's issuer.
	RaiseMarks(k *Key, marks Marks)
	// BannedInBackup reports whether the backup bans a kid of k's issuer permanently.
	BannedInBackup(k *Key, kid string) bool
	// RetiredIfDueInBackup returns the backup's version v, retired if the lost cluster may have activated it.
	RetiredIfDueInBackup(v *KeyVersion) *KeyVersion
	// KeepInactive retires a signing version from the backup that cannot replace the cluster's.
	KeepInactive(k *Key, v *KeyVersion)
	// RetireSigner retires the signing version of k, which that of the backup's key o replaces.
	RetireSigner(k *Key, signer uint32, o *Key)
}

// Merge restores a backup's tombstones and keys into a running cluster. It returns the names of the
// issuers with a changed key version, and of those that have newer versions in the backup.
func (tx *Txn) Merge(backup Backup, issuers Issuers, report *clusterstate.Report) (touched, ahead map[string]bool) {
	m := &merger{tx, backup, issuers, report, map[string]bool{}, map[string]bool{}}
	m.mergeTombstones()
	m.mergeKeys()
	m.mergeWrappingKeys()
	return m.touched, m.ahead
}

type merger struct {
	*Txn
	backup         Backup
	issuers        Issuers
	report         *clusterstate.Report
	touched, ahead map[string]bool
}

// keyName returns a key's display name, prefixed with its mount path.
func (m *merger) keyName(mount, name string) string {
	if known := cmp.Or(m.Mounts.Find(mount), m.backup.Mounts.Find(mount)); known != nil {
		return known.Path + name
	}
	return name
}

func (m *merger) versionName(v *KeyVersion) string {
	return fmt.Sprintf("%s:%d", m.keyName(v.Mount, v.Name), v.Number)
}

// mergeTombstones combines the tombstones of the cluster and the backup. If both have one for a key, the higher version
// number wins. A key that only the backup records as destroyed is destroyed in the cluster too; one that it records
// as lost is not.
func (m *merger) mergeTombstones() {
	btree.Walk(m.backup.TombstoneTree.Root(), func(path []byte, o *Tombstone) bool {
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
			if msgpack.Equal(&t, own) {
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
	t := Tombstone{KIDs: own}
	var all []string
	for _, kid := range others {
		if !t.HasKID(kid) {
			all = append(all, kid)
		}
	}
	all = append(all, own...)
	return all[max(0, len(all)-MaxTombstoneKIDs):]
}

// destroyUpTo erases a key's versions up to and including the given number. A key with no later version is destroyed.
func (m *merger) destroyUpTo(k *Key, last uint32) {
	if k.Latest <= last {
		kept := *m.Tombstone(k.Mount, k.Name) // save the merged tombstone, which DestroyKey overwrites
		m.issuers.DestroyKey(k)
		t := *m.Tombstone(k.Mount, k.Name)
		t.Last, t.Destroyed = max(t.Last, kept.Last), kept.Destroyed
		t.KIDs = mergeKIDs(t.KIDs, kept.KIDs)
		m.PutTombstone(&t)
		m.report.Keys.Revoked.Add(m.keyName(k.Mount, k.Name))
		return
	}
	for _, v := range m.VersionsOf(k.Mount, k.Name) {
		if v.Number <= last && (v.State != Destroyed || v.IsLost()) {
			m.Erase(v)
			m.touch(k)
			m.report.Versions.Revoked.Add(m.versionName(v))
		}
	}
}

// touch records that a version of k changed, so that its issuer gets a new revision.
func (m *merger) touch(k *Key) {
	if k.Issuer != "" {
		m.touched[k.Issuer] = true
	}
}
