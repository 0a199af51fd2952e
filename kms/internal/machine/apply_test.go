package machine

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"reflect"
	"testing"

	"github.com/signet-kms/signet/kms/internal/random"
	"github.com/signet-kms/signet/kms/state"
	"github.com/signet-kms/signet/kms/state/authstate"
	"github.com/signet-kms/signet/kms/state/clusterstate"
	"github.com/signet-kms/signet/kms/state/keystate"
	"github.com/signet-kms/signet/kms/state/logentry"
	"github.com/signet-kms/signet/raftstore"
)

// encodeEntry returns a log entry with the given commands. To mark them as retries, pass the ID of
// the original proposal as the "again" argument.
func (b *fixture) encodeEntry(at int64, again []byte, commands ...state.Command) []byte {
	b.t.Helper()
	var parts []logentry.Part
	for _, cmd := range commands {
		n := &state.Numbered{At: at, Proposal: random.ProposalID(), Command: cmd}
		if again != nil {
			n.Proposal, n.Again = again, true
		}
		parts = append(parts, b.commandPart(n))
	}
	return logentry.EncodeEntry(parts...)
}

// commandPart numbers and encrypts a command.
func (b *fixture) commandPart(n *state.Numbered) logentry.Part {
	b.t.Helper()
	b.seq++
	n.Epoch, n.Seq = 1, b.seq
	plain, err := state.Encode(n)
	if err != nil {
		b.t.Fatal(err)
	}
	sealed, err := b.live.opened.Barrier().Seal(CommandName, plain)
	if err != nil {
		b.t.Fatal(err)
	}
	return logentry.Part{Kind: logentry.PartCommand, Data: sealed}
}

// tokenHash returns the hash of token n. Hashes must differ at the start, where accessors come from:
// tokens with the same accessor never share an entryGroup.
func tokenHash(n int) []byte { return append([]byte{byte(n >> 8), byte(n)}, make([]byte, 30)...) }

func version(mount, name string, number uint32) keystate.KeyVersion {
	return keystate.KeyVersion{Mount: mount, Name: name, Number: number, Type: keystate.AES256GCM, State: keystate.Active, KID: fmt.Sprint(name, number), Sealed: []byte{byte(number)}}
}

// randomEntries returns key rotations and new tokens, mixed with refused commands, commands that end
// an entryGroup, two-command entries and duplicate proposals.
func (b *fixture) randomEntries(rng *rand.Rand, n int) (entries []raftstore.Entry) {
	mount := b.live.state.Mount("transit/").UUID
	latest := map[string]uint32{}
	rotate := func() state.Command {
		name := fmt.Sprint("k", rng.IntN(6))
		if latest[name] == 0 {
			latest[name] = 1
			return &keystate.CreateKey{Key: keystate.Key{Mount: mount, Name: name, Type: keystate.AES256GCM}, Version: version(mount, name, 1)}
		}
		latest[name]++
		return &keystate.RotateKey{Version: version(mount, name, latest[name])}
	}
	for i := range n {
		at := int64(1000 + i)
		var data []byte
		switch rng.IntN(16) {
		case 0:
			data = b.encodeEntry(at, nil, &clusterstate.Tick{})
		case 1:
			// This rotation is refused, because its version number is out of sequence.
			data = b.encodeEntry(at, nil, &keystate.RotateKey{Version: version(mount, "k0", 99)})
		case 2:
			data = b.encodeEntry(at, nil, rotate(), rotate())
		case 3:
			trimmed := uint32(1 + rng.IntN(3))
			data = b.encodeEntry(at, nil, &keystate.TrimKey{Mount: mount, Name: fmt.Sprint("k", rng.IntN(6)), MinAvailable: trimmed})
		case 4:
			id := random.ProposalID()
			cmd := rotate()
			b.index++
			entries = append(entries, raftstore.Entry{Index: b.index, Data: b.encodeEntry(at, id, cmd)})
			data = b.encodeEntry(at, id, cmd)
		case 5:
			data = b.encodeEntry(at, nil, &keystate.ReserveEncryptions{Mount: mount, Name: fmt.Sprint("k", rng.IntN(6)), Number: 1, Count: 10})
		case 6, 7, 8:
			// With so few tokens, some exist already, and a parent may be missing or in the same group.
			t := authstate.Token{Hash: tokenHash(rng.IntN(8)), Expire: at + int64(rng.IntN(100))}
			if t.Accessor = authstate.AccessorFor(t.Hash, "accessor"); rng.IntN(2) == 0 {
				t.Parent = tokenHash(rng.IntN(8))
			}
			data = b.encodeEntry(at, nil, &authstate.CreateToken{Token: t})
		case 9:
			data = b.encodeEntry(at, nil, &authstate.RevokeToken{Hash: tokenHash(rng.IntN(8))})
		default:
			data = b.encodeEntry(at, nil, rotate())
		}
		b.index++
		entries = append(entries, raftstore.Entry{Index: b.index, Data: data})
	}
	return entries
}

