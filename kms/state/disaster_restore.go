package state

import (
	"time"

	"github.com/signet-kms/signet/kms/state/authstate"
	"github.com/signet-kms/signet/kms/state/btree"
	"github.com/signet-kms/signet/kms/state/clusterstate"
	"github.com/signet-kms/signet/kms/state/dedup"
	"github.com/signet-kms/signet/kms/state/feature"
	"github.com/signet-kms/signet/kms/state/keystate"
	"github.com/signet-kms/signet/kms/state/stateerr"
	"github.com/signet-kms/signet/kms/state/stored"
	"github.com/signet-kms/signet/kms/state/tombstone"
	"github.com/signet-kms/signet/kms/state/wrapped"
)

// DisasterRestoreParams holds the inputs to DisasterRestore other than the backup, including the
// time and all random values.
type DisasterRestoreParams struct {
	Now        int64          // time of the restore, in Unix nanoseconds
	ResetTime  bool           // set replicated time back to Now, and revoke every JWT that was issued so far
	Tombstones *tombstone.Set // changes since the backup that must not be undone, or nil
	Known      Position       // the lost cluster's position when Tombstones was exported

	Term              uint64          // new barrier key version
	SealRevision      uint64          // revision of the new seal record
	MembershipVersion uint64          // version of the new membership record
	CAKey             stored.Secret   // private key of the new cluster CA
	Root              authstate.Token // new root token, the only token in the restored state
	DisasterRecovery  clusterstate.DisasterRecovery
}

// Position is a point in the history of the cluster that was lost.
type Position struct {
	Generation uint64
	Index      uint64
	Epoch      uint64 // leader epoch, as in State.Epoch
	Time       int64  // replicated time in Unix nanoseconds
}

// Before reports whether p is earlier than a log index in the given restore generation.
func (p Position) Before(generation, index uint64) bool {
	if p.Generation != generation {
		return p.Generation < generation
	}
	return p.Index < index
}

// indexStep keeps a restored cluster's log index ahead of the lost cluster's: the index jumps to the next multiple of it.
// Otherwise nodes would stall on requests from clients that had already seen a higher index.
const indexStep = 1_000_000_000

// DisasterRestore performs a disaster-recovery restore: it builds the initial state for an empty
// data directory from a backup. It applies the tombstones, suspends every usable key version, and
// replaces all credentials with r.Root. If keys or versions are lost, the state has at least
// feature.LostKeys. It does not modify backup. Errors: ErrOlderTombstones, *stateerr.Corruption.
func DisasterRestore(backup *State, r *DisasterRestoreParams) (*State, *clusterstate.DisasterReport, error) {
	known := Position{Generation: backup.Generation, Index: backup.Index, Epoch: backup.Epoch, Time: backup.Time}
	if r.Tombstones != nil {
		if r.Known.Before(backup.Generation, backup.LastChange()) {
			return nil, nil, stateerr.ErrOlderTombstones
		}
		known = r.Known
	}
	b := &restorer{tx: newTxn(backup), params: r, earlier: backup.DisasterRecovery, report: &clusterstate.DisasterReport{Names: []string{}, DestroyedKeys: []string{}, EndedKeys: []string{}, LostKeys: []string{}, LostVersionNames: []string{}, DeletedKeys: []string{}}}
	b.begin(backup, known)
	b.tx.auth.DropCredentials(b.report)
	b.tx.issuers.CloseForeign(b.report)
	b.tx.approvals.DropRequests()
	b.tx.next.Dedup, b.tx.next.Wrapped = dedup.New(), wrapped.NewTable() // these belong to the credentials
	if r.Tombstones != nil {
		b.applyTombstones(r.Tombstones)
	}
	b.losePendingAdoptions()
	b.suspendAll()
	if r.Tombstones == nil {
		b.postponeDestructions()
	}
	b.resetIssuers(backup)
	if r.ResetTime {
		b.resetTime()
	}
	b.reportDeleted()
	if err := b.raiseLevel(); err != nil {
		return nil, nil, err
	}
	if err := b.tx.auth.InsertToken(r.Root); err != nil {
		return nil, nil, err
	}
	return b.tx.commit(), b.report, nil
}

// restorer holds the working state of a disaster-recovery restore.
type restorer struct {
	tx      *txn
	params  *DisasterRestoreParams
	earlier *clusterstate.DisasterRecovery // the backup's record of an earlier disaster recovery, or nil
	report  *clusterstate.DisasterReport

	needsLevel uint64 // the feature level of the newest field that the tombstones have set
}

