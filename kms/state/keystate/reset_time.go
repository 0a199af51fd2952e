package keystate

import "github.com/signet-kms/signet/kms/state/btree"

// ResetTime replaces the times of keys and versions that are later than now, in Unix nanoseconds. A period that began
// after now begins again, so none gets shorter. Key.Created and Key.Deleted stay, because restores and undeletes
// recognize a key by them.
func (tx *Txn) ResetTime(now int64) {
	for _, old := range btree.Values(tx.VersionTree, nil) {
		tx.PutVersion(new(old.resetTo(now)))
	}

	for _, k := range btree.Values(tx.KeyTree, nil) {
		if k.Deleted > now && k.DestroyAt >= k.Deleted {
			grace := max(k.DestroyAt-k.Deleted, RestoredGrace)
			tx.SetDeletion(k, k.Deleted, now+grace)
		}
	}
}

func (v KeyVersion) resetTo(now int64) KeyVersion {
	if v.State == Pending {
		v.ActiveAt -= max(0, v.Created-now)
	} else {
		v.ActiveAt = min(v.ActiveAt, now)
	}
	if v.RemoveAt != 0 {
		v.RemoveAt -= max(0, v.stoppedSigning()-now)
	}

	for _, event := range []*int64{&v.Created, &v.Activated, &v.Suspended, &v.Retired, &v.Compromised, &v.Destroyed} {
		*event = min(*event, now)
	}
	return v
}

// stoppedSigning returns when the period that ends at RemoveAt began.
func (v *KeyVersion) stoppedSigning() int64 {
	if v.Retired != 0 {
		return v.Retired
	}
	return v.Compromised
}
