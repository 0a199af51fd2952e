package state

import (
	"reflect"
	"slices"
	"testing"

	"github.com/signet-kms/signet/kms/state/authstate"
	"github.com/signet-kms/signet/kms/state/feature"
	"github.com/signet-kms/signet/kms/state/mounts"
	"github.com/signet-kms/signet/kms/state/stateerr"
	"github.com/signet-kms/signet/kms/state/stored"
)

func externalRole(subject string, ttl int64) *authstate.PutExternalRole {
	return &authstate.PutExternalRole{Role: authstate.ExternalRole{
		Name: "ci/deploy", JWT: &authstate.JWTRule{Subject: subject},
		TokenSettings: authstate.TokenSettings{Application: "shop", TTL: ttl},
	}}
}

func externalConfig(issuer string) *authstate.PutExternalConfig {
	return &authstate.PutExternalConfig{Config: authstate.ExternalConfig{Mount: "ci", JWT: &authstate.JWTConfig{Issuer: issuer}}}
}

// withExternalRole returns a machine with a jwt method at auth/ci, and its role deploy.
func withExternalRole(t *testing.T) *machine {
	m := raised(t)
	for _, c := range []Command{enable("ci", "auth/ci/", mounts.JWTMount), application("shop"), externalConfig("a"), externalRole("main", 60)} {
		m.ok(c)
	}
	return m
}

// externalLogin returns a login that was verified on the machine's current state.
func (m *machine) externalLogin(name string) *authstate.LoginExternal {
	return &authstate.LoginExternal{
		Role: "ci/deploy", RoleIndex: m.s.ExternalRole("ci/deploy").Index, ConfigIndex: m.s.ExternalConfig(m.s.Mounts().Find("ci")).Revision(),
		Token: authstate.Token{
			Hash: hash(name), Accessor: "acc-" + name, Path: "auth/ci/login", Policies: []string{"default", "p"}, Application: "shop", Renewable: true,
			Expire: m.now + day, Meta: map[string]string{authstate.LoginRole: "deploy"},
		},
		Proof: stored.Secret("proof of " + name),
	}
}

// Invariant 7: the state machine cannot verify a JWT, so whatever decided the login must be unchanged.
func TestExternalLoginNeedsWhatItWasVerifiedUnder(t *testing.T) {
	t.Parallel()
	narrowed := application("shop")
	narrowed.Application.Policies = nil
	for name, tc := range map[string]struct {
		change func(*machine) []Command
		want   error
	}{
		"role":        {func(*machine) []Command { return []Command{externalRole("other", 60)} }, stateerr.ErrStale},
		"settings":    {func(*machine) []Command { return []Command{externalConfig("b")} }, stateerr.ErrStale},
		"application": {func(*machine) []Command { return []Command{narrowed} }, stateerr.ErrStale},
		"deleted":     {func(*machine) []Command { return []Command{&authstate.DeleteExternalRole{Name: "ci/deploy"}} }, stateerr.ErrStale},
		"recreated": {func(*machine) []Command {
			return []Command{&authstate.DeleteExternalRole{Name: "ci/deploy"}, externalRole("other", 60)}
		}, stateerr.ErrStale},
		"moved": {func(m *machine) []Command {
			return []Command{&MoveMount{UUID: "ci", To: "auth/x/", Basis: m.basisOf("ci")}}
		}, stateerr.ErrStale},
		"disabled": {func(m *machine) []Command { return []Command{&DeleteMount{UUID: "ci", Basis: m.basisOf("ci")}} }, stateerr.ErrStale},
		"blocked": {func(*machine) []Command {
			return []Command{&authstate.SetApplicationState{Name: "shop", Blocked: true}}
		}, stateerr.ErrApplicationBlocked},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			m := withExternalRole(t)
			m.ok(m.externalLogin("early"))
			late := m.externalLogin("late")
			for _, c := range tc.change(m) {
				m.ok(c)
			}
			m.refused(late, tc.want)
		})
	}
}

