package state

import (
	"fmt"
	"testing"

	"github.com/signet-kms/signet/kms/state/clusterstate"
	"github.com/signet-kms/signet/kms/state/grant"
	"github.com/signet-kms/signet/kms/state/issuerstate"
	"github.com/signet-kms/signet/kms/state/stateerr"
)

func TestTurnTable(t *testing.T) {
	t.Parallel()
	type step struct {
		after     int64 // seconds since the step before
		presented uint32
		want      grant.Outcome
	}
	const next, repeat, reuse = grant.Next, grant.Repeat, grant.Reuse
	for name, steps := range map[string][]step{
		"the current token":                  {{0, 0, next}, {0, 1, next}, {900, 2, next}},
		"a lost answer, days later":          {{0, 0, next}, {0, 1, next}, {20 * daySeconds, 1, repeat}, {60, 1, repeat}, {0, 2, next}},
		"the token before, after the next":   {{0, 0, next}, {0, 1, next}, {0, 2, next}, {0, 1, reuse}},
		"a token given out twice, for 10 s":  {{0, 0, next}, {0, 1, next}, {0, 1, repeat}, {60, 2, next}, {10, 2, repeat}},
		"a token given out twice, for 11 s":  {{0, 0, next}, {0, 1, next}, {0, 1, repeat}, {60, 2, next}, {11, 2, reuse}},
		"a repeat does not prolong the 10 s": {{0, 0, next}, {0, 1, next}, {0, 1, repeat}, {0, 2, next}, {9, 2, repeat}, {2, 2, reuse}},
		"an unshared turn lifts the 10 s":    {{0, 0, next}, {0, 1, next}, {0, 1, repeat}, {0, 2, next}, {0, 3, next}, {3600, 3, repeat}},
		"a code in its last second":          {{59, 0, next}, {daySeconds, 1, next}},
		"a code twice":                       {{0, 0, next}, {0, 0, reuse}},
		"a used code, after its 60 s":        {{0, 0, next}, {3600, 0, reuse}},
		"a token whose turns were lost":      {{0, 0, next}, {0, 5, next}, {0, 5, repeat}, {0, 1, reuse}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			g := newGranting(t)
			g.ok(codeConsent(g.acme, ann))
			for _, s := range steps {
				g.after(s.after)
				g.presents(ann, s.presented, s.want)
				if reused := s.want == reuse; reused != (g.family(ann) == nil) || reused != (g.revokedBefore(ann) != 0) {
					t.Fatalf("after %+v the family is %+v, and tokens before %d are revoked", s, g.family(ann), g.revokedBefore(ann))
				}
			}
		})
	}
}

func TestSharedTurnsAreCountedAndEndNothing(t *testing.T) {
	t.Parallel()
	g := newGranting(t)
	g.begin(ann)
	const turns = 140 // more than the stored count holds
	for n := uint32(1); n <= turns; n++ {
		g.after(900)
		g.presents(ann, n, grant.Next)
		for range 2 {
			if got, want := g.presents(ann, n, grant.Repeat).Shared, min(int(n), 128); got != want {
				t.Fatalf("%d shared turns, want %d", got, want)
			}
		}
	}
	g.presents(ann, turns+1, grant.Next)
	g.presents(ann, turns+2, grant.Next)
	if got := g.presents(ann, turns+2, grant.Repeat).Shared; got != 1 {
		t.Errorf("%d shared turns after an unshared one", got)
	}
}

func TestReuseEndsOneFamilyAndBlocksNobody(t *testing.T) {
	t.Parallel()
	g := newGranting(t)
	g.begin(ann, annPhone, annBlog, bob)
	g.presents(ann, 1, grant.Next)
	c := turn(g.acme, ann, 2)
	if NeedsBarrier(c, g.ok(c)) {
		t.Error("an ordinary turn waits for the revocation barrier")
	}
	c = turn(g.acme, ann, 1)
	if r := g.ok(c); !NeedsBarrier(c, r) || !NeedsBarrier(c, Replay{Result: r}) {
		t.Errorf("%+v does not wait for the revocation barrier", r)
	}
	if got := g.revokedBefore(ann); got != g.now/second+1 || g.revokedBefore(annBlog) != 0 || g.revokedBefore(bob) != 0 {
		t.Errorf("tokens before %d are revoked, or those of others", got)
	}
	if kept := g.s.KeptUntil(g.key(g.acme).Grant("ann", "shop")); kept < g.now+3600*second {
		t.Errorf("the revocation ends at %d, before the access tokens do", kept)
	}
	g.presents(annBlog, 1, grant.Next)
	g.presents(bob, 1, grant.Next)
	g.after(1)
	g.presents(annPhone, 1, grant.Next)
	for generation := range uint32(5) {
		g.ended(ann, generation)
	}
}

