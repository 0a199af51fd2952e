package state

import (
	"errors"
	"testing"

	"github.com/signet-kms/signet/kms/state/authstate"
	"github.com/signet-kms/signet/kms/state/btree"
	"github.com/signet-kms/signet/kms/state/clusterstate"
	"github.com/signet-kms/signet/kms/state/feature"
	"github.com/signet-kms/signet/kms/state/mounts"
	"github.com/signet-kms/signet/kms/state/stateerr"
)

// A command is refused once its caller's token is revoked. Without that check, the command in this
// test would create an orphan token that outlives the revocation.
func TestCommandOfRevokedCallerIsRefused(t *testing.T) {
	t.Parallel()
	m := newMachine(t)
	m.ok(token("a", "root", 900))
	orphan := func(name, caller string) *Numbered {
		return &Numbered{Proposal: []byte("make " + name), Caller: hash(caller), Command: token(name, "", 0)}
	}
	if _, err := m.send(orphan("b", "a")); err != nil {
		t.Fatalf("with its token: %v", err)
	}
	m.ok(&authstate.RevokeToken{Hash: hash("a")})
	if _, err := m.send(orphan("c", "a")); !errors.Is(err, stateerr.ErrCallerGone) || m.s.Token(hash("c")) != nil {
		t.Fatalf("after the revocation: %v", err)
	}
	// Resent proposals get their original outcome.
	again := orphan("b", "a")
	again.Again = true
	if _, err := m.send(again); err != nil {
		t.Fatalf("resending an applied proposal: %v", err)
	}
	again = orphan("c", "a")
	again.Again, again.Caller = true, hash("root")
	if _, err := m.send(again); !errors.Is(err, stateerr.ErrCallerGone) {
		t.Fatalf("the same proposal was refused and then taken: %v", err)
	}
	if _, err := m.send(&Numbered{Proposal: []byte("none"), Command: token("d", "", 0)}); err != nil {
		t.Fatalf("a command without a caller: %v", err)
	}
}

func TestACallerMayRevokeItself(t *testing.T) {
	t.Parallel()
	m := newMachine(t)
	m.ok(token("a", "root", 900))
	revoke := &Numbered{Proposal: []byte("revoke"), Caller: hash("a"), Command: &authstate.RevokeToken{Hash: hash("a")}}
	if _, err := m.send(revoke); err != nil {
		t.Fatal(err)
	}
	again := *revoke
	again.Again = true
	if _, err := m.send(&again); err != nil {
		t.Fatalf("sent again: %v", err)
	}
}

func TestCommandOfExpiredOrBlockedCallerIsRefused(t *testing.T) {
	t.Parallel()
	m := newMachine(t)
	m.ok(&authstate.PutApplication{Application: authstate.Application{Name: "web"}})
	made := token("a", "root", 900)
	made.Token.Application = "web"
	m.ok(made)
	ask := func() error {
		_, err := m.send(&Numbered{Proposal: []byte("p"), Caller: hash("a"), Command: &authstate.PutPolicy{Policy: authstate.Policy{Name: "p", Text: "t"}}})
		return err
	}
	m.ok(&authstate.SetApplicationState{Name: "web", Blocked: true})
	if err := ask(); !errors.Is(err, stateerr.ErrApplicationBlocked) {
		t.Errorf("of a blocked application: %v", err)
	}
	m.ok(&authstate.SetApplicationState{Name: "web"})
	if err := ask(); err != nil {
		t.Error(err)
	}
	m.now = 900
	if err := ask(); !errors.Is(err, stateerr.ErrCallerGone) {
		t.Errorf("of an expired token: %v", err)
	}
	m.ok(token("b", "root", 1900))
	if m.s.CheckCaller(hash("b"), 0) != nil || m.s.CheckCaller(nil, 0) != nil || m.s.CheckCaller(hash("a"), 0) == nil {
		t.Error("Authorises disagrees with Apply")
	}
}

// TestGoldenCaller pins the encoding of a command whose Caller field is set.
func TestGoldenCaller(t *testing.T) {
	t.Parallel()
	golden(t, "caller", &Numbered{
		Epoch: 3, Seq: 300, At: 1790000000000000000, Proposal: []byte("0123456789abcdef"), Command: &clusterstate.Tick{}, Caller: hash("token"),
	})
	b, err := Encode(&Numbered{Epoch: 1, Seq: 1, Proposal: []byte("p"), Command: &clusterstate.Tick{}, Caller: []byte("short")})
	if err != nil {
		t.Fatal(err)
	}
	if _, err := Decode(b); err == nil {
		t.Error("a caller that is no hash was taken")
	}
}