func TestExternalBatchLoginOnlyActivatesTheApplication(t *testing.T) {
	t.Parallel()
	m := withExternalRole(t)
	login := m.externalLogin("t")
	login.Batch = true
	if m.ok(login); m.s.Token(hash("t")) != nil || m.s.Application("shop").Activated == 0 {
		t.Errorf("token %v, application %+v", m.s.Token(hash("t")), m.s.Application("shop"))
	}
}

func TestExternalRoleEndsAsAnAppRoleDoes(t *testing.T) {
	t.Parallel()
	m := withExternalRole(t)
	m.ok(m.externalLogin("t"))
	if got := reread(t, m.s).Token(hash("t")); string(got.Proof) != "proof of t" {
		t.Error("a snapshot lost the token's proof")
	}
	m.refused(&DeleteApplication{Name: "shop"}, stateerr.ErrApplicationInUse)
	renew := &authstate.RenewToken{Hash: hash("t"), Expire: m.now + 2*day, Role: "ci/deploy", Basis: m.s.RenewalBasis(m.s.Mounts().Find("ci"), m.s.ExternalRole("ci/deploy"))}
	m.ok(renew)
	m.ok(externalRole("main", 30))
	m.refused(renew, stateerr.ErrStale)

	m.ok(&authstate.DeleteExternalRole{Name: "ci/deploy"})
	if m.ok(externalRole("main", 60)); m.s.Token(hash("t")).Renewable {
		t.Error("a new role of the same name renews the old one's token")
	}
	m.ok(&DeleteMount{UUID: "ci", Basis: m.basisOf("ci")})
	if m.s.Token(hash("t")) != nil || m.s.ExternalRoleTree.Len()+m.s.ExternalConfigTree.Len() != 0 {
		t.Error("disabling the mount left its token, role or settings")
	}
	m.refused(externalRole("main", 60), stateerr.ErrMountMissing)
	m.refused(externalConfig("a"), stateerr.ErrMountMissing)
}

func TestNarrowingWriteEndsOnlyUnprovenRenewals(t *testing.T) {
	t.Parallel()
	role, config := externalRole("other", 60), externalConfig("b")
	role.EndUnproven, config.EndUnproven = true, true
	for _, write := range []Command{role, config} {
		m := withExternalRole(t)
		unproven, ofOtherRole := m.externalLogin("unproven"), m.externalLogin("of other role")
		unproven.Proof, ofOtherRole.Proof, ofOtherRole.Token.Meta[authstate.LoginRole] = nil, nil, "other"
		older := At(write, feature.UnprovenRenewals-1)
		if LevelOf(write) != feature.UnprovenRenewals || LevelOf(older) != feature.ExternalAuth {
			t.Errorf("%T: levels %d and %d", write, LevelOf(write), LevelOf(older))
		}
		for _, c := range []Command{m.externalLogin("proven"), unproven, ofOtherRole, older} {
			m.ok(c)
		}
		if !m.s.Token(hash("unproven")).Renewable {
			t.Errorf("%T ends renewals below its level", write)
		}
		m.ok(write)
		for name, want := range map[string]bool{"proven": true, "unproven": false, "of other role": write == role} {
			if got := m.s.Token(hash(name)).Renewable; got != want {
				t.Errorf("%T: the token %q has renewable %t", write, name, got)
			}
		}
	}
}

func TestExternalMountNeedsItsLevel(t *testing.T) {
	t.Parallel()
	for _, typ := range []string{mounts.JWTMount, mounts.OIDCMount, mounts.KubernetesMount, mounts.CertMount} {
		if got := LevelOf(At(enable("ci", "auth/ci/", typ), feature.ExternalAuth-1)); got != feature.ExternalAuth {
			t.Errorf("%s: level %d", typ, got)
		}
	}
}