func TestFamilyLifetimes(t *testing.T) {
	t.Parallel()
	t.Run("code", func(t *testing.T) {
		g := newGranting(t)
		if r := g.ok(codeConsent(g.acme, ann)).(*grant.Result); r.Generation != 0 || r.Ends != r.At+60 {
			t.Errorf("%+v", r)
		}
		g.after(60)
		g.ended(ann, 0)
	})
	t.Run("client without refresh tokens", func(t *testing.T) {
		g := newGranting(t)
		code, exchange := codeConsent(g.acme, ann), turn(g.acme, ann, 0)
		code.Refresh, exchange.Refresh = false, false
		g.ok(code)
		g.ok(exchange)
		g.fork().presents(ann, 0, grant.Reuse)
		g.after(60)
		g.ended(ann, 1)
	})
	t.Run("idle", func(t *testing.T) {
		g := newGranting(t)
		g.begin(ann)
		g.after(30*daySeconds - 1)
		if r := g.presents(ann, 1, grant.Next); r.Ends != r.At+30*daySeconds {
			t.Errorf("%+v", r)
		}
		g.after(30*daySeconds - 1)
		g.presents(ann, 1, grant.Repeat) // gives out the same token, with the same end
		g.after(1)
		g.ended(ann, 2)
	})
	t.Run("total", func(t *testing.T) {
		g := newGranting(t)
		end := g.now/second + 90*daySeconds
		g.begin(ann)
		for n := uint32(1); n <= 3; n++ {
			g.after(29 * daySeconds)
			g.presents(ann, n, grant.Next)
		}
		g.after(3*daySeconds - 1)
		if r := g.presents(ann, 4, grant.Next); r.Ends != end {
			t.Errorf("it ends at %d, want %d", r.Ends, end)
		}
		g.after(1)
		g.ended(ann, 5)
	})
}

func TestThe201stFamilyEndsTheOneThatTurnedLongestAgo(t *testing.T) {
	t.Parallel()
	g := newGranting(t)
	device := func(n int) family { return family{"ann", "shop", fmt.Sprint(n)} }
	for n := range 200 {
		g.begin(device(n))
	}
	g.presents(device(0), 1, grant.Next)
	g.begin(device(200))
	g.ended(device(1), 1)
	if n := len(g.grant(ann).Families); n != 200 || g.family(device(0)) == nil || g.family(device(2)) == nil || g.revokedBefore(ann) != 0 {
		t.Errorf("%d families, or the wrong one ended", n)
	}
	// An expired code makes room, although it is not the oldest.
	g.ok(codeConsent(g.acme, ann))
	g.after(60)
	g.begin(device(201))
	if g.family(device(3)) == nil {
		t.Error("a family ended in place of an expired code")
	}
}

func TestGrantGoes90DaysAfterItsLastFamily(t *testing.T) {
	t.Parallel()
	g := newGranting(t)
	g.begin(ann, bob)
	start := g.now
	g.ok(revoking(g.acme, g.ofFamily(bob)))
	for _, c := range []struct {
		f    family
		days int64
		left int
	}{{bob, 90, 1}, {ann, 30 + 90, 0}} {
		g.now = start + c.days*day - second
		g.ok(&clusterstate.Tick{})
		due := g.s.NextExpiry()
		if got := g.grant(c.f); got == nil || len(got.Families) != 0 || due <= g.now || due > g.now+day+second {
			t.Fatalf("%v has %+v, which goes at %d", c.f, got, due)
		}
		if g.now = due; g.grant(c.f) != nil {
			t.Errorf("%v: a grant that is due is still found", c.f)
		}
		g.ok(&clusterstate.Tick{})
		if _, n := g.s.Grants.Counts(); n != c.left {
			t.Errorf("%d grants, want %d", n, c.left)
		}
	}
	if next := g.s.NextExpiry(); next != 0 {
		t.Errorf("something expires at %d", next)
	}
}

