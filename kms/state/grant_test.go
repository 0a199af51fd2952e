package state

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/signet-kms/signet/kms/state/authstate"
	"github.com/signet-kms/signet/kms/state/clusterstate"
	"github.com/signet-kms/signet/kms/state/feature"
	"github.com/signet-kms/signet/kms/state/grant"
	"github.com/signet-kms/signet/kms/state/issuerstate"
	"github.com/signet-kms/signet/kms/state/stateerr"
	"github.com/signet-kms/signet/kms/state/stored"
)

func TestTakingAway(t *testing.T) {
	t.Parallel()
	base := newGranting(t)
	all := []family{ann, annPhone, annBlog, bob}
	base.begin(all...)
	other := &granting{base.machine, base.issue("other", "u-other")}
	other.ok(putClient(other.acme, "shop"))
	other.begin(ann)
	for name, c := range map[string]struct {
		entry                   issuerstate.Revocation
		ended, revoked, removed []family // lose their refresh tokens, their access tokens, their grant
	}{
		"user and client": {base.ofGrant(ann), all[:2], all[:2], all[:2]},
		"user":            {base.ofUser("ann"), all[:3], all[:3], nil},
		"client":          {base.ofClient("shop"), []family{ann, annPhone, bob}, []family{ann, annPhone, bob}, nil},
		"refresh token":   {base.ofFamily(ann), all[:1], all[:2], nil},
	} {
		t.Run(name, func(t *testing.T) {
			g := base.fork()
			g.t = t
			now := g.now / second
			g.ok(revoking(g.acme, c.entry))
			for _, f := range all {
				if got := g.revokedBefore(f); (got > now) != slices.Contains(c.revoked, f) {
					t.Errorf("%v: access tokens before %d are revoked", f, got)
				}
			}
			// The end outlasts the revocation entry, a rewrite of the client and a restart.
			g.after(daySeconds)
			g.ok(putClient(g.acme, "shop"))
			if g.s = throughSnapshot(t, g.s); g.s.CountIssued().All() != 0 {
				t.Fatal("the revocation entry is still there")
			}
			for _, f := range all {
				if (g.grant(f) == nil) != slices.Contains(c.removed, f) {
					t.Errorf("%v has the grant %+v", f, g.grant(f))
				}
				if slices.Contains(c.ended, f) {
					g.ended(f, 1)
				} else {
					g.presents(f, 1, grant.Next)
				}
			}
			(&granting{g.machine, other.acme}).presents(ann, 1, grant.Next)
		})
	}
}

func TestEarlierRevokedBeforeTimeSparesLaterLogins(t *testing.T) {
	t.Parallel()
	base := newGranting(t)
	base.begin(ann)
	base.after(10)
	base.begin(annPhone)
	base.presents(ann, 1, grant.Next)
	for _, r := range []issuerstate.Revocation{base.ofUser("ann"), base.ofClient("shop")} {
		g := base.fork()
		r.Before = g.now / second
		g.ok(revoking(g.acme, r))
		r.Before -= 100 // a still earlier time takes nothing back
		g.ok(revoking(g.acme, r))
		g.ended(ann, 2)
		g.presents(annPhone, 1, grant.Next)
	}
}

func TestClientsAndTheirGrantsGoTogether(t *testing.T) {
	t.Parallel()
	g := newGranting(t)
	g.begin(ann, annBlog, bob)
	created, revision := g.now, g.s.Issuer("acme").Revision
	g.after(5)
	if i := g.ok(putClient(g.acme, "shop")).(*issuerstate.Issuer); i.Revision != revision+1 {
		t.Errorf("revision %d after %d", i.Revision, revision)
	}
	if c := g.s.Grants.Client("acme", "shop"); c.Created != created || c.Updated != g.now || g.family(ann) == nil {
		t.Errorf("a replaced client: %+v", c)
	}
	g.refused(&DeleteApplication{Name: "shop"}, stateerr.ErrApplicationIsClient)
	g.ok(&DeleteClient{refOf(g.acme), "shop"})
	g.fork().ok(&DeleteApplication{Name: "shop"})
	g.ok(putClient(g.acme, "shop"))
	if _, grants := g.s.Grants.Counts(); grants != 1 || g.grant(ann) != nil || g.family(annBlog) == nil {
		t.Errorf("%d grants after a client was deleted and made again", grants)
	}
	other := &granting{g.machine, g.issue("acme2", "u-acme2")}
	other.ok(putClient(other.acme, "shop"))
	other.begin(ann)
	g.ok(&issuerstate.ConfigIssuer{Name: "acme", DeletionAllowed: ptr(true)})
	g.destroyIssuer("acme")
	if clients, grants := g.s.Grants.Counts(); clients != 1 || grants != 1 || other.family(ann) == nil {
		t.Errorf("%d clients and %d grants after one of two issuers was destroyed", clients, grants)
	}
}

