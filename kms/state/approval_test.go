package state

import (
	"crypto/ed25519"
	"crypto/x509"
	"fmt"
	"strings"
	"testing"

	"github.com/signet-kms/signet/client/jose"
	"github.com/signet-kms/signet/kms/state/approval"
	"github.com/signet-kms/signet/kms/state/authstate"
	"github.com/signet-kms/signet/kms/state/feature"
	"github.com/signet-kms/signet/kms/state/issuerstate"
	"github.com/signet-kms/signet/kms/state/keystate"
	"github.com/signet-kms/signet/kms/state/mounts"
	"github.com/signet-kms/signet/kms/state/stateerr"
	"github.com/signet-kms/signet/kms/state/stored"
)

func requestRef(id string) approval.Ref { return approval.Ref{Mount: testMount, Key: "k", ID: id} }

func person(name string) approval.Identity {
	return approval.Identity{AuthMount: "u", Role: "r", Name: name, Trust: "t", Claims: map[string]string{"run": "1"}}
}

func setRule(required int) *approval.SetRule {
	return &approval.SetRule{Ref: requestRef(""), Rule: &approval.Rule{
		AuthMount: "u", Role: "r", Trust: "t", Approvers: []string{"ann", "bob"}, Required: required, TTL: 60, MaxSignatures: 5,
	}}
}

func askToSign(id, requester string) *approval.Create {
	return &approval.Create{Ask: approval.Ask{Ref: requestRef(id), Requester: person(requester), Version: 1, Signatures: 2}}
}

func approve(id string) *approval.Vote {
	return &approval.Vote{Ref: requestRef(id), Voter: person("ann")}
}

func useApproval(digest string) *approval.Use {
	return &approval.Use{Mount: testMount, Key: "k", Version: 1, Requester: person("job"), Digest: digest}
}

// withRequest returns a machine in which the request "a" needs one approval.
func withRequest(t *testing.T) *machine {
	m := raised(t)
	m.ok(createKey("k", 1))
	m.ok(setRule(1))
	m.ok(askToSign("a", "job"))
	return m
}

func TestApprovalCountsEachDigestOnce(t *testing.T) {
	t.Parallel()
	m := withRequest(t)
	m.refused(useApproval("1"), stateerr.ErrApprovalRequired)
	m.ok(approve("a"))
	for _, digest := range []string{"1", "1", "2", "1", "2"} {
		m.ok(useApproval(digest))
		m.s = reread(t, m.s)
	}
	m.refused(useApproval("3"), stateerr.ErrApprovalRequired)
}

func TestApprovalExpiresByTheTimeOfTheCommand(t *testing.T) {
	t.Parallel()
	m := withRequest(t)
	m.ok(askToSign("late", "job"))
	m.after(approval.PendingSeconds - 1)
	m.ok(approve("a"))
	m.after(59)
	m.ok(useApproval("1"))
	m.refused(approve("late"), stateerr.ErrRequestClosed)
	m.after(1)
	m.refused(useApproval("1"), stateerr.ErrApprovalRequired)
	m.after(-30) // the next leader's clock is behind
	m.refused(useApproval("1"), stateerr.ErrApprovalRequired)
}

// The service makes these checks too, but on a state that may change before the command is applied.
func TestApprovalCommandsCheckTheRule(t *testing.T) {
	t.Parallel()
	m := withRequest(t)
	ask, tighten := askToSign("b", "job"), setRule(2)
	ask.Basis = stored.BasedOn(m.s.Approvals.Rule(testMount, "k"))
	tighten.Basis = ask.Basis
	m.refused(askToSign("a", "job"), stateerr.ErrStale)
	m.ok(tighten)
	m.refused(tighten, stateerr.ErrStale)
	m.refused(ask, stateerr.ErrStale)
	m.refused(approve("a"), stateerr.ErrRequestClosed)
	m.refused(setRule(0), stateerr.ErrBadApprovalRule)
	m.refused(setRule(1), stateerr.ErrApprovalRequired)
	m.refused(&approval.SetRule{Ref: requestRef("a")}, stateerr.ErrApprovalRequired)
}

func TestApprovalRequestsAreBounded(t *testing.T) {
	t.Parallel()
	m := withRequest(t)
	for i := 1; i < approval.MaxRequests; i++ {
		requester := "job"
		if i >= approval.MaxOpenPerCaller {
			requester = fmt.Sprint(i)
		}
		m.ok(askToSign(fmt.Sprint(i), requester))
	}
	anotherRun := askToSign("b", "job")
	anotherRun.Requester.Claims["run"] = "2"
	m.refused(anotherRun, stateerr.ErrRequestsByCaller)
	m.refused(askToSign("b", "other"), stateerr.ErrRequestsFull)
	m.ok(&approval.Cancel{Ref: requestRef("7")})
	m.ok(anotherRun)
	if n := len(m.s.Approvals.Requests(testMount, "k")); n != approval.MaxRequests || m.s.Approvals.Request(requestRef("7")) != nil {
		t.Errorf("the key has %d requests, and the canceled one must be gone", n)
	}
}

