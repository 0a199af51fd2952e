package machine

import (
	"bytes"
	"context"
	"errors"
	"slices"
	"strings"
	"testing"

	"github.com/signet-kms/signet/kms/internal/random"
	"github.com/signet-kms/signet/kms/state"
	"github.com/signet-kms/signet/kms/state/clusterstate"
	"github.com/signet-kms/signet/kms/state/logentry"
	"github.com/signet-kms/signet/kms/state/stateerr"
	"github.com/signet-kms/signet/raftstore"
	"github.com/signet-kms/signet/seal"
)

// mirror is a fake wrapping provider that reverses the bytes of the secret.
type mirror struct{ name string }

func (mirror) Type() string { return "exec" }

func (m mirror) Name() string { return m.name }

func (mirror) Wrap(_ context.Context, secret, _ []byte) (seal.Wrapping, error) {
	out := bytes.Clone(secret)
	slices.Reverse(out)
	return seal.Wrapping{Blob: out}, nil
}

func (mirror) Unwrap(_ context.Context, w seal.Wrapping, _ []byte) ([]byte, error) {
	out := bytes.Clone(w.Blob)
	slices.Reverse(out)
	return out, nil
}

// nextSeal prepares a seal migration to the named auto-unseal providers, and returns its command
// and seal record. With no names, the migration disables auto-unseal.
func (b *fixture) nextSeal(names ...string) (state.Command, logentry.Part) {
	b.t.Helper()
	var wrappers []seal.Wrapper
	for _, name := range names {
		wrappers = append(wrappers, mirror{name})
	}
	wrappings, err := b.live.opened.Wrap(b.t.Context(), wrappers)
	if err != nil {
		b.t.Fatal(err)
	}
	cmd, err := b.live.NextSeal(wrappings)
	if err != nil {
		b.t.Fatal(err)
	}
	plain, parts := SplitClear(cmd)
	return plain, parts[0]
}

func (b *fixture) migrate(names ...string) {
	b.t.Helper()
	cmd, record := b.nextSeal(names...)
	if r, ok := b.entry(cmd, record).(Applied); !ok {
		b.t.Fatalf("migration: %v", r)
	}
}

// unwraps reports whether the named provider can unwrap m's root key.
func (b *fixture) unwraps(m *Machine, name string) bool {
	b.t.Helper()
	opened, err := m.SealRecord().Unwrap(b.t.Context(), mirror{name}, m.NewestRecord())
	opened.Wipe()
	if err != nil && !errors.Is(err, seal.ErrNoWrapping) {
		b.t.Fatal(err)
	}
	return err == nil
}

func TestSealedAndUnsealedMachinesAgreeOnMigrations(t *testing.T) {
	t.Parallel()
	b := newFixture(t)
	b.migrate("a")
	if !b.unwraps(b.live, "a") || !b.unwraps(b.late, "a") {
		t.Error("the wrapping is not known")
	}
	b.rotate()
	b.migrate("a", "b")
	b.rotate()
	if !b.unwraps(b.late, "b") || b.late.SealRecord().Revision != 0 {
		t.Error("a sealed machine must see the newest wrapping without adopting its record")
	}
	b.migrate()
	if b.unwraps(b.late, "a") {
		t.Error("a sealed machine still uses a removed wrapping")
	}
	b.entry(&clusterstate.Tick{})
	b.checkAgreement()
	if r := b.late.SealRecord(); r.Revision != 3 || r.AutoUnseal() || b.late.state.SealRevision != 3 || b.late.NewestRecord() != r {
		t.Errorf("revision %d", r.Revision)
	}
}

// A machine that was sealed during a seal migration can auto-unseal with the new provider.
func TestAutoUnsealAfterMigrationWhileSealed(t *testing.T) {
	t.Parallel()
	b := newFixture(t)
	b.rotate()
	b.migrate("a")
	b.rotate()
	opened, err := b.late.SealRecord().Unwrap(t.Context(), mirror{"a"}, b.late.NewestRecord())
	if err != nil {
		t.Fatal(err)
	}
	if err := b.late.Unseal(opened); err != nil {
		t.Fatal(err)
	}
	if b.late.state.Term != 3 || b.late.SealRecord().Type != "exec" {
		t.Errorf("barrier key version %d, seal type %s", b.late.state.Term, b.late.SealRecord().Type)
	}
}