func TestGrantCommandsThatAreRefused(t *testing.T) {
	t.Parallel()
	g := newGranting(t)
	g.begin(ann)
	replace := func(i *issuerstate.Issuer, f family) Command {
		return &ReplaceGrant{refOf(i), grant.Terms{Ref: f.ref()}}
	}
	unknown := family{"ann", "unknown", "laptop"}
	g.refused(putClient(g.acme, "unknown"), stateerr.ErrApplicationMissing)
	for _, c := range []Command{consent(g.acme, unknown), turn(g.acme, unknown, 1), replace(g.acme, unknown)} {
		g.refused(c, stateerr.ErrClientMissing)
	}
	g.refused(replace(g.acme, bob), stateerr.ErrGrantMissing)
	g.ended(bob, 1)
	g.ended(annPhone, 1)
	g.ended(ann, 1<<24-1) // its successor would not fit the stored generation
	large := consent(g.acme, annPhone)
	large.Scope = strings.Repeat("s", grant.MaxScope-len("read"))
	g.refused(large, stateerr.ErrGrantTooLarge)
	large.Scope = large.Scope[1:]
	g.ok(large)

	g.ok(&authstate.SetApplicationState{Name: "shop", Blocked: true, Reason: "r"})
	g.refused(consent(g.acme, bob), stateerr.ErrApplicationBlocked)
	g.refused(turn(g.acme, ann, 1), stateerr.ErrApplicationBlocked)
	g.ok(&authstate.SetApplicationState{Name: "shop"})
	g.presents(ann, 1, grant.Next)

	all := func(i *issuerstate.Issuer) []Command {
		return []Command{putClient(i, "shop"), consent(i, bob), turn(i, ann, 2), replace(i, ann), &DeleteClient{refOf(i), "shop"}}
	}
	for _, c := range append(all(&issuerstate.Issuer{Name: "acme", UUID: "earlier"}), all(&issuerstate.Issuer{Name: "none"})...) {
		g.refused(c, stateerr.ErrIssuerMissing)
	}
	g.ok(&issuerstate.ConfigIssuer{Name: "acme", DeletionAllowed: ptr(true)})
	g.ok(&issuerstate.DeleteIssuer{Name: "acme", Grace: day})
	for _, c := range all(g.acme)[:4] {
		g.refused(c, stateerr.ErrIssuerDeleted)
	}
	g.ok(&DeleteClient{refOf(g.acme), "blog"}) // or its application could not be deleted
	g.ok(&issuerstate.UndeleteIssuer{Name: "acme"})
	g.presents(ann, 2, grant.Next)
}

func TestMalformedGrantCommandsDoNotDecode(t *testing.T) {
	t.Parallel()
	g := newGranting(t)
	acme, long := refOf(g.acme), strings.Repeat("x", 4097)
	entry := func(id, key, family []byte, before bool) Command {
		return revoking(g.acme, issuerstate.Revocation{ID: id, CutOff: before, Grant: key, Family: family})
	}
	r := g.ofFamily(ann)
	for name, c := range map[string]Command{
		"no subject":              consent(g.acme, family{client: "shop"}),
		"no client":               turn(g.acme, family{user: "ann"}, 1),
		"long subject":            consent(g.acme, family{user: long, client: "shop"}),
		"long scope":              &ReplaceGrant{acme, grant.Terms{Ref: ann.ref(), Scope: long}},
		"long rights":             &ReplaceGrant{acme, grant.Terms{Ref: ann.ref(), Rights: []byte(long[:grant.MaxRights+1])}},
		"consent, short family":   &AddConsent{acme, grant.Consent{Terms: grant.Terms{Ref: ann.ref()}, Family: r.Family[1:]}},
		"turn, short family":      &TurnRefresh{acme, grant.Turn{Ref: ann.ref(), Family: r.Family[1:]}},
		"revocation, short key":   entry(r.ID, r.Grant[1:], nil, true),
		"revocation, short hash":  entry(r.ID, r.Grant, r.Family[1:], true),
		"family without a grant":  entry(r.ID, nil, r.Family, true),
		"grant of a single token": entry(bytesOf(g.key(g.acme).Token("jti")), r.Grant, nil, false),
	} {
		b, err := Encode(&Numbered{Command: c})
		if err != nil {
			t.Fatal(err)
		}
		if _, err := Decode(b); !errors.As(err, new(*stateerr.Corruption)) {
			t.Errorf("%s: %v", name, err)
		}
	}
}