// Invariant 11: an external role needs no secret of Signet's, so no restore may widen whom it admits.
func TestRestoreAdmitsNobodyAgain(t *testing.T) {
	t.Parallel()
	m := withExternalRole(t)
	backup := backupOf(t, m.s)
	if _, report := Merge(m.s, backup, hash("root")); len(report) != 0 {
		t.Errorf("a backup of the same state changes %+v", report)
	}

	m.ok(externalRole("narrower", 30))
	m.ok(externalConfig("b"))
	merged, report := Merge(m.s, backup, hash("root"))
	if r := merged.ExternalRole("ci/deploy"); r.JWT.Subject != "narrower" || r.TTL != 30 || r.Closed || merged.ExternalConfig(merged.Mounts().Find("ci")).JWT.Issuer != "b" {
		t.Errorf("changed since the backup: %+v", r)
	}
	if len(report) != 2 || !slices.Equal(report[0].Withheld.First, []string{"ci/deploy"}) || !slices.Equal(report[1].Withheld.First, []string{"auth/ci/config"}) {
		t.Errorf("report: %+v", report)
	}
	if again, _ := Merge(merged, backup, hash("root")); !reflect.DeepEqual(again.ExternalRole("ci/deploy"), merged.ExternalRole("ci/deploy")) {
		t.Error("a second restore changes the role")
	}

	m.ok(&authstate.DeleteExternalRole{Name: "ci/deploy"})
	merged, _ = Merge(m.s, backup, hash("root"))
	rebuilt, rebuildReport := disasterRestore(t, backup, m.s)
	if !merged.ExternalRole("ci/deploy").Closed || !rebuilt.ExternalRole("ci/deploy").Closed || rebuildReport.LoginRoles != 1 {
		t.Error("a deleted role came back open")
	}
	m.s = merged
	m.refused(m.externalLogin("t"), stateerr.ErrStale)
}

// The backup's policies were granted to those whom the role admitted then, and to nobody else.
func TestRestoreRevertsARoleOnlyForTheSameCallers(t *testing.T) {
	t.Parallel()
	bound := externalRole("main", 30)
	bound.Role.TokenCIDRs = []string{"192.0.2.0/24"}
	for name, tc := range map[string]struct {
		since []Command
		ttl   int64
	}{
		"same callers":    {[]Command{externalRole("main", 30)}, 60},
		"other subject":   {[]Command{externalRole("any", 30)}, 30},
		"other issuer":    {[]Command{externalRole("main", 30), externalConfig("b")}, 30},
		"fewer addresses": {[]Command{bound}, 30},
	} {
		m := withExternalRole(t)
		backup := backupOf(t, m.s)
		for _, c := range tc.since {
			m.ok(c)
		}
		merged, report := Merge(m.s, backup, hash("root"))
		r := merged.ExternalRole("ci/deploy")
		if withheld := report[0].Withheld.Count != 0; r.TTL != tc.ttl || withheld != (tc.ttl == 30) || !slices.Equal(r.TokenCIDRs, m.s.ExternalRole("ci/deploy").TokenCIDRs) {
			t.Errorf("%s: %+v, %+v", name, r, report)
		}
	}
}

func configWithPairIssuer() *authstate.PutExternalConfig {
	c := externalConfig("")
	c.Config.JWT.JWKS = []authstate.JWKSSource{{URL: "https://east.example/keys", Issuer: "east"}}
	return c
}

func roleWithAudienceClaim() *authstate.PutExternalRole {
	c := externalRole("main", 60)
	c.Role.JWT.AudienceClaim = "client_id"
	return c
}

func TestPairIssuersAndAudienceClaimsWaitForLevel11(t *testing.T) {
	t.Parallel()
	for _, c := range []Command{configWithPairIssuer(), roleWithAudienceClaim(), foreignWithAudienceClaim()} {
		if got := LevelOf(At(c, feature.AudienceClaim-1)); got != feature.AudienceClaim {
			t.Errorf("%T needs level %d", c, got)
		}
	}
}
