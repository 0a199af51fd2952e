package rootkey

import (
	"context"
	"crypto/sha256"
	"fmt"
	"time"

	"github.com/signet-kms/signet/kms/clock"
	"github.com/signet-kms/signet/kms/internal/gate"
	"github.com/signet-kms/signet/kms/internal/machine"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/internal/random"
	"github.com/signet-kms/signet/kms/internal/replica"
	"github.com/signet-kms/signet/kms/policy"
	"github.com/signet-kms/signet/kms/state"
	"github.com/signet-kms/signet/kms/state/clusterstate"
	"github.com/signet-kms/signet/kms/state/keystate"
	"github.com/signet-kms/signet/raftstore/testhook"
	"github.com/signet-kms/signet/seal"
)

const (
	// cleanupPoll is how often a node checks whether a rekey has left work for it.
	cleanupPoll = 200 * time.Millisecond
	// maxRetryWait is the longest pause after failed work.
	maxRetryWait = time.Minute
	// maxRescanWait is the longest pause between two searches for private keys under a retired barrier
	// key. A request that was in flight during the rekey can add one after the first search, most
	// likely at once, so the pause starts at cleanupPoll and doubles.
	maxRescanWait = time.Minute
	// resealBatch is the approximate size of one keystate.ResealKeys command, in bytes.
	resealBatch = 128 << 10
)

// Run cleans up after rekeys until ctx ends. Every node purges its data directory, and the leader
// re-encrypts the private keys.
func (s *Service) Run(ctx context.Context) {
	var last scan
	machine.Parallel(
		func() {
			s.repeat(ctx, "rekey cleanup failed: the old shares can still decrypt some of this node's data", s.purge)
		},
		func() {
			s.repeat(ctx, "could not re-encrypt all private keys after the rekey", func(ctx context.Context) error { return s.resealIfDue(ctx, &last) })
		},
	)
}

// repeat runs step until ctx ends, backing off while it fails.
func (s *Service) repeat(ctx context.Context, failure string, step func(context.Context) error) {
	for wait := cleanupPoll; ctx.Err() == nil; clock.Sleep(ctx, wait) {
		err := step(ctx)
		if err == nil || ctx.Err() != nil {
			wait = cleanupPoll
			continue
		}
		wait = min(2*wait, maxRetryWait)
		s.node.Log.Warn(failure, "error", err, "retry_in", wait)
	}
}

func (s *Service) purge(ctx context.Context) error {
	mark, obsolete := s.node.Machine.Obsolete()
	if mark == 0 || mark == s.purged.Load() {
		return nil
	}
	if err := s.node.Store.Purge(ctx, mark, obsolete); err != nil {
		// In an idle cluster the purge may be waiting for a new log entry: raft needs one to take a
		// snapshot after a restart, or to overwrite entries that were never committed.
		ctx, cancel := context.WithTimeout(ctx, replica.WriteTimeout)
		defer cancel()
		_, _ = s.node.Proposer.Propose(ctx, random.ProposalID(), &clusterstate.Tick{})
		return err
	}
	s.purged.Store(mark)
	s.node.Log.Info("rekey complete: the old shares can't decrypt this node's data")
	return nil
}

// scan describes the state in which the leader last looked for keys to re-encrypt.
type scan struct {
	shares   uint32 // generation of the shares
	restores uint64 // number of restores; an old backup brings back keys in their old encryption
	at       time.Time
	wait     time.Duration // until the next scan of the same generation
}

// next reports whether a scan is due, and returns the description to keep once it has succeeded.
func (last scan) next(shares uint32, restores uint64, now time.Time) (_ scan, due bool) {
	if last.shares != shares || last.restores != restores {
		return scan{shares, restores, now, cleanupPoll}, true
	}
	return scan{shares, restores, now, min(2*last.wait, maxRescanWait)}, now.Sub(last.at) >= last.wait
}

func (s *Service) resealIfDue(ctx context.Context, last *scan) error {
	record, v := s.node.Machine.SealRecord(), s.node.Replica.View()
	if v == nil || record == nil || record.Rekey == nil || !s.node.Proposer.Leading() {
		return nil
	}
	next, due := last.next(record.Generation, v.Generation, time.Now())
	if !due {
		return nil
	}
	var damaged error
	for pending := retiredKeys(v.State, record); len(pending) > 0 && ctx.Err() == nil; {
		cmd := &keystate.ResealKeys{}
		for size := 0; len(pending) > 0 && size < resealBatch; pending = pending[1:] {
			k := pending[0]
			sealed, err := s.node.Keys.Reseal(k)
			if err != nil { // one damaged key must not hold up the others
				damaged = fmt.Errorf("version %d of key %s: %w", k.Number, k.Name, err)
				continue
			}
			cmd.Keys = append(cmd.Keys, keystate.Resealed{Mount: k.Mount, Name: k.Name, Number: k.Number, Old: k.SealedSum(), New: sealed})
			size += len(k.Mount) + len(k.Name) + sha256.Size + len(sealed)
		}
		testhook.At(testhook.KeysReencrypted)
		if err := s.commitResealed(ctx, cmd); err != nil {
			return err
		}
	}
	*last = next
	return damaged
}

func (s *Service) commitResealed(ctx context.Context, cmd *keystate.ResealKeys) error {
	c, err := s.node.BeginAsNode("rekey", "PUT", "sys/rotate/root")
	if err != nil || len(cmd.Keys) == 0 {
		return err
	}
	_, err = s.node.Write(ctx, c, node.Operation{Name: "sys/rekey/re-encrypt", Need: policy.Update | policy.Sudo}, func(a *gate.Admission) (state.Command, error) {
		a.Note("versions", fmt.Sprint(len(cmd.Keys)))
		return cmd, nil
	})
	return err
}

// retiredKeys returns the key versions that are still encrypted under a barrier key from before the
// last rekey.
func retiredKeys(st *state.State, current *seal.Record) (found []*keystate.KeyVersion) {
	add := func(v *keystate.KeyVersion) {
		if v != nil && current.Retired(v.Sealed) {
			found = append(found, v)
		}
	}
	st.Keys(func(k *keystate.Key) { st.EachVersion(k, add) })
	for _, m := range st.Mounts().All() {
		add(st.WrappingKey(m.UUID))
	}
	return found
}
