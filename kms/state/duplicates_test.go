package state

import (
	"bytes"
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/signet-kms/signet/kms/state/authstate"
	"github.com/signet-kms/signet/kms/state/btree"
	"github.com/signet-kms/signet/kms/state/clusterstate"
	"github.com/signet-kms/signet/kms/state/dedup"
	"github.com/signet-kms/signet/kms/state/keystate"
	"github.com/signet-kms/signet/kms/state/stateerr"
)

func once(caller, key, request string) *dedup.Once {
	return &dedup.Once{Caller: caller, Key: hash(key), Request: hash(request)}
}

func TestAProposalSentTwiceHasOneEffect(t *testing.T) {
	t.Parallel()
	m := newMachine(t)
	m.ok(createKey("web", 1))
	rotate := func(again bool) *Numbered {
		return &Numbered{Proposal: []byte("the one proposal"), Again: again, Command: &keystate.RotateKey{Version: version("web", 2)}}
	}
	if _, err := m.send(rotate(true)); err != nil {
		t.Fatal(err)
	}
	again, err := m.send(rotate(true))
	if err != nil {
		t.Fatal(err)
	}
	if k := again.(Replay).Result.(*keystate.Key); k.Latest != 2 || m.s.Key(testMount, "web").Latest != 2 {
		t.Fatalf("after the second: %+v", k)
	}
	// A resent proposal gets its original refusal, even if the command would now succeed.
	refused := func() *Numbered {
		return &Numbered{Proposal: []byte("a refused one"), Again: true, Command: &keystate.DeleteKey{Mount: testMount, Name: "web"}}
	}
	if _, err := m.send(refused()); !errors.Is(err, stateerr.ErrDeletionNotAllowed) {
		t.Fatal(err)
	}
	m.ok(&keystate.ConfigKey{Mount: testMount, Name: "web", DeletionAllowed: ptr(true)})
	if _, err := m.send(refused()); !errors.Is(err, stateerr.ErrDeletionNotAllowed) || m.s.Key(testMount, "web") == nil {
		t.Fatalf("the same proposal was refused and then taken: %v", err)
	}
}

func TestProposalsAreForgottenAfterTenMinutesOfReplicatedTime(t *testing.T) {
	t.Parallel()
	m := newMachine(t)
	m.ok(createKey("web", 1))
	known := func() bool {
		_, known := newTxn(m.s).dedup.FindProposal(m.s.Time, []byte("proposal 0000001"))
		return known
	}
	m.now += 10*60*1e9 - 1
	m.ok(&clusterstate.Tick{})
	if !known() {
		t.Fatal("forgotten early")
	}
	m.now++
	m.ok(&clusterstate.Tick{})
	if known() || countProposals(m.s.Dedup.Proposals) != 0 {
		t.Fatalf("%d are kept", countProposals(m.s.Dedup.Proposals))
	}
	for range 3 * dedup.PageSize { // fill several pages, because proposals expire a page at a time
		m.ok(&authstate.PutPolicy{Policy: authstate.Policy{Name: "p", Text: "t"}})
		m.now += 60 * 1e9
	}
	if n := countProposals(m.s.Dedup.Proposals); n < 10 || n > 10+2*dedup.PageSize {
		t.Fatalf("%d are kept of ten minutes with one each", n)
	}
}

