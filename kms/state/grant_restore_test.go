package state

import (
	"slices"
	"testing"

	"pgregory.net/rapid"

	"github.com/signet-kms/signet/kms/state/clusterstate"
	"github.com/signet-kms/signet/kms/state/grant"
	"github.com/signet-kms/signet/kms/state/issuerstate"
)

// merge restores a backup into the machine, and checks that a second restore would change nothing.
func (g *granting) merge(backup *State) []clusterstate.Change {
	g.t.Helper()
	g.ok(&clusterstate.Tick{})
	merged, changes := Merge(g.s, backupOf(g.t, backup), hash("root"))
	again, _ := Merge(merged, backup, hash("root"))
	if !slices.Equal(snapshotBytes(g.t, merged), snapshotBytes(g.t, again)) {
		g.t.Fatal("the merge is not idempotent")
	}
	g.s = merged
	return changes
}

func TestOldBackupRevivesNothingAndLogsNobodyOut(t *testing.T) {
	t.Parallel()
	g := newGranting(t)
	eve, sameSecond, later := family{"eve", "shop", "laptop"}, family{"bob", "shop", "phone"}, family{"joe", "shop", "laptop"}
	g.begin(ann, annPhone, annBlog, bob, eve)
	g.after(10)
	g.presents(bob, 1, grant.Next)
	backup := g.s

	g.begin(sameSecond)
	g.presents(bob, 2, grant.Next)
	g.presents(ann, 0, grant.Reuse)
	g.ok(revoking(g.acme, g.ofGrant(eve)))
	g.ok(&DeleteClient{refOf(g.acme), "blog"})
	g.ok(&ReplaceGrant{refOf(g.acme), grant.Terms{Ref: bob.ref(), Scope: "less"}})
	g.ok(&issuerstate.ConfigIssuer{Name: "acme", Authorization: ptr("https://login.example")})
	g.after(daySeconds)
	g.begin(later)
	narrowed := putClient(g.acme, "shop")
	narrowed.Client.RedirectURIs = nil
	g.ok(narrowed)

	changes := g.merge(backup)
	if c := changeOf(changes, "clients"); !slices.Equal(c.Withheld.First, []string{"acme/blog", "acme/shop"}) || c.Restored.Count != 0 {
		t.Errorf("%+v", c)
	}
	if c := changeOf(changes, "grants"); c.Withheld.Count != 2 || c.Withheld.First != nil || c.Changed.Count+c.Revoked.Count != 0 {
		t.Errorf("%+v", c)
	}
	if all := g.s.Grants.Clients("acme"); len(all) != 1 || len(all[0].RedirectURIs) != 0 || g.grant(eve) != nil || g.s.Issuer("acme").AuthorizationEndpoint == "" {
		t.Error("a client, its settings or a grant came back, or the authorization endpoint is gone")
	}
	g.ended(ann, 1)
	g.ended(eve, 1)
	g.fork().presents(bob, 1, grant.Reuse)
	if r := g.presents(bob, 3, grant.Next); r.Scope != "less" || len(r.Rights) != 0 {
		t.Errorf("%+v", r)
	}
	for _, f := range []family{annPhone, sameSecond, later} {
		g.presents(f, 1, grant.Next)
	}
}

func TestMergeRestoresTheAuthorizationEndpoint(t *testing.T) {
	t.Parallel()
	g := withGrants(t)
	backup := g.s
	g.ok(&issuerstate.ConfigIssuer{Name: "acme", Authorization: ptr("https://wrong.example")})
	g.merge(backup)
	if got := g.s.Issuer("acme").AuthorizationEndpoint; got != "https://acme.example/login" {
		t.Error(got)
	}
}

func TestMergeRestoresTheEndSessionEndpoint(t *testing.T) {
	t.Parallel()
	g := withGrants(t)
	g.ok(&issuerstate.ConfigIssuer{Name: "acme", EndSession: ptr("https://acme.example/logout")})
	backup := g.s
	g.ok(&issuerstate.ConfigIssuer{Name: "acme", EndSession: ptr("")})
	g.merge(backup)
	if got := g.s.Issuer("acme").EndSessionEndpoint; got != "https://acme.example/logout" {
		t.Error(got)
	}
}

// After a recovery from a lost quorum, the backup may have commands that the cluster lacks.
func TestMergeOfLostGrantWrites(t *testing.T) {
	t.Parallel()
	eve, joe := family{"eve", "shop", "laptop"}, family{"joe", "shop", "laptop"}
	for _, gap := range []int64{0, 10} { // seconds between the logins and the backup
		g := newGranting(t)
		g.begin(ann, annPhone, annBlog, bob, eve)
		g.ok(codeConsent(g.acme, joe))
		lost := g.fork()
		lost.after(gap)
		lost.presents(bob, 1, grant.Next)
		lost.presents(bob, 2, grant.Next)
		lost.presents(joe, 0, grant.Next)
		lost.ok(revoking(g.acme, g.ofFamily(ann), g.ofGrant(eve), g.ofClient("blog")))

		g.after(daySeconds)
		g.presents(ann, 1, grant.Next)
		g.presents(annPhone, 1, grant.Next)
		if c := changeOf(g.merge(lost.s), "grants"); c.Revoked.Count != 1 || c.Changed.Count < 2 {
			t.Errorf("gap %d: %+v", gap, c)
		}
		g.ended(ann, 2)
		g.ended(annBlog, 1)
		g.ended(joe, 1) // its code had expired in the cluster
		if g.grant(eve) != nil {
			t.Errorf("gap %d: a withdrawn grant stays", gap)
		}
		g.fork().presents(bob, 1, grant.Reuse)
		g.presents(bob, 3, grant.Next)
		g.presents(annPhone, 2, grant.Next)
	}
}

