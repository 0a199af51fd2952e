package state

import (
	"time"

	"github.com/signet-kms/signet/kms/state/btree"
	"github.com/signet-kms/signet/kms/state/internal/dedup"
	"github.com/signet-kms/signet/kms/state/internal/tokenstore"
	"github.com/signet-kms/signet/kms/state/report"
	"github.com/signet-kms/signet/kms/state/stateerr"
	"github.com/signet-kms/signet/kms/state/stored"
	"github.com/signet-kms/signet/kms/state/tombstone"
)

// DisasterRestoreParams holds the inputs to DisasterRestore other than the backup, including the
// time and all random values.
type DisasterRestoreParams struct {
	Now        int64          // time of the restore, in Unix nanoseconds
	Tombstones *tombstone.Set // changes since the backup that must not be undone, or nil
	Known      Position       // the lost cluster's position when Tombstones was exported

	Term              uint64        // new barrier key version
	SealRevision      uint64        // revision of the new seal record
	MembershipVersion uint64        // version of the new membership record
	CAKey             stored.Secret // private key of the new cluster CA
	Root              stored.Token  // new root token, the only token in the restored state
	DisasterRecovery  stored.DisasterRecovery
}

// Position is a point in the history of the cluster that was lost.
type Position struct {
	Generation uint64
	Index      uint64
	Epoch      uint64 // leader epoch, as in State.Epoch
	Time       int64  // replicated time in Unix nanoseconds
}

// indexStep keeps a restored cluster's log index ahead of the lost cluster's: the index jumps to the next multiple of it.
// Otherwise nodes would stall on requests from clients that had already seen a higher index.
const indexStep = 1_000_000_000

// restoredGrace is the minimum delay, in nanoseconds, before deleted keys are destroyed after a restore without
// tombstones.
const restoredGrace = 7 * 24 * 60 * 60 * 1e9

// DisasterRestore performs a disaster-recovery restore: it builds the initial state for an empty
// data directory from a backup. It applies the tombstones, suspends every usable key version, and
// replaces all credentials with r.Root. If keys or versions are lost, the state has at least
// LostLevel. It does not modify backup. Errors: ErrOlderTombstones, *stateerr.Corruption.
func DisasterRestore(backup *State, r *DisasterRestoreParams) (*State, *report.Disaster, error) {
	known := Position{Generation: backup.Generation, Index: backup.Index, Epoch: backup.Epoch, Time: backup.Time}
	if r.Tombstones != nil {
		if k := r.Known; k.Generation < known.Generation || k.Generation == known.Generation && k.Index < known.Index {
			return nil, nil, stateerr.ErrOlderTombstones
		}
		known = r.Known
	}
	b := &restorer{tx: newTxn(backup), params: r, earlier: backup.DisasterRecovery, report: &report.Disaster{Names: []string{}, DestroyedKeys: []string{}, EndedKeys: []string{}, LostKeys: []string{}, LostVersionNames: []string{}, DeletedKeys: []string{}}}
	b.begin(backup, known)
	b.dropCredentials(backup)
	if r.Tombstones != nil {
		b.applyTombstones(r.Tombstones)
	}
	b.suspendAll()
	b.reportDeleted()
	b.resetIssuers(backup)
	if err := b.raiseLevel(); err != nil {
		return nil, nil, err
	}
	if err := b.tx.insertToken(r.Root); err != nil {
		return nil, nil, err
	}
	return b.tx.commit(), b.report, nil
}

// restorer holds the working state of a disaster-recovery restore.
type restorer struct {
	tx      *txn
	params  *DisasterRestoreParams
	earlier *stored.DisasterRecovery // the backup's record of an earlier disaster recovery, or nil
	report  *report.Disaster
}

