package state

import (
	"bytes"
	"fmt"
	"slices"
	"testing"

	"pgregory.net/rapid"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/state/issuerstate"
	"github.com/signet-kms/signet/kms/state/keystate"
	"github.com/signet-kms/signet/kms/state/revocation"
	"github.com/signet-kms/signet/kms/state/stored"
)

// simulation models an issuer in simulated time. An operator changes the issuer, nodes sign tokens
// and serve the JWKS from slightly stale states, and verifiers cache the JWKS for its max-age.
type simulation struct {
	rt     *rapid.T
	m      *machine
	past   []moment // recent states that a lagging node may still serve from, oldest first
	tokens []simToken
	caches []*simCache
	made   int
	signed map[uint32]bool // key versions that have signed at least one token
}

type moment struct {
	from int64
	s    *State
}

type simToken struct {
	kid           string
	nbf, exp, iat int64 // the token's time claims, in seconds
	jti, subject  string
	revoked       bool
}

// simCache is one verifier's JWKS cache.
type simCache struct {
	skew  int64 // the verifier's clock offset: -1000 is one full leeway behind, 1000 one full leeway ahead
	kids  []string
	until int64
}

func newSimulation(rt *rapid.T, t *testing.T) *simulation {
	l := &simulation{rt: rt, m: raised(t), signed: map[uint32]bool{}}
	maxAge := rapid.Int64Range(1, 20).Draw(rt, "max age")
	l.m.ok(&issuerstate.CreateIssuer{
		Issuer: issuerstate.Issuer{
			Name: "acme", UUID: "u", Mount: testMount, URL: "https://acme.example", Alg: "ES256", MaxAge: maxAge,
			Lead: 2*maxAge + rapid.Int64Range(0, 20).Draw(rt, "lead"), Leeway: rapid.Int64Range(0, 10).Draw(rt, "leeway"),
			Period: rapid.SampledFrom([]int64{0, 100, 300}).Draw(rt, "period"),
		},
		Key: keystate.Key{Mount: testMount, Name: "acme", Type: keystate.ECDSAP256, Issuer: "acme"}, Version: l.version(1),
	})
	l.note()
	l.profile()
	for range 5 {
		l.caches = append(l.caches, &simCache{skew: rapid.SampledFrom([]int64{-1000, -500, 0, 1000}).Draw(rt, "skew")})
	}
	return l
}

func (l *simulation) issuer() *issuerstate.Issuer { return l.m.s.Issuer("acme") }

func (l *simulation) key() *keystate.Key { return l.m.s.Key(testMount, "acme") }

// do applies a command and ignores refusals.
func (l *simulation) do(c Command) {
	_, _ = l.m.do(c)
	l.note()
}

func (l *simulation) note() {
	l.past = append(l.past, moment{l.m.now, l.m.s})
	for len(l.past) > 1 && l.past[1].from <= l.m.now-10*second {
		l.past = l.past[1:]
	}
}

// staleState returns a random recent state, out of date by no more than the given nanoseconds.
func (l *simulation) staleState(most int64) *State {
	first := 0
	for first+1 < len(l.past) && l.past[first+1].from <= l.m.now-most {
		first++
	}
	return l.past[rapid.IntRange(first, len(l.past)-1).Draw(l.rt, "view")].s
}

func (l *simulation) profile() {
	l.do(&issuerstate.PutProfile{Profile: issuerstate.Profile{
		Issuer: "acme", Name: rapid.SampledFrom([]string{"a", "b"}).Draw(l.rt, "profile"),
		MaxTTL: rapid.Int64Range(1, 60).Draw(l.rt, "ttl"), MaxNBF: rapid.SampledFrom([]int64{0, 0, 5, 40}).Draw(l.rt, "nbf"),
	}})
}

func (l *simulation) config() {
	c := &issuerstate.ConfigIssuer{Name: "acme"}
	switch rapid.IntRange(0, 3).Draw(l.rt, "setting") {
	case 0:
		maxAge := rapid.Int64Range(1, 30).Draw(l.rt, "max age")
		c.MaxAge, c.Lead = &maxAge, ptr(2*maxAge+rapid.Int64Range(0, 5).Draw(l.rt, "lead"))
	case 1:
		c.Lead = ptr(rapid.Int64Range(1, 80).Draw(l.rt, "lead"))
	case 2:
		c.Leeway = ptr(rapid.Int64Range(0, 20).Draw(l.rt, "leeway"))
	case 3:
		c.Period = ptr(rapid.SampledFrom([]int64{0, 100, 300}).Draw(l.rt, "period"))
	}
	l.do(c)
}

// version returns a new version that is randomly either generated or imported.
func (l *simulation) version(number uint32) keystate.KeyVersion {
	v := version("acme", number)
	if v.Imported = rapid.Bool().Draw(l.rt, "imported"); v.Imported {
		v.FormerTTL = rapid.SampledFrom([]int64{1, 50, 1000, 10_000}).Draw(l.rt, "former ttl")
	}
	return v
}