func TestLostIssuerComesBackWithClientsButNoGrants(t *testing.T) {
	t.Parallel()
	g := newGranting(t)
	lost := g.fork()
	lost.acme = lost.issue("other", "u-other")
	lost.ok(putClient(lost.acme, "shop"))
	lost.begin(ann)
	g.acme = lost.acme
	if c := changeOf(g.merge(lost.s), "clients"); !slices.Equal(c.Restored.First, []string{"other/shop"}) {
		t.Errorf("%+v", c)
	}
	g.ended(ann, 1)
	g.begin(annPhone)
}

// liveFamilies returns the generation of each live family of the users that randomGrantCommand knows.
func (g *granting) liveFamilies() map[grant.FamilyHash]uint32 {
	live := map[grant.FamilyHash]uint32{}
	for _, user := range []string{"ann", "bob"} {
		for _, found := range g.s.Grants.GrantsOf("acme", g.key(g.acme), user, grant.Seconds(g.now)) {
			for _, f := range found.Families {
				live[f.Hash] = f.Generation
			}
		}
	}
	return live
}

func TestMergeOfRandomGrantHistories(t *testing.T) {
	t.Parallel()
	base := withGrants(t)
	rapid.Check(t, func(rt *rapid.T) {
		history := func(g *granting, label string) {
			for range rapid.IntRange(0, 20).Draw(rt, label) {
				g.after(rapid.SampledFrom([]int64{0, 0, 1, 1, 60, 16 * daySeconds}).Draw(rt, "seconds"))
				_, _ = g.do(randomGrantCommand(rt, g.s, g.acme))
			}
		}
		g := base.fork()
		history(g, "before")
		common, lost, forked := g.liveFamilies(), g.fork(), rapid.Bool().Draw(rt, "forked")
		if forked {
			lost.index += 1000 // gives its families other names
			history(lost, "lost")
			g.now = lost.now + second
		}
		history(g, "since")
		before := g.liveFamilies()
		g.merge(lost.s)
		after, inBackup := g.liveFamilies(), lost.liveFamilies()
		for hash, generation := range after {
			own, alive := before[hash]
			if !alive || generation != max(own, inBackup[hash]) {
				rt.Fatalf("family %x has generation %d; the cluster had %d (alive: %t), and the backup %d", hash, generation, own, alive, inBackup[hash])
			}
		}
		if !forked && len(after) != len(before) {
			rt.Fatalf("an old backup left %d of %d families", len(after), len(before))
		}

		lost.now = g.now
		unexpiredInBackup := lost.liveFamilies()
		for hash := range common {
			if _, unexpired := unexpiredInBackup[hash]; !unexpired && inBackup[hash] > before[hash] {
				continue // the backup's later token replaces the cluster's, and has expired since
			}

			_, kept := inBackup[hash]
			_, had := before[hash]
			if _, alive := after[hash]; kept && had && !alive {
				rt.Fatalf("family %x ended, although it was alive in both", hash)
			}
		}
	})
}

func TestDisasterRestoreEndsFamiliesAndKeepsGrants(t *testing.T) {
	t.Parallel()
	g := newGranting(t)
	eve := family{"eve", "shop", "laptop"}
	g.begin(ann, annPhone, bob, eve)
	g.ok(codeConsent(g.acme, annBlog))
	g.after(100) // the code has expired, and is not counted
	g.ok(revoking(g.acme, g.ofFamily(bob)))
	backup := g.s
	g.after(10)
	g.ok(revoking(g.acme, g.ofGrant(eve)))
	for _, tombstones := range []*State{nil, g.s} {
		s, r := disasterRestore(t, backup, tombstones)
		restored := &granting{&machine{t: t, s: s, index: s.Index, now: s.Time}, g.acme}
		if r.Families != 3 || len(s.Grants.Clients("acme")) != 2 {
			t.Errorf("%d families ended, and %d clients are left", r.Families, len(s.Grants.Clients("acme")))
		}
		for _, f := range []family{ann, annPhone, annBlog, bob, eve} {
			restored.ended(f, 1)
			if withdrawn := f == eve && tombstones != nil; withdrawn != (restored.grant(f) == nil) {
				t.Errorf("%v has the grant %+v; tombstones: %t", f, restored.grant(f), tombstones != nil)
			}
		}
	}
}
