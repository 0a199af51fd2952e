package state

import (
	"testing"

	"github.com/signet-kms/signet/kms/state/clusterstate"
	"github.com/signet-kms/signet/kms/state/issuerstate"
	"github.com/signet-kms/signet/kms/state/keystate"
	"github.com/signet-kms/signet/kms/state/revocation"
	"github.com/signet-kms/signet/kms/state/stateerr"
)

// importIssuer creates an issuer with an imported key. ttl is the lifetime in seconds of the tokens
// that the key signed before the import, or 0 if unknown.
func (m *machine) importIssuer(name, url, kid string, ttl int64) *issuerstate.Issuer {
	m.t.Helper()
	v := version(name, m.s.FirstVersion(testMount, name))
	v.KID, v.Imported, v.FormerTTL = kid, true, ttl
	return m.ok(m.issuerWith(url, v)).(*issuerstate.Issuer)
}

func (m *machine) issuerWith(url string, v keystate.KeyVersion) *issuerstate.CreateIssuer {
	return &issuerstate.CreateIssuer{
		Issuer: issuerstate.Issuer{Name: v.Name, UUID: "u-" + v.Name + v.KID, Mount: testMount, URL: url, Alg: "ES256", MaxAge: 10, Leeway: 5, Lead: 20, DeletionAllowed: true},
		Key:    keystate.Key{Mount: testMount, Name: v.Name, Type: keystate.ECDSAP256, Issuer: v.Name, Imported: v.Imported, ImportRotation: true}, Version: v,
	}
}

// destroyIssuer deletes an issuer and destroys it.
func (m *machine) destroyIssuer(name string) {
	m.t.Helper()
	m.ok(&issuerstate.DeleteIssuer{Name: name})
	m.ok(&DestroyKey{Mount: testMount, Name: name})
}

// Commands omit the FormerTTL field until every cluster member supports it.
func TestFormerTTLIsOmittedDuringUpgrade(t *testing.T) {
	t.Parallel()
	v := version("acme", 1)
	v.FormerTTL = 60
	for _, c := range []Command{&issuerstate.CreateIssuer{Version: v}, &issuerstate.RotateIssuer{Version: v}} {
		if LevelOf(c) != 2 || At(c, 2) != c || LevelOf(At(c, 1)) != 0 || LevelOf(c) != 2 {
			t.Errorf("%T needs level %d, and %d without the field", c, LevelOf(c), LevelOf(At(c, 1)))
		}
	}
}

// Revocations must outlive the tokens that a key signed before it was imported. The issuer's
// profiles do not limit the lifetime of those tokens.
func TestRevocationsOutlivePreImportTokens(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct{ ttl, lives int64 }{
		"as the import says":     {30 * 24 * 3600, 30 * day},
		"where it says nothing":  {0, 9 * 365 * day},
		"shorter than a profile": {1, 3600 * second},
	} {
		t.Run(name, func(t *testing.T) {
			m := raised(t)
			i := m.importIssuer("legacy", "https://legacy.example", "old", c.ttl)
			m.ok(&issuerstate.PutProfile{Profile: issuerstate.Profile{Issuer: "legacy", Name: "access", Definition: []byte("{}"), MaxTTL: 3600}})
			until := m.now + c.lives
			hold := func(desc string) {
				t.Helper()
				for about, e := range map[string]issuerstate.Revocation{
					"jti":         {ID: bytesOf(m.key(i).Token(desc))},
					"subject":     {ID: bytesOf(m.key(i).Subject(desc)), CutOff: true},
					"application": {ID: bytesOf(m.key(i).Application(desc)), CutOff: true},
				} {
					if kept := m.ok(revoking(i, e)).([]issuerstate.Kept); kept[0].Until < until {
						t.Errorf("%s: %s revoked, and active again %d s before the tokens end", desc, about, (until-kept[0].Until)/second)
					}
				}
			}
			hold("while it signs")
			m.rotated("legacy")
			hold("while the next one is pending")
			m.after(20)
			m.ok(&issuerstate.ActivateIssuer{Issuer: "legacy", Number: 2})
			hold("after it retired")
		})
	}
}

