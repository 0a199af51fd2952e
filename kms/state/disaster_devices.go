package state

import (
	"github.com/signet-kms/signet/kms/state/btree"
	"github.com/signet-kms/signet/kms/state/clusterstate"
	"github.com/signet-kms/signet/kms/state/feature"
	"github.com/signet-kms/signet/kms/state/keystate"
	"github.com/signet-kms/signet/kms/state/tombstone"
)

// applyDeviceHistory moves the keys to a device that moved after the backup. If the backup and the tombstones come from
// histories that diverged, it also destroys the backup's versions that conflict with the tombstones' device keys.
func (b *restorer) applyDeviceHistory(t *tombstone.Set) {
	s := &b.tx.next
	for _, history := range t.Keys {
		if history.DeviceSince != 0 {
			b.needsLevel = max(b.needsLevel, feature.DeviceKeys)
			b.recoverMove(history.Mount, history.Name, history.DeviceSince)
		}
	}

	claims := b.tx.keys.Claims()
	for _, v := range btree.Values(s.VersionTree, nil) {
		secondOwner := claims.CheckOwner(v) != nil
		displacesDevice := v.State != keystate.Destroyed && s.Key(v.Mount, v.Name).DisplacesDevice(v)

		if secondOwner || displacesDevice {
			b.tx.keys.Erase(v)
			b.report.Ended++
			b.report.EndedKeys = clusterstate.AppendName(b.report.EndedKeys, b.versionLabel(v))
		}
	}
}

// losePendingAdoptions replaces the pending device versions with placeholders, so that they can be adopted again. If a
// version's lead time is over, the lost cluster may have activated it, so its key counts as moved.
func (b *restorer) losePendingAdoptions() {
	for _, v := range btree.Values(b.tx.next.VersionTree, nil) {
		if !v.IsPendingAdoption() {
			continue
		}

		b.tx.keys.PutVersion(v.AsLost(b.tx.Time))
		b.report.LostVersions++
		b.report.LostVersionNames = clusterstate.AppendName(b.report.LostVersionNames, b.versionLabel(v))

		if b.tx.Time >= v.ActiveAt {
			b.recoverMove(v.Mount, v.Name, v.Number)
		}
	}
}

// recoverMove applies Key.RecoverMove to the named key, if the backup has it, and updates its issuer.
func (b *restorer) recoverMove(mount, name string, since uint32) {
	s := &b.tx.next
	old := s.Key(mount, name)
	if old == nil {
		return
	}

	k := *old
	k.RecoverMove(since)
	b.tx.keys.PutKey(&k)

	if k.Issuer == "" {
		return
	}
	i := *s.Issuer(k.Issuer)
	i.Period = 0
	b.tx.issuers.PutIssuer(&i)
	if k.SignerNumber() != old.SignerNumber() && s.HasSigner(old) {
		b.tx.issuers.Retire(&i, s.VersionOf(old, old.SignerNumber()))
	}
}

func (b *restorer) versionLabel(v *keystate.KeyVersion) string {
	return versionText(b.label(v.Mount, v.Name), v.Number)
}
