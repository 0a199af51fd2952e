package kms

import (
	"bytes"
	"encoding/json"
	"errors"
	"testing"
	"time"

	"github.com/signet-kms/signet/audit"
	"github.com/signet-kms/signet/kms/internal/gate"
	"github.com/signet-kms/signet/kms/policy"
	"github.com/signet-kms/signet/kms/state"
)

// A write that was authenticated before its token was revoked does not take effect after
// the revocation: an orphan token made by it would be a way around it.
func TestAWriteOfARevokedToken(t *testing.T) {
	n := newNode(t)
	ref := n.key("web", "ed25519")
	begin := func(uses int64) (orphan, rotate, demote, stepDown *Call, revoke func()) {
		token, info, err := n.CreateToken(t.Context(), n.rootCall("auth/token/create"), TokenRequest{Policies: []string{"root"}, Uses: uses})
		if err != nil {
			t.Fatal(err)
		}
		orphan = n.call(token.Reveal(), "POST", "auth/token/create-orphan")
		rotate = n.call(token.Reveal(), "POST", "transit/keys/web/rotate")
		demote = n.call(token.Reveal(), "POST", "sys/storage/raft/demote")
		stepDown = n.call(token.Reveal(), "POST", "sys/step-down")
		return orphan, rotate, demote, stepDown, func() {
			if err := n.RevokeToken(t.Context(), n.rootCall("auth/token/revoke-accessor"), TokenRef{Accessor: info.Accessor}, false); err != nil {
				t.Fatal(err)
			}
		}
	}
	orphan, rotate, demote, stepDown, revoke := begin(0)
	revoke()
	before := len(n.currentView().Accessors())
	if _, _, err := n.CreateToken(t.Context(), orphan, TokenRequest{Orphan: true}); !errors.Is(err, ErrInvalidToken) {
		t.Errorf("an orphan token: %v", err)
	}
	if got := len(n.currentView().Accessors()); got != before {
		t.Errorf("%d tokens, %d before", got, before)
	}
	if _, err := n.RotateKey(t.Context(), rotate, ref); !errors.Is(err, ErrInvalidToken) {
		t.Errorf("a rotation: %v", err)
	}
	if err := n.DemoteMember(t.Context(), demote, n.store.Identity().NodeID); !errors.Is(err, ErrInvalidToken) {
		t.Errorf("a change of a member: %v", err)
	}
	change := stepDown.memberChange(memberLead, "")
	if err := n.Transfer(t.Context(), stepDown, ""); !errors.Is(err, ErrInvalidToken) {
		t.Errorf("a change of the leader: %v", err)
	}
	if body, err := json.Marshal(change); err != nil {
		t.Error(err)
	} else if sealed, err := n.sealBetween(memberName, body); err != nil {
		t.Error(err)
	} else if _, err := n.answerPeer(t.Context(), "another", opMember, sealed); Code(err) == "" || err.Error() != ErrInvalidToken.Error() {
		t.Errorf("a change of the leader that another member asks for: %v", err)
	}
	// The last use of a token takes it away, and what the others were spent on is done.
	_, rotate, _, _, _ = begin(4)
	if _, err := n.RotateKey(t.Context(), rotate, ref); err != nil {
		t.Errorf("the request of a counted token: %v", err)
	}
}

// Where a token goes with its last use, its parent stands for one whose uses are counted.
func TestTheAuthorityOfACall(t *testing.T) {
	older, now := &view{State: state.New()}, &view{State: state.New()}
	now.Membership.Level = exhaustedLevel
	of := func(v *view, tok *state.Token, counted bool) string {
		return string((&Call{view: v, token: tok, counted: counted}).authority())
	}
	child := &state.Token{Hash: []byte("child"), Parent: []byte("parent")}
	if of(older, nil, false) != "" || of(older, child, false) != "child" || of(older, child, true) != "parent" {
		t.Error("another token stands for the call")
	}
	if of(now, child, false) != "child" || of(now, child, true) != "child" { // though it is not there any more
		t.Error("from feature level 2 on another token stands for the call")
	}
}