func TestRefusedMigrationHasNoEffectAtAll(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		try     func(b *fixture) any
		refused error
	}{
		"made before a rotation": {func(b *fixture) any {
			cmd, record := b.nextSeal("x")
			b.rotate()
			return b.entry(cmd, record)
		}, stateerr.ErrBadSeal},
		"made before a migration": {func(b *fixture) any {
			cmd, record := b.nextSeal("x")
			b.migrate("y")
			return b.entry(cmd, record)
		}, stateerr.ErrBadSeal},
		"a rotation made before a migration": {func(b *fixture) any {
			cmd, record := b.nextRotation()
			b.migrate("y")
			return b.entry(cmd, record)
		}, stateerr.ErrBadSeal},
	} {
		b := newFixture(t)
		b.migrate("a")
		if got, ok := c.try(b).(error); !ok || !errors.Is(got, c.refused) {
			t.Errorf("%s: %v", name, got)
		}
		// A sealed machine cannot tell that the migration was refused, so it may auto-unseal with
		// the refused provider. That is harmless, because every provider returns the same root key.
		if newest := b.late.NewestRecord(); newest.AutoUnseal() && !b.unwraps(b.late, newest.Wrappings[0].Name) {
			t.Errorf("%s: the newest wrapping does not unwrap", name)
		}
		b.checkAgreement()
		b.late.publish(nil)
		b.migrate("b")
		b.rotate()
	}
}

func TestCorruptMigrationsStopTheNode(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		try      func(b *fixture) any
		wantText string
	}{
		"without a record": {func(b *fixture) any { cmd, _ := b.nextSeal("x"); return b.entry(cmd) }, "has no seal record"},
		"MAC altered": {func(b *fixture) any {
			cmd, record := b.nextSeal("x")
			record.Data[len(record.Data)-1] ^= 1
			return b.entry(cmd, record)
		}, "changed outside of the cluster"},
		"a rotation's record": {func(b *fixture) any {
			cmd, _ := b.nextSeal("x")
			_, record := b.nextRotation()
			return b.entry(cmd, record)
		}, "its revision is 0, expected 1"},
		"a migration's record": {func(b *fixture) any {
			cmd, _ := b.nextRotation()
			_, record := b.nextSeal("x")
			return b.entry(cmd, record)
		}, "format differs"},
		"both at once": {func(b *fixture) any {
			rotation, _ := b.nextRotation()
			migration, record := b.nextSeal("x")
			sealed := func(cmd state.Command) logentry.Part {
				b.seq++
				plain, err := state.Encode(&state.Numbered{Epoch: 1, Seq: b.seq, At: int64(b.seq), Proposal: random.ProposalID(), Command: cmd})
				if err != nil {
					b.t.Fatal(err)
				}
				out, err := b.live.opened.Barrier().Seal(CommandName, plain)
				if err != nil {
					b.t.Fatal(err)
				}
				return logentry.Part{Kind: logentry.PartCommand, Data: out}
			}
			return b.entry(nil, record, sealed(migration), sealed(rotation))
		}, ""},
	} {
		b := newFixture(t)
		record := b.live.record
		got := c.try(b)
		var fatal *raftstore.Fatal
		err, _ := got.(error)
		if name == "both at once" {
			// The rotation was prepared before the migration changed the seal record, so it must
			// fail.
			if !errors.Is(err, stateerr.ErrBadSeal) && !errors.As(err, &fatal) {
				t.Errorf("%s: %v", name, got)
			}
			continue
		}
		if !errors.As(err, &fatal) || !strings.Contains(err.Error(), c.wantText) {
			t.Errorf("%s: %v", name, got)
			continue
		}
		if !bytes.Equal(b.live.record.Body, record.Body) {
			t.Errorf("%s: the seal record was adopted", name)
		}
		if err := b.late.Unseal(b.open(b.late)); !errors.As(err, &fatal) {
			t.Errorf("%s, at unseal: %v", name, err)
		}
	}
}

// A sealed node's snapshot includes its buffered log entries. If they contain a seal migration, a
// node restored from the snapshot can auto-unseal with the new provider.
func TestSealedSnapshotCarriesBufferedMigration(t *testing.T) {
	t.Parallel()
	b := newFixture(t)
	first, err := b.live.Snapshot() // this snapshot predates the seal migration
	if err != nil {
		t.Fatal(err)
	}
	sealed := b.restored(first)
	b.late = sealed
	b.migrate("a")
	b.rotate()
	taken, err := sealed.Snapshot()
	if err != nil {
		t.Fatal(err)
	}
	fresh := b.restored(taken)
	if fresh.SealRecord().AutoUnseal() || !b.unwraps(fresh, "a") {
		t.Fatal("the wrapping is not found")
	}
	opened, err := fresh.SealRecord().Unwrap(t.Context(), mirror{"a"}, fresh.NewestRecord())
	if err != nil {
		t.Fatal(err)
	}
	if err := fresh.Unseal(opened); err != nil || fresh.state.SealRevision != 1 || fresh.state.Term != 2 {
		t.Fatal(err)
	}
	// A state machine that is already unsealed, but still at the first snapshot, can restore the
	// later snapshot too.
	behind := b.restored(first)
	b.unseal(behind)
	if err := behind.Restore(bytes.NewReader(b.bytes(taken))); err != nil {
		t.Fatal(err)
	}
	if behind.state.SealRevision != 1 || behind.SealRecord().Type != "exec" || behind.opened.Barrier().KeyVersion() != 2 {
		t.Errorf("after the snapshot: revision %d, %s", behind.state.SealRevision, behind.SealRecord().Type)
	}
}