// Applying entries in batches of any size gives the same results, refusals and states as applying
// them one by one.
func TestBatchApplyMatchesSequentialApply(t *testing.T) {
	t.Parallel()
	rng := rand.New(rand.NewPCG(3, 4))
	b := newFixture(t)
	other := cloneLive(b)
	entries := b.randomEntries(rng, 600)
	var published, notified int
	other.publish = func(*state.State) { published++ }
	other.onApplied = func(index uint64, _ *state.Numbered, done Applied, _ error) {
		notified++
		if done.State != other.state || index > other.state.Index {
			t.Fatal("onApplied ran before the machine's state included the entry")
		}
	}
	for from := 0; from < len(entries); {
		to := min(len(entries), from+1+rng.IntN(40))
		got := other.ApplyBatch(entries[from:to])
		if len(got) != to-from {
			t.Fatalf("%d results for %d entries", len(got), to-from)
		}
		for i, e := range entries[from:to] {
			want := b.live.Apply(e.Index, e.Data)
			checkOutcome(t, e.Index, got[i], want)
		}
		x, err1 := b.live.state.Digest()
		y, err2 := other.state.Digest()
		if err1 != nil || err2 != nil || x != y || b.live.state.Index != other.state.Index {
			t.Fatalf("the states differ after entry %d: %v, %v", entries[to-1].Index, err1, err2)
		}
		from = to
	}
	if notified != len(entries) || published >= len(entries)*3/4 {
		t.Errorf("%d entries: %d calls to publish, %d to onApplied", len(entries), published, notified)
	}
}

func checkOutcome(t *testing.T, index uint64, got, want any) {
	t.Helper()
	one, done := want.(Applied)
	many, doneToo := got.(Applied)
	if done != doneToo {
		t.Fatalf("entry %d: batched %v, unbatched %v", index, got, want)
	}
	if !done {
		if a, b := got.(error), want.(error); a.Error() != b.Error() {
			t.Fatalf("entry %d: batched %v, unbatched %v", index, a, b)
		}
		return
	}
	if !reflect.DeepEqual(many.Result, one.Result) {
		t.Fatalf("entry %d: batched %+v, unbatched %+v", index, many.Result, one.Result)
	}
	k, ok := one.Result.(*keystate.Key)
	if replay, is := one.Result.(state.Replay); is {
		k, ok = replay.Result.(*keystate.Key)
	}
	if ok && !reflect.DeepEqual(versionsOf(many.State, k), versionsOf(one.State, k)) {
		t.Fatalf("entry %d: the key versions differ when batched", index)
	}
	if many.State.Index < one.State.Index {
		t.Fatalf("entry %d: the result has an older state, at index %d", index, many.State.Index)
	}
}

// An entry that cannot be decrypted is fatal. Earlier entries of the batch are applied, and later
// ones are not.
func TestBatchStopsAtFatalEntry(t *testing.T) {
	t.Parallel()
	b := newFixture(t)
	mount := b.live.state.Mount("transit/").UUID
	create := func(name string) []byte {
		return b.encodeEntry(1000, nil, &keystate.CreateKey{Key: keystate.Key{Mount: mount, Name: name, Type: keystate.AES256GCM}, Version: version(mount, name, 1)})
	}
	bad := create("b")
	bad[len(bad)-1] ^= 1
	first := b.index + 1
	got := b.live.ApplyBatch([]raftstore.Entry{{Index: first, Data: create("a")}, {Index: first + 1, Data: bad}, {Index: first + 2, Data: create("c")}})
	var fatal *raftstore.Fatal
	if len(got) != 2 || !errors.As(got[1].(error), &fatal) {
		t.Fatalf("%v", got)
	}
	if b.live.state.Key(mount, "a") == nil || b.live.state.Key(mount, "c") != nil {
		t.Error("want exactly the entries before the corrupt one applied")
	}
}

func versionsOf(st *state.State, k *keystate.Key) (out []*keystate.KeyVersion) {
	st.Versions(k.Mount, k.Name, k.MinAvailable, k.Latest, func(v *keystate.KeyVersion) { out = append(out, v) })
	return out
}