// What was taken away while a request waited for its body, or while it was computed, is
// taken away from that request: nothing is signed, and nothing written.
func TestWhatIsTakenAwayMeanwhile(t *testing.T) {
	n := newNode(t)
	ref := n.key("web", "ed25519")
	ctx := t.Context()
	versions := func() uint32 { return n.latest("web").Number }
	write := func(text string) {
		t.Helper()
		if err := n.WritePolicy(ctx, n.rootCall("sys/policies/acl/p"), "p", text); err != nil {
			t.Fatal(err)
		}
	}
	const all, less = `path "*" { capabilities = ["create", "update", "sudo"] }`, `path "other" { capabilities = ["update"] }`
	for _, way := range []struct {
		name string
		take func(token string, accessor string)
		want error
	}{
		{"the token", func(_, accessor string) {
			if err := n.RevokeToken(ctx, n.rootCall("auth/token/revoke-accessor"), TokenRef{Accessor: accessor}, false); err != nil {
				t.Fatal(err)
			}
		}, ErrInvalidToken},
		{"a rule of its policy", func(_, _ string) { write(less) }, ErrPermissionDenied},
		{"its policy", func(_, _ string) {
			if err := n.DeletePolicy(ctx, n.rootCall("sys/policies/acl/p"), "p"); err != nil {
				t.Fatal(err)
			}
		}, ErrPermissionDenied},
	} {
		for _, uses := range []int64{0, 1, 2} {
			write(all)
			token, info, err := n.CreateToken(ctx, n.rootCall("auth/token/create"), TokenRequest{Policies: []string{"p"}, Uses: uses})
			if err != nil {
				t.Fatal(err)
			}
			begin := func(path string) *Call {
				c, err := n.Begin(Origin{RequestID: newUUID(), Method: "POST", Path: path, Remote: "127.0.0.1"})
				if err == nil {
					err = n.Identify(c, token.Reveal())
				}
				if err != nil {
					t.Fatal(err)
				}
				return c
			}
			sign, rotate, create := begin("transit/sign/web"), begin("transit/keys/web/rotate"), begin("auth/token/create-orphan")
			tokens, latest := len(n.currentView().Accessors()), versions()
			way.take(token.Reveal(), info.Accessor)
			if _, err := n.Sign(sign, ref, SignOptions{}, []Item{{Input: field("x")}}, false); !errors.Is(err, way.want) {
				t.Errorf("%s, %d uses: signed after it was taken away: %v", way.name, uses, err)
			}
			if _, err := n.RotateKey(ctx, rotate, ref); !errors.Is(err, way.want) && !errors.Is(err, ErrInvalidToken) {
				t.Errorf("%s, %d uses: rotated after it was taken away: %v", way.name, uses, err)
			}
			if _, _, err := n.CreateToken(ctx, create, TokenRequest{Orphan: true}); !errors.Is(err, way.want) && !errors.Is(err, ErrInvalidToken) {
				t.Errorf("%s, %d uses: a token was made after it was taken away: %v", way.name, uses, err)
			}
			if len(n.currentView().Accessors()) > tokens || versions() != latest {
				t.Errorf("%s, %d uses: something was written", way.name, uses)
			}
		}
	}
}

// What was taken away while an answer was made keeps that answer back, and the log says so.
func TestAnAnswerThatIsReadyTooLate(t *testing.T) {
	n := newNode(t)
	n.application("shop", ApplicationChange{Policies: []string{"p"}})
	id := n.role("shop", AppRoleChange{Application: ptr("shop")})
	secret, _ := n.secretID("shop", SecretIDRequest{})
	for name, way := range map[string]struct {
		take func(accessor string) error
		want error
	}{
		"the token": {func(accessor string) error {
			return n.RevokeToken(t.Context(), n.rootCall("auth/token/revoke-accessor"), TokenRef{Accessor: accessor}, false)
		}, ErrInvalidToken},
		"the policy": {func(string) error {
			return n.DeletePolicy(t.Context(), n.rootCall("sys/policies/acl/p"), "p")
		}, ErrPermissionDenied},
		"the application": {func(string) error { n.block("shop", true); return nil }, ErrApplicationBlocked},
	} {
		if err := n.WritePolicy(t.Context(), n.rootCall("sys/policies/acl/p"), "p", `path "transit/sign/web" { capabilities = ["update"] }`); err != nil {
			t.Fatal(err)
		}
		token, info, err := n.login(id, secret)
		if err != nil {
			t.Fatal(err)
		}
		c := n.call(token, "POST", "transit/sign/web")
		err = n.act(c, verb{operation: "transit/sign", need: policy.Update}, func(*gate.Admission) error { return way.take(info.Accessor) })
		if !errors.Is(err, way.want) {
			t.Errorf("%s was taken away while the answer was made: %v", name, err)
		}
		if records := n.recordsOf(c); len(records) != 2 || records[1].Outcome != audit.OutcomeWithheld {
			t.Errorf("%s: %d records, and none says that the answer was withheld", name, len(records))
		}
		if name == "the application" {
			n.block("shop", false)
		}
	}
}