// A command is refused as stale if its caller's policies changed after authorization, because the
// new rules might forbid the command. Changes to other policies do not matter.
func TestCommandIsStaleAfterCallerPolicyChange(t *testing.T) {
	t.Parallel()
	m := newMachine(t)
	m.raise()
	m.ok(&authstate.PutPolicy{Policy: authstate.Policy{Name: "p", Text: "1"}})
	m.ok(&authstate.PutPolicy{Policy: authstate.Policy{Name: "q", Text: "1"}})
	made := token("a", "", 0)
	made.Token.Policies = []string{"p", "q"}
	m.ok(made)
	ask := func(name string, rights uint64) error {
		_, err := m.send(&Numbered{Proposal: []byte(name), Caller: hash("a"), Rights: rights, Command: token(name, "", 0)})
		return err
	}
	for i, change := range []Command{
		&authstate.PutPolicy{Policy: authstate.Policy{Name: "p", Text: "2"}},
		&authstate.PutPolicy{Policy: authstate.Policy{Name: "p", Text: "2"}},
		&authstate.DeletePolicy{Name: "q"},
		&authstate.PutPolicy{Policy: authstate.Policy{Name: "q", Text: "1"}},
		&authstate.DeletePolicy{Name: "p"},
	} {
		before := m.s.Rights(m.s.Token(hash("a")))
		m.ok(change)
		if err := ask(string(rune('b'+i)), before); !errors.Is(err, stateerr.ErrStale) {
			t.Errorf("after change %d: %v", i, err)
		}
		m.ok(&authstate.PutPolicy{Policy: authstate.Policy{Name: "other", Text: "1"}})
		if err := ask(string(rune('m'+i)), m.s.Rights(m.s.Token(hash("a")))); err != nil {
			t.Errorf("decided again after change %d: %v", i, err)
		}
	}
	if err := ask("y", 0); err != nil {
		t.Errorf("of a node that does not say: %v", err)
	}
}

// A request consumes a token use before it does any work. Even if that was the last use, revoking
// the token or blocking its application must still stop the request.
func TestTheLastUseOfARevokedTokenWritesNothing(t *testing.T) {
	t.Parallel()
	begin := func() *machine {
		m := newMachine(t)
		m.raise()
		m.ok(&authstate.PutApplication{Application: authstate.Application{Name: "web"}})
		made := token("a", "", 0)
		made.Token.Uses, made.Token.Application = 1, "web"
		m.ok(made)
		if after, ok := m.ok(&authstate.UseToken{Hash: hash("a")}).(*authstate.Token); !ok || after.Uses != 0 {
			t.Fatalf("after the last use: %+v", after)
		}
		return m
	}
	write := func(m *machine) error {
		_, err := m.send(&Numbered{Proposal: []byte("p"), Caller: hash("a"), Command: &authstate.PutPolicy{Policy: authstate.Policy{Name: "p", Text: "t"}}})
		return err
	}
	m := begin()
	if err := write(m); err != nil {
		t.Errorf("the last use: %v", err)
	}
	m.refused(&authstate.UseToken{Hash: hash("a")}, stateerr.ErrTokenMissing)
	m.refused(&authstate.RenewToken{Hash: hash("a"), Expire: 1e15}, stateerr.ErrTokenMissing)
	if !m.s.Token(hash("a")).Expired(m.now) || len(m.s.Accessors()) != 1 {
		t.Error("an exhausted token is still usable or listed")
	}
	m = begin()
	m.ok(&authstate.RevokeToken{Hash: hash("a")})
	if err := write(m); !errors.Is(err, stateerr.ErrCallerGone) {
		t.Errorf("of a revoked token: %v", err)
	}
	m = begin()
	m.ok(&authstate.SetApplicationState{Name: "web", Blocked: true})
	if err := write(m); !errors.Is(err, stateerr.ErrApplicationBlocked) {
		t.Errorf("of a blocked application: %v", err)
	}
	m = begin()
	m.now += 150 * 1e9 // the exhausted token must be kept for 150 s, which is longer than a normal request can last
	m.ok(&clusterstate.Tick{})
	if err := write(m); err != nil {
		t.Errorf("a last use that takes long: %v", err)
	}
	m = begin()
	m.now += authstate.ExhaustedKept
	m.ok(&clusterstate.Tick{})
	if m.s.Token(hash("a")) != nil {
		t.Error("an exhausted token stays")
	}
	long := token("b", "", 0) // a long request, such as a restore, sets Keep to hold its exhausted token for longer
	long.Token.Uses = 1
	m.ok(long)
	m.ok(&authstate.UseToken{Hash: hash("b"), Keep: 3600 * 1e9})
	m.now += 3599 * 1e9
	m.ok(&clusterstate.Tick{})
	if _, err := m.send(&Numbered{Proposal: []byte("b"), Caller: hash("b"), Command: &clusterstate.Tick{}}); err != nil {
		t.Errorf("the last use of an hour: %v", err)
	}
}

