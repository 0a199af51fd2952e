package state

import (
	"cmp"
	"errors"

	"github.com/signet-kms/signet/kms/state/btree"
	"github.com/signet-kms/signet/kms/state/grant"
	"github.com/signet-kms/signet/kms/state/internal/dedup"
	"github.com/signet-kms/signet/kms/state/internal/tokenstore"
	"github.com/signet-kms/signet/kms/state/issued"
	"github.com/signet-kms/signet/kms/state/mounts"
	"github.com/signet-kms/signet/kms/state/stateerr"
	"github.com/signet-kms/signet/kms/state/stored"
	"github.com/signet-kms/signet/kms/state/wrapped"
)

// Apply applies one command to s at the given log index and returns the new state and the command's
// result; see Applier.Apply. If the error is a *stateerr.Corruption, it returns s unchanged.
func Apply(s *State, index uint64, n *Numbered) (*State, any, error) {
	a := NewApplier(s)
	result, err := a.Apply(index, n)
	if corruption := (*stateerr.Corruption)(nil); errors.As(err, &corruption) {
		return s, nil, err
	}
	return a.State(), result, err
}

// Applier applies a batch of commands. It produces the same state as repeated calls to Apply, at
// lower cost. It is not safe for concurrent use.
type Applier struct{ tx *txn }

// NewApplier returns an Applier that starts from s. It never modifies s.
func NewApplier(s *State) *Applier { return &Applier{newTxn(s)} }

// Apply applies one command at the given log index and returns its result.
//
// A duplicate, recognised by its proposal ID or idempotency key, has no effect. If the original succeeded, Apply
// returns its result in a Replay. If the original was refused, Apply returns the same refusal.
//
// A stateerr.Refusal is a normal outcome that changes only bookkeeping: the log index, the command number, the time and
// the record of proposals. A command from an outdated epoch is refused with ErrOvertaken, and changes only State.Index
// and State.TermUses.
//
// After a *stateerr.Corruption the Applier is unusable and the node must stop.
func (a *Applier) Apply(index uint64, n *Numbered) (any, error) {
	tx := a.tx
	if err := checkOrder(&tx.next, n); err != nil {
		if err == stateerr.ErrOvertaken {
			tx.next.Index = index
			tx.next.TermUses++
		}
		return nil, err
	}
	tx.begin(index, n)
	err := tx.checkDuplicate(n)
	if err == nil && !tx.replayed {
		// There is no rollback: a command must finish its checks before it changes anything.
		if err = cmp.Or(tx.checkCaller(n), tx.checkMount(n)); err == nil {
			err = n.Command.apply(tx)
		}
		if err == nil {
			tx.recordSuccess(n)
		}
	}
	var refusal stateerr.Refusal
	switch {
	case err == nil:
		return tx.result, nil
	case errors.As(err, &refusal):
		tx.recordProposal(n, refusal)
	}
	return nil, err
}

// Term returns the encryption barrier's active key version. It is not a raft term.
func (a *Applier) Term() uint64 { return a.tx.next.Term }

// MembershipVersion returns the version of the current membership record.
func (a *Applier) MembershipVersion() uint64 { return a.tx.next.Membership.Version }

// Level returns the cluster's feature level.
func (a *Applier) Level() uint64 { return a.tx.next.Membership.Level }

// State returns the state after the commands applied so far.
func (a *Applier) State() *State { return a.tx.commit() }

// begin advances the state to n's position and time, and removes expired records.
func (tx *txn) begin(index uint64, n *Numbered) {
	tx.result, tx.replayed = nil, false
	tx.next.Index, tx.next.Epoch, tx.next.Seq = index, n.Epoch, n.Seq
	before := tx.next.Time
	tx.next.Time = max(before, n.At)
	if before != 0 && n.At-before > Leap {
		tx.next.Leapt = n.At
	}
	tx.next.TermUses++
	tx.tokens.Expire(tx.next.Time, expireBatch)
	tx.expireSecretIDs()
	tx.dedup.Expire(tx.next.Time)
	tx.issued.Expire(tx.next.Time)
	tx.grants.Expire(tx.next.Time)
	tx.wrapped.Expire(tx.next.Time)
	tx.expireStaging()
}

// Leap is a threshold in nanoseconds. If replicated time advances by more than this between two commands, the jump is
// recorded in State.Leapt. Such a jump means that the cluster was idle or that a clock was changed.
const Leap = 10 * 60 * 1e9

// checkOrder checks that command numbers, which are (Epoch, Seq) pairs, always increase. Each new leader starts a new
// epoch. Gaps are allowed, because a leader may lose a proposal after numbering it.
//
// A violation is corruption, except that a command from an outdated epoch is refused with ErrOvertaken. That happens
// when a node numbers a command, then loses and regains leadership before passing the command to raft. Such a command
// cannot be a forgery, because only members have the key that encrypts commands.
func checkOrder(s *State, n *Numbered) error {
	_, genesis := n.Command.(*Genesis)
	if s.Cluster.ID == "" && !genesis {
		return stateerr.Corruptf("command %T before genesis", n.Command)
	}
	_, epoch := n.Command.(*Epoch)
	if n.Epoch < s.Epoch || n.Epoch == s.Epoch && epoch {
		return stateerr.ErrOvertaken
	}
	if n.Epoch == s.Epoch && n.Seq <= s.Seq {
		return stateerr.Corruptf("command number %d.%d does not follow %d.%d", n.Epoch, n.Seq, s.Epoch, s.Seq)
	}
	if !epoch && !genesis && n.Epoch != s.Epoch {
		return stateerr.Corruptf("command number %d.%d opens an epoch without an epoch command", n.Epoch, n.Seq)
	}
	return nil
}

