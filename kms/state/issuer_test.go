package state

import (
	"errors"
	"testing"

	"pgregory.net/rapid"

	"github.com/signet-kms/signet/kms/state/authstate"
	"github.com/signet-kms/signet/kms/state/issuerstate"
	"github.com/signet-kms/signet/kms/state/keystate"
	"github.com/signet-kms/signet/kms/state/stateerr"
)

func createIssuer(name string, number uint32) *issuerstate.CreateIssuer {
	v := version(name, number)
	return &issuerstate.CreateIssuer{
		Issuer:  issuerstate.Issuer{Name: name, UUID: "u-" + name, Mount: testMount, URL: "https://" + name + ".example", Alg: "ES256", MaxAge: 10, Lead: 20, Leeway: 5},
		Key:     keystate.Key{Mount: testMount, Name: name, Type: v.Type, Issuer: name},
		Version: v,
	}
}

func TestIssuerComesWithAKeyThatSignsAtOnce(t *testing.T) {
	t.Parallel()
	m := newMachine(t)
	i := m.ok(createIssuer("acme", 1)).(*issuerstate.Issuer)
	if i.Revision != 1 || i.Created != m.now || i.Marks != (keystate.Marks{Leeway: 5, MaxAge: 10}) || m.s.Issuer("acme") != i {
		t.Fatalf("%+v", i)
	}
	k, v := m.s.Key(testMount, "acme"), m.s.Version(testMount, "acme", 1)
	if k.Issuer != "acme" || k.SignerNumber() != 1 || v.State != keystate.Active || v.Activated != m.now {
		t.Fatalf("%+v %+v", k, v)
	}
	if m.s.IssuerCount() != 1 || !m.s.IssuerURLTaken("https://acme.example/") || m.s.IssuerURLTaken("https://acme.example/a") {
		t.Error("its URL is not taken as it should be")
	}
}