// An imported version is kept until the tokens it signed before the import have expired.
func TestImportedVersionIsKeptForPreImportTokens(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ ttl, lives int64 }{{3600, 3600 * second}, {0, 9 * 365 * day}} {
		m := raised(t)
		m.importIssuer("legacy", "https://legacy.example", "old", c.ttl)
		m.rotated("legacy")
		m.after(20)
		m.ok(&issuerstate.ActivateIssuer{Issuer: "legacy", Number: 2})
		old := m.s.Version(testMount, "legacy", 1)
		if left := old.RemoveAt - m.now; left < c.lives || c.ttl != 0 && left > c.lives+60*second {
			t.Errorf("tokens live for %d s, and their key is removed after %d s", c.ttl, left/second)
		}
		m.rotated("legacy")
		m.after(20)
		m.ok(&issuerstate.ActivateIssuer{Issuer: "legacy", Number: 3})
		if made := m.s.Version(testMount, "legacy", 2); made.RemoveAt-m.now > 60*second {
			t.Errorf("a version that was made here is removed after %d s", (made.RemoveAt-m.now)/second)
		}
	}
}

// A new issuer with the URL of a destroyed one inherits the old issuer's revocations, even if their
// names differ.
func TestAnIssuerThatIsRenamedKeepsItsRevocations(t *testing.T) {
	t.Parallel()
	m := raised(t)
	one := m.importIssuer("one", "https://a.example", "old", 3600)
	token, subject := m.key(one).Token("jti"), m.key(one).Subject("user:1")
	m.ok(revoking(one, issuerstate.Revocation{ID: token[:]}, issuerstate.Revocation{ID: subject[:], CutOff: true}))
	m.destroyIssuer("one")
	two := m.importIssuer("two", "https://a.example", "old", 3600)
	if revoked, _ := m.s.Issued(m.key(two).Token("jti")); !revoked {
		t.Error("a revoked token is active again")
	}
	if m.s.RevokedBefore(m.key(two).Subject("user:1")) == 0 {
		t.Error("the tokens of a subject are active again")
	}
	other := m.importIssuer("one", "https://b.example", "new", 3600)
	if revoked, _ := m.s.Issued(m.key(other).Token("jti")); revoked {
		t.Error("an issuer with another URL starts with revocations")
	}
}

// A compromised kid cannot be imported again under another issuer name.
func TestCompromisedKIDCannotBeReimported(t *testing.T) {
	t.Parallel()
	m := raised(t)
	m.importIssuer("one", "https://a.example", "old", 3600)
	m.rotated("one")
	m.ok(&issuerstate.CompromiseVersion{Issuer: "one", Number: 1})
	m.destroyIssuer("one")
	v := version("two", 1)
	v.KID, v.Imported = "old", true
	m.after(40 * 365 * 24 * 3600)
	m.ok(&clusterstate.Tick{})
	m.refused(m.issuerWith("https://a.example", v), stateerr.ErrKIDBarred)
	m.importIssuer("two", "https://a.example", "new", 0)
	v.Number = 2
	m.refused(&issuerstate.RotateIssuer{Issuer: "two", Version: v}, stateerr.ErrKIDBarred)
	v.Name, v.Number = "three", 1
	m.ok(m.issuerWith("https://b.example", v)) // a kid is banned per issuer URL, so an issuer with another URL may use it
}

