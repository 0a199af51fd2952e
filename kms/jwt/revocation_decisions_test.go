package jwt

import (
	"encoding/base64"
	"fmt"
	"testing"
	"time"

	"github.com/signet-kms/signet/client/jose"
	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/state"
	"github.com/signet-kms/signet/kms/state/authstate"
	"github.com/signet-kms/signet/kms/state/btree"
	"github.com/signet-kms/signet/kms/state/issuerstate"
	"github.com/signet-kms/signet/kms/state/keystate"
	"github.com/signet-kms/signet/kms/state/revocation"
)

// This file tests whether a token counts as revoked, on constructed states. revoke_decisions_test.go tests the
// decisions of the requests that revoke it.

// Times in Unix seconds.
const (
	stateTime   = 1_700_000_000 // the time of issuerState
	tokenIssued = stateTime - 100
	tokenExpiry = stateTime + 3600
)

// scene is a call on a state that has the issuer acme, whose only key version has the kid k1.
type scene struct {
	t      *testing.T
	call   *node.Call
	issuer *IssuerView
	apply  func(state.Command)
}

func newScene(t *testing.T) *scene {
	t.Helper()
	view, apply := issuerState(t, 300)
	issuer, err := FindIssuer(view, "acme")
	if err != nil {
		t.Fatal(err)
	}
	return &scene{t: t, call: &node.Call{View: view}, issuer: issuer, apply: apply}
}

// sceneAfter returns a new scene after the given steps.
func sceneAfter(t *testing.T, steps ...step) *scene {
	t.Helper()
	s := newScene(t)
	for _, step := range steps {
		step(s)
	}
	return s
}

// A step changes a scene. Those that revoke something apply to the token of annsPayload.
type step func(*scene)

// annsPayload returns the payload of a token of acme.
func annsPayload() string {
	return fmt.Sprintf(`{"iss":"https://acme.example","jti":"j","sub":"ann","client_id":"shop","iat":%d,"exp":%d}`,
		tokenIssued, tokenExpiry)
}

func (s *scene) claims(payload string) *jose.Claims {
	s.t.Helper()
	claims, err := jose.ParseClaims([]byte(payload))
	if err != nil {
		s.t.Fatal(err)
	}
	return claims
}

// unsigned returns a compact JWS whose signature means nothing. kid may be empty.
func unsigned(kid, payload string) string {
	header := `{"alg":"HS256"}`
	if kid != "" {
		header = `{"alg":"HS256","kid":"` + kid + `"}`
	}
	encode := base64.RawURLEncoding.EncodeToString
	return encode([]byte(header)) + "." + encode([]byte(payload)) + "." + encode(make([]byte, 32))
}

func (s *scene) revokeBefore(id revocation.ID, before int64) {
	s.apply(s.issuer.revokeCommand(issuerstate.Revocation{ID: id[:], CutOff: true, Before: before}))
}

func revokeJTIUntil(exp int64) step {
	return func(s *scene) {
		id := s.issuer.issued.Token("j")
		s.apply(s.issuer.revokeCommand(issuerstate.Revocation{ID: id[:], Exp: exp}))
	}
}

func useToken(s *scene) {
	id := s.issuer.issued.Token("j")
	s.apply(&issuerstate.SpendIssued{Issuer: s.issuer.Name, UUID: s.issuer.UUID, ID: id[:], Exp: tokenExpiry})
}

func revokeToken(s *scene)        { revokeJTIUntil(tokenExpiry + 1)(s) }
func revokeSubject(s *scene)      { s.revokeBefore(s.issuer.issued.Subject("ann"), tokenIssued+1) }
func revokeOlderTokens(s *scene)  { s.revokeBefore(s.issuer.issued.Subject("ann"), tokenIssued) }
func revokeOtherSubject(s *scene) { s.revokeBefore(s.issuer.issued.Subject("bob"), stateTime) }
func revokeClient(s *scene)       { s.revokeBefore(s.issuer.issued.Application("shop"), stateTime) }
func revokeGrant(s *scene)        { s.revokeBefore(s.issuer.issued.Grant("ann", "shop"), stateTime) }
func revokeOtherGrant(s *scene)   { s.revokeBefore(s.issuer.issued.Grant("ann", "bank"), stateTime) }
func deleteIssuer(s *scene)       { s.issuer.Deleted = 1 }
func importKey(s *scene)          { s.issuer.versions[0].Imported = true }

