package state

import "testing"

// A role that is made again after the upgrade is not the one that gave the tokens.
func TestTheUpgradeEndsRenewalsOfDeletedRoles(t *testing.T) {
	m := newMachine(t)
	for _, role := range []string{"kept", "deleted"} {
		m.ok(&PutTokenRole{Role: TokenRole{Name: role}})
		m.ok(approle(role, ""))
		created, login := token("created "+role, "root", 0), token("login "+role, "root", 0)
		created.Token.Renewable, created.Token.Role = true, role
		login.Token.Renewable, login.Token.Path, login.Token.Meta = true, LoginPath, map[string]string{LoginRole: role}
		m.ok(created)
		m.ok(login)
	}
	m.ok(&DeleteTokenRole{Name: "deleted"})
	m.ok(&DeleteAppRole{Name: "deleted"})
	m.raise()
	for name, want := range map[string]bool{"created kept": true, "login kept": true, "created deleted": false, "login deleted": false} {
		if got := m.s.Token(hash(name)).Renewable; got != want {
			t.Errorf("%s: renewable is %v", name, got)
		}
	}
}

// The revocations of an issuer from before feature level 2 end with it. Its kids are barred,
// which does not stop tokens that have none.
func TestTheKeyOfAnOlderIssuerComesBackForTokensWithAKID(t *testing.T) {
	m := newMachine(t)
	v := version("one", 1)
	v.Imported, v.Public = true, []byte("key")
	m.ok(m.issuerWith("https://a.example", v))
	m.raise()
	m.drop("one")
	v.Name, v.KID = "two", "another kid"
	again := m.ok(m.issuerWith("https://a.example", v)).(*Issuer)
	if !m.s.NeedsKID(m.key(again), &v) {
		t.Error("revoked tokens without a kid are active again")
	}
	if m.s.NeedsKID(m.key(again), &KeyVersion{Public: []byte("another key")}) {
		t.Error("tokens of another key need a kid")
	}
}

func TestAFingerprintIsLeftOutDuringAnUpgrade(t *testing.T) {
	v := version("acme", 1)
	v.Fingerprint = hash("secret")
	for _, c := range []Command{&CreateIssuer{Version: v}, &RotateIssuer{Version: v}} {
		if LevelOf(c) != 3 || LevelOf(At(c, 1)) != 0 {
			t.Errorf("%T needs level %d, and %d without the field", c, LevelOf(c), LevelOf(At(c, 1)))
		}
	}
}

// Below feature level 2 an entry is kept for as long as the tokens of the profiles live.
func TestTheUpgradeKeepsRevocationsForAFormerSignersTokens(t *testing.T) {
	m := newMachine(t)
	i := m.takeOver("legacy", "https://a.example", "old", 0)
	id := m.key(i).Subject("user:1")
	m.ok(revoking(i, Revocation{ID: bytesOf(id), CutOff: true}))
	m.raise()
	m.after(365 * 24 * 3600)
	m.ok(&Tick{})
	if m.s.CutOff(id) == 0 {
		t.Error("the subject's tokens are active again")
	}
}
