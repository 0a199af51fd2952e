package state

import (
	"cmp"

	"github.com/signet-kms/signet/kms/state/btree"
	"github.com/signet-kms/signet/kms/state/feature"
	"github.com/signet-kms/signet/kms/state/keystate"
	"github.com/signet-kms/signet/kms/state/mounts"
	"github.com/signet-kms/signet/kms/state/tombstone"
)

// Tombstones returns the changes that a restore must not undo, such as key destruction. Lost keys and versions are listed as
// they were before their loss, because the backup that is restored may have them. The result shares memory with s.
func (s *State) Tombstones() *tombstone.Set {
	t := &tombstone.Set{Issued: s.revocations}
	keys, versions := btree.Begin(s.KeyTree), btree.Begin(s.VersionTree)
	btree.Walk(s.TombstoneTree.Root(), func(path []byte, d *keystate.Tombstone) bool {
		m := s.Mounts().Find(d.Mount)
		if lost := s.LostKey(d.Mount, d.Name); lost != nil && (m == nil || m.Deleted == 0) {
			keys.Insert(path, &lost.Key)
			for i, v := range lost.Versions {
				versions.Insert(keystate.AppendVersionPath(nil, v.Mount, v.Name, v.Number), &lost.Versions[i])
			}
			d = d.WithoutLost()
		}
		if d != nil {
			t.Destroyed = append(t.Destroyed, d)
		}
		return false
	})
	identify := s.Membership.Level >= feature.LostKeys // earlier releases reject what they do not know
	btree.Walk(keys.Root(), func(_ []byte, k *keystate.Key) bool {
		l := &tombstone.Key{
			Mount: k.Mount, Name: k.Name, Issuer: k.Issuer, Latest: k.Latest, MinAvailable: k.MinAvailable,
			MinDecryption: k.MinDecryption, MinEncryption: k.MinEncryption, Deleted: k.Deleted, DestroyAt: k.DestroyAt,
			Approval: s.Approvals.Rule(k.Mount, k.Name), DeviceSince: k.DeviceSince,
		}
		// Below feature level 2 the cluster may still run release 0.4.0, which rejects Marks.
		if i := s.Issuer(k.Issuer); i != nil && s.Membership.Level >= feature.TombstoneMarks {
			l.Marks = &i.Marks
		}
		if lost := s.LostKey(k.Mount, k.Name); lost != nil {
			l.Marks = lost.Marks
		}
		if identify {
			l.Created = k.Created
		}
		t.Keys = append(t.Keys, l)
		return false
	})
	var previous *keystate.KeyVersion
	btree.Walk(versions.Root(), func(_ []byte, v *keystate.KeyVersion) bool {
		t.AddDropped(previous, v)
		previous = v
		is, suspended, destroyed := v.State, v.Suspended, v.Destroyed
		switch {
		case s.AwaitsEnable(v): // omit a suspension made by a restore, which the next restore would mistake for an operator's
			is, suspended = v.StateWhenEnabled(), 0
		case v.IsLost():
			is, destroyed = v.Lost, 0
		}
		if tombstone.Ended(is) {
			t.Versions = append(t.Versions, &tombstone.EndedVersion{
				Mount: v.Mount, Name: v.Name, Number: v.Number, State: is, KID: v.KID,
				Suspended: suspended, Retired: v.Retired, RemoveAt: v.RemoveAt, Compromised: v.Compromised, Destroyed: destroyed,
			})
		}
		if kid := cmp.Or(v.KID, v.LostKID); identify && kid != "" {
			id := &tombstone.Identity{Mount: v.Mount, Name: v.Name, Number: v.Number, KID: kid, PublicOnly: v.Imported && (v.PublicOnly() || v.IsLost())}
			if k, _ := keys.Get(keystate.AppendKeyPath(nil, v.Mount, v.Name)); k.Issuer == "" { // an issuer's fingerprint is not keyed
				id.Fingerprint = v.Fingerprint
			}
			id.OpenPGPRevoked = v.OpenPGP.IsRevoked()
			t.Identities = append(t.Identities, id)
		}
		return false
	})
	for _, m := range s.mounts.Stored() {
		if identify && m.Type == mounts.TransitMount {
			l := &tombstone.Mount{UUID: m.UUID, Deleted: m.Deleted}
			if v := s.WrappingKey(m.UUID); v != nil {
				l.Wrapping = v.KID
			}
			t.Mounts = append(t.Mounts, l)
		}
	}
	for _, a := range btree.Values(s.ApplicationTree, nil) {
		if a.Blocked != 0 {
			t.Blocked = append(t.Blocked, &tombstone.BlockedApplication{Name: a.Name, Since: a.Blocked})
		} else {
			t.Allowed = append(t.Allowed, a.Name)
		}
	}
	return t
}
