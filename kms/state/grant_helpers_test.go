package state

import (
	"bytes"
	"crypto/sha256"
	"fmt"
	"testing"

	"pgregory.net/rapid"

	"github.com/signet-kms/signet/kms/state/clusterstate"
	"github.com/signet-kms/signet/kms/state/grant"
	"github.com/signet-kms/signet/kms/state/issuerstate"
	"github.com/signet-kms/signet/kms/state/revocation"
	"github.com/signet-kms/signet/kms/state/stateerr"
)

const daySeconds = day / second

// granting is a machine with the issuer acme, which has the clients shop and blog.
type granting struct {
	*machine
	acme *issuerstate.Issuer
}

func newGranting(t testing.TB) *granting {
	m := raised(t)
	g := &granting{m, m.issue("acme", "u-acme")}
	for _, name := range []string{"shop", "blog"} {
		g.ok(application(name))
		g.ok(putClient(g.acme, name))
	}
	return g
}

// withGrants returns a machine in which every field of a client, a grant and a family is in use.
func withGrants(t testing.TB) *granting {
	g := newGranting(t)
	g.ok(&issuerstate.ConfigIssuer{Name: "acme", Authorization: ptr("https://acme.example/login")})
	g.begin(annBlog)
	g.ok(revoking(g.acme, g.ofClient("blog")))
	g.after(1)
	g.begin(ann)
	g.after(1)
	for _, generation := range []uint32{1, 1, 2, 2} {
		g.ok(turn(g.acme, ann, generation))
	}
	g.ok(codeConsent(g.acme, bob))
	return g
}

// fork returns a machine that goes on from the same state.
func (g *granting) fork() *granting { return &granting{new(*g.machine), g.acme} }

// family names one login of a user at a client.
type family struct{ user, client, name string }

var (
	ann      = family{"ann", "shop", "laptop"}
	annPhone = family{"ann", "shop", "phone"}
	annBlog  = family{"ann", "blog", "laptop"}
	bob      = family{"bob", "shop", "laptop"}
)

func (f family) hash() []byte {
	sum := sha256.Sum256([]byte(f.user + "\x00" + f.client + "\x00" + f.name))
	return sum[:8]
}

func (f family) ref() grant.Ref { return grant.Ref{Subject: f.user, Client: f.client} }

func refOf(i *issuerstate.Issuer) IssuerRef { return IssuerRef{i.Name, i.UUID} }

func putClient(i *issuerstate.Issuer, name string) *PutClient {
	return &PutClient{refOf(i), grant.Client{
		Name: name, GrantTypes: []string{grant.AuthorizationCode, grant.RefreshToken}, Profiles: []string{"access"},
		RedirectURIs: []string{"https://" + name + ".example/cb"}, AuthMethod: grant.NoSecret,
	}}
}

func consent(i *issuerstate.Issuer, f family) *AddConsent {
	terms := grant.Terms{Ref: f.ref(), Scope: "read", Rights: []byte(`{"role":"clerk"}`)}
	return &AddConsent{refOf(i), grant.Consent{Terms: terms, Family: f.hash(), Refresh: true}}
}

func codeConsent(i *issuerstate.Issuer, f family) *AddConsent {
	c := consent(i, f)
	c.Code = true
	return c
}

func turn(i *issuerstate.Issuer, f family, generation uint32) *TurnRefresh {
	return &TurnRefresh{refOf(i), grant.Turn{Ref: f.ref(), Family: f.hash(), Generation: generation, Refresh: true}}
}

// begin logs users in without a code, so that each family is at generation 1.
func (g *granting) begin(all ...family) {
	g.t.Helper()
	for _, f := range all {
		g.ok(consent(g.acme, f))
	}
}

// presents turns a token and checks the outcome. Unless that is reuse, the answer must be the token's successor.
func (g *granting) presents(f family, generation uint32, want grant.Outcome) *grant.Result {
	g.t.Helper()
	r := g.ok(turn(g.acme, f, generation)).(*grant.Result)
	if r.Outcome != want || want != grant.Reuse && (r.Generation != generation+1 || r.At != g.now/second) {
		g.t.Fatalf("generation %d of %v: %+v, want %s", generation, f, r, want)
	}
	return r
}