func TestIdempotentCommandAppliesOnce(t *testing.T) {
	t.Parallel()
	m := newMachine(t)
	first, err := m.send(&Numbered{Proposal: []byte("p1"), Once: once("acc-root", "k", "r"), Command: createKey("web", 1)})
	if err != nil {
		t.Fatal(err)
	}
	m.ok(&keystate.RotateKey{Version: version("web", 2)})
	// The retry generated a different key pair, which must not be stored.
	other := createKey("web", 1)
	other.Version.Sealed = []byte("another private half")
	again, err := m.send(&Numbered{Proposal: []byte("p2"), Once: once("acc-root", "k", "r"), Command: other})
	if err != nil {
		t.Fatal(err)
	}
	if again.(Replay).Result != any(first) {
		t.Fatalf("the answer of the first was %+v, of the second %+v", first, again)
	}
	if got := m.s.Version(testMount, "web", 1); !bytes.Equal(got.Sealed, []byte("sealed")) {
		t.Fatal("the retry replaced the key")
	}
	if _, err := m.send(&Numbered{Proposal: []byte("p3"), Once: once("acc-root", "k", "other"), Command: createKey("b", 1)}); !errors.Is(err, stateerr.ErrOnceMismatch) {
		t.Fatalf("another request under the same key: %v", err)
	}
	if _, err := m.send(&Numbered{Proposal: []byte("p4"), Once: once("acc-other", "k", "other"), Command: createKey("b", 1)}); err != nil {
		t.Fatalf("the keys of two callers are their own: %v", err)
	}
}

func TestRefusalDoesNotConsumeIdempotencyKey(t *testing.T) {
	t.Parallel()
	m := newMachine(t)
	ask := &Numbered{Proposal: []byte("p1"), Once: once("acc-root", "k", "r"), Command: &keystate.RotateKey{Version: version("web", 2)}}
	if _, err := m.send(ask); !errors.Is(err, stateerr.ErrKeyMissing) {
		t.Fatal(err)
	}
	m.ok(createKey("web", 1))
	if _, err := m.send(&Numbered{Proposal: []byte("p2"), Once: ask.Once, Command: ask.Command}); err != nil {
		t.Fatalf("nothing had happened, so it may happen now: %v", err)
	}
}

func TestIdempotentReplayOmitsToken(t *testing.T) {
	t.Parallel()
	m := newMachine(t)
	if _, err := m.send(&Numbered{Proposal: []byte("p1"), Once: once("acc-root", "k", "r"), Command: token("a", "root", 900)}); err != nil {
		t.Fatal(err)
	}
	_, err := m.send(&Numbered{Proposal: []byte("p2"), Once: once("acc-root", "k", "r"), Command: token("b", "root", 900)})
	var spent *stateerr.Spent
	if !errors.As(err, &spent) || !errors.Is(err, stateerr.ErrOnceSpent) || spent.Accessor != "acc-a" {
		t.Fatalf("got %v", err)
	}
	if m.s.TokenByAccessor("acc-b") != nil {
		t.Fatal("the retry made a second token")
	}
}

func TestIdempotencyKeyRetention(t *testing.T) {
	t.Parallel()
	m := newMachine(t)
	put := func(key string) {
		t.Helper()
		c := &authstate.PutPolicy{Policy: authstate.Policy{Name: "p", Text: "t"}}
		if _, err := m.send(&Numbered{Proposal: []byte("of " + key), Once: once("acc-root", key, "r"), Command: c}); err != nil {
			t.Fatal(err)
		}
	}
	put("first")
	m.now++
	for i := range dedup.MaxOnce {
		if m.s.Once("acc-root", hash("first")) == nil {
			t.Fatalf("gone after %d more", i)
		}
		put(fmt.Sprint(i))
	}
	if m.s.Once("acc-root", hash("first")) != nil || m.s.Once("acc-root", hash("0")) == nil || m.s.Dedup.Once.Len() != dedup.MaxOnce {
		t.Fatalf("%d are kept; the oldest goes first", m.s.Dedup.Once.Len())
	}
	m.now += 24*60*60*1e9 - 1
	m.ok(&clusterstate.Tick{})
	if m.s.Dedup.Once.Len() != dedup.MaxOnce {
		t.Fatal("forgotten early")
	}
	for m.now++; m.s.Dedup.Once.Len() > 0; m.ok(&clusterstate.Tick{}) {
		if m.seq > 2*dedup.MaxOnce {
			t.Fatal("never forgotten")
		}
	}
	if m.s.Dedup.OnceTimes.Len()+m.s.Dedup.OnceOrder.Len()+m.s.Dedup.OnceCount.Len() != 0 {
		t.Fatal("an index still has expired records")
	}
}