func TestConsentAddsScopeAndReplacesRights(t *testing.T) {
	t.Parallel()
	g := newGranting(t)
	g.begin(ann, annBlog, bob)
	created := grant.Seconds(g.now)
	g.after(5)
	more := consent(g.acme, annPhone)
	more.Scope, more.Rights = "write read", []byte(`{"role":"admin"}`)
	g.ok(more)
	if r := g.presents(ann, 1, grant.Next); r.Scope != "read write" || string(r.Rights) != `{"role":"admin"}` {
		t.Errorf("%+v", r)
	}
	g.ok(&ReplaceGrant{refOf(g.acme), grant.Terms{Ref: ann.ref(), Scope: "write"}})
	if r := g.presents(ann, 1, grant.Repeat); r.Scope != "write" || len(r.Rights) != 0 {
		t.Errorf("a repeat has what was taken away: %+v", r)
	}
	all := g.s.Grants.GrantsOf("acme", g.key(g.acme), "ann", grant.Seconds(g.now))
	if len(all) != 2 || all[0].Client != "blog" || all[0].Scope != "read" || all[1].Created != created || all[1].Used != created+5 || len(all[1].Families) != 2 {
		t.Errorf("%+v", all)
	}
}

// A proposal that is sent again after a leader change has one effect, and is not a shared turn.
func TestGrantProposalSentTwice(t *testing.T) {
	t.Parallel()
	g := newGranting(t)
	send := func(id string, again bool, c Command) *grant.Result {
		t.Helper()
		r, err := g.send(&Numbered{Proposal: []byte(id), Again: again, Command: c})
		replay, replayed := r.(Replay)
		if err != nil || replayed != again {
			t.Fatalf("%s: %+v, %v", id, r, err)
		}
		if replayed {
			r = replay.Result
		}
		return r.(*grant.Result)
	}
	login := codeConsent(g.acme, ann)
	for n, c := range []Command{login, turn(g.acme, ann, 0), turn(g.acme, ann, 1)} {
		first, again := send(fmt.Sprint(n), false, c), send(fmt.Sprint(n), true, c)
		if fmt.Sprint(first) != fmt.Sprint(again) || again.Generation != uint32(n) {
			t.Errorf("first %+v, then %+v", first, again)
		}
	}
	if all := g.grant(ann).Families; len(all) != 1 || all[0].Generation != 2 || all[0].Twice {
		t.Errorf("%+v", all)
	}
	send("reuse", false, turn(g.acme, ann, 0))
	revoked := g.revokedBefore(ann)
	g.after(5)
	for id, c := range map[string]Command{"reuse": turn(g.acme, ann, 0), "0": login, "2": turn(g.acme, ann, 1)} {
		if r := send(id, true, c); r.Outcome != grant.Ended || !NeedsBarrier(c, Replay{Result: r}) {
			t.Errorf("proposal %s after the end: %+v", id, r)
		}
	}
	if g.family(ann) != nil || g.revokedBefore(ann) != revoked {
		t.Error("a duplicate had an effect")
	}
	g.ok(&issuerstate.ConfigIssuer{Name: "acme", DeletionAllowed: ptr(true)})
	g.destroyIssuer("acme")
	if r := send("0", true, login); r.Outcome != grant.Ended {
		t.Errorf("without the issuer: %+v", r)
	}
}

// An access token's iat is the second of its command, so it would be revoked at once.
func TestNothingIsIssuedInARevokedSecond(t *testing.T) {
	t.Parallel()
	g := newGranting(t)
	g.begin(ann, annPhone)
	g.presents(ann, 1, grant.Next)
	earlier := g.fork()
	logout := revoking(g.acme, g.ofFamily(annPhone))
	logout.Dated = g.now/second + 2
	g.ok(logout)
	for range 3 {
		g.refused(turn(g.acme, ann, 2), stateerr.ErrStale)
		g.refused(turn(g.acme, ann, 1), stateerr.ErrStale)
		g.fork().presents(ann, 0, grant.Reuse) // issues nothing, and so need not wait
		g.after(1)
	}
	g.presents(ann, 2, grant.Next)

	for _, r := range []issuerstate.Revocation{g.ofGrant(ann), g.ofUser("ann"), g.ofClient("shop")} {
		g, again := earlier.fork(), family{"ann", "shop", "again"}
		g.ok(revoking(g.acme, r))
		g.refused(consent(g.acme, again), stateerr.ErrStale)
		g.after(1)
		g.begin(again)
		g.presents(again, 1, grant.Next)
	}
}
