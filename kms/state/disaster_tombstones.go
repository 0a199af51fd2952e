package state

import (
	"fmt"
	"slices"

	"github.com/signet-kms/signet/kms/state/clusterstate"
	"github.com/signet-kms/signet/kms/state/feature"
	"github.com/signet-kms/signet/kms/state/keystate"
	"github.com/signet-kms/signet/kms/state/tombstone"
)

// applyTombstones replays t on the restored state: it destroys keys, updates versions, blocks applications and revokes JWTs.
func (b *restorer) applyTombstones(t *tombstone.Set) {
	for _, d := range t.Destroyed {
		b.applyDestroyedKey(d)
	}
	b.tx.approvals.DropOrphans()
	for _, k := range t.Keys {
		b.applyKeyHistory(k, t)
	}
	b.revokeOpenPGP(t)
	b.applyApprovalRules(t)
	b.applyMounts(t)
	b.tx.auth.BlockApplications(t, b.report)
	before := b.tx.revocations.Table().Counts().All()
	t.Issued.Each(func(e []byte) { b.tx.revocations.PutEntry(e) })
	b.report.Issued = b.tx.revocations.Table().Counts().All() - before
	b.applyDeviceHistory(t)
}

// revokeOpenPGP revokes the OpenPGP certificates that were revoked after the backup.
func (b *restorer) revokeOpenPGP(t *tombstone.Set) {
	for _, id := range t.Identities {
		if !id.OpenPGPRevoked {
			continue
		}
		b.needsLevel = max(b.needsLevel, feature.OpenPGP)
		if old := b.tx.next.Version(id.Mount, id.Name, id.Number); old != nil {
			v := *old
			v.OpenPGP = v.OpenPGP.AsRevoked()
			b.tx.keys.PutVersion(&v)
		}
	}
}

// applyApprovalRules gives each key the rule that it had last. A rule that only the backup has stays in place.
func (b *restorer) applyApprovalRules(t *tombstone.Set) {
	for _, k := range t.Keys {
		if k.Approval != nil {
			rule := *k.Approval
			rule.Mount, rule.Key = k.Mount, k.Name
			b.tx.approvals.PutRule(rule)
			b.needsLevel = max(b.needsLevel, feature.Approvals)
		}
	}
}

// applyDestroyedKey records the tombstone d and destroys its key. A newer key that reuses the name is kept.
func (b *restorer) applyDestroyedKey(d *keystate.Tombstone) {
	tx := b.tx
	path := keystate.AppendKeyPath(nil, d.Mount, d.Name)
	if k, ok := tx.next.KeyTree.Get(path); ok && k.Latest <= d.Last {
		b.report.Destroyed++
		b.report.DestroyedKeys = clusterstate.AppendName(b.report.DestroyedKeys, b.label(k.Mount, k.Name))
		tx.issuers.DestroyKey(k)
	}
	b.putTombstone(keystate.Tombstone{Mount: d.Mount, Name: d.Name, Last: d.Last, Destroyed: d.Destroyed, KIDs: d.KIDs})
}

// putTombstone stores d, merged with any existing tombstone for the name.
func (b *restorer) putTombstone(d keystate.Tombstone) {
	path := keystate.AppendKeyPath(nil, d.Mount, d.Name)
	if old, ok := b.tx.next.TombstoneTree.Get(path); ok {
		d.Lost = d.StillLost(old)
		if old.Last > d.Last {
			d.Last, d.Destroyed = old.Last, old.Destroyed
		}
		d.KIDs = unionKIDs(old.KIDs, d.KIDs)
	}
	b.tx.keys.PutTombstone(&d)
}

// unionKIDs concatenates two kid lists without duplicates, and keeps the last MaxTombstoneKIDs entries.
func unionKIDs(a, b []string) []string {
	out := slices.DeleteFunc(slices.Clone(a), func(kid string) bool { return slices.Contains(b, kid) })
	out = append(out, b...)
	return out[max(0, len(out)-keystate.MaxTombstoneKIDs):]
}