// A compromised key cannot be imported again. Changing its kid or issuer, or importing it as a
// transit key, makes no difference.
func TestCompromisedKeyCannotBeReimported(t *testing.T) {
	t.Parallel()
	m := raised(t)
	imported := func(name, kid, public string, number uint32) keystate.KeyVersion {
		v := version(name, number)
		v.KID, v.Imported, v.Public = kid, true, []byte(public)
		return v
	}
	m.ok(m.issuerWith("https://a.example", imported("one", "old", "leaked", 1)))
	m.rotated("one")
	m.ok(&issuerstate.CompromiseVersion{Issuer: "one", Number: 1})
	m.destroyIssuer("one")
	m.after(40 * 365 * 24 * 3600)
	m.ok(&clusterstate.Tick{})
	m.refused(m.issuerWith("https://a.example", imported("two", "new", "leaked", 1)), stateerr.ErrKeyCompromised)
	m.refused(m.issuerWith("https://b.example", imported("two", "old", "leaked", 1)), stateerr.ErrKeyCompromised)
	m.ok(m.issuerWith("https://a.example", imported("two", "new", "another", 1)))
	m.refused(&issuerstate.RotateIssuer{Issuer: "two", Version: imported("two", "newer", "leaked", 2)}, stateerr.ErrKeyCompromised)

	create := func(name, public string) *keystate.CreateKey {
		c := createKey(name, 1)
		c.Version = imported(name, name, public, 1)
		c.Key.Imported = true
		return c
	}
	m.refused(create("web", "leaked"), stateerr.ErrKeyCompromised)
	m.ok(create("web", "bad"))
	m.ok(&SetVersionState{Mount: testMount, Name: "web", Number: 1, State: keystate.Compromised})
	m.refused(create("web2", "bad"), stateerr.ErrKeyCompromised)
	m.refused(&keystate.RotateKey{Version: imported("web", "web", "bad", 2)}, stateerr.ErrKeyCompromised)
	m.refused(&issuerstate.RotateIssuer{Issuer: "two", Version: imported("two", "newer", "bad", 2)}, stateerr.ErrKeyCompromised)
	m.ok(&keystate.RotateKey{Version: imported("web", "web", "good", 2)})
}

// A key that was marked compromised below feature level 2 is banned from import once the cluster
// upgrades. Restoring a backup from before the upgrade bans it too.
func TestKeyCompromisedBeforeUpgradeCannotBeReimported(t *testing.T) {
	t.Parallel()
	imported := func(name, kid, public string, number uint32) keystate.KeyVersion {
		v := version(name, number)
		v.KID, v.Imported, v.Public = kid, true, []byte(public)
		return v
	}
	create := func(name, public string) *keystate.CreateKey {
		c := createKey(name, 1)
		c.Version, c.Key.Imported = imported(name, name, public, 1), true
		return c
	}
	old := newMachine(t)
	newer := *old
	old.ok(old.issuerWith("https://a.example", imported("one", "old", "leaked", 1)))
	old.rotated("one")
	old.ok(&issuerstate.CompromiseVersion{Issuer: "one", Number: 1})
	old.ok(create("web", "bad"))
	old.ok(&SetVersionState{Mount: testMount, Name: "web", Number: 1, State: keystate.Compromised})
	old.ok(&SetVersionState{Mount: testMount, Name: "web", Number: 1, State: keystate.Destroyed})
	old.ok(create("fine", "good"))

	upgraded := *old
	upgraded.raise()
	newer.raise()
	newer.s, _ = Merge(newer.s, old.s, hash("root"))
	for name, m := range map[string]*machine{"upgraded": &upgraded, "restored": &newer} {
		t.Run(name, func(t *testing.T) {
			m.t = t
			m.refused(create("again", "leaked"), stateerr.ErrKeyCompromised)
			m.refused(create("again", "bad"), stateerr.ErrKeyCompromised)
			m.refused(m.issuerWith("https://b.example", imported("two", "new", "leaked", 1)), stateerr.ErrKeyCompromised)
			m.ok(create("again", "good"))
		})
	}
}

// A destroyed issuer's kids stay reserved, even after a transit key has reused the issuer's name.
func TestKIDsStayReservedAfterTransitKeyReusesName(t *testing.T) {
	t.Parallel()
	m := raised(t)
	m.importIssuer("legacy", "https://a.example", "old", 0)
	m.destroyIssuer("legacy")
	create := createKey("legacy", 2)
	create.Key.DeletionAllowed = true
	m.ok(create)
	m.ok(&keystate.DeleteKey{Mount: testMount, Name: "legacy"})
	v := version("legacy", 3)
	v.KID, v.Imported = "old", true
	m.refused(m.issuerWith("https://b.example", v), stateerr.ErrKIDTaken)
}