// Each invalid command gets the expected refusal and changes nothing.
func TestIssuerCommandsThatAreRefused(t *testing.T) {
	t.Parallel()
	m := newMachine(t)
	m.ok(createIssuer("acme", 1))
	m.ok(createKey("web", 1))
	m.ok(createIssuer("gone", 1))
	m.ok(&issuerstate.ConfigIssuer{Name: "gone", DeletionAllowed: ptr(true)})
	m.ok(&issuerstate.DeleteIssuer{Name: "gone", Grace: 1000})
	changed := func(name string, change func(c *issuerstate.CreateIssuer)) *issuerstate.CreateIssuer {
		c := createIssuer(name, 1)
		change(c)
		return c
	}
	for _, c := range []struct {
		desc    string
		command Command
		want    error
	}{
		{"a name that is taken", createIssuer("acme", 1), stateerr.ErrIssuerExists},
		{"the name of a deleted one", createIssuer("gone", 1), stateerr.ErrIssuerExists},
		{"the name of a transit key", createIssuer("web", 1), stateerr.ErrKeyExists},
		{"a URL that is taken", changed("b", func(c *issuerstate.CreateIssuer) { c.Issuer.URL = "https://acme.example" }), stateerr.ErrIssuerTaken},
		{"a URL that is taken, with a slash", changed("b", func(c *issuerstate.CreateIssuer) { c.Issuer.URL = "https://acme.example/" }), stateerr.ErrIssuerTaken},
		{"the URL of a deleted one", changed("b", func(c *issuerstate.CreateIssuer) { c.Issuer.URL = "https://gone.example" }), stateerr.ErrIssuerTaken},
		{"another mount", changed("b", func(c *issuerstate.CreateIssuer) { c.Issuer.Mount = "none" }), stateerr.ErrMountMissing},
		{"a second version", createIssuer("b", 2), stateerr.ErrVersionConflict},
		{"a version of another key", changed("b", func(c *issuerstate.CreateIssuer) { c.Version.Name = "c" }), stateerr.ErrVersionConflict},
		{"a version of another type", changed("b", func(c *issuerstate.CreateIssuer) { c.Version.Type = keystate.Ed25519 }), stateerr.ErrVersionConflict},

		{"config of none", &issuerstate.ConfigIssuer{Name: "none"}, stateerr.ErrIssuerMissing},
		{"config of a deleted one", &issuerstate.ConfigIssuer{Name: "gone"}, stateerr.ErrIssuerDeleted},
		{"a lead under twice the age", &issuerstate.ConfigIssuer{Name: "acme", Lead: ptr(int64(19))}, stateerr.ErrBadLead},
		{"an age over half the lead", &issuerstate.ConfigIssuer{Name: "acme", MaxAge: ptr(int64(11))}, stateerr.ErrBadLead},
		{"no age", &issuerstate.ConfigIssuer{Name: "acme", MaxAge: ptr(int64(0))}, stateerr.ErrBadLead},

		{"deletion of none", &issuerstate.DeleteIssuer{Name: "none"}, stateerr.ErrIssuerMissing},
		{"deletion that is not allowed", &issuerstate.DeleteIssuer{Name: "acme"}, stateerr.ErrDeletionNotAllowed},
		{"deletion twice", &issuerstate.DeleteIssuer{Name: "gone"}, stateerr.ErrIssuerDeleted},
		{"undeletion of none", &issuerstate.UndeleteIssuer{Name: "none"}, stateerr.ErrIssuerMissing},
		{"undeletion of one in use", &issuerstate.UndeleteIssuer{Name: "acme"}, stateerr.ErrKeyNotDeleted},

		{"a profile of none", &issuerstate.PutProfile{Profile: issuerstate.Profile{Issuer: "none", Name: "p"}}, stateerr.ErrIssuerMissing},
		{"a profile of a deleted one", &issuerstate.PutProfile{Profile: issuerstate.Profile{Issuer: "gone", Name: "p"}}, stateerr.ErrIssuerDeleted},
		{"deletion of a profile of none", &issuerstate.DeleteProfile{Issuer: "none", Name: "p"}, stateerr.ErrIssuerMissing},
		{"deletion of a profile of a deleted one", &issuerstate.DeleteProfile{Issuer: "gone", Name: "p"}, stateerr.ErrIssuerDeleted},
		{"deletion of no profile", &issuerstate.DeleteProfile{Issuer: "acme", Name: "p"}, stateerr.ErrProfileMissing},

		{"transit creates over it", createKey("acme", 1), stateerr.ErrKeyBound},
		{"transit rotates it", &keystate.RotateKey{Version: version("acme", 2)}, stateerr.ErrKeyBound},
		{"transit configures it", &keystate.ConfigKey{Mount: testMount, Name: "acme"}, stateerr.ErrKeyBound},
		{"transit deletes it", &keystate.DeleteKey{Mount: testMount, Name: "acme"}, stateerr.ErrKeyBound},
		{"transit trims it", &keystate.TrimKey{Mount: testMount, Name: "acme"}, stateerr.ErrKeyBound},
		{"transit books under it", &keystate.ReserveEncryptions{Mount: testMount, Name: "acme", Number: 1, Count: 1}, stateerr.ErrKeyBound},
		{"transit undeletes it", &keystate.UndeleteKey{Mount: testMount, Name: "gone"}, stateerr.ErrKeyBound},
		{"transit destroys it early", &DestroyKey{Mount: testMount, Name: "gone", Early: true}, stateerr.ErrKeyBound},
		{"destruction before its time", &DestroyKey{Mount: testMount, Name: "gone"}, stateerr.ErrGraceNotOver},
		{"destruction of one in use", &DestroyKey{Mount: testMount, Name: "acme"}, stateerr.ErrKeyNotDeleted},
	} {
		t.Run(c.desc, func(t *testing.T) { m.refused(c.command, c.want) })
	}
}

// A command that no healthy leader would write stops the node.
func TestIssuerWithTheKeyOfAnotherIsCorruption(t *testing.T) {
	t.Parallel()
	m := newMachine(t)
	for desc, change := range map[string]func(c *issuerstate.CreateIssuer){
		"a key of another name":   func(c *issuerstate.CreateIssuer) { c.Key.Name, c.Version.Name = "b", "b" },
		"a key that is not bound": func(c *issuerstate.CreateIssuer) { c.Key.Issuer = "" },
		"a key of another issuer": func(c *issuerstate.CreateIssuer) { c.Key.Issuer = "b" },
		"no uuid":                 func(c *issuerstate.CreateIssuer) { c.Issuer.UUID = "" },
		"no age":                  func(c *issuerstate.CreateIssuer) { c.Issuer.MaxAge = 0 },
	} {
		c := createIssuer("acme", 1)
		change(c)
		if _, err := m.do(c); !errors.As(err, new(*stateerr.Corruption)) {
			t.Errorf("%s: %v", desc, err)
		}
	}
	m.ok(createIssuer("acme", 1))
	m.ok(&issuerstate.ConfigIssuer{Name: "acme", DeletionAllowed: ptr(true)})
	if _, err := m.do(&issuerstate.DeleteIssuer{Name: "acme", Grace: 1<<63 - 1}); !errors.As(err, new(*stateerr.Corruption)) {
		t.Errorf("a grace period past the end of time: %v", err)
	}
}

