package machine

import (
	"bytes"
	"testing"

	"github.com/signet-kms/signet/kms/internal/random"
	"github.com/signet-kms/signet/kms/state"
	"github.com/signet-kms/signet/kms/state/authstate"
	"github.com/signet-kms/signet/kms/state/clusterstate"
	"github.com/signet-kms/signet/kms/state/logentry"
	"github.com/signet-kms/signet/kms/state/mounts"
	"github.com/signet-kms/signet/kms/state/stored"
	"github.com/signet-kms/signet/raftstore"
	"github.com/signet-kms/signet/seal"
)

// fixture applies the same log entries to two state machines, without raft. The one named live is
// always unsealed; the one named late stays sealed until the test unseals it.
type fixture struct {
	t      *testing.T
	shares []seal.Share
	live   *Machine
	late   *Machine
	index  uint64
	seq    uint64
	again  bool // if set, new commands are marked as retried proposals
}

func newFixture(t *testing.T) *fixture {
	t.Helper()
	b := &fixture{t: t, live: NewDetached(), late: NewDetached()}
	record, shares, opened, err := seal.Create(seal.Params{ClusterID: "cluster", Shares: 1, Threshold: 1, Now: 1})
	if err != nil {
		t.Fatal(err)
	}
	defer opened.Wipe()
	b.shares = shares
	body, err := record.Marshal()
	if err != nil {
		t.Fatal(err)
	}
	var parts []logentry.Part
	for kind, c := range map[logentry.PartKind]ClearRecord{logentry.PartSeal: {Body: body}, logentry.PartMembership: {Body: []byte("[]")}} {
		purpose := map[logentry.PartKind]string{logentry.PartSeal: MACSeal, logentry.PartMembership: MACMembership}[kind]
		if c.MAC, err = opened.Barrier().MAC(purpose, c.Body); err != nil {
			t.Fatal(err)
		}
		parts = append(parts, logentry.Part{Kind: kind, Data: c.Encode()})
	}
	b.sealedBy(opened, &state.Genesis{
		Cluster: clusterstate.Cluster{ID: "cluster", Created: 1, TokenKey: stored.SecretOf(bytes.Repeat([]byte{1}, 32)), AuditKey: stored.SecretOf(bytes.Repeat([]byte{2}, 32))},
		Mount:   mounts.Mount{UUID: random.UUID(), Path: "transit/", Type: mounts.TransitMount},
		Root:    authstate.Token{Hash: bytes.Repeat([]byte{3}, 32), Accessor: "a", Policies: []string{"root"}},
	}, random.ProposalID(), parts...)
	b.unseal(b.live)
	return b
}

// sealedBy builds a log entry, encrypting cmd with the keys in opened. It applies the entry to
// b.live and b.late, and returns the result from b.live.
func (b *fixture) sealedBy(opened *seal.Opened, cmd state.Command, id []byte, clearParts ...logentry.Part) any {
	b.t.Helper()
	parts := clearParts
	if cmd != nil {
		b.seq++
		plain, err := state.Encode(&state.Numbered{Epoch: 1, Seq: b.seq, At: int64(b.seq), Proposal: id, Again: b.again, Command: cmd})
		if err != nil {
			b.t.Fatal(err)
		}
		sealed, err := opened.Barrier().Seal(CommandName, plain)
		if err != nil {
			b.t.Fatal(err)
		}
		parts = append(parts, logentry.Part{Kind: logentry.PartCommand, Data: sealed})
	}
	b.index++
	entry := logentry.EncodeEntry(parts...)
	if _, ok := b.late.Apply(b.index, entry).(deferredEntry); !ok && b.late.opened == nil {
		b.t.Logf("the sealed machine did not defer entry %d", b.index)
	}
	return b.live.Apply(b.index, entry)
}

func (b *fixture) entry(cmd state.Command, clearParts ...logentry.Part) any {
	b.t.Helper()
	return b.sealedBy(b.live.opened, cmd, random.ProposalID(), clearParts...)
}

func (b *fixture) open(m *Machine) *seal.Opened {
	b.t.Helper()
	_, opened, err := seal.NewUnsealing(m.SharesRecord()).Submit(b.shares[0].Hex())
	if err != nil {
		b.t.Fatal(err)
	}
	return opened
}

func (b *fixture) unseal(m *Machine) {
	b.t.Helper()
	if err := m.Unseal(b.open(m)); err != nil {
		b.t.Fatal(err)
	}
}

// nextRotation returns the command and seal record of a barrier key rotation without applying them.
func (b *fixture) nextRotation() (state.Command, logentry.Part) {
	b.t.Helper()
	cmd, _, err := b.live.NextBarrierKey(5)
	if err != nil {
		b.t.Fatal(err)
	}
	plain, parts := SplitClear(cmd)
	return plain, parts[0]
}

func (b *fixture) rotate() {
	b.t.Helper()
	cmd, record := b.nextRotation()
	if r, ok := b.entry(cmd, record).(Applied); !ok {
		b.t.Fatalf("rotation: %v", r)
	}
}

// checkAgreement unseals b.late and checks that it matches b.live.
func (b *fixture) checkAgreement() {
	b.t.Helper()
	b.unseal(b.late)
	x, err1 := b.live.state.Digest()
	y, err2 := b.late.state.Digest()
	if err1 != nil || err2 != nil || x != y {
		b.t.Errorf("the machines have different states: %v, %v", err1, err2)
	}
	if !bytes.Equal(b.live.record.Encode(), b.late.record.Encode()) {
		b.t.Error("the machines have different seal records")
	}
	for _, m := range []*Machine{b.live, b.late} {
		if bar := m.opened.Barrier().KeyVersion(); bar != m.state.Term {
			b.t.Errorf("the barrier has key version %d, the state %d", bar, m.state.Term)
		}
	}
	sealed, err := b.live.opened.Barrier().Seal(CommandName, []byte("x"))
	if err != nil {
		b.t.Fatal(err)
	}
	if _, err := b.late.opened.Barrier().Open(CommandName, sealed); err != nil {
		b.t.Errorf("the late machine cannot decrypt the live machine's ciphertext: %v", err)
	}
}

func (b *fixture) restored(s raftstore.Snapshot) *Machine {
	b.t.Helper()
	m := NewDetached()
	if err := m.Restore(bytes.NewReader(b.bytes(s))); err != nil {
		b.t.Fatal(err)
	}
	return m
}

func (b *fixture) bytes(s raftstore.Snapshot) []byte {
	b.t.Helper()
	var out bytes.Buffer
	if _, err := s.WriteTo(&out); err != nil {
		b.t.Fatal(err)
	}
	return out.Bytes()
}

// cloneLive returns a new, unsealed state machine, restored from a snapshot of b.live.
func cloneLive(b *fixture) *Machine {
	m := NewDetached()
	s, err := b.live.Snapshot()
	if err != nil {
		b.t.Fatal(err)
	}
	var out bytes.Buffer
	if _, err := s.WriteTo(&out); err != nil {
		b.t.Fatal(err)
	}
	if err := m.Restore(&out); err != nil {
		b.t.Fatal(err)
	}
	b.unseal(m)
	return m
}