func TestIdempotencyKeyWithoutHashesIsCorruption(t *testing.T) {
	t.Parallel()
	for _, o := range []*dedup.Once{{}, {Caller: "a", Key: []byte("short"), Request: hash("r")}, {Key: hash("k"), Request: hash("r")}} {
		b, err := Encode(&Numbered{Epoch: 1, Seq: 1, Proposal: []byte("p"), Once: o, Command: &clusterstate.Tick{}})
		if err != nil {
			t.Fatal(err)
		}
		// Decode must reject a command whose Once field is malformed. Such a command in the raft
		// log would stop every node permanently.
		if _, err = Decode(b); err == nil {
			t.Fatalf("%+v can be proposed", o)
		}
		if c := (*stateerr.Corruption)(nil); !errors.As(err, &c) {
			t.Errorf("%+v: %v", o, err)
		}
	}
}

func TestResentIdempotentProposalGetsOriginalResult(t *testing.T) {
	t.Parallel()
	m := newMachine(t)
	create := func() *Numbered {
		return &Numbered{Proposal: []byte("p1"), Again: true, Once: once("acc-root", "k", "r"), Command: createKey("web", 1)}
	}
	first, err := m.send(create())
	if err != nil {
		t.Fatal(err)
	}
	m.ok(&keystate.RotateKey{Version: version("web", 2)})
	again, err := m.send(create())
	if got, ok := again.(Replay); err != nil || !ok || got.Result != first || got.Asked {
		t.Fatalf("%+v, %v: the same proposal, and not another request", again, err)
	}
	asked := create()
	asked.Proposal = []byte("p2")
	if again, err = m.send(asked); err != nil || !again.(Replay).Asked {
		t.Fatalf("%+v, %v: another request", again, err)
	}
	made := func() *Numbered {
		return &Numbered{Proposal: []byte("p3"), Again: true, Once: once("acc-root", "t", "r"), Command: token("a", "root", 900)}
	}
	if _, err := m.send(made()); err != nil {
		t.Fatal(err)
	}
	if _, err := m.send(made()); err != nil {
		t.Fatalf("resending the proposal that created the token: %v", err)
	}
}

func TestRenewalReplayAfterRevocation(t *testing.T) {
	t.Parallel()
	m := newMachine(t)
	m.ok(token("a", "root", 900))
	renew := func(p string) *Numbered {
		return &Numbered{Proposal: []byte(p), Once: once("acc-root", "k", "r"), Command: &authstate.RenewToken{Hash: hash("a"), Expire: 950}}
	}
	if _, err := m.send(renew("p1")); err != nil {
		t.Fatal(err)
	}
	if got, err := m.send(renew("p2")); err != nil || got.(Replay).Result.(*authstate.Token).Accessor != "acc-a" {
		t.Fatalf("%+v, %v", got, err)
	}
	m.ok(&authstate.RevokeToken{Hash: hash("a")})
	if _, err := m.send(renew("p3")); !errors.Is(err, stateerr.ErrTokenMissing) {
		t.Fatal(err)
	}
	if _, err := m.s.Once("acc-root", hash("k")).Result(m.s); !errors.Is(err, stateerr.ErrTokenMissing) {
		t.Fatal(err)
	}
}