func TestCheckCaller(t *testing.T) {
	t.Parallel()
	s := New()
	s.Time = 100
	s.Membership.Level = feature.BatchTokens

	applications := btree.Edit(new(btree.Batch), &s.ApplicationTree)
	applications.Insert([]byte("shop"), &authstate.Application{})
	applications.Insert([]byte("blocked"), &authstate.Application{Blocked: 1})
	tokens := btree.Edit(new(btree.Batch), &s.TokenTree)
	for hash, token := range map[string]*authstate.Token{
		"valid":      {Expire: 101, Application: "shop"},
		"expired":    {Expire: 100},
		"exhausted":  {Uses: -1},
		"of blocked": {Application: "blocked"},
		"of deleted": {Application: "deleted"},
		"child":      {Parent: []byte("expired")},
		"session":    {Path: authstate.SessionPath},
	} {
		tokens.Insert([]byte(hash), token)
	}

	type batch = authstate.Batch
	encode := func(b batch) string {
		if b.Expire == 0 {
			b.Expire = 101
		}
		return string(b.Encode())
	}
	rights := s.PolicyRevision(nil)
	gone := stateerr.ErrCallerGone
	disabled := &mounts.Mount{UUID: "disabled"}

	for _, tc := range []struct {
		name, caller string
		rights       uint64
		want         error
	}{
		{"no caller", "", 0, nil},
		{"valid", "valid", rights, nil},
		{"no policy revision", "valid", 0, nil},
		{"last use", "exhausted", rights, nil},
		{"revoked", "revoked", rights, gone},
		{"expired", "expired", rights, gone},
		{"application deleted", "of deleted", rights, gone},
		{"application blocked", "of blocked", rights, stateerr.ErrApplicationBlocked},
		{"policies changed", "valid", rights + 1, stateerr.ErrStale},

		{"batch: valid", encode(batch{Parent: "valid", Application: "shop", AppRole: "web"}), rights, nil},
		{"batch: malformed", encode(batch{}) + "x", rights, gone},
		{"batch: expired", encode(batch{Expire: 100}), rights, gone},
		{"batch: restored since", encode(batch{Generation: s.Generation + 1}), rights, gone},
		{"batch: recovered since", encode(batch{Recovered: 1}), rights, gone},
		{"batch: auth method moved", encode(batch{AppRole: "web", MoveID: "earlier"}), rights, gone},
		{"batch: auth method disabled", encode(batch{AppRole: disabled.RoleName("web")}), rights, gone},
		{"batch: application deleted", encode(batch{Application: "deleted"}), rights, gone},
		{"batch: application recreated", encode(batch{Application: "shop", ApplicationCreated: 1}), rights, gone},
		{"batch: application blocked", encode(batch{Application: "blocked"}), rights, stateerr.ErrApplicationBlocked},
		{"batch: parent revoked", encode(batch{Parent: "revoked"}), rights, gone},
		{"batch: grandparent expired", encode(batch{Parent: "child"}), rights, gone},
		{"batch: orphaned session in an old log", encode(batch{Parent: "session"}), rights, nil},
	} {
		if err := s.CheckCaller([]byte(tc.caller), tc.rights); !errors.Is(err, tc.want) {
			t.Errorf("%s: got error %v, want %v", tc.name, err, tc.want)
		}
	}

	if s.BatchAlive(&batch{Expire: 101, Parent: "session"}, s.Time) {
		t.Error("a request accepted the batch token of an orphaned session")
	}
	s.Membership.Level--
	if s.BatchAlive(&batch{Expire: 101}, s.Time) {
		t.Error("a request accepted a batch token below its feature level")
	}
}