func resetTime(s *scene) {
	all := s.call.View.RevocationKey("")
	s.revokeBefore(all.TimeReset(), stateTime)
	s.revokeBefore(all.TimeReached(), stateTime)
}

func blockApplication(s *scene) {
	blocked := &authstate.Application{Name: "shop", Blocked: 1}
	btree.Edit(new(btree.Batch), &s.call.View.ApplicationTree).Insert([]byte("shop"), blocked)
}

func setKeyState(to keystate.VersionState) step {
	return func(s *scene) {
		s.issuer.versions[0].State = to
		if to == keystate.Compromised {
			s.issuer.versions[0].Compromised = 1
		}
	}
}

// leapAhead puts the cluster's time far ahead of any clock.
func leapAhead(s *scene) {
	s.call.View.Membership.Level = state.Level
	s.call.View.Time = time.Date(2200, time.January, 1, 0, 0, 0, 0, time.UTC).UnixNano()
}

func TestRevocationFactsOf(t *testing.T) {
	t.Parallel()
	for name, tc := range map[string]struct {
		step step
		want revocationFacts
	}{
		"the token":                  {revokeToken, revocationFacts{tokenRevoked: true}},
		"its subject":                {revokeSubject, revocationFacts{predatesRevocation: true}},
		"its client":                 {revokeClient, revocationFacts{predatesRevocation: true}},
		"its grant":                  {revokeGrant, revocationFacts{predatesRevocation: true}},
		"a reset of the time":        {resetTime, revocationFacts{predatesReset: true}},
		"a blocked application":      {blockApplication, revocationFacts{applicationBlocked: true}},
		"a single use":               {useToken, revocationFacts{used: true}},
		"its subject's older tokens": {revokeOlderTokens, revocationFacts{}},
		"another subject":            {revokeOtherSubject, revocationFacts{}},
		"another grant":              {revokeOtherGrant, revocationFacts{}},
	} {
		s := sceneAfter(t, tc.step)
		if got := s.issuer.revocationFactsOf(s.call.View, s.claims(annsPayload())); got != tc.want {
			t.Errorf("%s: got %+v, want %+v", name, got, tc.want)
		}
	}
}

func TestRevokedAndItsReason(t *testing.T) {
	t.Parallel()
	for _, tc := range []struct {
		facts   revocationFacts
		revoked bool
		reason  jose.Reason
	}{
		{revocationFacts{}, false, jose.ReasonNone},
		{revocationFacts{tokenRevoked: true}, true, jose.ReasonRevoked},
		{revocationFacts{predatesRevocation: true}, true, jose.ReasonRevoked},
		{revocationFacts{predatesReset: true}, true, jose.ReasonRevoked},
		{revocationFacts{applicationBlocked: true}, true, jose.ReasonRevoked},
		{revocationFacts{used: true}, false, jose.ReasonReplayed},
		{revocationFacts{used: true, tokenRevoked: true}, true, jose.ReasonRevoked},
		{revocationFacts{used: true, predatesRevocation: true}, true, jose.ReasonReplayed},
		{revocationFacts{used: true, predatesReset: true}, true, jose.ReasonRevoked},
		{revocationFacts{used: true, applicationBlocked: true}, true, jose.ReasonRevoked},
	} {
		if got := tc.facts.revoked(); got != tc.revoked {
			t.Errorf("%+v: revoked = %t, want %t", tc.facts, got, tc.revoked)
		}
		if got := tc.facts.reason(); got != tc.reason {
			t.Errorf("%+v: reason = %q, want %q", tc.facts, got, tc.reason)
		}
	}
}

func TestBecameInactive(t *testing.T) {
	t.Parallel()
	for name, tc := range map[string]struct {
		singleUse bool
		latest    revocationFacts
		want      bool
	}{
		"unchanged":               {false, revocationFacts{}, false},
		"revoked":                 {false, revocationFacts{tokenRevoked: true}, true},
		"used by another request": {false, revocationFacts{used: true}, true},
		"used by this request":    {true, revocationFacts{used: true}, false},
		"used, and then revoked":  {true, revocationFacts{used: true, predatesRevocation: true}, true},
	} {
		w := &verifier{singleUse: tc.singleUse}
		if got := w.becameInactive(tc.latest); got != tc.want {
			t.Errorf("%s: got %t, want %t", name, got, tc.want)
		}
	}
}

