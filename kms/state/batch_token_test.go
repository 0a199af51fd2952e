package state

import (
	"errors"
	"testing"

	"github.com/signet-kms/signet/kms/state/authstate"
	"github.com/signet-kms/signet/kms/state/clusterstate"
	"github.com/signet-kms/signet/kms/state/feature"
	"github.com/signet-kms/signet/kms/state/stateerr"
)

// withBatchCaller returns a batch token of the application shop, whose parent has a parent.
func withBatchCaller(t *testing.T) (*machine, *authstate.Batch) {
	m := raised(t)
	m.ok(&authstate.PutApplication{Application: authstate.Application{Name: "shop"}})
	m.ok(token("grandparent", "", m.now+100*second))
	m.ok(token("parent", "grandparent", 0))
	return m, m.s.NewBatch(&authstate.Token{Parent: hash("parent"), Application: "shop", Policies: []string{"default"}, Expire: m.now + 200*second}, "")
}

func TestCommandOfBatchCallerIsChecked(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		change func(*machine, *authstate.Batch)
		want   error
	}{
		"nothing": {func(*machine, *authstate.Batch) {}, nil},
		"application updated": {func(m *machine, _ *authstate.Batch) {
			m.after(1)
			m.ok(&authstate.PutApplication{Application: authstate.Application{Name: "shop", Owner: "o"}})
		}, nil},
		"expired":              {func(m *machine, b *authstate.Batch) { b.Parent = ""; m.after(200) }, stateerr.ErrCallerGone},
		"ancestor expired":     {func(m *machine, _ *authstate.Batch) { m.after(100) }, stateerr.ErrCallerGone},
		"ancestor revoked":     {func(m *machine, _ *authstate.Batch) { m.ok(&authstate.RevokeToken{Hash: hash("grandparent")}) }, stateerr.ErrCallerGone},
		"parent revoked alone": {func(m *machine, _ *authstate.Batch) { m.ok(&authstate.RevokeToken{Hash: hash("parent"), Orphan: true}) }, stateerr.ErrCallerGone},
		"blocked": {func(m *machine, _ *authstate.Batch) {
			m.ok(&authstate.SetApplicationState{Name: "shop", Blocked: true})
		}, stateerr.ErrApplicationBlocked},
		"deleted": {func(m *machine, _ *authstate.Batch) { m.ok(&DeleteApplication{Name: "shop"}) }, stateerr.ErrCallerGone},
		"recreated while the clock stands still": {func(m *machine, _ *authstate.Batch) {
			m.ok(&DeleteApplication{Name: "shop"})
			m.ok(&authstate.PutApplication{Application: authstate.Application{Name: "shop"}})
		}, stateerr.ErrCallerGone},
		"policy changed": {func(m *machine, _ *authstate.Batch) {
			m.ok(&authstate.PutPolicy{Policy: authstate.Policy{Name: "default", Text: "t"}})
		}, stateerr.ErrStale},
	} {
		m, b := withBatchCaller(t)
		rights := m.s.Rights(&authstate.Token{Policies: b.Policies})
		c.change(m, b)
		_, err := m.send(&Numbered{Proposal: []byte("p"), Caller: b.Encode(), Rights: rights, Command: &authstate.PutPolicy{Policy: authstate.Policy{Name: "p", Text: "t"}}})
		if !errors.Is(err, c.want) || (m.s.Policy("p") != nil) != (c.want == nil) {
			t.Errorf("%s: %v, want %v", name, err, c.want)
		}
		if alive := m.s.BatchAlive(b, m.now); alive == (c.want == stateerr.ErrCallerGone) {
			t.Errorf("%s: alive is %v", name, alive)
		}
	}
}

func TestMalformedBatchCallerIsCorruption(t *testing.T) {
	t.Parallel()
	encoded, err := Encode(&Numbered{Epoch: 1, Seq: 1, Command: &clusterstate.Tick{}, Caller: append(new(authstate.Batch).Encode(), 0)})
	if err != nil {
		t.Fatal(err)
	}
	if _, err := Decode(encoded); !errors.As(err, new(*stateerr.Corruption)) {
		t.Errorf("got %v", err)
	}
}

func TestDisasterRecoveryEndsBatchTokens(t *testing.T) {
	t.Parallel()
	m := raised(t)
	orphan := &authstate.Token{Expire: m.now + day}
	first, _ := disasterRestore(t, m.s, nil)
	if first.BatchAlive(m.s.NewBatch(orphan, ""), m.now) {
		t.Error("a token of the lost cluster is valid")
	}
	second, _, err := DisasterRestore(m.s, &DisasterRestoreParams{Now: m.now + second, Root: authstate.Token{Hash: hash("r"), Accessor: "a"}})
	if err != nil {
		t.Fatal(err)
	}
	if b := first.NewBatch(orphan, ""); first.Generation != second.Generation || !first.BatchAlive(b, m.now) || second.BatchAlive(b, m.now) {
		t.Error("a token of the first recovery from a backup must be valid there, and not after the second")
	}
}

func TestLoginBatchStoresNoToken(t *testing.T) {
	t.Parallel()
	m, _ := withBatchCaller(t)
	role := authstate.AppRole{
		Name: "web", RoleID: "id",
		TokenSettings: authstate.TokenSettings{Application: "shop", TokenType: authstate.BatchType, Policies: []string{"p"}},
	}
	m.ok(&authstate.PutAppRole{Role: role})
	m.ok(&authstate.CreateSecretID{SecretID: authstate.SecretID{Role: "web", Hash: hash("s"), Accessor: "acc", Uses: 1}})
	login := &authstate.LoginBatch{Role: "web", RoleID: "id", Hash: hash("s"), Token: authstate.Token{Hash: hash("t"), Path: authstate.LoginPath, Application: "shop", Policies: []string{"p"}}}
	for _, change := range []func(*authstate.AppRole){
		func(r *authstate.AppRole) { r.Policies = nil }, func(r *authstate.AppRole) { r.TokenType = "" }, func(r *authstate.AppRole) { r.Application = "" },
	} {
		changed := role
		change(&changed)
		m.ok(&authstate.PutAppRole{Role: changed})
		m.refused(login, stateerr.ErrRoleChanged)
	}
	m.ok(&authstate.PutAppRole{Role: role})
	m.ok(login)
	if m.s.Token(hash("t")) != nil || m.s.Application("shop").Activated == 0 {
		t.Errorf("token %+v, application %+v", m.s.Token(hash("t")), m.s.Application("shop"))
	}
	m.refused(login, stateerr.ErrLogin)
}

func TestBatchRolesAreNeverDowngraded(t *testing.T) {
	t.Parallel()
	for _, c := range []Command{
		&authstate.PutAppRole{Role: authstate.AppRole{TokenSettings: authstate.TokenSettings{TokenType: authstate.BatchType}}},
		&authstate.PutTokenRole{Role: authstate.TokenRole{TokenType: authstate.BatchType}},
		&authstate.PutTokenRole{Role: authstate.TokenRole{TokenType: authstate.DefaultBatch}},
	} {
		if got := LevelOf(At(c, feature.BatchTokens-1)); got != feature.BatchTokens {
			t.Errorf("%+v needs level %d", c, got)
		}
	}
}
