package state

import (
	"fmt"
	"testing"

	"github.com/signet-kms/signet/kms/state/feature"
	"github.com/signet-kms/signet/kms/state/issuerstate"
	"github.com/signet-kms/signet/kms/state/keystate"
	"github.com/signet-kms/signet/kms/state/stateerr"
)

func createOutbound(name, iss string) *issuerstate.CreateIssuer {
	c := createOrdinary(name, iss)
	c.Issuer.Outbound = true
	return c
}

func createOrdinary(name, iss string) *issuerstate.CreateIssuer {
	c := createIssuer(name, 1)
	c.Issuer.URL, c.Issuer.DeletionAllowed = iss, true
	return c
}

// withKey makes c an import of the named key.
func withKey(c *issuerstate.CreateIssuer, key string) *issuerstate.CreateIssuer {
	c.Version.Imported, c.Version.Public = true, []byte(key)
	return c
}

func importNext(name string, number uint32, key string) *issuerstate.RotateIssuer {
	v := version(name, number)
	v.Imported, v.Public = true, []byte(key)
	return &issuerstate.RotateIssuer{Issuer: name, Version: v}
}

func rsaVersion(name string, number uint32, alg string) keystate.KeyVersion {
	v := version(name, number)
	v.Type, v.Alg = keystate.RSA2048, alg
	return v
}

func (m *machine) activate(name string, number uint32) {
	m.t.Helper()
	m.after(60)
	m.ok(&issuerstate.ActivateIssuer{Issuer: name, Number: number})
}

func (m *machine) wantSigner(name, want string) {
	m.t.Helper()
	if got := fmt.Sprint(states(m.s, name), m.s.Key(testMount, name).SignerNumber()); got != want {
		m.t.Errorf("%s is %s, want %s", name, got, want)
	}
}

func TestOutboundAndOrdinaryIssuersShareNothing(t *testing.T) {
	t.Parallel()
	type create = func(name, iss string) *issuerstate.CreateIssuer
	for desc, kinds := range map[string][2]create{"ordinary first": {createOrdinary, createOutbound}, "outbound first": {createOutbound, createOrdinary}} {
		t.Run(desc, func(t *testing.T) {
			t.Parallel()
			first, second := kinds[0], kinds[1]
			m := raised(t)
			empty := m.s
			m.ok(withKey(first("a", "team"), "key"))
			m.ok(second("b", "other"))
			check := func(m *machine, issTaken bool) {
				t.Helper()
				m.refused(withKey(second("c", "free"), "key"), stateerr.ErrKeyOfOtherKind)
				if issTaken {
					m.refused(second("c", "team/"), stateerr.ErrIssOfOtherKind)
				}
			}
			check(m, true)
			m.refused(importNext("b", 2, "key"), stateerr.ErrKeyOfOtherKind)
			m.ok(&issuerstate.DeleteIssuer{Name: "a"})
			check(m, true)
			m.ok(&DestroyKey{Mount: testMount, Name: "a"})
			check(m, true)

			// Both restores keep what the destroyed issuer has reserved.
			check(rebuilt(t, empty, m.s), true)
			behind := rebuilt(t, empty, nil)
			behind.merge(m.s)
			check(behind, true)

			m.after(3600)
			m.ok(second("d", "team")) // its tokens have expired
			check(m, false)
			m.ok(withKey(first("e", "again"), "key"))
		})
	}
}

func TestIssOfAnOutboundVersionIsNoOtherIssuers(t *testing.T) {
	t.Parallel()
	m := raised(t)
	m.ok(createIssuer("acme", 1))
	m.ok(putForeign("corp", "corp:", "https://idp.example"))
	m.ok(withKey(createOutbound("a", ""), "key"))
	m.ok(withKey(createOutbound("b", ""), "key")) // outbound issuers may share both
	register := func(name, iss string) Command {
		return &issuerstate.RegisterVersion{Issuer: name, Number: 1, Iss: &iss}
	}
	m.refused(register("a", "https://acme.example"), stateerr.ErrIssOfOtherKind)
	m.refused(register("a", "https://idp.example"), stateerr.ErrIssuerIsForeign)
	m.refused(register("acme", "x"), stateerr.ErrVersionConflict)
	m.ok(register("a", "https://late.example"))
	m.ok(register("b", "https://late.example"))
	m.refused(createIssuer("late", 1), stateerr.ErrIssOfOtherKind)
}

