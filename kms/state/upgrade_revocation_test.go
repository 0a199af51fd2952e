package state

import (
	"testing"

	"github.com/signet-kms/signet/kms/state/authstate"
	"github.com/signet-kms/signet/kms/state/clusterstate"
	"github.com/signet-kms/signet/kms/state/issuerstate"
	"github.com/signet-kms/signet/kms/state/keystate"
)

// Raising the feature level makes tokens of deleted roles non-renewable, so that a recreated role
// cannot renew them.
func TestTheUpgradeEndsRenewalsOfDeletedRoles(t *testing.T) {
	t.Parallel()
	m := newMachine(t)
	for _, role := range []string{"kept", "deleted"} {
		m.ok(&authstate.PutTokenRole{Role: authstate.TokenRole{Name: role}})
		m.ok(approle(role, ""))
		created, login := token("created "+role, "root", 0), token("login "+role, "root", 0)
		created.Token.Renewable, created.Token.Role = true, role
		login.Token.Renewable, login.Token.Path, login.Token.Meta = true, authstate.LoginPath, map[string]string{authstate.LoginRole: role}
		m.ok(created)
		m.ok(login)
	}
	m.ok(&authstate.DeleteTokenRole{Name: "deleted"})
	m.ok(&authstate.DeleteAppRole{Name: "deleted"})
	m.raise()
	for name, want := range map[string]bool{"created kept": true, "login kept": true, "created deleted": false, "login deleted": false} {
		if got := m.s.Token(hash(name)).Renewable; got != want {
			t.Errorf("%s: renewable is %v", name, got)
		}
	}
}

// Importing the key of a destroyed issuer must not revive revoked JWTs. The risk exists for issuers
// created below feature level 2, whose revocations are destroyed with them. Tokens with a kid stay
// invalid, because the old kids cannot be reused. Tokens without a kid need a separate check.
func TestLegacyIssuerKeyReimportAcceptsOnlyTokensWithKID(t *testing.T) {
	t.Parallel()
	m := newMachine(t)
	v := version("one", 1)
	v.Imported, v.Public = true, []byte("key")
	m.ok(m.issuerWith("https://a.example", v))
	m.raise()
	m.destroyIssuer("one")
	v.Name, v.KID = "two", "another kid"
	again := m.ok(m.issuerWith("https://a.example", v)).(*issuerstate.Issuer)
	if !m.s.NeedsKID(m.key(again), &v) {
		t.Error("revoked tokens without a kid are active again")
	}
	if m.s.NeedsKID(m.key(again), &keystate.KeyVersion{Public: []byte("another key")}) {
		t.Error("tokens of another key need a kid")
	}
}

func TestAFingerprintIsLeftOutDuringAnUpgrade(t *testing.T) {
	t.Parallel()
	v := version("acme", 1)
	v.Fingerprint = hash("secret")
	for _, c := range []Command{&issuerstate.CreateIssuer{Version: v}, &issuerstate.RotateIssuer{Version: v}} {
		if LevelOf(c) != 3 || LevelOf(At(c, 1)) != 0 {
			t.Errorf("%T needs level %d, and %d without the field", c, LevelOf(c), LevelOf(At(c, 1)))
		}
	}
}

// Below feature level 2, a revocation was kept only for the longest lifetime that a profile allows.
// Tokens signed before their key was imported can live longer, so the upgrade must extend the
// revocations.
func TestUpgradeExtendsRevocationsForPreImportTokens(t *testing.T) {
	t.Parallel()
	m := newMachine(t)
	i := m.importIssuer("legacy", "https://a.example", "old", 0)
	id := m.key(i).Subject("user:1")
	m.ok(revoking(i, issuerstate.Revocation{ID: bytesOf(id), CutOff: true}))
	m.raise()
	m.after(365 * 24 * 3600)
	m.ok(&clusterstate.Tick{})
	if m.s.RevokedBefore(id) == 0 {
		t.Error("the subject's tokens are active again")
	}
}