// ended checks that a token is refused because its family has ended.
func (g *granting) ended(f family, generation uint32) {
	g.t.Helper()
	g.ok(&clusterstate.Tick{}) // removes expired records, which refused would take for a trace
	g.refused(turn(g.acme, f, generation), stateerr.ErrFamilyEnded)
}

func (g *granting) grant(f family) *grant.Grant {
	c := g.s.Grants.Client(g.acme.Name, f.client)
	if c == nil {
		return nil
	}
	return g.s.Grants.Grant(c, g.key(g.acme), f.user, grant.Seconds(g.now))
}

func (g *granting) family(f family) *grant.Family {
	return g.grant(f).Family(grant.FamilyHash(f.hash()))
}

// revokedBefore returns the revoked-before time that verification finds for the family's access tokens.
func (g *granting) revokedBefore(f family) int64 {
	return g.s.RevocationStatus(g.key(g.acme), &revocation.Claims{Subject: f.user, Application: f.client}).RevokedBefore
}

func (g *granting) ofUser(user string) issuerstate.Revocation {
	return issuerstate.Revocation{ID: bytesOf(g.key(g.acme).Subject(user)), CutOff: true}
}

func (g *granting) ofClient(name string) issuerstate.Revocation {
	return issuerstate.Revocation{ID: bytesOf(g.key(g.acme).Application(name)), CutOff: true}
}

func (g *granting) ofGrant(f family) issuerstate.Revocation {
	key := grant.KeyOf(g.key(g.acme), f.user, f.client)
	return issuerstate.Revocation{ID: bytesOf(g.key(g.acme).Grant(f.user, f.client)), CutOff: true, Grant: key[:]}
}

func (g *granting) ofFamily(f family) issuerstate.Revocation {
	r := g.ofGrant(f)
	r.Family = f.hash()
	return r
}

func snapshotBytes(t testing.TB, s *State) []byte {
	t.Helper()
	var buf bytes.Buffer
	if err := s.Write(&buf); err != nil {
		t.Fatal(err)
	}
	return buf.Bytes()
}

// randomGrantCommand returns a random command about the clients and grants of an issuer.
func randomGrantCommand(rt *rapid.T, s *State, i *issuerstate.Issuer) Command {
	g := &granting{&machine{s: s, now: s.Time}, i}
	f := family{
		user:   rapid.SampledFrom([]string{"ann", "bob"}).Draw(rt, "user"),
		client: rapid.SampledFrom([]string{"shop", "blog", "a"}).Draw(rt, "client"),
		name:   fmt.Sprint(s.Index), // as a random family ID, it is never used twice
	}
	var known grant.Family
	if found := g.grant(f); found != nil && len(found.Families) > 0 {
		known = rapid.SampledFrom(found.Families).Draw(rt, "family")
	}
	switch rapid.IntRange(0, 15).Draw(rt, "grant kind") {
	case 0, 1, 2:
		return consent(i, f)
	case 3:
		return codeConsent(i, f)
	case 4:
		return putClient(i, f.client)
	case 5:
		return &DeleteClient{refOf(i), f.client}
	case 6:
		return &ReplaceGrant{refOf(i), grant.Terms{Ref: f.ref(), Scope: "write"}}
	case 7, 8:
		one := g.ofGrant(f)
		one.Family = known.Hash[:]
		return revoking(i, rapid.SampledFrom([]issuerstate.Revocation{one, g.ofGrant(f), g.ofUser(f.user), g.ofClient(f.client)}).Draw(rt, "revocation"))
	}
	c := turn(i, f, known.Generation-min(known.Generation, rapid.SampledFrom([]uint32{0, 0, 1, 2}).Draw(rt, "behind")))
	c.Family = known.Hash[:]
	return c
}