// txn holds the next state while an Applier builds it. Its trees are the mutable counterparts of
// those in State.
type txn struct {
	next     State
	result   any
	replayed bool // the current command is a duplicate

	mounts     mounts.Txn
	keys       *btree.Txn[*stored.Key]
	versions   *btree.Txn[*stored.KeyVersion]
	tombstones *btree.Txn[*stored.Tombstone]
	policies   *btree.Txn[*stored.Policy]
	roles      *btree.Txn[*stored.TokenRole]
	quotas     *btree.Txn[*stored.Quota]
	deleted    *btree.Txn[struct{}]

	wrapping       *btree.Txn[*stored.KeyVersion]
	issuers        *btree.Txn[*stored.Issuer]
	profiles       *btree.Txn[*stored.Profile]
	issued         *issued.Txn
	applications   *btree.Txn[*stored.Application]
	approles       *btree.Txn[*stored.AppRole]
	roleIDs        *btree.Txn[string]
	secretIDs      *btree.Txn[*stored.SecretID]
	secretExpiries *btree.Txn[struct{}]

	tokens  tokenstore.Txn
	dedup   dedup.Txn
	grants  grant.Txn
	wrapped wrapped.Txn
}

func newTxn(s *State) *txn {
	return &txn{
		next:           *s,
		mounts:         s.Trees.Mounts.Txn(),
		keys:           s.Trees.Keys.Txn(),
		versions:       s.Trees.Versions.Txn(),
		tombstones:     s.Trees.Tombstones.Txn(),
		deleted:        s.Trees.Deleted.Txn(),
		wrapping:       s.Trees.Wrapping.Txn(),
		policies:       s.Trees.Policies.Txn(),
		roles:          s.Trees.Roles.Txn(),
		quotas:         s.Trees.Quotas.Txn(),
		issuers:        s.Trees.Issuers.Txn(),
		profiles:       s.Trees.Profiles.Txn(),
		applications:   s.Trees.Applications.Txn(),
		approles:       s.Trees.AppRoles.Txn(),
		roleIDs:        s.Trees.RoleIDs.Txn(),
		secretIDs:      s.Trees.SecretIDs.Txn(),
		secretExpiries: s.Trees.SecretExpiries.Txn(),
		tokens:         s.Trees.Tokens.Txn(),
		dedup:          s.Trees.Dedup.Txn(),
		issued:         issued.NewTxn(s.issued),
		grants:         s.Grants.Txn(),
		wrapped:        s.Wrapped.Txn(),
	}
}

func (tx *txn) commit() *State {
	n := tx.next
	n.Trees.Mounts = tx.mounts.Commit()
	n.Trees.Keys = tx.keys.Commit()
	n.Trees.Versions = tx.versions.Commit()
	n.Trees.Tombstones = tx.tombstones.Commit()
	n.Trees.Deleted = tx.deleted.Commit()
	n.Trees.Wrapping = tx.wrapping.Commit()
	n.Trees.Policies = tx.policies.Commit()
	n.Trees.Roles = tx.roles.Commit()
	n.Trees.Quotas = tx.quotas.Commit()
	n.Trees.Issuers = tx.issuers.Commit()
	n.Trees.Profiles = tx.profiles.Commit()
	n.Trees.Applications = tx.applications.Commit()
	n.Trees.AppRoles = tx.approles.Commit()
	n.Trees.RoleIDs = tx.roleIDs.Commit()
	n.Trees.SecretIDs = tx.secretIDs.Commit()
	n.Trees.SecretExpiries = tx.secretExpiries.Commit()
	n.Trees.Tokens = tx.tokens.Commit()
	n.Trees.Dedup = tx.dedup.Commit()
	n.issued = tx.issued.Commit()
	n.Grants = tx.grants.Commit()
	n.Wrapped = tx.wrapped.Commit()
	return &n
}

// deleteAll deletes all entries under prefix. It collects them first, because a tree must not
// change during a walk.
func deleteAll[T any](tx *btree.Txn[T], prefix []byte) {
	var paths [][]byte
	tx.Root().WalkPrefix(prefix, func(path []byte, _ T) bool {
		paths = append(paths, path)
		return false
	})
	for _, path := range paths {
		tx.Delete(path)
	}
}

// expireBatch limits how many expired tokens (each with its descendants) one command removes.
const expireBatch = 1000

// SealRevision returns the number of seal migrations so far.
func (a *Applier) SealRevision() uint64 { return a.tx.next.SealRevision }
