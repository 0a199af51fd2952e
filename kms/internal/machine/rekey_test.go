package machine

import (
	"bytes"
	"errors"
	"math/rand/v2"
	"testing"

	"github.com/signet-kms/signet/kms/internal/random"
	"github.com/signet-kms/signet/kms/state/clusterstate"
	"github.com/signet-kms/signet/kms/state/stateerr"
	"github.com/signet-kms/signet/raftstore"
	"github.com/signet-kms/signet/seal"
)

// prepareRekey returns a rekey entry for b.live's current state, with its draft and shares.
func (b *fixture) prepareRekey() ([]byte, *seal.Draft, []seal.Share) {
	b.t.Helper()
	d, shares, err := seal.NewDraft(b.live.SealRecord(), 1, 1)
	if err != nil {
		b.t.Fatal(err)
	}
	entry, err := b.live.RekeyEntry(d, 7)
	if err != nil {
		b.t.Fatal(err)
	}
	return entry, d, shares
}

// applyToBoth applies an entry to b.late and b.live, and returns the result from b.live.
func (b *fixture) applyToBoth(entry []byte) any {
	b.index++
	if fatal, ok := b.late.Apply(b.index, entry).(*raftstore.Fatal); ok {
		b.t.Fatal(fatal)
	}
	return b.live.Apply(b.index, entry)
}

func (b *fixture) rekey() *seal.Draft {
	b.t.Helper()
	entry, d, shares := b.prepareRekey()
	if err, failed := b.applyToBoth(entry).(error); failed {
		b.t.Fatal(err)
	}
	b.shares = shares
	return d
}

func (b *fixture) snapshotOf(m *Machine) raftstore.Snapshot {
	b.t.Helper()
	s, err := m.Snapshot()
	if err != nil {
		b.t.Fatal(err)
	}
	return s
}

// Random histories mix rekeys with every change that can race with one. A sealed machine must know
// the valid shares at each step, and the last shares alone must unseal it.
func TestSealedMachineFollowsRekeys(t *testing.T) {
	t.Parallel()
	for seed := range uint64(30) {
		b, rng := newFixture(t), rand.New(rand.NewPCG(seed, 19))
		refused := func(result any) {
			if _, ok := result.(stateerr.Refusal); !ok {
				t.Fatalf("seed %d: want a refusal, got %v", seed, result)
			}
		}
		steps := []func(){
			b.rotate,
			func() { b.migrate("a") },
			func() { b.rekey() },
			func() { b.late = b.restored(b.snapshotOf(b.late)) },
			func() { b.late = b.restored(b.snapshotOf(b.live)) },
			func() { // a write overtakes a rekey
				entry, _, _ := b.prepareRekey()
				b.entry(&clusterstate.Tick{})
				refused(b.applyToBoth(entry))
			},
			func() { // a rekey overtakes a rotation, a migration and another rekey
				rotation, rotated := b.nextRotation()
				migration, migrated := b.nextSeal("b")
				entry, _, _ := b.prepareRekey()
				b.rekey()
				refused(b.applyToBoth(entry))
				refused(b.entry(rotation, rotated))
				refused(b.entry(migration, migrated))
			},
			func() { // a holder of old shares writes a command
				old := b.open(b.live)
				b.rekey()
				refused(b.sealedBy(old, &clusterstate.Tick{}, random.ProposalID()))
			},
			func() { // an unsealed machine misses the root key
				b.checkAgreement()
				b.rekey()
				if b.late.holdsSecrets() || !b.late.MissedRekey() || len(b.late.SealedItself) != 1 {
					t.Fatalf("seed %d: the machine did not seal itself", seed)
				}
			},
		}
		for range 12 {
			steps[rng.IntN(len(steps))]()
			if err := errors.Join(b.late.SharesRecord().SameShares(b.live.SealRecord()), b.late.NewestRecord().SameShares(b.live.SealRecord())); err != nil {
				t.Fatalf("seed %d: %v", seed, err)
			}
		}
		b.checkAgreement()
	}
}

func TestRekeyDuringUnseal(t *testing.T) {
	t.Parallel()
	b := newFixture(t)
	old := b.open(b.late)
	b.rekey()
	var fatal *raftstore.Fatal
	if err := b.late.Unseal(old); !errors.Is(err, seal.ErrRootUnknown) || errors.As(err, &fatal) {
		t.Fatalf("unseal with the old root key: %v", err)
	}
	b.checkAgreement()
}

// An unsealed machine that gets a snapshot from after a rekey stays unsealed only if it was given
// the new root key. The snapshot may come from a sealed or an unsealed leader.
func TestSnapshotAcrossRekey(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ sealedLeader, hasKey bool }{{false, false}, {false, true}, {true, false}, {true, true}} {
		b := newFixture(t)
		follower, leader := cloneLive(b), b.live
		b.rotate()
		d := b.rekey()
		b.rotate()
		if c.sealedLeader {
			leader = b.late
		}
		if c.hasKey {
			if err := follower.opened.Expect(d); err != nil {
				t.Fatal(err)
			}
		}
		if err := follower.Restore(bytes.NewReader(b.bytes(b.snapshotOf(leader)))); err != nil {
			t.Fatalf("%+v: %v", c, err)
		}
		if follower.holdsSecrets() != c.hasKey || follower.MissedRekey() == c.hasKey {
			t.Errorf("%+v: unsealed %v, missed %v", c, follower.holdsSecrets(), follower.MissedRekey())
		}
		if mark, _ := follower.Obsolete(); (mark == 0) != (c.sealedLeader && !c.hasKey) {
			t.Errorf("%+v: purge mark %d", c, mark)
		}
		if _, err := follower.Seal(); err != nil {
			t.Fatal(err)
		}
		b.late = follower
		b.checkAgreement()
	}
}

func TestForgedRekeyStopsNode(t *testing.T) {
	t.Parallel()
	b := newFixture(t)
	entry, _, _ := b.prepareRekey()
	entry[len(entry)-1] ^= 1 // the entry ends in the record's MAC
	if _, fatal := b.applyToBoth(entry).(*raftstore.Fatal); !fatal || b.live.SealRecord().Generation != 1 {
		t.Error("a rekey with a wrong MAC was accepted")
	}
}