// An issuer's revision increases with every change to the issuer, its profiles or its key versions.
func TestEveryChangeRaisesTheRevision(t *testing.T) {
	t.Parallel()
	m := newMachine(t)
	m.ok(createIssuer("acme", 1))
	m.ok(createIssuer("other", 1))
	other := m.s.Issuer("other")
	revision := m.s.Issuer("acme").Revision
	for _, c := range []Command{
		&issuerstate.ConfigIssuer{Name: "acme", Leeway: ptr(int64(7)), DeletionAllowed: ptr(true), JWKSURI: ptr("https://x"), Period: ptr(int64(90))},
		&issuerstate.PutProfile{Profile: issuerstate.Profile{Issuer: "acme", Name: "p", MaxTTL: 3600, MaxNBF: 60}},
		&issuerstate.PutProfile{Profile: issuerstate.Profile{Issuer: "acme", Name: "p", MaxTTL: 60}},
		&issuerstate.DeleteProfile{Issuer: "acme", Name: "p"},
		&issuerstate.DeleteIssuer{Name: "acme", Grace: 1000},
		&issuerstate.UndeleteIssuer{Name: "acme"},
	} {
		before := m.s
		m.ok(c)
		i := m.s.Issuer("acme")
		if revision++; i.Revision != revision || m.s.SameIssuers(&before.IssuerTable) || before.Issuer("acme") == i {
			t.Errorf("%T: revision %d, want %d", c, i.Revision, revision)
		}
	}
	i := m.s.Issuer("acme")
	if i.Leeway != 7 || i.JWKSURI != "https://x" || i.Period != 90 || i.Deleted != 0 || m.s.Issuer("other") != other {
		t.Errorf("%+v", i)
	}
	// Marks holds the highest TTL and other time limits that tokens were issued under. It still
	// reflects the deleted profile, because that profile's tokens are still valid.
	if i.Marks != (keystate.Marks{TTL: 3600, NotBefore: 60, Leeway: 7, MaxAge: 10}) {
		t.Errorf("marks %+v", i.Marks)
	}
	before := m.s
	m.ok(&authstate.PutPolicy{Policy: authstate.Policy{Name: "p", Text: "t"}})
	if !m.s.SameIssuers(&before.IssuerTable) {
		t.Error("writing a policy changed the issuers")
	}
}

func TestProfilesKeepTheirCreationAndTheirIssuer(t *testing.T) {
	t.Parallel()
	m := newMachine(t)
	m.ok(createIssuer("a", 1))
	m.ok(createIssuer("ab", 1)) // "a" is a prefix of "ab", but their profiles must be kept apart
	for _, issuer := range []string{"a", "ab"} {
		m.ok(&issuerstate.PutProfile{Profile: issuerstate.Profile{Issuer: issuer, Name: "p", Definition: []byte("1")}})
	}
	first := m.s.Profile("a", "p")
	m.now += 5
	m.ok(&issuerstate.PutProfile{Profile: issuerstate.Profile{Issuer: "a", Name: "p", Definition: []byte("2")}})
	if p := m.s.Profile("a", "p"); p.Created != first.Created || p.Updated != m.now || string(p.Definition) != "2" || string(first.Definition) != "1" {
		t.Errorf("%+v after %+v", p, first)
	}
	m.ok(&issuerstate.DeleteProfile{Issuer: "a", Name: "p"})
	n := 0
	m.s.Profiles("ab", func(*issuerstate.Profile) { n++ })
	if m.s.Profile("a", "p") != nil || n != 1 {
		t.Error("the wrong profile was deleted")
	}
}

// Destroying an issuer's key removes the issuer and its profiles. A new issuer with the same name
// continues the version numbering.
func TestDestroyingKeyRemovesItsIssuer(t *testing.T) {
	t.Parallel()
	m := newMachine(t)
	m.ok(createIssuer("acme", 1))
	m.ok(&issuerstate.PutProfile{Profile: issuerstate.Profile{Issuer: "acme", Name: "p"}})
	m.ok(&issuerstate.ConfigIssuer{Name: "acme", DeletionAllowed: ptr(true)})
	m.ok(&issuerstate.DeleteIssuer{Name: "acme", Grace: 100})
	if k := m.s.NextDestroy(); k == nil || k.Name != "acme" {
		t.Fatalf("next to be destroyed: %+v", k)
	}
	m.now += 100
	m.ok(&DestroyKey{Mount: testMount, Name: "acme"})
	if m.s.Issuer("acme") != nil || m.s.Profile("acme", "p") != nil || m.s.Key(testMount, "acme") != nil || m.s.Version(testMount, "acme", 1) != nil || m.s.NextDestroy() != nil {
		t.Fatal("something of a destroyed issuer is left")
	}
	m.refused(&issuerstate.UndeleteIssuer{Name: "acme"}, stateerr.ErrIssuerMissing)
	m.refused(createIssuer("acme", 1), stateerr.ErrVersionConflict)
	if i := m.ok(createIssuer("acme", 2)).(*issuerstate.Issuer); i.Revision != 1 || m.s.Profile("acme", "p") != nil {
		t.Errorf("%+v", i)
	}
}

