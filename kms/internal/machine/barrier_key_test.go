package machine

import (
	"bytes"
	"errors"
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

// Entries sealed under any barrier key version open, on a machine that was sealed during the rotations
// too.
func TestSealedAndUnsealedMachinesAgreeOnRotations(t *testing.T) {
	t.Parallel()
	b := newFixture(t)
	b.rotate()
	b.entry(&clusterstate.Tick{})
	b.rotate()
	b.rotate()
	b.entry(&clusterstate.Tick{}) // this entry is encrypted with the newest barrier key
	b.checkAgreement()
	if b.live.state.Term != 4 {
		t.Errorf("barrier key version %d", b.live.state.Term)
	}
}

// The seal record attached to a refused command is ignored.
func TestRefusedRotationHasNoEffectAtAll(t *testing.T) {
	t.Parallel()
	for name, try := range map[string]func(b *fixture) any{
		"number too high": func(b *fixture) any {
			_, record := b.nextRotation()
			return b.entry(&clusterstate.RotateTerm{Term: b.live.state.Term + 2}, record)
		},
		"number in use": func(b *fixture) any {
			_, record := b.nextRotation()
			return b.entry(&clusterstate.RotateTerm{Term: b.live.state.Term}, record)
		},
		"concurrent rotation": func(b *fixture) any {
			cmd, record := b.nextRotation()
			b.rotate()
			return b.entry(cmd, record)
		},
	} {
		b := newFixture(t)
		b.rotate()
		if got, ok := try(b).(error); !ok || !errors.Is(got, stateerr.ErrBadTerm) {
			t.Errorf("%s: %v", name, got)
		}
		b.entry(&clusterstate.Tick{})
		b.checkAgreement()
		b.late.publish(nil)
		b.rotate() // a valid rotation must still work after the refused one
		if b.live.state.Term != b.live.opened.Barrier().KeyVersion() {
			t.Errorf("%s: state and barrier disagree after the next rotation", name)
		}
	}
}

func TestSealRecordWithoutRotationIsIgnored(t *testing.T) {
	t.Parallel()
	b := newFixture(t)
	_, record := b.nextRotation()
	before := b.live.record
	if err, bad := b.entry(&clusterstate.Tick{}, record).(error); bad {
		t.Fatal(err)
	}
	if err, bad := b.entry(nil, record).(error); bad {
		t.Fatal(err)
	}
	if !bytes.Equal(before.Body, b.live.record.Body) || b.live.opened.Barrier().KeyVersion() != 1 {
		t.Error("the seal record was adopted without a rotation")
	}
	b.checkAgreement()
}

// After a leadership change, a barrier key rotation may be proposed twice. It must take effect only
// once.
func TestRepeatedRotationHasOneEffect(t *testing.T) {
	t.Parallel()
	b := newFixture(t)
	cmd, record := b.nextRotation()
	id := random.ProposalID()
	opened := b.live.opened
	b.sealedBy(opened, cmd, id, record)
	b.again = true
	if r, ok := b.sealedBy(opened, cmd, id, record).(Applied); !ok {
		t.Fatalf("resent rotation: %v", r)
	} else if _, replay := r.Result.(state.Replay); !replay {
		t.Fatalf("the resent rotation was applied again: %v", r.Result)
	}
	if b.live.state.Term != 2 {
		t.Errorf("barrier key version %d", b.live.state.Term)
	}
	b.checkAgreement()
}

func TestCorruptRotationsStopTheNode(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		try      func(b *fixture) any
		wantText string
	}{
		"without a record": {func(b *fixture) any {
			cmd, _ := b.nextRotation()
			return b.entry(cmd)
		}, "has no seal record"},
		"two records": {func(b *fixture) any {
			cmd, record := b.nextRotation()
			_, other := b.nextRotation()
			return b.entry(cmd, record, other)
		}, "has two seal records"},
		"MAC altered": {func(b *fixture) any {
			cmd, record := b.nextRotation()
			record.Data[len(record.Data)-1] ^= 1
			return b.entry(cmd, record)
		}, "changed outside of the cluster"},
		"MAC missing": {func(b *fixture) any {
			cmd, record := b.nextRotation()
			record.Data = record.Data[:len(record.Data)-41]
			return b.entry(cmd, record)
		}, "changed outside of the cluster"},
		"the current record": {func(b *fixture) any {
			cmd, _ := b.nextRotation()
			return b.entry(cmd, logentry.Part{Kind: logentry.PartSeal, Data: b.live.record.Encode()})
		}, "the same record"},
		"an older record": {func(b *fixture) any {
			old := b.live.record
			b.rotate()
			cmd, _ := b.nextRotation()
			return b.entry(cmd, logentry.Part{Kind: logentry.PartSeal, Data: old.Encode()})
		}, "isn't a valid update"},
		"another seal": {func(b *fixture) any {
			record, _, _, err := seal.Create(seal.Params{ClusterID: "cluster", Shares: 1, Threshold: 1, Now: 1})
			if err != nil {
				b.t.Fatal(err)
			}
			body, err := record.Marshal()
			if err != nil {
				b.t.Fatal(err)
			}
			cmd, _ := b.nextRotation()
			return b.entry(cmd, logentry.Part{Kind: logentry.PartSeal, Data: ClearRecord{Body: body, MAC: []byte("m")}.Encode()})
		}, "second seal record"},
	} {
		b := newFixture(t)
		keyVersion, record := b.live.opened.Barrier().KeyVersion(), b.live.record
		got := c.try(b)
		var fatal *raftstore.Fatal
		err, _ := got.(error)
		if !errors.As(err, &fatal) || !strings.Contains(err.Error(), c.wantText) {
			t.Errorf("%s: %v", name, got)
			continue
		}
		if name != "an older record" && (b.live.opened.Barrier().KeyVersion() != keyVersion || !bytes.Equal(b.live.record.Body, record.Body)) {
			t.Errorf("%s: the seal record was adopted", name)
		}
		if b.late.SealRecord() == nil || name == "another seal" {
			continue // b.late rejected the entry while still sealed, so there is no unseal to test
		}
		if err := b.late.Unseal(b.open(b.late)); !errors.As(err, &fatal) || !strings.Contains(err.Error(), c.wantText) {
			t.Errorf("%s, at unseal: %v", name, err)
		}
		if b.late.opened != nil || b.late.state != nil {
			t.Errorf("%s: the machine is unsealed despite the error", name)
		}
	}
}