// A far-future token expiry must not overflow and make the revocation entry appear expired.
func TestFarFutureExpiryDoesNotOverflowRevocation(t *testing.T) {
	t.Parallel()
	m := raised(t)
	i := m.importIssuer("legacy", "https://legacy.example", "old", 0)
	kept := m.ok(revoking(i, issuerstate.Revocation{ID: bytesOf(m.key(i).Token("jti")), Exp: issuerstate.MaxCutOff})).([]issuerstate.Kept)
	if next := m.s.NextExpiry(); next <= m.now || kept[0].Until != next || m.s.KeptUntil(m.key(i).Token("jti")) != next {
		t.Errorf("kept until %d, and the next end is at %d", kept[0].Until, next)
	}
}

// If the backup lacks an issuer, its revocations are still restored from the tombstones. They take
// effect when the issuer is recreated.
func TestTombstonesKeepRevocationsOfMissingIssuer(t *testing.T) {
	t.Parallel()
	m := raised(t)
	backup := m.s
	one := m.importIssuer("one", "https://a.example", "old", 3600)
	m.ok(revoking(one, issuerstate.Revocation{ID: bytesOf(m.key(one).Token("jti"))}))
	m.importIssuer("bad", "https://b.example", "leaked", 3600)
	m.rotated("bad")
	m.ok(&issuerstate.CompromiseVersion{Issuer: "bad", Number: 1})
	m.s, _ = disasterRestore(t, backup, m.s)
	m.index, m.now = m.s.Index, m.s.Time
	again := m.importIssuer("again", "https://a.example", "old", 3600)
	if revoked, _ := m.s.Issued(m.key(again).Token("jti")); !revoked {
		t.Error("a revoked token is active again")
	}
	v := version("other", 1)
	v.KID, v.Imported = "leaked", true
	m.refused(m.issuerWith("https://b.example", v), stateerr.ErrKIDBarred)
}

// An issuer created below feature level 2 loses its revocations when destroyed, so its kid is
// banned until its tokens have expired.
func TestLegacyIssuerKIDIsBannedUntilTokensExpire(t *testing.T) {
	t.Parallel()
	m := newMachine(t)
	m.importIssuer("one", "https://a.example", "old", 0)
	m.ok(&SetClusterLevel{Level: Level, Version: 1})
	m.destroyIssuer("one")
	v := version("two", 1)
	v.KID, v.Imported = "old", true
	m.refused(m.issuerWith("https://a.example", v), stateerr.ErrKIDBarred)
	m.after(11 * 366 * 24 * 3600)
	m.ok(&clusterstate.Tick{})
	m.ok(m.issuerWith("https://a.example", v))
}

// The revocation of a subject or an application is forgotten once its tokens have expired. An
// imported key may have signed longer-lived tokens, so the import keeps such revocations for
// longer.
func TestImportExtendsRevokedBeforeEntries(t *testing.T) {
	t.Parallel()
	m := upgraded(t)
	i := m.issue("acme", "u-acme")
	m.ok(application("web"))
	m.ok(revoking(i, issuerstate.Revocation{ID: bytesOf(m.key(i).Subject("user:1")), CutOff: true}))
	m.ok(&DeleteApplication{Name: "web"})
	c := &issuerstate.RotateIssuer{Issuer: "acme", Version: version("acme", 2)}
	c.Version.Imported, c.Version.FormerTTL = true, 720*3600
	m.ok(c)
	m.now += 700 * 3600 * 1e9
	m.ok(&clusterstate.Tick{})
	m.ok(&clusterstate.Tick{})
	for desc, claims := range map[string]revocation.Claims{"subject": {Subject: "user:1"}, "application": {Application: "web"}} {
		if m.s.RevocationStatus(m.key(i), &claims).RevokedBefore == 0 {
			t.Errorf("the cut-off of the %s is forgotten", desc)
		}
	}
	m.now += 21 * 3600 * 1e9
	m.ok(&clusterstate.Tick{})
	m.ok(&clusterstate.Tick{})
	if n := m.s.CountIssued().All(); n != 0 {
		t.Errorf("%d entries stay for ever", n)
	}
}