// begin advances the index, epoch, generation and time past any value the lost cluster may have used.
func (b *restorer) begin(backup *State, known Position) {
	s := &b.tx.next
	suspended := max(backup.Time+1, known.Time+1, b.params.Now) // EnableRestored enables the versions suspended at exactly this time
	s.Time = suspended + 1                                      // move past that time, or EnableRestored could undo a later suspension
	s.Leapt = s.Time                                            // record a time jump, to delay irreversible steps like destroying keys
	s.Index = (max(backup.Index, known.Index)/indexStep + 1) * indexStep
	s.Epoch, s.Seq = max(backup.Epoch, known.Epoch)+1, 0
	s.Generation = max(backup.Generation, known.Generation) + 1
	s.staging = nil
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

// dropCredentials removes all credentials, and the records used to deduplicate their requests.
func (b *restorer) dropCredentials(backup *State) {
	tx := b.tx
	b.report.Tokens, b.report.SecretIDs = backup.Trees.Tokens.ByHash.Len(), backup.Trees.SecretIDs.Len()
	tx.tokens, tx.dedup = tokenstore.New().Txn(), dedup.New().Txn()
	tx.wrapped.Clear()
	tx.secretIDs, tx.secretExpiries = emptyTxn[*stored.SecretID](), emptyTxn[struct{}]()
	backup.Trees.AppRoles.Root().Walk(func(path []byte, old *stored.AppRole) bool {
		if old.NoSecretID {
			role := *old
			role.NoSecretID = false
			tx.approles.Insert(path, &role)
			b.report.Roles++
		}
		return false
	})
}

// suspendAll suspends every usable key version and stamps it with the time of this restore. It also restamps versions that
// an earlier restore left suspended. EnableRestored enables only versions with that timestamp, so it never undoes an
// operator's suspension.
func (b *restorer) suspendAll() {
	now := b.tx.next.Time
	last := ""
	for _, v := range b.allVersions() {
		issuer, _ := b.tx.issuers.Get([]byte(v.Name))
		v = b.tx.retiredIfDue(issuer, v)
		next := *v
		switch {
		case v.State == stored.Pending:
			b.report.Cancelled++
			b.tx.erase(v)
			continue
		case v.State.Accepts(), b.earlier.Suspended(v):
			next.State, next.Suspended = stored.Suspended, b.tx.next.DisasterRecovery.Time
			b.report.Suspended++
			b.report.Names = report.AppendName(b.report.Names, b.label(v.Mount, v.Name))
			if id := v.ID(); id != last {
				b.report.Keys, last = b.report.Keys+1, id
			}
		case v.State == stored.Suspended:
			b.report.Kept++
		default:
			continue
		}
		if k, _ := b.tx.key(v.Mount, v.Name); v.Type.ShortNonce() && !k.Convergent { // convergent keys are not counted
			next.Encryptions = stored.MaxEncryptions
			b.report.Marked++
		}
		b.tx.putVersion(&next)
	}
	if b.params.Tombstones != nil {
		return
	}
	for _, old := range b.allKeys() { // postpone destructions: a key may have been undeleted after the backup
		if old.Deleted != 0 && old.DestroyAt < now+restoredGrace {
			setDeletion(b.tx, old, old.Deleted, now+restoredGrace)
		}
	}
}

// reportDeleted lists the keys that are on their way to destruction.
func (b *restorer) reportDeleted() {
	for _, k := range b.allKeys() {
		if k.Deleted == 0 {
			continue
		}
		b.report.Deleted++
		b.report.DeletedKeys = report.AppendName(b.report.DeletedKeys, b.label(k.Mount, k.Name))
		if at := time.Unix(0, k.DestroyAt).UTC(); b.report.Deleted == 1 || at.Before(b.report.FirstDestroy) {
			b.report.FirstDestroy = at
		}
	}
}

// raiseLevel raises the feature level if the state needs LostLevel. The new cluster has a single member, which would do so
// at its first unseal.
func (b *restorer) raiseLevel() error {
	m := &b.tx.next.Membership
	if m.Level >= LostLevel || b.report.Lost+b.report.LostVersions == 0 {
		return nil
	}
	m.Version-- // the raise is part of the new membership record
	return (&SetClusterLevel{Level: LostLevel, Version: m.Version + 1}).apply(b.tx)
}

// retiredIfDue returns a retired copy of a pending version whose activation time has passed. The lost cluster may have used
// that version, so it must be kept for decryption and verification. Other versions are returned unchanged. The argument i is
// the issuer named v.Name, or nil.
func (tx *txn) retiredIfDue(i *stored.Issuer, v *stored.KeyVersion) *stored.KeyVersion {
	if v.State != stored.Pending || tx.next.Time < v.ActiveAt {
		return v
	}
	r := *v
	r.State, r.Activated = stored.Retired, v.ActiveAt
	if r.Retired == 0 { // the tombstones supplied no retirement time
		r.Retired = tx.next.Time
	}
	if i != nil && i.Mount == v.Mount && r.RemoveAt == 0 {
		r.RemoveAt = tx.next.Time + tx.next.Lifetime(i, v)
	}
	return &r
}

func (b *restorer) label(mount, name string) string { return b.tx.mounts.Read().Label(mount, name) }

func (b *restorer) allVersions() (all []*stored.KeyVersion) {
	b.tx.versions.Root().Walk(func(_ []byte, v *stored.KeyVersion) bool { all = append(all, v); return false })
	return all
}

func (b *restorer) allKeys() (all []*stored.Key) {
	b.tx.keys.Root().Walk(func(_ []byte, k *stored.Key) bool { all = append(all, k); return false })
	return all
}

// resetIssuers ends all refresh tokens, and increments every issuer's revision, since their key versions changed.
func (b *restorer) resetIssuers(backup *State) {
	var all []*stored.Issuer
	b.tx.issuers.Root().Walk(func(_ []byte, i *stored.Issuer) bool { all = append(all, i); return false })
	for _, old := range all {
		b.report.Families += grantsOf(b.tx, old).EndAllFamilies(backup.issued)
		b.tx.putIssuer(new(*old))
	}
}

// emptyTxn returns a transaction on a new, empty tree.
func emptyTxn[T any]() *btree.Txn[T] { return btree.New[T]().Txn() }