// applyKeyHistory updates a key from the tombstones. Keys and versions created after the backup are
// lost, but their version numbers stay reserved.
func (b *restorer) applyKeyHistory(l *tombstone.Key, t *tombstone.Set) {
	tx := b.tx
	old, ok := tx.next.KeyTree.Get(keystate.AppendKeyPath(nil, l.Mount, l.Name))
	if !ok {
		b.loseKey(l, t)
		return
	}
	k := *old
	for _, e := range t.VersionsOf(l.Mount, l.Name) {
		// A version without a record was erased before the backup was taken, or gets a placeholder below.
		if v := tx.next.VersionOf(&k, e.Number); v != nil {
			next := endVersion(v, e)
			if next.State != v.State {
				b.report.Ended++
				b.report.EndedKeys = clusterstate.AppendName(b.report.EndedKeys, versionText(b.label(k.Mount, k.Name), v.Number))
			}
			tx.keys.PutVersion(next)
			// The lost cluster activated this version and then suspended it. Here it never becomes the
			// signer, so resuming it must not give the issuer a second active version.
			if i, ok := tx.next.IssuerTree.Get([]byte(k.Issuer)); ok && v.State == keystate.Pending && next.Retired == 0 {
				tx.issuers.Retire(i, next)
			}
		}
	}
	for _, v := range b.placeholders(l, k.Latest+1, t) {
		v.Type = k.Type
		tx.keys.PutVersion(&v)
		if v.IsLost() {
			b.report.LostVersions++
			b.report.LostVersionNames = clusterstate.AppendName(b.report.LostVersionNames, versionText(b.label(k.Mount, k.Name), v.Number))
		}
	}
	if l.Latest > k.Latest {
		k.Signer, k.Latest = k.SignerNumber(), l.Latest
	}
	for n := k.MinAvailable; n < min(l.MinAvailable, old.Latest+1); n++ {
		if tx.keys.DropVersion(&k, n) {
			b.report.Ended++
			b.report.EndedKeys = clusterstate.AppendName(b.report.EndedKeys, versionText(b.label(k.Mount, k.Name), n))
		}
	}
	k.MinAvailable = max(k.MinAvailable, l.MinAvailable)
	k.MinDecryption = max(k.MinDecryption, l.MinDecryption)
	k.MinEncryption = max(k.MinEncryption, l.MinEncryption)
	if i, ok := tx.next.IssuerTree.Get([]byte(k.Issuer)); ok {
		tx.issuers.ApplyHistory(i, l.Deleted, l.Marks)
	}
	tx.keys.SetDeletion(&k, l.Deleted, l.DestroyAt)
}

// loseKey records a key that the backup lacks.
func (b *restorer) loseKey(l *tombstone.Key, t *tombstone.Set) {
	d := keystate.Tombstone{Mount: l.Mount, Name: l.Name, Last: l.Latest, Destroyed: b.tx.Time}
	if l.Issuer != "" {
		for _, v := range t.VersionsOf(l.Mount, l.Name) {
			if v.KID != "" { // the tombstones do not record a kid for every version
				d.KIDs = append(d.KIDs, v.KID)
			}
		}
		d.KIDs = d.KIDs[max(0, len(d.KIDs)-keystate.MaxTombstoneKIDs):]
	}
	before := uint32(0)
	if old, ok := b.tx.next.TombstoneTree.Get(keystate.AppendKeyPath(nil, l.Mount, l.Name)); ok {
		before = old.LastDestroyed()
	}
	if countsAsDestroyed(l, before) {
		b.report.Destroyed++
		b.report.DestroyedKeys = clusterstate.AppendName(b.report.DestroyedKeys, b.label(l.Mount, l.Name))
	} else {
		b.report.Lost++
		b.report.LostKeys = clusterstate.AppendName(b.report.LostKeys, b.label(l.Mount, l.Name))
		d.Lost = &keystate.LostKey{Before: before, Marks: l.Marks, Versions: b.placeholders(l, 1, t), Key: keystate.Key{
			Mount: l.Mount, Name: l.Name, Issuer: l.Issuer, Created: l.Created, DeviceSince: l.DeviceSince,
			Latest: l.Latest, MinAvailable: l.MinAvailable, MinDecryption: l.MinDecryption, MinEncryption: l.MinEncryption,
		}}
	}
	b.putTombstone(d)
}

// placeholders returns records without key material or type for l's versions from first on. Each is
// lost, unless the tombstones list it as compromised or destroyed.
func (b *restorer) placeholders(l *tombstone.Key, first uint32, t *tombstone.Set) (out []keystate.KeyVersion) {
	now := b.tx.Time
	first = max(first, l.MinAvailable)
	for n := first; n <= l.Latest && n != 0; n++ {
		v := keystate.KeyVersion{Mount: l.Mount, Name: l.Name, Number: n, State: keystate.Destroyed, Created: now, Destroyed: now, Lost: keystate.Active}
		if id := t.IdentityOf(l.Mount, l.Name, n); id != nil {
			v.LostKID, v.Fingerprint, v.Imported = id.KID, id.Fingerprint, id.PublicOnly
			if id.OpenPGPRevoked {
				v.OpenPGP = v.OpenPGP.AsRevoked()
			}
		}
		out = append(out, v)
	}
	for _, e := range t.VersionsOf(l.Mount, l.Name) {
		if e.Number >= first {
			v := &out[e.Number-first]
			*v = *endVersion(v, e)
		}
	}
	return out
}

// applyMounts disables and undeletes transit engines as the lost cluster did after the backup, and
// drops the wrapping keys that it erased.
func (b *restorer) applyMounts(t *tombstone.Set) {
	tx := b.tx
	deleted := mountDeletions(tx.next.mounts, t)
	for _, l := range t.Mounts {
		if v, ok := tx.next.WrappingTree.Get([]byte(l.UUID)); ok && v.KID != l.Wrapping {
			tx.keys.DropWrappingKey(l.UUID)
		}
	}

	for _, old := range tx.next.mounts.All() {
		at, known := deleted[old.UUID]
		if !known {
			continue
		}
		if m := recoveredMount(old, at, tx.Time); m != old {
			tx.mounts.Put(m)
		}
	}
}

func versionText(key string, number uint32) string { return fmt.Sprintf("%s version %d", key, number) }
