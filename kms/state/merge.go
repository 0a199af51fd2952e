package state

import (
	"github.com/signet-kms/signet/kms/state/authstate"
	"github.com/signet-kms/signet/kms/state/clusterstate"
	"github.com/signet-kms/signet/kms/state/feature"
	"github.com/signet-kms/signet/kms/state/issuerstate"
	"github.com/signet-kms/signet/kms/state/keystate"
	"github.com/signet-kms/signet/kms/state/revocation"
)

// Merge returns the result of restoring a backup into a state of the same cluster. Missing records are restored, and
// definitions such as policies revert to the backup. Merge never undoes a restriction, a key's destruction or compromise, a
// credential's revocation or an application's block. Records created after the backup are kept, except credentials. The caller
// argument is the hash of the requesting token. That token and its ancestors are always kept.
//
// The state's index, command number, time and generation do not change. Merge is deterministic and idempotent. DESIGN.md gives
// the reasons for these rules.
func Merge(s, backup *State, caller []byte) (*State, []clusterstate.Change) {
	tx := newTxn(s)
	changes := merge(tx, backup, caller)
	return tx.commit(), changes
}

// merge modifies neither the current State nor the backup b.
func merge(tx *txn, b *State, caller []byte) []clusterstate.Change {
	b = tx.next.withoutFutureTimes(b)
	report := new(clusterstate.Report)
	tx.mounts.Merge(b.mounts, tx.Membership.Level, report)
	keys := keystate.Backup{Table: &b.KeyTable, Cluster: &b.ClusterTable, Mounts: b.mounts, Bans: b.revocations}
	keys.Forbidden = func(v *keystate.KeyVersion) bool {
		return tx.approvals.ForbidsCopy(v, tx.keys.Table) || tx.approvals.ForbidsCopy(v, &b.KeyTable)
	}
	tx.issuers.Merge(issuerstate.Backup{Table: &b.IssuerTable, Keys: keys, Grants: b.Grants, Revocations: b.revocations}, report)
	tx.approvals.Merge(&b.Approvals, &b.KeyTable, report)
	tx.auth.Merge(authstate.Backup{Table: &b.AuthTable, Mounts: b.mounts}, caller, report)
	for _, accessor := range tx.wrapped.Clear() { // a wrapped response may hold a credential that the restore revokes
		report.Tokens.Revoked.Add(accessor)
	}
	tx.Txn.Merge(&b.ClusterTable, report)
	mergeRevocations(tx, b, report)
	tx.mergeHorizon(b, report.Revocations.Restored.Count != 0)
	return report.Changes()
}

// mergeRevocations adds the backup's JWT revocations to the cluster's. If both have an entry, the later expiry wins.
func mergeRevocations(tx *txn, b *State, report *clusterstate.Report) {
	if b.Membership.Level < feature.AllCompromisedKeysBanned {
		tx.keys.BanCompromisedKeys(b.VersionTree.Root())
	}

	// A key keeps the owner that it has in the cluster, so the backup's claim on it is left out.
	inSoftware := tx.keys.Claims().InSoftware()
	isContested := func(claim revocation.ID) bool {
		_, adoptedByAnother := tx.revocations.Table().Claimants(claim)
		importedInItsPlace, importedByAnother := inSoftware.Claimants(claim)
		return adoptedByAnother || importedInItsPlace || importedByAnother
	}

	now := revocation.FloorMinutes(tx.Time)
	b.revocations.Each(func(e []byte) {
		if revocation.UntilOf(e) == revocation.Forever && isContested(revocation.ID(e)) {
			return
		}
		if revocation.UntilOf(e) > now && tx.revocations.PutEntry(e) {
			report.Revocations.Restored.Count++ // revoked token IDs are stored as hashes, so they can be counted but not named
		}
	})
}