func TestApprovalRuleGuardsImports(t *testing.T) {
	t.Parallel()
	imported := func(name string, number uint32, public string) *keystate.CreateKey {
		c := createKey(name, number)
		c.Key.Imported, c.Key.DeletionAllowed, c.Version.Imported, c.Version.Public = true, true, true, []byte(public)
		return c
	}
	m := raised(t)
	m.ok(imported("k", 1, "public"))
	m.ok(imported("copy", 1, "public"))
	m.refused(setRule(1), stateerr.ErrKeyHasCopy)
	m.ok(&keystate.DeleteKey{Mount: testMount, Name: "copy", Grace: day})
	m.refused(setRule(1), stateerr.ErrKeyHasCopy)
	m.ok(&DestroyKey{Mount: testMount, Name: "copy", Early: true})
	m.ok(setRule(1))
	m.ok(publicOnlyKey("verifier"))

	again, backup := imported("other", 1, "public"), keyBackup("other", 1, 2)
	backup.Versions[1].Public = []byte("public")
	for _, c := range []Command{
		again, &keystate.RotateKey{Version: again.Version}, &keystate.RestoreKey{Backup: backup},
		&keystate.AmendVersion{Mount: testMount, Name: "verifier", Number: 1, Public: []byte("public"), Sealed: []byte("x")},
		m.issuerWith("https://other.example", again.Version), &issuerstate.RotateIssuer{Version: again.Version},
		&issuerstate.CompromiseVersion{Next: &again.Version},
	} {
		m.refused(c, stateerr.ErrCopyOfRuledKey)
	}
	for _, c := range []Command{
		&keystate.RotateKey{Version: imported("k", 2, "another").Version},
		&keystate.RestoreKey{Backup: keyBackup("k", 1, 2), Force: true},
		&keystate.TrimKey{Mount: testMount, Name: "k", MinAvailable: 2},
	} {
		m.refused(c, stateerr.ErrKeyHasRule)
	}
	m.ok(&keystate.AmendVersion{Mount: testMount, Name: "k", Number: 1, Public: []byte("public"), Certificates: [][]byte{{1}}})
}

// sharedKey returns a command that always imports the same private key.
func sharedKey(name string, number uint32) *keystate.CreateKey {
	c := createKey(name, number)
	c.Key.Imported, c.Key.ImportRotation, c.Version.Imported = true, true, true
	c.Version.Public, _ = x509.MarshalPKIXPublicKey(make(ed25519.PublicKey, ed25519.PublicKeySize))
	c.Version.KID, _ = jose.Thumbprint(c.Version.Public)
	return c
}

func TestApprovalRuleGuardsLostVersions(t *testing.T) {
	t.Parallel()
	m := raised(t)
	noKey, first := m.s, createKey("k", 1)
	first.Key = sharedKey("k", 1).Key
	m.ok(first)
	noVersion := m.s
	m.ok(&keystate.RotateKey{Version: sharedKey("k", 2).Version})
	noRule := rebuilt(t, noVersion, m.s)
	noRule.ok(sharedKey("copy", 1))
	noRule.refused(setRule(1), stateerr.ErrKeyHasCopy)

	m.ok(setRule(1))
	lostKey, lostVersion, replaced := rebuilt(t, noKey, m.s), rebuilt(t, noVersion, m.s), rebuilt(t, noKey, m.s)
	replaced.ok(createKey("k", 3))
	for _, lost := range []*machine{lostKey, lostVersion, replaced} {
		again := sharedKey("copy", 1)
		lost.refused(again, stateerr.ErrCopyOfRuledKey)
		again.Version.KID = "chosen"
		lost.refused(lost.issuerWith("https://copy.example", again.Version), stateerr.ErrCopyOfRuledKey)
	}
	lostVersion.refused(&keystate.TrimKey{Mount: testMount, Name: "k", MinAvailable: 3}, stateerr.ErrKeyHasRule)

	lostKey.ok(enable("b", "b/", mounts.TransitMount))
	lostKey.refused(&MoveMount{UUID: "b", To: "transit/", Basis: lostKey.basisOf("b")}, stateerr.ErrStale)
}

func TestApprovalRuleKeepsARestoreFromBringingBackACopy(t *testing.T) {
	t.Parallel()
	m := raised(t)
	m.ok(sharedKey("k", 1))
	noKey, first := m.s, createKey("copy", 1)
	first.Key = sharedKey("copy", 1).Key
	m.ok(first)
	noVersion := m.s
	m.ok(&keystate.RotateKey{Version: sharedKey("copy", 2).Version})
	for i, lost := range []*machine{
		rebuilt(t, noKey, m.s), rebuilt(t, noVersion, m.s), rebuilt(t, noKey, nil), rebuilt(t, noVersion, nil),
	} {
		for _, change := range []*approval.SetRule{setRule(1), {Ref: requestRef(""), Recover: true}} {
			lost.ok(change)
			lost.merge(m.s)
			v := lost.s.Version(testMount, "copy", 2)
			if back := v != nil && len(v.Sealed) != 0; back != (change.Rule == nil) {
				t.Errorf("case %d: with the rule %v, the copy is %+v", i, change.Rule, v)
			}
		}
	}
}