func TestDeduplicationSurvivesSnapshot(t *testing.T) {
	t.Parallel()
	m := newMachine(t)
	for i, key := range []string{"a", "b"} {
		m.now++
		if _, err := m.send(&Numbered{Proposal: fmt.Appendf(nil, "p%d", i), Once: once("acc-root", key, "r"), Command: createKey("web-"+key, 1)}); err != nil {
			t.Fatal(err)
		}
	}
	var buf bytes.Buffer
	if err := m.s.Write(&buf); err != nil {
		t.Fatal(err)
	}
	read, err := Read(&buf, Sequential)
	if err != nil {
		t.Fatal(err)
	}
	if n, _ := read.Dedup.OnceCount.Get([]byte("acc-root")); n != 2 || read.Dedup.OnceTimes.Len() != 2 || read.Dedup.OnceOrder.Len() != 2 || countProposals(read.Dedup.Proposals) != countProposals(m.s.Dedup.Proposals) {
		t.Errorf("%d of the caller, %d by time, %d in order", n, read.Dedup.OnceTimes.Len(), read.Dedup.OnceOrder.Len())
	}
	m.s = read
	for _, proposal := range []string{"p0", "p9"} { // p0 repeats the original proposal ID; p9 repeats only the idempotency key
		got, err := m.send(&Numbered{Proposal: []byte(proposal), Once: once("acc-root", "a", "r"), Command: createKey("web-a", 1)})
		if r, ok := got.(Replay); err != nil || !ok || r.Result.(*keystate.Key).Name != "web-a" {
			t.Errorf("%s after a snapshot: %+v, %v", proposal, got, err)
		}
	}
}

// Applying more commands never changes the proposals recorded in an earlier State, even though
// pages of proposals are modified in place within a batch.
func TestProposalsOfEarlierStateAreImmutable(t *testing.T) {
	t.Parallel()
	m := newMachine(t)
	begun := m.s
	digest := func(s *State) string {
		var said []string
		btree.Walk(s.Dedup.Proposals.Root(), func(_ []byte, p *dedup.Page) bool {
			_ = p.Each(func(at int64, id []byte, refusal stateerr.Refusal) {
				said = append(said, fmt.Sprint(at, string(id), refusal))
			})
			return false
		})
		return strings.Join(said, "\n")
	}
	run := func(a *Applier, name string, from, to uint64) *State {
		for i := from; i <= to; i++ {
			n := &Numbered{Epoch: begun.Epoch, Seq: begun.Seq + i, At: begun.Time + int64(i), Proposal: fmt.Appendf(nil, "%s %08d", name, i), Command: createKey(fmt.Sprint("key", i), 1)}
			if _, err := a.Apply(begun.Index+i, n); err != nil {
				t.Fatal(err)
			}
		}
		return a.State()
	}
	first := digest(begun)
	a := NewApplier(begun)
	one := run(a, "a", 1, 3*dedup.PageSize/2)
	after := digest(one)
	two := run(a, "a", 3*dedup.PageSize/2+1, 2*dedup.PageSize) // reusing the Applier must not modify the state that it returned before
	other := run(NewApplier(one), "b", 3*dedup.PageSize/2+1, 2*dedup.PageSize)
	if digest(begun) != first || digest(one) != after {
		t.Error("a state that was given out has changed")
	}
	single := begun
	for i := uint64(1); i <= 2*dedup.PageSize; i++ {
		single = run(NewApplier(single), "a", i, i)
	}
	if got := digest(two); got != digest(single) || got == digest(other) || !strings.HasPrefix(got, after) || !strings.HasPrefix(digest(other), after) {
		t.Errorf("in one batch:\n%s\none by one:\n%s", got, digest(single))
	}
	if countProposals(two.Dedup.Proposals) != countProposals(begun.Dedup.Proposals)+2*dedup.PageSize {
		t.Errorf("%d proposals", countProposals(two.Dedup.Proposals))
	}
	same := func(a, b *State) bool {
		var x, y bytes.Buffer
		return a.Write(&x) == nil && b.Write(&y) == nil && bytes.Equal(x.Bytes(), y.Bytes())
	}
	if !same(two, single) || same(two, other) {
		t.Error("the states differ by how many commands came at once")
	}
}

func countProposals(t *btree.Tree[*dedup.Page]) (n int) {
	btree.Walk(t.Root(), func(_ []byte, p *dedup.Page) bool { n += p.Count; return false })
	return n
}