// An issuer drops the records of old destroyed versions, but their keys stay reserved.
func TestDroppedVersionStaysReserved(t *testing.T) {
	t.Parallel()
	m := raised(t)
	m.ok(createOutbound("a", ""))
	for n := uint32(2); n < issuerstate.KeepDestroyed+4; n++ {
		m.ok(importNext("a", n, fmt.Sprint("key", n)))
		m.ok(&issuerstate.CancelRotation{Issuer: "a"})
	}
	if m.s.Version(testMount, "a", 2) != nil {
		t.Fatal("the record is still there")
	}
	m.refused(withKey(createIssuer("acme", 1), "key2"), stateerr.ErrKeyOfOtherKind)
}

func TestOnlyAnOperatorMovesAnOutboundIssuer(t *testing.T) {
	t.Parallel()
	m := raised(t)
	move := func(n uint32, to keystate.VersionState) Command {
		return &SetVersionState{Mount: testMount, Name: "a", Issuer: "a", Number: n, State: to}
	}
	nothingDue := func() {
		t.Helper()
		m.s.EachDue(func(d Due) { t.Errorf("%s of version %d is scheduled", d.Step, d.Number) })
	}
	m.ok(createOutbound("a", "team"))
	m.ok(&issuerstate.RotateIssuer{Issuer: "a", Version: version("a", 2)})
	nothingDue()
	m.refused(move(2, keystate.Active), stateerr.ErrBadMove)
	m.refused(&issuerstate.RegisterVersion{Issuer: "a", Number: 2, KID: ptr("a1")}, stateerr.ErrKIDTaken)
	m.ok(&issuerstate.RegisterVersion{Issuer: "a", Number: 2, KID: ptr("K2")})
	m.refused(&issuerstate.RegisterVersion{Issuer: "a", Number: 1, KID: ptr("K2")}, stateerr.ErrKIDTaken)
	m.activate("a", 2)
	m.wantSigner("a", "[active active] 2")
	m.activate("a", 1)
	m.wantSigner("a", "[active active] 1")
	m.refused(move(1, keystate.Retired), stateerr.ErrBadMove)
	m.ok(move(2, keystate.Suspended))
	m.refused(&issuerstate.ActivateIssuer{Issuer: "a", Number: 2}, stateerr.ErrBadMove)
	m.ok(move(2, keystate.Active))
	m.ok(move(2, keystate.Retired))
	m.refused(&issuerstate.ActivateIssuer{Issuer: "a", Number: 2}, stateerr.ErrBadMove)
	m.ok(&issuerstate.RotateIssuer{Issuer: "a", Version: version("a", 3)})
	m.ok(&issuerstate.CompromiseVersion{Issuer: "a", Number: 1})
	m.wantSigner("a", "[compromised retired pending] 1")
	m.refused(&issuerstate.RegisterVersion{Issuer: "a", Number: 1, KID: ptr("K1")}, stateerr.ErrVersionConflict)
	nothingDue()
	m.activate("a", 3)
	m.ok(move(1, keystate.Destroyed))
	m.ok(move(2, keystate.Destroyed))
	m.wantSigner("a", "[destroyed destroyed active] 3")
}

func TestRestoresOfAnOutboundIssuer(t *testing.T) {
	t.Parallel()
	m := raised(t)
	empty := m.s
	m.ok(createOutbound("a", "team"))
	m.ok(&issuerstate.RotateIssuer{Issuer: "a", Version: version("a", 2)})
	waiting := *m
	m.ok(&issuerstate.RegisterVersion{Issuer: "a", Number: 2, KID: ptr("K2"), Iss: ptr("team.2"), Certificates: [][]byte{{1}}})
	m.activate("a", 2)
	forward := *m
	m.activate("a", 1)
	back := m.s
	wantRegistered := func(m *machine) {
		t.Helper()
		if v := m.s.Version(testMount, "a", 2); v.TokenKID() != "K2" || v.Iss != "team.2" || len(v.Certificates) != 1 {
			t.Errorf("version 2 has the kid %q, the iss %q and %d certificates", v.TokenKID(), v.Iss, len(v.Certificates))
		}
	}

	// The later activation wins, whichever side has it.
	m.merge(forward.s)
	m.merge(waiting.s)
	m.wantSigner("a", "[active active] 1")
	wantRegistered(m)
	behind := waiting
	behind.merge(forward.s)
	behind.wantSigner("a", "[active active] 2")
	wantRegistered(&behind)
	behind.merge(back)
	behind.merge(forward.s)
	behind.wantSigner("a", "[active active] 1")

	// A rebuild keeps a version that waited, since the partner may know no other by now.
	r := rebuilt(t, waiting.s, forward.s)
	r.want("a", "[1:waiting-active 2:waiting-active]")
	r.merge(forward.s)
	r.ok(&EnableRestored{Mount: testMount, Name: "a"})
	r.wantSigner("a", "[active active] 2")
	wantRegistered(r)

	// A lost one comes back, although its kid has changed since the backup.
	r = rebuilt(t, empty, back)
	r.merge(waiting.s)
	r.want("a", "[1:waiting-active 2:waiting-active]")
}