func TestCheckLogin(t *testing.T) {
	t.Parallel()
	compromise := setKeyState(keystate.Compromised)
	suspend := setKeyState(keystate.Suspended)
	destroy := setKeyState(keystate.Destroyed)

	const own = `{"iss":"https://acme.example","jti":"`
	ownBound := own + jose.NewJTI(jose.Bound, new([16]byte)) + `","cnf":{"jkt":"k"}}`
	ownIDToken := own + jose.NewJTI(jose.IDToken, new([16]byte)) + `","aud":"shop"}`
	const foreignBound = `{"iss":"https://other.example","cnf":{"x5t#S256":"x"}}`
	plain := annsPayload()

	for name, tc := range map[string]struct {
		steps        []step
		payload      string
		fromProvider bool
		want         jose.Reason
	}{
		"valid":                         {nil, plain, false, jose.ReasonNone},
		"revoked":                       {[]step{revokeToken}, plain, false, jose.ReasonRevoked},
		"used":                          {[]step{useToken}, plain, false, jose.ReasonReplayed},
		"used, and its subject revoked": {[]step{useToken, revokeSubject}, plain, false, jose.ReasonRevoked},
		"compromised key":               {[]step{compromise}, plain, false, jose.ReasonKeyCompromised},
		"used, and a compromised key":   {[]step{useToken, compromise}, plain, false, jose.ReasonKeyCompromised},
		"revoked, and a suspended key":  {[]step{revokeToken, suspend}, plain, false, jose.ReasonRevoked},
		"expired by the cluster's time": {[]step{leapAhead}, plain, false, jose.ReasonExpired},
		"suspended key":                 {[]step{suspend}, plain, false, jose.ReasonUnknownKey},
		"suspended imported key":        {[]step{importKey, suspend}, plain, false, jose.ReasonUnknownKey},
		"destroyed key":                 {[]step{destroy}, plain, false, jose.ReasonUnknownKey},
		"destroyed imported key":        {[]step{importKey, destroy}, plain, false, jose.ReasonNone},
		"deleted issuer":                {[]step{deleteIssuer}, plain, false, jose.ReasonUnknownKey},
		"ID token of a revoked client":  {[]step{revokeClient}, ownIDToken, false, jose.ReasonRevoked},
		"bound by Signet":               {nil, ownBound, false, jose.ReasonBadProof},
		"bound by another issuer":       {nil, foreignBound, false, jose.ReasonBadProof},
		"bound, but from the provider":  {nil, foreignBound, true, jose.ReasonNone},
	} {
		s := sceneAfter(t, tc.steps...)
		token := &jose.Token{Header: jose.Header{KID: "k1"}, Payload: []byte(tc.payload)}

		got, _ := CheckLogin(s.call, Credential{Token: token, FromProvider: tc.fromProvider})
		if got != tc.want {
			t.Errorf("%s: reason = %q, want %q", name, got, tc.want)
		}
	}
}

func TestStateOfJTI(t *testing.T) {
	t.Parallel()
	for name, tc := range map[string]struct {
		step step
		want string
	}{
		"revoked":         {revokeToken, wire.JWTStateRevoked},
		"used":            {useToken, wire.JWTStateUsed},
		"revoked subject": {revokeSubject, wire.JWTStateUnknown},
	} {
		s := sceneAfter(t, tc.step)
		if got := s.issuer.stateOfJTI(s.call, "j"); got != tc.want {
			t.Errorf("%s: state = %q, want %q", name, got, tc.want)
		}
	}
}

func TestStateOfToken(t *testing.T) {
	t.Parallel()
	for _, tc := range []struct {
		reason   jose.Reason
		readable bool
		want     string
	}{
		{jose.ReasonNone, true, wire.JWTStateActive},
		{jose.ReasonExpired, true, wire.JWTStateExpired},
		{jose.ReasonRevoked, true, wire.JWTStateRevoked},
		{jose.ReasonReplayed, true, wire.JWTStateUsed},
		{jose.ReasonKeyCompromised, true, wire.JWTStateInvalid},
		{jose.ReasonUnknownKey, true, wire.JWTStateInvalid},
		{jose.ReasonUnknownKey, false, wire.JWTStateUnknown},
		{jose.ReasonBadSignature, false, wire.JWTStateInvalid},
	} {
		if got := stateOfToken(tc.reason, tc.readable); got != tc.want {
			t.Errorf("stateOfToken(%q, %t) = %q, want %q", tc.reason, tc.readable, got, tc.want)
		}
	}
}