func (l *simulation) rotate() {
	l.do(&issuerstate.RotateIssuer{Issuer: "acme", Version: l.version(l.key().Latest + 1)})
}

// tick runs the rotation steps that are due. Like a node's scheduler, it may be late but is never
// early.
func (l *simulation) tick() {
	var due []Due
	l.m.s.EachDue(func(d Due) {
		if d.At <= l.m.now {
			due = append(due, d)
		}
	})
	for _, d := range due {
		switch d.Step {
		case StepActivate:
			l.do(&issuerstate.ActivateIssuer{Issuer: "acme", Number: d.Number})
		case StepUnpublish:
			l.do(&issuerstate.UnpublishVersion{Issuer: "acme", Number: d.Number})
		case StepRotate:
			l.rotate()
		}
	}
}

// restart reads the state back from its snapshot.
func (l *simulation) restart() {
	var buf bytes.Buffer
	if err := l.m.s.Write(&buf); err != nil {
		l.rt.Fatal(err)
	}
	s, err := Read(&buf, Sequential)
	if err != nil {
		l.rt.Fatal(err)
	}
	l.m.s = s
	l.note()
}

// sign signs a token on a node that lags by up to three seconds.
func (l *simulation) sign() {
	s := l.staleState((issuerstate.RetirementLag - 1) * second)
	i := s.Issuer("acme")
	v := s.Version(testMount, "acme", s.Key(testMount, "acme").SignerNumber())
	if !v.State.Produces() {
		return
	}
	var all []*issuerstate.Profile
	s.Profiles("acme", func(p *issuerstate.Profile) { all = append(all, p) })
	if i == nil || len(all) == 0 {
		return
	}
	p := rapid.SampledFrom(all).Draw(l.rt, "profile of token")
	t := simToken{kid: v.KID, iat: l.m.now / second}
	t.nbf = t.iat + rapid.SampledFrom([]int64{0, p.MaxNBF}).Draw(l.rt, "nbf")
	t.exp = t.nbf + rapid.SampledFrom([]int64{1, p.MaxTTL, p.MaxTTL}).Draw(l.rt, "ttl")
	l.issued(t)
	l.signed[v.Number] = true
}

func (l *simulation) issued(t simToken) {
	t.jti, t.subject = fmt.Sprint(l.made), rapid.SampledFrom([]string{"a", "b", "c"}).Draw(l.rt, "subject")
	l.tokens, l.made = append(l.tokens, t), l.made+1
}

// signAsFormer simulates a token that another system signed with a key that has been imported into
// Signet. The token's iat is never in the future.
func (l *simulation) signAsFormer() {
	v := l.m.s.Version(testMount, "acme", l.key().SignerNumber())
	if !v.Imported || !v.State.Produces() {
		return
	}
	t := simToken{kid: v.KID, iat: l.m.now/second - rapid.Int64Range(0, v.FormerTTL).Draw(l.rt, "age")}
	t.nbf, t.exp = t.iat, t.iat+v.FormerTTL
	l.issued(t)
}

// revoke revokes one token by jti, or all tokens of a subject.
func (l *simulation) revoke() {
	i := l.issuer()
	if len(l.tokens) == 0 {
		return
	}
	key, of := l.m.s.IssuedKey(i), rapid.SampledFrom(l.tokens).Draw(l.rt, "revoked")
	if rapid.Bool().Draw(l.rt, "all of a subject") {
		l.do(revoking(i, issuerstate.Revocation{ID: bytesOf(key.Subject(of.subject)), CutOff: true}))
		of.jti = ""
	} else {
		l.do(revoking(i, issuerstate.Revocation{ID: bytesOf(key.Token(of.jti))}))
	}
	for n := range l.tokens {
		t := &l.tokens[n]
		t.revoked = t.revoked || t.jti == of.jti || of.jti == "" && t.subject == of.subject
	}
}

// checkRevocations checks that every revoked token is still revoked.
func (l *simulation) checkRevocations() {
	key := l.m.s.IssuedKey(l.issuer())
	for _, t := range l.tokens {
		if found := l.m.s.RevocationStatus(&key, &revocation.Claims{JTI: t.jti, Subject: t.subject}); t.revoked && !found.Revoked && t.iat >= found.RevokedBefore {
			l.rt.Fatalf("a token under %s, of %d to %d, was revoked and is active at %d", t.kid, t.iat, t.exp, l.m.now/second)
		}
	}
}