func TestApprovalRuleKeepsItsAuthMethodFromComingBackElsewhere(t *testing.T) {
	t.Parallel()
	m := withRequest(t)
	m.ok(enable("u", "auth/people/", "oidc"))
	m.ok(&DeleteMount{UUID: "u", Basis: m.basisOf("u")})
	m.refused(&MoveMount{UUID: "u", To: "auth/aside/", Basis: m.basisOf("u")}, stateerr.ErrApproversMount)
}

func TestApprovalRuleSurvivesRestores(t *testing.T) {
	t.Parallel()
	m := raised(t)
	noKey := m.s
	m.ok(createKey("k", 1))
	noRule := m.s
	m.ok(setRule(1))
	weaker := m.s
	m.ok(setRule(2)) // in the same instant
	merged := func(cluster, backup *State) *State {
		s, _ := Merge(cluster, backupOf(t, backup), hash("root"))
		return s
	}
	recovered := func(backup, last *State) *State {
		s, _ := disasterRestore(t, backup, last)
		return s
	}
	older := *noRule
	older.Membership.Level = feature.Approvals - 1
	for name, s := range map[string]*State{
		"a backup without the rule":            merged(m.s, noRule),
		"a backup with a weaker rule":          merged(m.s, weaker),
		"a cluster that lost the key":          merged(noKey, m.s),
		"a cluster that lost the rule":         merged(noRule, m.s),
		"a cluster that lost the change":       merged(weaker, m.s),
		"disaster recovery without tombstones": recovered(m.s, nil),
		"disaster recovery without the rule":   recovered(noRule, m.s),
		"disaster recovery of a weaker rule":   recovered(weaker, m.s),
		"disaster recovery from level 10":      recovered(&older, m.s),
		"a lost key that is restored later":    merged(recovered(noKey, m.s), noRule),
		"a second disaster recovery":           recovered(noRule, recovered(noKey, m.s)),
	} {
		rule := reread(t, s).Approvals.Rule(testMount, "k")
		if s.Key(testMount, "k") == nil || rule == nil || !rule.Equal(setRule(2).Rule) || s.Membership.Level < feature.Approvals {
			t.Errorf("%s: the rule is %+v at level %d", name, rule, s.Membership.Level)
		}
	}

	lost := rebuilt(t, noKey, m.s)
	derived := createKey("k", 2)
	derived.Key.Derived = true
	lost.refused(derived, stateerr.ErrKeyHasRule)
	lost.refused(lost.issuerWith("https://k.example", version("k", 2)), stateerr.ErrKeyHasRule)

	m.ok(&approval.SetRule{Ref: requestRef(""), Recover: true})
	m.ok(&keystate.ConfigKey{Mount: testMount, Name: "k", DeletionAllowed: ptr(true)})
	m.ok(&keystate.DeleteKey{Mount: testMount, Name: "k"})
	m.after(1)
	m.ok(createKey("k", 2))
	if len(merged(m.s, weaker).Approvals.Rules())+len(recovered(weaker, m.s).Approvals.Rules()) != 0 {
		t.Error("a new key got the rule of a destroyed key with the same name")
	}
}

func TestApprovalIsNotRestored(t *testing.T) {
	t.Parallel()
	m := withRequest(t)
	m.ok(approve("a"))
	unused := m.s
	m.ok(useApproval("1"))
	m.ok(useApproval("2"))
	m.merge(unused)
	m.refused(useApproval("3"), stateerr.ErrApprovalRequired)
	m.ok(&approval.Cancel{Ref: requestRef("a")})
	m.merge(unused)
	m.refused(useApproval("1"), stateerr.ErrApprovalRequired)
	if s, _ := disasterRestore(t, unused, nil); s.Approvals.Request(requestRef("a")) != nil {
		t.Error("disaster recovery kept a request")
	}
}

// Every signature looks for a rule, so a key without one must not pay for that.
func TestApprovalRuleLookupDoesNotAllocate(t *testing.T) {
	s, name := withRequest(t).s, strings.Repeat("k", 128)
	if n := testing.AllocsPerRun(100, func() { s.Approvals.Rule(testMount, name) }); n != 0 {
		t.Errorf("a lookup makes %v allocations", n)
	}
}

// Stored rules have this hash. If it changed, their approvers couldn't approve after an upgrade.
func TestApprovalLoginTrustIsStable(t *testing.T) {
	t.Parallel()
	config := &authstate.JWTConfig{DiscoveryURL: "https://idp.example", ClientID: "signet"}
	role := &authstate.JWTRule{OIDC: true, UserClaim: "email", Mappings: map[string]string{"a": "1", "b": "2", "c": "3"}}
	for range 2 {
		if got := authstate.LoginTrust(config, role); got != "rhlArZ-bWuipNOtrhUAGR4YbDWUfObTP1k_8UlxMhk0" {
			t.Errorf("the hash is %s", got)
		}
		config.ClientSecret, config.DefaultRole, config.Algs = stored.Secret("new"), "other", []string{}
	}
}
