package state

import (
	"bytes"
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/signet-kms/signet/kms/state/clusterstate"
	"github.com/signet-kms/signet/kms/state/internal/msgpack"
	"github.com/signet-kms/signet/kms/state/issuerstate"
	"github.com/signet-kms/signet/kms/state/keystate"
	"github.com/signet-kms/signet/kms/state/stateerr"
)

func TestOutOfOrderCommandNumbersAreCorruption(t *testing.T) {
	t.Parallel()
	m := newMachine(t)
	m.ok(&clusterstate.Tick{})
	for _, c := range []struct {
		name       string
		epoch, seq uint64
		cmd        Command
	}{
		{"same number", 0, m.seq, &clusterstate.Tick{}},
		{"lower number", 0, 1, &clusterstate.Tick{}},
		{"epoch opened without an epoch command", 1, 1, &clusterstate.Tick{}},
		{"genesis again out of order", 0, 0, genesis()},
	} {
		_, _, err := Apply(m.s, 9, &Numbered{Epoch: c.epoch, Seq: c.seq, Command: c.cmd})
		var corruption *stateerr.Corruption
		if !errors.As(err, &corruption) {
			t.Errorf("%s: got %v, want *Corruption", c.name, err)
		}
	}
	if _, _, err := Apply(New(), 1, &Numbered{Seq: 1, Command: &clusterstate.Tick{}}); err == nil {
		t.Error("a command before genesis was applied")
	}
	next, _, err := Apply(m.s, 9, &Numbered{Epoch: 1, Command: &clusterstate.Epoch{}})
	if err != nil {
		t.Fatal(err)
	}
	if _, _, err := Apply(next, 10, &Numbered{Epoch: 1, Seq: 7, Command: &clusterstate.Tick{}}); err != nil {
		t.Errorf("a gap is legal: %v", err)
	}
}

// A command from a deposed leader has no effect and does not stop the node that applies it. This
// holds even for the Epoch command, which a leader sends when it takes office.
func TestDeposedLeaderCommandsAreRefused(t *testing.T) {
	t.Parallel()
	m := newMachine(t)
	m.ok(&clusterstate.Tick{})
	next, _, err := Apply(m.s, 9, &Numbered{Epoch: 1, At: m.s.Time, Command: &clusterstate.Epoch{}})
	if err != nil {
		t.Fatal(err)
	}
	late := &Numbered{Epoch: 0, Seq: 99, At: m.s.Time + 1<<50, Proposal: []byte("late"), Command: createKey("late", 1)}
	for name, n := range map[string]*Numbered{
		"a command": late, "an epoch": {Epoch: 1, At: m.s.Time + 1<<50, Command: &clusterstate.Epoch{}}, "an older epoch": {Epoch: 0, Command: &clusterstate.Epoch{}},
	} {
		after, _, err := Apply(next, 10, n)
		if err != error(stateerr.ErrOvertaken) || after.Index != 10 || after.TermUses != next.TermUses+1 {
			t.Errorf("%s: %v at %d", name, err, after.Index)
		}
		after.Index, after.TermUses = next.Index, next.TermUses
		was, _ := next.Digest()
		if is, _ := after.Digest(); is != was {
			t.Errorf("%s changed the state", name)
		}
	}
	// A rejected entry does not mark its proposal ID as seen, so late can be proposed again in the
	// new epoch.
	again := *late
	again.Epoch, again.Seq, again.At, again.Again = 1, 1, m.s.Time, true
	if after, result, err := Apply(next, 10, &again); err != nil || after.Key(again.Command.(*keystate.CreateKey).Key.Mount, "late") == nil {
		t.Errorf("the command again: %v, %v", result, err)
	}
}

func TestGenesisTwiceIsRefused(t *testing.T) {
	t.Parallel()
	m := newMachine(t)
	m.refused(genesis(), stateerr.ErrGenesisTwice)
}

func TestUnknownKindIsCorruption(t *testing.T) {
	t.Parallel()
	b, err := msgpack.Encode(&envelope{Kind: 999, Epoch: 1, Seq: 1, Body: []byte{0x80}})
	if err != nil {
		t.Fatal(err)
	}
	var corruption *stateerr.Corruption
	if _, err := Decode(b); !errors.As(err, &corruption) || !strings.Contains(err.Error(), "upgrade") {
		t.Fatalf("got %v", err)
	}
}

func TestUnknownFieldIsCorruption(t *testing.T) {
	t.Parallel()
	body, _ := msgpack.Encode(map[string]int{"zz": 1})
	b, _ := msgpack.Encode(&envelope{Kind: KindTick, Seq: 1, Body: body})
	if _, err := Decode(b); err == nil {
		t.Fatal("a field of a newer build was dropped in silence")
	}
}