// begin advances the index, epoch, generation and time past any value the lost cluster may have used.
func (b *restorer) begin(backup *State, known Position) {
	s := &b.tx.next
	now := backup.ClockAt(b.params.Now, 0).Now
	suspended := max(backup.Time+1, known.Time+1, now) // EnableRestored enables the versions suspended at exactly this time
	s.Time = suspended + 1                             // move past that time, or EnableRestored could undo a later suspension
	s.Leapt = s.Time                                   // record a time jump, to delay irreversible steps like destroying keys
	s.Index = (max(backup.Index, known.Index)/indexStep + 1) * indexStep
	s.Epoch, s.Seq = max(backup.Epoch, known.Epoch)+1, 0
	s.Generation = max(backup.Generation, known.Generation) + 1
	s.Upload = nil
	s.Horizon = 0 // the tombstones don't say under which distance their revocations were stored
	s.Cluster.Dev = false
	b.report.JoinTokens = len(s.Membership.JoinTokens)
	s.Membership.Version, s.Membership.CAKey, s.Membership.JoinTokens = b.params.MembershipVersion, b.params.CAKey, nil
	s.Term, s.TermSince, s.TermUses, s.SealRevision = b.params.Term, s.Time, 0, b.params.SealRevision
	revival := b.params.DisasterRecovery
	revival.At, revival.Time = s.Index, suspended
	revival.Index, revival.Taken, revival.Accepted = backup.Index, backup.Time, b.params.Tombstones == nil
	if b.params.Tombstones != nil {
		revival.TombstonesIndex, revival.TombstonesTime = known.Index, known.Time
	}
	s.DisasterRecovery = &revival
}

// suspendAll suspends every usable key version and stamps it with the time of this restore. It also restamps versions that
// an earlier restore left suspended. EnableRestored enables only versions with that timestamp, so it never undoes an
// operator's suspension.
func (b *restorer) suspendAll() {
	last := ""
	for _, v := range btree.Values(b.tx.next.VersionTree, nil) {
		issuer, _ := b.tx.next.IssuerTree.Get([]byte(v.Name))
		v = b.tx.issuers.RetiredIfDue(issuer, b.tx.keys.AssumeEarlyActivation(v))
		next := *v
		switch decideRecovery(v, b.earlier) {
		case recoveryErases:
			b.report.Cancelled++
			b.tx.keys.Erase(v)
			continue
		case recoverySuspends:
			next.State, next.Suspended = keystate.Suspended, b.tx.next.DisasterRecovery.Time
			b.report.Suspended++
			b.report.Names = clusterstate.AppendName(b.report.Names, b.label(v.Mount, v.Name))
			if id := v.ID(); id != last {
				b.report.Keys, last = b.report.Keys+1, id
			}
		case recoveryKeepsSuspension:
			b.report.Kept++
		case recoveryIgnores:
			continue
		}
		if k, _ := b.tx.keys.FindKey(v.Mount, v.Name); v.Type.ShortNonce() && !k.Convergent { // convergent keys are not counted
			next.Encryptions = keystate.MaxEncryptions
			b.report.Marked++
		}
		b.tx.keys.PutVersion(&next)
	}
}

// postponeDestructions leaves time to undelete keys again that may have been undeleted after the backup.
func (b *restorer) postponeDestructions() {
	now := b.tx.Time
	if b.params.ResetTime {
		now = b.params.Now
	}
	for _, old := range btree.Values(b.tx.next.KeyTree, nil) {
		if old.Deleted != 0 && old.DestroyAt < now+keystate.RestoredGrace {
			b.tx.keys.SetDeletion(old, old.Deleted, now+keystate.RestoredGrace)
		}
	}
}

// reportDeleted lists the keys that are on their way to destruction.
func (b *restorer) reportDeleted() {
	for _, k := range btree.Values(b.tx.next.KeyTree, nil) {
		if k.Deleted == 0 {
			continue
		}
		b.report.Deleted++
		b.report.DeletedKeys = clusterstate.AppendName(b.report.DeletedKeys, b.label(k.Mount, k.Name))
		if at := time.Unix(0, k.DestroyAt).UTC(); b.report.Deleted == 1 || at.Before(b.report.FirstDestroy) {
			b.report.FirstDestroy = at
		}
	}
}

// raiseLevel raises the feature level if the state needs a higher one. The new cluster has a single member, which would do so
// at its first unseal.
func (b *restorer) raiseLevel() error {
	m := &b.tx.next.Membership
	level := b.needsLevel
	if b.report.Lost+b.report.LostVersions != 0 {
		level = max(level, feature.LostKeys)
	}
	if m.Level >= level {
		return nil
	}
	m.Version-- // the raise is part of the new membership record
	return (&SetClusterLevel{Level: level, Version: m.Version + 1}).Apply(b.tx)
}

func (b *restorer) label(mount, name string) string { return b.tx.next.mounts.Label(mount, name) }

// resetIssuers ends all refresh tokens, and increments every issuer's revision, since their key versions changed.
func (b *restorer) resetIssuers(backup *State) {
	for _, old := range btree.Values(b.tx.next.IssuerTree, nil) {
		b.report.Families += b.tx.issuers.GrantsOf(old).EndAllFamilies(backup.revocations)
		b.tx.issuers.PutIssuer(new(*old))
	}
}