// A write whose caller's policies changed before it was applied is decided again.
func TestAWriteThatAPolicyOvertook(t *testing.T) {
	n := newNode(t)
	put := func(text string) error {
		return n.WritePolicy(t.Context(), n.rootCall("sys/policies/acl/p"), "p", text)
	}
	if err := put(`path "sys/policies/acl/q" { capabilities = ["create", "update"] }`); err != nil {
		t.Fatal(err)
	}
	token, _ := n.token(TokenRequest{Policies: []string{"p"}})
	c := n.call(token, "POST", "sys/policies/acl/q")
	_, err := n.write(t.Context(), c, verb{operation: "test", need: policy.Update}, func(*gate.Admission) (state.Command, error) {
		return &state.PutPolicy{Policy: state.Policy{Name: "q", Text: "# q"}}, put(`# nothing`)
	})
	if !Doubted(err) || !errors.Is(err, ErrBusy) || n.currentView().Policy("q") != nil {
		t.Errorf("a write that was allowed by what is gone: %v", err)
	}
}

// A revocation reaches the request that spent the last use of its token as well.
func TestTheLastUseOfATokenIsRevoked(t *testing.T) {
	n := newNode(t)
	ref := n.key("web", "ed25519")
	for name, by := range map[string]func(Token, TokenInfo) TokenRef{
		"token":    func(token Token, _ TokenInfo) TokenRef { return TokenRef{Token: token} },
		"accessor": func(_ Token, info TokenInfo) TokenRef { return TokenRef{Accessor: info.Accessor} },
	} {
		token, info, err := n.CreateToken(t.Context(), n.rootCall("auth/token/create"), TokenRequest{Policies: []string{"root"}, Uses: 1})
		if err != nil {
			t.Fatal(err)
		}
		last := n.call(token.Reveal(), "POST", "transit/keys/web/rotate")
		if !last.spent() {
			t.Fatal("there is a use left")
		}
		if err := n.RevokeToken(t.Context(), n.rootCall("auth/token/revoke"), by(token, info), false); err != nil {
			t.Errorf("by its %s: %v", name, err)
		}
		before := n.latest("web").Number
		if _, err := n.RotateKey(t.Context(), last, ref); !errors.Is(err, ErrInvalidToken) || n.latest("web").Number != before {
			t.Errorf("a rotation with a last use, after it was revoked by its %s: %v", name, err)
		}
	}
}

// A write that takes its time, and looks at the newest state meanwhile, is refused like others
// when its token was revoked: also with the last use of an orphan.
func TestASlowWriteOfARevokedToken(t *testing.T) {
	n := newNode(t)
	for _, uses := range []int64{0, 1, 2} {
		token, info := n.token(TokenRequest{Policies: []string{"root"}, Uses: uses, Orphan: true})
		c := n.call(token, "POST", "sys/policies/acl/q")
		_, err := n.write(t.Context(), c, verb{operation: "test", need: policy.Update}, func(*gate.Admission) (state.Command, error) {
			err := n.RevokeToken(t.Context(), n.rootCall("auth/token/revoke-accessor"), TokenRef{Accessor: info.Accessor}, false)
			n.refresh(c)
			return &state.PutPolicy{Policy: state.Policy{Name: "q", Text: "# q"}}, err
		})
		if !errors.Is(err, ErrInvalidToken) || n.currentView().Policy("q") != nil {
			t.Errorf("with %d uses: %v", uses, err)
		}
	}
}

