package state

import (
	"reflect"
	"strings"
	"testing"

	"github.com/signet-kms/signet/kms/state/feature"
	"github.com/signet-kms/signet/kms/state/grant"
)

func (g *granting) beginWithSID(all ...family) {
	g.t.Helper()
	for _, f := range all {
		c := consent(g.acme, f)
		c.SID = f.name
		g.ok(c)
	}
}

func TestVouchedTokenRepeatsUntilItsSuccessorIsUsed(t *testing.T) {
	t.Parallel()
	g := newGranting(t)
	vouched := func(generation uint32, want grant.Outcome) {
		t.Helper()
		c := turn(g.acme, ann, generation)
		c.Vouched = true
		if r := g.ok(c).(*grant.Result); r.Outcome != want {
			t.Fatalf("generation %d: %+v, want %s", generation, r, want)
		}
	}
	g.begin(ann)
	vouched(1, grant.Next)
	vouched(1, grant.Repeat)
	vouched(2, grant.Next)
	g.after(grant.RepeatWindow + 1)
	g.fork().presents(ann, 2, grant.Reuse)
	vouched(2, grant.Repeat)
	vouched(3, grant.Next)
	vouched(2, grant.Reuse)
}

func TestSIDsStayWithTheirLogins(t *testing.T) {
	t.Parallel()
	g := newGranting(t)
	unnamed, lost := family{"ann", "shop", "tablet"}, family{"ann", "shop", "lost"}
	g.beginWithSID(ann, lost, annPhone)
	g.begin(unnamed)
	g.after(10)
	behind := g.fork() // a cluster that loses the following writes
	g.presents(ann, 1, grant.Next)
	g.ok(revoking(g.acme, g.ofFamily(lost)))
	g.after(10)
	behind.after(20)
	behind.merge(g.s)
	for _, m := range []*granting{g, behind} {
		if m.family(ann).SID != "laptop" || m.family(ann).Generation != 2 || m.family(annPhone).SID != "phone" || m.family(unnamed).SID != "" || m.family(lost) != nil {
			t.Errorf("%+v", m.grant(ann).Families)
		}
	}
	backup := g.s
	g.ok(revoking(g.acme, g.ofFamily(annPhone)))
	if g.merge(backup); g.family(annPhone) != nil || g.family(ann).SID != "laptop" {
		t.Errorf("after a restore: %+v", g.grant(ann).Families)
	}
}

// What an older member does not know is left out, unless that would grant more than was asked for.
func TestGrantCommandsBelowLevel10(t *testing.T) {
	t.Parallel()
	ref := grant.Ref{Subject: "ann", ClientUpdated: 1}
	small, large := grant.Terms{Ref: ref, Rights: make([]byte, grant.OldMaxRights)}, grant.Terms{Ref: ref, Rights: make([]byte, grant.OldMaxRights+1)}
	for _, c := range []struct{ command, at9 Command }{
		{&AddConsent{Consent: grant.Consent{Terms: small, SID: "s"}}, &AddConsent{Consent: grant.Consent{Terms: small}}},
		{&TurnRefresh{Turn: grant.Turn{Ref: ref, Vouched: true}}, &TurnRefresh{Turn: grant.Turn{Ref: ref}}},
		{&AddConsent{Consent: grant.Consent{Terms: large}}, nil},
		{&ReplaceGrant{Terms: large}, nil},
		{&PutClient{Client: grant.Client{DPoP: true}}, nil},
	} {
		got := At(c.command, 9)
		refused := LevelOf(got) == feature.IDTokens
		if LevelOf(c.command) != feature.IDTokens || refused != (c.at9 == nil) || !refused && (!reflect.DeepEqual(got, c.at9) || LevelOf(At(c.command, 6)) != feature.OAuth) {
			t.Errorf("%T needs level %d, and %d after a downgrade", c.command, LevelOf(c.command), LevelOf(got))
		}
	}
	if c := (grant.Consent{Terms: grant.Terms{Ref: ann.ref()}, Family: ann.hash(), SID: strings.Repeat("s", grant.MaxSID+1)}); c.Validate() == nil {
		t.Error("a sid that cannot be packed is valid")
	}
}