// Lowering the max-age does not shorten the life of JWKS responses that are already cached.
func TestLoweredMaxAgeAccountsForCachedJWKS(t *testing.T) {
	t.Parallel()
	m := newMachine(t)
	m.ok(createIssuer("acme", 1))
	at := m.now
	i := m.ok(&issuerstate.ConfigIssuer{Name: "acme", MaxAge: ptr(int64(2))}).(*issuerstate.Issuer)
	if i.MaxAgeBefore != 10 || i.MaxAgeUntil != at+10e9 {
		t.Fatalf("%+v", i)
	}
	m.now += 3e9
	if i = m.ok(&issuerstate.ConfigIssuer{Name: "acme", MaxAge: ptr(int64(1))}).(*issuerstate.Issuer); i.MaxAgeBefore != 10 || i.MaxAgeUntil != at+10e9 {
		t.Errorf("a smaller age covers a longer one: %+v", i)
	}
	m.now += 10e9
	if i = m.ok(&issuerstate.ConfigIssuer{Name: "acme", MaxAge: ptr(int64(8))}).(*issuerstate.Issuer); i.MaxAgeBefore != 10 {
		t.Errorf("%+v", i)
	}
	if i = m.ok(&issuerstate.ConfigIssuer{Name: "acme", MaxAge: ptr(int64(4))}).(*issuerstate.Issuer); i.MaxAgeBefore != 8 || i.MaxAgeUntil != m.now+8e9 {
		t.Errorf("%+v", i)
	}
}

// randomIssuerCommand returns a random command about issuers or key versions, or nil.
func randomIssuerCommand(rt *rapid.T, s *State, name string) Command {
	next := uint32(1)
	if k := s.Key(testMount, name); k != nil {
		next = k.Latest + 1
	}
	switch rapid.IntRange(0, 15).Draw(rt, "issuer kind") {
	case 0, 1:
		return createIssuer(name, s.FirstVersion(testMount, name))
	case 2:
		return &issuerstate.ConfigIssuer{Name: name, MaxAge: ptr(rapid.Int64Range(1, 10).Draw(rt, "age")), DeletionAllowed: ptr(true)}
	case 3:
		return &issuerstate.DeleteIssuer{Name: name, Grace: rapid.Int64Range(0, 100).Draw(rt, "grace")}
	case 4:
		return &issuerstate.UndeleteIssuer{Name: name}
	case 5:
		return &issuerstate.PutProfile{Profile: issuerstate.Profile{Issuer: name, Name: rapid.SampledFrom([]string{"p", "q"}).Draw(rt, "profile"), Definition: []byte("{}"), MaxTTL: 60}}
	case 6:
		return &issuerstate.DeleteProfile{Issuer: name, Name: "p"}
	case 7:
		return &issuerstate.RotateIssuer{Issuer: name, Version: version(name, next)}
	case 8:
		return &issuerstate.ActivateIssuer{Issuer: name, Number: next - 1}
	case 9:
		return &issuerstate.CancelRotation{Issuer: name}
	case 10:
		return &issuerstate.UnpublishVersion{Issuer: name, Number: rapid.Uint32Range(1, 3).Draw(rt, "number")}
	case 11:
		made := version(name, next)
		return &issuerstate.CompromiseVersion{Issuer: name, Number: rapid.Uint32Range(1, 3).Draw(rt, "number"), Next: &made}
	case 12, 13:
		c := &SetVersionState{Mount: testMount, Name: name, Number: rapid.Uint32Range(1, 3).Draw(rt, "number"), State: rapid.SampledFrom(keystate.VersionStates()).Draw(rt, "state")}
		if rapid.Bool().Draw(rt, "of an issuer") {
			c.Issuer = name
		}
		return c
	case 14:
		return &keystate.ConfigKey{Mount: testMount, Name: name, Lead: ptr(rapid.Int64Range(0, 1).Draw(rt, "lead"))}
	case 15:
		return &keystate.ActivateVersion{Mount: testMount, Name: name, Number: next - 1}
	}
	return nil
}
