package machine

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"reflect"
	"slices"
	"testing"

	"github.com/signet-kms/signet/kms/internal/random"
	"github.com/signet-kms/signet/kms/state"
	"github.com/signet-kms/signet/kms/state/authstate"
	"github.com/signet-kms/signet/kms/state/btree"
	"github.com/signet-kms/signet/kms/state/dedup"
	"github.com/signet-kms/signet/kms/state/logentry"
	"github.com/signet-kms/signet/kms/state/stateerr"
	"github.com/signet-kms/signet/kms/state/stored"
	"github.com/signet-kms/signet/raftstore"
)

// tokenEntries returns long runs of new tokens. Their parents, callers, idempotency keys and
// proposals are those of the entries just before them, and tokens expire within a run.
func (b *fixture) tokenEntries(rng *rand.Rand, count int) (entries []raftstore.Entry) {
	var role *authstate.TokenRole
	var previous *state.Numbered
	for i := range count {
		at := int64(1000 + i)
		recent := func() []byte { return tokenHash(max(0, i-1-rng.IntN(4))) }
		create := &authstate.CreateToken{Token: authstate.Token{Hash: tokenHash(i), Expire: at + 1 + rng.Int64N(30)}}
		t, n := &create.Token, &state.Numbered{At: at, Proposal: random.ProposalID(), Command: create}
		switch rng.IntN(24) {
		case 0:
			n.Command = &authstate.RevokeToken{Hash: recent()}
		case 1:
			role = &authstate.TokenRole{Name: "role", TTL: at}
			n.Command = &authstate.PutTokenRole{Role: *role}
		case 2:
			t.Role, create.Basis = "role", stored.BasedOn(role)
		case 3:
			t.Role, create.Basis = "role", stored.BasedOn(&authstate.TokenRole{Name: "role"})
		case 4:
			t.Application = "missing"
		case 5:
			t.Hash = recent()
		case 6:
			if previous != nil {
				n = previous
				n.Again = true
			}
		case 7, 8, 9, 10:
			n.Once = &dedup.Once{Caller: "a", Key: tokenHash(i / 16), Request: tokenHash(rng.IntN(2))}
		case 11, 12, 13:
			n.Caller = recent()
		case 14, 15, 16:
			t.Parent = recent()
		case 17, 18, 19:
			t.Parent, t.Path = recent(), authstate.SessionPath
			n.Caller = t.Parent
		}
		if t.Accessor = fmt.Sprint("indexed", i); i%2 == 0 {
			t.Accessor = authstate.AccessorFor(t.Hash, fmt.Sprintf("%08d", i))
		}
		b.index++
		entries, previous = append(entries, raftstore.Entry{Index: b.index, Data: logentry.EncodeEntry(b.commandPart(n))}), n
	}
	return entries
}

// notice is one call of Machine.onApplied.
type notice struct {
	index   uint64
	command *state.Numbered
	result  any
	refusal error
}

func (m *Machine) noteIn(list *[]notice) {
	m.onApplied = func(index uint64, n *state.Numbered, done Applied, refusal error) {
		*list = append(*list, notice{index, n, done.Result, refusal})
	}
}

// fingerprint describes a state, including the indexes of tokens, which its digest leaves out.
func fingerprint(t *testing.T, st *state.State) string {
	t.Helper()
	sum, err := st.Digest()
	if err != nil {
		t.Fatal(err)
	}
	out := fmt.Appendf(nil, "%x %d %d", sum, st.Index, st.Time)
	add := func(path []byte, _ struct{}) bool { out = fmt.Appendf(out, " %x", path); return false }
	btree.Walk(st.TokenGroupIndex.Root(), func(key []byte, heads []uint32) bool { return add(fmt.Append(nil, key, heads), struct{}{}) })
	btree.Walk(st.TokenExpiryIndex.Root(), add)
	btree.Walk(st.AccessorIndex.Root(), func(accessor, hash []byte) bool { return add(slices.Concat(accessor, hash), struct{}{}) })
	return string(out)
}

// Tokens that are created in one transaction give the results, callbacks and states of tokens that
// are created one by one, also on a machine that was sealed or has loaded a snapshot.
func TestGroupedTokensMatchSequentialTokens(t *testing.T) {
	t.Parallel()
	rng := rand.New(rand.NewPCG(5, 6))
	b := newFixture(t)
	other := cloneLive(b)
	entries := b.tokenEntries(rng, 400)
	var one, many []notice
	b.live.noteIn(&one)
	other.noteIn(&many)
	sequential, grouped := map[uint64]string{}, map[*state.State]bool{}
	for rest := entries; len(rest) > 0; {
		batch := rest[:min(len(rest), 1+rng.IntN(60))]
		rest = rest[len(batch):]
		b.late.ApplyBatch(batch)
		for i, got := range other.ApplyBatch(batch) {
			e := batch[i]
			checkOutcome(t, e.Index, got, b.live.Apply(e.Index, e.Data))
			sequential[e.Index] = fingerprint(t, b.live.state)
			if done, ok := got.(Applied); ok {
				grouped[done.State] = true
			}
		}
		if grouped[other.state] = true; rng.IntN(3) == 0 {
			s, err := other.Snapshot()
			if err != nil {
				t.Fatal(err)
			}
			other = b.restored(s)
			b.unseal(other)
			other.noteIn(&many)
		}
	}
	// Comparing at the end also shows that no later transaction changed a published state.
	for st := range grouped {
		if fingerprint(t, st) != sequential[st.Index] {
			t.Errorf("the states differ at entry %d", st.Index)
		}
	}
	if len(one) != len(entries) || !reflect.DeepEqual(one, many) {
		t.Errorf("onApplied differs: %d calls one by one, %d in groups", len(one), len(many))
	}
	b.checkAgreement()

	if len(grouped) > len(entries)/4 {
		t.Errorf("%d states for %d entries: tokens do not share transactions", len(grouped), len(entries))
	}
	for _, want := range []error{
		stateerr.ErrTokenExists, stateerr.ErrTokenMissing, stateerr.ErrCallerGone, stateerr.ErrStale,
		stateerr.ErrApplicationMissing, stateerr.ErrOnceSpent, stateerr.ErrOnceMismatch,
	} {
		if !slices.ContainsFunc(many, func(n notice) bool { return errors.Is(n.refusal, want) }) {
			t.Errorf("no entry was refused with %q", want)
		}
	}
}