// The fields of level 5 are never dropped, since the command would then do less than was asked. It
// waits for the level instead.
func TestFieldsOfLevel5ReachNoMemberOfLevel4(t *testing.T) {
	t.Parallel()
	g := newGranting(t)
	basis := stored.BasedOn(g.acme)
	for _, c := range []Command{
		&issuerstate.CreateIssuer{Issuer: issuerstate.Issuer{AuthorizationEndpoint: "https://login.example"}},
		&issuerstate.ConfigIssuer{Authorization: ptr(""), Basis: basis},
		revoking(g.acme, g.ofUser("ann"), g.ofGrant(ann)),
		revoking(g.acme, g.ofFamily(ann)),
	} {
		for level := range Level + 1 {
			if got := At(c, level); LevelOf(got) != feature.OAuth || level >= 4 && !reflect.DeepEqual(got, c) {
				t.Errorf("at level %d, %+v needs level %d", level, got, LevelOf(got))
			}
		}
	}
	for _, c := range []Command{createIssuer("acme", 1), &issuerstate.ConfigIssuer{Lead: ptr(int64(60)), Basis: basis}, revoking(g.acme, g.ofUser("ann"), g.ofClient("shop"))} {
		for level := range feature.OAuth {
			if got := At(c, level); LevelOf(got) > level || level >= 2 && got != c {
				t.Errorf("at level %d, %+v needs level %d", level, got, LevelOf(got))
			}
		}
	}
	if formatAt(4) != 5 || formatAt(5) != 6 {
		t.Errorf("formats %d and %d", formatAt(4), formatAt(5))
	}
	if err := mayMerge(&State{ClusterTable: ClusterTable{Membership: clusterstate.Membership{Level: 4}}}, &State{ClusterTable: ClusterTable{Membership: clusterstate.Membership{Level: 5}}}, true); err != stateerr.ErrNewerBackup {
		t.Errorf("a backup of level 5: %v", err)
	}
}

// A write with one of these settings waits for the level, because dropping the setting would be a silent failure.
func TestOpenIDSettingsWaitForLevel11(t *testing.T) {
	t.Parallel()
	for _, name := range []string{"create-issuer-logout", "config-issuer-logout", "put-client-nonce"} {
		if got := LevelOf(At(goldenCommands()[name], feature.NonceWithoutPKCE-1)); got != feature.NonceWithoutPKCE {
			t.Errorf("%s needs level %d", name, got)
		}
	}
}

func TestASnapshotOfFormat6Opens(t *testing.T) {
	t.Parallel()
	file := filepath.Join("testdata", "snapshots", "format-6.bin")
	if _, err := os.Stat(file); *update && err != nil {
		if err := os.WriteFile(file, snapshotBytes(t, withGrants(t).s), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	b, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	s, err := Read(bytes.NewReader(b), Sequential)
	if err != nil {
		t.Fatal(err)
	}
	const begun = 1_790_000_001
	g := &granting{&machine{t: t, s: s, index: s.Index, seq: s.Seq, now: s.Time}, s.Issuer("acme")}
	if c := s.Grants.Client("acme", "blog"); c.EndedBefore != begun || !c.Public() || !c.May(grant.RefreshToken) || c.RedirectURIs[0] != "https://blog.example/cb" {
		t.Errorf("%+v", c)
	}
	want := grant.Family{Hash: grant.FamilyHash(ann.hash()), Generation: 3, Twice: true, Shared: 1, Begun: begun, Turned: begun + 1, Until: begun + grant.FamilyLifetime}
	if got := g.grant(ann); got.Scope != "read" || string(got.Rights) != `{"role":"clerk"}` || got.Created != begun || got.Used != begun+1 || !slices.Equal(got.Families, []grant.Family{want}) {
		t.Errorf("%+v", got)
	}
	if _, ok := s.Grants.NextRemoval(); !ok || g.acme.AuthorizationEndpoint != "https://acme.example/login" {
		t.Error("the index of removals or the authorization endpoint is missing")
	}
	g.ended(annBlog, 1)
	g.presents(ann, 3, grant.Next)
	g.presents(bob, 0, grant.Next)
}