// A token or secret id that expires while a request waits for its body, or while its answer
// is made, serves that request no more, though nothing was written meanwhile.
func TestACallerThatExpiresMeanwhile(t *testing.T) {
	n := newNode(t)
	ref := n.key("web", "ed25519")
	if err := n.WritePolicy(t.Context(), n.rootCall("sys/policies/acl/p"), "p", `path "transit/sign/web" { capabilities = ["update"] }`); err != nil {
		t.Fatal(err)
	}
	role := n.role("shop", AppRoleChange{Policies: []string{"p"}})
	const life = 2 * time.Second
	secret, _ := n.secretID("shop", SecretIDRequest{TTL: ptr(life)})
	token, _ := n.token(TokenRequest{Policies: []string{"p"}, TTL: life})
	counted, _ := n.token(TokenRequest{Policies: []string{"p"}, TTL: life, Uses: 5})
	expired := time.Now().Add(life)
	begin := func(identify func(c *Call) error) *Call {
		c, err := n.Begin(Origin{RequestID: newUUID(), Method: "POST", Path: "transit/sign/web", Remote: "127.0.0.1"})
		if err == nil {
			err = identify(c)
		}
		if err != nil {
			t.Fatal(err)
		}
		return c
	}
	ways := []struct {
		name       string
		identify   func(c *Call) error
		late, slow *Call
		want       error
	}{
		{name: "a token of five uses", identify: func(c *Call) error { return n.Identify(c, counted) }, want: ErrInvalidToken},
		{name: "a token", identify: func(c *Call) error { return n.Identify(c, token) }, want: ErrInvalidToken},
		{name: "a secret id", identify: func(c *Call) error { return n.IdentifyApplication(c, role, secret) }, want: ErrInvalidCredentials},
	}
	for i := range ways { // the first spends a use, and nothing is written after that
		w := &ways[i]
		w.late, w.slow = begin(w.identify), begin(w.identify)
		if err := n.Reauthenticate(w.late); err != nil {
			t.Fatal(err)
		}
	}
	for _, w := range ways {
		err := n.act(w.late, verb{operation: "transit/sign", need: policy.Update}, func(*gate.Admission) error {
			time.Sleep(time.Until(expired))
			return nil
		})
		if !errors.Is(err, w.want) {
			t.Errorf("%s expired while the answer was made: %v", w.name, err)
		}
		if _, err := n.Sign(w.slow, ref, SignOptions{}, []Item{{Input: field("x")}}, false); !errors.Is(err, w.want) {
			t.Errorf("%s expired before the request was read: %v", w.name, err)
		}
	}
}

// A restore checks policy again when all of it is staged.
func TestAPolicyOvertakesWhatTakesLong(t *testing.T) {
	n := newNode(t)
	put := func(text string) {
		t.Helper()
		if err := n.WritePolicy(t.Context(), n.rootCall("sys/policies/acl/p"), "p", text); err != nil {
			t.Fatal(err)
		}
	}
	put(`path "sys/*" { capabilities = ["read", "update", "sudo"] }`)
	token, _ := n.token(TokenRequest{Policies: []string{"p"}})
	b, err := n.Backup(t.Context(), n.rootCall("sys/storage/raft/snapshot"))
	if err != nil {
		t.Fatal(err)
	}
	var file bytes.Buffer
	if err := b.Write(&file); err != nil {
		t.Fatal(err)
	}
	c := n.call(token, "POST", "sys/storage/raft/snapshot")
	run, err := n.ReadRestore(t.Context(), c, &file)
	if err != nil {
		t.Fatal(err)
	}
	put(`# nothing`)
	if _, err := run(t.Context()); !errors.Is(err, ErrPermissionDenied) || n.currentView().Generation != 0 {
		t.Errorf("a restore: %v", err)
	}
}

// The leader checks policy again before it changes a member.
func TestAPolicyOvertakesAMembershipChange(t *testing.T) {
	n := newNode(t)
	put := func(text string) {
		t.Helper()
		if err := n.WritePolicy(t.Context(), n.rootCall("sys/policies/acl/p"), "p", text); err != nil {
			t.Fatal(err)
		}
	}
	put(`path "sys/*" { capabilities = ["read", "update", "sudo"] }`)
	token, _ := n.token(TokenRequest{Policies: []string{"p"}})
	member := n.call(token, "POST", "sys/storage/raft/demote").memberChange(memberDemote, n.store.Identity().NodeID)
	put(`# nothing`)
	if _, err := n.changeHere(t.Context(), member); !errors.Is(err, state.ErrStale) {
		t.Errorf("a change of a member: %v", err)
	}
}

// A request that is decided again, with the use that it spent, finds that the node was sealed.
func TestDecidedAgainOnASealedNode(t *testing.T) {
	n := newNode(t)
	token, _ := n.token(TokenRequest{Policies: []string{"root"}, Uses: 5})
	first := n.call(token, "POST", "transit/sign/web")
	again, err := n.BeginAt(t.Context(), first.Origin, Demand{After: first})
	if err != nil {
		t.Fatal(err)
	}
	if err := n.Seal(n.rootCall("sys/seal")); err != nil {
		t.Fatal(err)
	}
	if err := n.Reauthenticate(again); !errors.Is(err, ErrSealed) {
		t.Errorf("after the node was sealed: %v", err)
	}
}