func TestMergeKeepsTheKindsApart(t *testing.T) {
	t.Parallel()
	m := raised(t)
	m.ok(createOutbound("a", "team"))
	fork := *m
	fork.ok(&issuerstate.RegisterVersion{Issuer: "a", Number: 1, Iss: ptr("https://acme.example")})
	fork.ok(importNext("a", 2, "key"))
	fork.ok(createOutbound("same-iss", "https://acme.example"))
	fork.ok(withKey(createOutbound("same-key", ""), "key"))
	fork.ok(createOutbound("harmless", "team"))
	m.ok(withKey(createIssuer("acme", 1), "key"))
	ordinary := m.s
	m.merge(fork.s)
	m.wantSigner("a", "[active] 1")
	if iss := m.s.Version(testMount, "a", 1).Iss; iss != "" || m.s.Issuer("same-iss") != nil || m.s.Issuer("same-key") != nil || m.s.Issuer("harmless") == nil {
		t.Errorf("the iss is %q, and the issuers are %v", iss, m.s.IssuerNamesAfter("", 10))
	}
	if fork.merge(ordinary); fork.s.Issuer("acme") != nil {
		t.Error("the ordinary issuer was restored")
	}
}

func TestNoRestoreChangesAnAlgorithm(t *testing.T) {
	t.Parallel()
	wantAlgs := func(m *machine, want string) {
		t.Helper()
		var got []string
		for _, v := range m.s.VersionsOf(testMount, "acme") {
			if !v.IsPlaceholder() {
				got = append(got, fmt.Sprint(v.Number, ":", m.s.Issuer("acme").AlgOf(v), ":", v.Type))
			}
		}
		if fmt.Sprint(got) != want {
			t.Errorf("the versions are %v, want %s", got, want)
		}
	}
	const both = "[1:ES256:ecdsa-p256 2:RS256:rsa-2048]"
	m := raised(t)
	empty := m.s
	m.ok(createIssuer("acme", 1))
	before, fork := *m, *m
	m.refused(&issuerstate.RotateIssuer{Issuer: "acme", Version: rsaVersion("acme", 2, "")}, stateerr.ErrVersionConflict)
	m.ok(&issuerstate.RotateIssuer{Issuer: "acme", Version: rsaVersion("acme", 2, "RS256")})
	m.activate("acme", 2)
	after := m.s
	m.merge(before.s)
	m.wantSigner("acme", "[retired active] 2")
	wantAlgs(m, both)

	for _, backup := range []*State{empty, before.s} {
		r := rebuilt(t, backup, after)
		r.merge(after)
		r.want("acme", "[1:waiting-retired 2:waiting-active]")
		wantAlgs(r, both)
	}

	// The same key and kid under another algorithm is another version.
	fork.ok(&issuerstate.RotateIssuer{Issuer: "acme", Version: rsaVersion("acme", 2, "PS256")})
	fork.merge(after)
	wantAlgs(&fork, "[1:ES256:ecdsa-p256 2:PS256:rsa-2048]")

	// A placeholder in a backup ends the version, and leaves its algorithm.
	fork = *m
	m.ok(&issuerstate.CompromiseVersion{Issuer: "acme", Number: 2, Next: new(rsaVersion("acme", 3, "RS256"))})
	fork.merge(rebuilt(t, before.s, m.s).s)
	wantAlgs(&fork, both)

	before.merge(after)
	before.wantSigner("acme", "[retired active] 2")
	wantAlgs(&before, both)
}

func TestNewKindsOfVersionsWaitForTheirLevel(t *testing.T) {
	t.Parallel()
	for _, c := range []Command{createOutbound("a", ""), &issuerstate.RotateIssuer{Issuer: "a", Version: rsaVersion("a", 2, "RS256")}} {
		if got := LevelOf(At(c, feature.OutboundIssuers-1)); got != feature.OutboundIssuers {
			t.Errorf("%T needs level %d", c, got)
		}
	}
}