// fetch fills c with the JWKS of a node that lags by at most one max-age. Rotation must tolerate
// that lag: a key is published at least two max-ages before it signs, one for the lag and one for
// caching.
func (l *simulation) fetch(c *simCache) {
	behind := (issuerstate.RetirementLag - 1) * second
	for _, p := range l.past {
		behind = min(behind, stored.Nanos(p.s.Issuer("acme").MaxAge))
	}
	s := l.staleState(behind)
	i := s.Issuer("acme")
	pending := s.PendingVersion(i)
	maxAge := i.ServedMaxAge(pending, l.m.now)
	if pending != nil && l.m.now < pending.ActiveAt && l.m.now+maxAge*second > pending.ActiveAt || maxAge > i.MaxAge {
		l.rt.Fatalf("max-age %d with an activation in %d ns", maxAge, pending.ActiveAt-l.m.now)
	}
	c.kids = nil
	s.EachVersion(s.Key(testMount, "acme"), func(v *keystate.KeyVersion) {
		if wire.IsPublished(string(v.State), int(v.Number), 0) {
			c.kids = append(c.kids, v.KID)
		}
	})
	c.until = l.m.now + maxAge*second
}

// check requires each verifier to accept every token that is valid by its own clock.
func (l *simulation) check() {
	leeway := stored.Nanos(l.issuer().Leeway)
	l.tokens = slices.DeleteFunc(l.tokens, func(t simToken) bool { return t.exp*second+leeway <= l.m.now })
	for _, c := range l.caches {
		clock := l.m.now + c.skew*leeway/1000
		for _, t := range l.tokens {
			if clock+leeway < t.nbf*second || clock >= t.exp*second {
				continue
			}
			if l.m.now >= c.until {
				l.fetch(c)
			}
			if !slices.Contains(c.kids, t.kid) {
				l.rt.Fatalf("a token under %s, of %d to %d, does not verify at %d.%09d with %v", t.kid, t.nbf, t.exp, l.m.now/second, l.m.now%second, c.kids)
			}
		}
	}
	l.checkVersions()
	l.checkRevocations()
}

// checkVersions checks the invariants on the issuer's versions.
func (l *simulation) checkVersions() {
	count := map[keystate.VersionState]int{}
	l.m.s.EachVersion(l.key(), func(v *keystate.KeyVersion) {
		count[v.State]++
		if (v.State == keystate.Destroyed) != (len(v.Sealed) == 0) {
			l.rt.Fatalf("%s version %d with a private half of %d bytes", v.State, v.Number, len(v.Sealed))
		}
		if v.State == keystate.Pending && l.signed[v.Number] {
			l.rt.Fatalf("version %d is pending and has signed", v.Number)
		}
	})
	signer := l.m.s.Version(testMount, "acme", l.key().SignerNumber())
	if count[keystate.Pending] > 1 || count[keystate.Active] != 1 || signer.State != keystate.Active {
		l.rt.Fatalf("versions by state: %v, the signer is %s", count, signer.State)
	}
}

func (l *simulation) step() {
	dt := rapid.SampledFrom([]int64{0, 1, 3e8, second, 2 * second, 7 * second, 40 * second}).Draw(l.rt, "dt")
	l.m.now += dt
	l.note()
	// Skip one tick in four, so that some steps run late, as on a node that was down.
	if rapid.IntRange(0, 3).Draw(l.rt, "ticks") != 0 {
		l.tick()
	}
	switch rapid.IntRange(0, 14).Draw(l.rt, "action") {
	case 0, 1:
		l.rotate()
	case 2:
		if rapid.Bool().Draw(l.rt, "cancels") {
			l.do(&issuerstate.CancelRotation{Issuer: "acme"})
		}
	case 3, 4:
		l.config()
	case 5:
		l.profile()
	case 6:
		l.do(&issuerstate.DeleteProfile{Issuer: "acme", Name: "b"})
	case 7:
		l.restart()
	case 8:
		l.fetch(rapid.SampledFrom(l.caches).Draw(l.rt, "verifier"))
	case 9:
		l.revoke()
	case 10, 11:
		l.signAsFormer()
	default:
		l.sign()
	}
	l.check()
}

// Every token verifies for its whole lifetime, under any mix of rotations, cancellations, setting
// changes and lagging nodes. This assumes that verifiers honour max-age and that their clocks are
// within the leeway. The test also checks that a pending version never signs and that a revocation
// lasts as long as its token. It includes tokens that an imported key signed elsewhere.
func TestEveryTokenVerifiesForItsWholeLife(t *testing.T) {
	t.Parallel()
	tokens, versions := 0, uint32(0)
	rapid.Check(t, func(rt *rapid.T) {
		l := newSimulation(rt, t)
		for range 120 {
			l.step()
		}
		tokens, versions = tokens+l.made, versions+l.key().Latest
	})
	t.Logf("%d tokens under %d versions", tokens, versions)
	if tokens < 100 || versions < 100 {
		t.Errorf("%d tokens under %d versions: the test shows nothing", tokens, versions)
	}
}