func TestCommandHasOneEncoding(t *testing.T) {
	t.Parallel()
	b, e, k, p, s, at := "\xa1b\xc4\x01x", "\xa1e\x01", "\xa1k\x02", "\xa1p\xc4\x01p", "\xa1s\x03", "\xa1t\x05"
	fields := b + e + k + p + s + at
	if err := msgpack.Decode([]byte("\x86"+fields), &envelope{}); err != nil {
		t.Fatal(err)
	}
	for name, other := range map[string]string{
		"a missing field":         "\x85" + b + k + p + s + at,
		"a repeated field":        "\x87" + fields + at,
		"another order":           "\x86" + e + b + k + p + s + at,
		"a zero optional field":   "\x87\xa1a\xc2" + fields,
		"a long map header":       "\xde\x00\x06" + fields,
		"a long number":           "\x86" + b + "\xa1e\xcc\x01" + k + p + s + at,
		"a number out of range":   "\x86" + b + e + "\xa1k\xce\x00\x01\x00\x00" + p + s + at,
		"a length beyond the end": "\x86\xa1b\xc6\x00\x01\x00\x00",
		"trailing data":           "\x86" + fields + "\xc0",
	} {
		var corruption *stateerr.Corruption
		if err := msgpack.Decode([]byte(other), &envelope{}); !errors.As(err, &corruption) {
			t.Errorf("%s: got %v", name, err)
		}
	}
}

func TestApplyDoesNotMutateEarlierState(t *testing.T) {
	t.Parallel()
	m := newMachine(t)
	m.ok(createKey("web", 1))
	view := m.s
	before, _ := view.Digest()
	m.ok(&keystate.RotateKey{Version: version("web", 2)})
	m.ok(&keystate.ConfigKey{Mount: testMount, Name: "web", DeletionAllowed: ptr(true)})
	m.ok(&keystate.DeleteKey{Mount: testMount, Name: "web"})
	if after, _ := view.Digest(); after != before {
		t.Fatal("a command changed a state that readers hold")
	}
}

// After unsealing, a node applies its backlog as one batch. It must reach the same state as a node
// that applied each command separately, even if a key is created and destroyed within the batch.
func TestBatchApplyMatchesSequentialApply(t *testing.T) {
	t.Parallel()
	m := newMachine(t)
	start := m.s
	run := NewApplier(start)
	for _, c := range []Command{
		createKey("web", 1), &keystate.RotateKey{Version: version("web", 2)}, createKey("other", 1),
		&keystate.ConfigKey{Mount: testMount, Name: "web", DeletionAllowed: ptr(true)}, &keystate.DeleteKey{Mount: testMount, Name: "web"},
		createIssuer("acme", 1), &issuerstate.PutProfile{Profile: issuerstate.Profile{Issuer: "acme", Name: "p", Definition: []byte("{}")}}, &issuerstate.PutProfile{Profile: issuerstate.Profile{Issuer: "acme", Name: "q", Definition: []byte("{}")}},
		&issuerstate.ConfigIssuer{Name: "acme", DeletionAllowed: ptr(true)}, &issuerstate.DeleteIssuer{Name: "acme"}, &DestroyKey{Mount: testMount, Name: "acme"},
	} {
		m.ok(c)
		n := &Numbered{Epoch: m.s.Epoch, Seq: m.seq, At: m.now, Proposal: fmt.Appendf(nil, "proposal %07d", m.seq-1), Command: c}
		if _, err := run.Apply(m.index, n); err != nil {
			t.Fatal(err)
		}
	}
	one, _ := m.s.Digest()
	if many, _ := run.State().Digest(); many != one {
		t.Error("the states differ")
	}
	if again, _ := reread(t, run.State()).Digest(); again != one {
		t.Error("the snapshot does not round-trip")
	}
}

func TestTimeJumpsAreRecorded(t *testing.T) {
	t.Parallel()
	m := newMachine(t)
	if m.s.Leapt != 0 {
		t.Fatal("the first command is no leap")
	}
	m.now += clusterstate.Leap
	m.ok(&clusterstate.Tick{})
	if m.s.Leapt != 0 {
		t.Fatal("ten minutes are no leap")
	}
	m.now += clusterstate.Leap + 1
	m.ok(&clusterstate.Tick{})
	at := m.now
	m.now++
	m.ok(&clusterstate.Tick{})
	if m.s.Leapt != at {
		t.Fatalf("leapt at %d, want %d", m.s.Leapt, at)
	}
	var buf bytes.Buffer
	if err := m.s.Write(&buf); err != nil {
		t.Fatal(err)
	}
	if read, err := Read(&buf, Sequential); err != nil || read.Leapt != at {
		t.Fatalf("after a snapshot: %v", err)
	}
}
