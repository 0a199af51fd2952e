package jwt

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/signet-kms/signet/client/jose"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/credential"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/policy"
	"github.com/signet-kms/signet/kms/state"
	"github.com/signet-kms/signet/kms/state/authstate"
	"github.com/signet-kms/signet/kms/state/btree"
	"github.com/signet-kms/signet/kms/state/grant"
	"github.com/signet-kms/signet/kms/state/issuerstate"
	"github.com/signet-kms/signet/kms/state/keystate"
	"github.com/signet-kms/signet/kms/state/revocation"
)

// This file tests the decisions of jwt/revoke and of the RFC 7009 endpoint. revoke_test.go and revoke_client_test.go
// run whole requests.

// wantBadRequest checks that err is errs.BadRequest and contains text, or is nil if text is empty.
func wantBadRequest(t *testing.T, name string, err error, text string) {
	t.Helper()
	switch {
	case text == "" && err != nil:
		t.Errorf("%s: rejected with %v", name, err)
	case text == "":
	case !errors.Is(err, errs.BadRequest):
		t.Errorf("%s: got error %v, want %v", name, err, errs.BadRequest)
	case !strings.Contains(err.Error(), text):
		t.Errorf("%s: got %q, want it to mention %q", name, err, text)
	}
}

func TestRevokeTarget(t *testing.T) {
	t.Parallel()
	for _, tc := range []struct {
		request RevokeRequest
		want    revokeTarget
	}{
		{RevokeRequest{Token: "t"}, targetToken},
		{RevokeRequest{JTI: "j"}, targetJTI},
		{RevokeRequest{Subject: "ann"}, targetSubject},
		{RevokeRequest{ClientID: "shop"}, targetClient},
		{RevokeRequest{Subject: "ann", ClientID: "shop"}, targetGrant},
		{RevokeRequest{Subject: "ann", SID: "s"}, targetLogins},
		{RevokeRequest{Subject: "ann", Family: "f"}, targetLogins},
		{RevokeRequest{Subject: "ann", EmptyLogin: true}, targetLogins},
		{RevokeRequest{}, targetUnclear},
		{RevokeRequest{Token: "t", JTI: "j"}, targetUnclear},
		{RevokeRequest{JTI: "j", Subject: "ann", ClientID: "shop"}, targetUnclear},
	} {
		if got := tc.request.target(); got != tc.want {
			t.Errorf("%+v: target = %d, want %d", tc.request, got, tc.want)
		}
	}
}

func TestCheckRevokeRequest(t *testing.T) {
	t.Parallel()
	const family = "0123456789abcdef"
	longest := strings.Repeat("-", MaxRevokedName)
	tooLong := longest + "-"
	unparsed := errs.Errorf(errs.BadRequest, "not JSON")

	for name, tc := range map[string]struct {
		request RevokeRequest
		want    string
	}{
		"token":                    {RevokeRequest{Token: "t"}, ""},
		"jti with exp":             {RevokeRequest{JTI: "j", Expires: issuerstate.MaxCutOff}, ""},
		"sub with a time":          {RevokeRequest{Subject: longest, IssuedBefore: 5}, ""},
		"client with a time":       {RevokeRequest{ClientID: "shop", IssuedBefore: 5}, ""},
		"grant":                    {RevokeRequest{Subject: "ann", ClientID: "shop"}, ""},
		"parse error comes first":  {RevokeRequest{Err: unparsed}, "not JSON"},
		"nothing":                  {RevokeRequest{}, "exactly one of 'token'"},
		"grant with a time":        {RevokeRequest{Subject: "a", ClientID: "b", IssuedBefore: 5}, "whole grant"},
		"long jti":                 {RevokeRequest{JTI: tooLong}, "at most 1024"},
		"long sub":                 {RevokeRequest{Subject: tooLong}, "at most 1024"},
		"long client":              {RevokeRequest{ClientID: tooLong}, "at most 1024"},
		"jti with a time":          {RevokeRequest{JTI: "j", IssuedBefore: 5}, "issued_before requires"},
		"token with exp":           {RevokeRequest{Token: "t", Expires: 5}, "exp requires"},
		"negative time":            {RevokeRequest{Subject: "ann", IssuedBefore: -1}, "since 1970"},
		"huge exp":                 {RevokeRequest{JTI: "j", Expires: issuerstate.MaxCutOff + 1}, "since 1970"},
		"credential as the jti":    {RevokeRequest{JTI: "sgt." + strings.Repeat("aB3", 20)}, "looks like a token"},
		"sid":                      {RevokeRequest{Subject: "ann", ClientID: "shop", SID: "s"}, ""},
		"family":                   {RevokeRequest{Subject: "ann", Family: family}, ""},
		"empty sid":                {RevokeRequest{Subject: "ann", EmptyLogin: true}, "exactly one of 'sid'"},
		"sid and family":           {RevokeRequest{Subject: "ann", SID: "s", Family: family}, "exactly one of 'sid'"},
		"sid without sub":          {RevokeRequest{SID: "s"}, "require 'sub'"},
		"sid with a token":         {RevokeRequest{Subject: "ann", SID: "s", Token: "t"}, "can't be combined"},
		"sid with a jti":           {RevokeRequest{Subject: "ann", SID: "s", JTI: "j"}, "can't be combined"},
		"sid with exp":             {RevokeRequest{Subject: "ann", SID: "s", Expires: 5}, "can't be combined"},
		"sid with a time":          {RevokeRequest{Subject: "ann", SID: "s", IssuedBefore: 5}, "can't be combined"},
		"short family":             {RevokeRequest{Subject: "ann", Family: family[2:]}, "hexadecimal"},
		"family with another text": {RevokeRequest{Subject: "ann", Family: family + "zz"}, "hexadecimal"},
		"sid with a long sub":      {RevokeRequest{Subject: tooLong, SID: "s"}, "at most 1024"},
		"long sid":                 {RevokeRequest{Subject: "ann", SID: longest}, "'sid' at most 255"},
	} {
		wantBadRequest(t, name, tc.request.check(new(IssuerView)), tc.want)
	}
}

func TestCheckRevokeRequestAtAForeignIssuer(t *testing.T) {
	t.Parallel()
	issuer := &IssuerView{Issuer: &issuerstate.Issuer{Name: "partner"}, foreign: &foreignView{}}
	for name, tc := range map[string]struct {
		request RevokeRequest
		want    string
	}{
		"jti":       {RevokeRequest{JTI: "j"}, ""},
		"sub":       {RevokeRequest{Subject: "ann"}, ""},
		"client":    {RevokeRequest{ClientID: "shop"}, "partner is a foreign issuer"},
		"grant":     {RevokeRequest{Subject: "ann", ClientID: "shop"}, "partner is a foreign issuer"},
		"empty sid": {RevokeRequest{Subject: "ann", EmptyLogin: true}, "partner is a foreign issuer"},
	} {
		wantBadRequest(t, name, tc.request.check(issuer), tc.want)
	}
}

func TestCheckIssuedBefore(t *testing.T) {
	t.Parallel()
	for issuedBefore, want := range map[int64]string{0: "", 1000: "", 1001: "", 1002: "2 s ahead"} {
		wantBadRequest(t, fmt.Sprint(issuedBefore), checkIssuedBefore(issuedBefore, 1000), want)
	}
}

func TestCheckEmptySubject(t *testing.T) {
	t.Parallel()
	s := newScene(t)
	s.call.View.Membership.Level = state.Level
	application := &authstate.Application{Name: "shop"}
	btree.Edit(new(btree.Batch), &s.call.View.ApplicationTree).Insert([]byte("shop"), application)
	s.apply(&state.PutClient{
		IssuerRef: state.IssuerRef{Issuer: s.issuer.Name, UUID: s.issuer.UUID},
		Client: grant.Client{
			Issuer:       s.issuer.Name,
			Name:         "shop",
			AuthMethod:   grant.NoSecret,
			GrantTypes:   []string{grant.AuthorizationCode},
			Profiles:     []string{"access"},
			RedirectURIs: []string{"https://shop.example/callback"},
		},
	})

	for name, tc := range map[string]struct {
		request RevokeRequest
		want    string
	}{
		"OAuth client without sub":    {RevokeRequest{ClientID: "shop"}, ""},
		"OAuth client with empty sub": {RevokeRequest{ClientID: "shop", EmptySubject: true}, "'sub' is empty"},
		"other client with empty sub": {RevokeRequest{ClientID: "batch", EmptySubject: true}, ""},
		"single token with empty sub": {RevokeRequest{JTI: "j", EmptySubject: true}, ""},
	} {
		wantBadRequest(t, name, s.issuer.checkEmptySubject(s.call, &tc.request), tc.want)
	}
}

func TestSelectLogins(t *testing.T) {
	t.Parallel()
	grants := []*grant.Grant{
		{Client: "shop", Families: []grant.Family{
			{Hash: grant.FamilyHash{1}, SID: "laptop"},
			{Hash: grant.FamilyHash{2}, SID: "phone"},
		}},
		{Client: "bank", Families: []grant.Family{
			{Hash: grant.FamilyHash{3}, SID: "laptop"},
			{Hash: grant.FamilyHash{0}},
		}},
	}
	second := grants[0].Families[1].ID()

	for name, tc := range map[string]struct {
		request       RevokeRequest
		want          []byte // the first byte of each hash
		mayHaveMissed bool
	}{
		"sid at every client":      {RevokeRequest{SID: "laptop"}, []byte{1, 3}, true},
		"sid at one client":        {RevokeRequest{SID: "laptop", ClientID: "shop"}, []byte{1}, false},
		"unknown sid":              {RevokeRequest{SID: "tablet"}, nil, true},
		"family":                   {RevokeRequest{Family: second}, []byte{2}, false},
		"family at another client": {RevokeRequest{Family: second, ClientID: "bank"}, nil, false},
	} {
		logins, mayHaveMissed := tc.request.selectLogins(grants)

		var got []byte
		for _, login := range logins {
			got = append(got, login.family.Hash[0])
		}
		if diff := cmp.Diff(tc.want, got); diff != "" {
			t.Errorf("%s (-want +got):\n%s", name, diff)
		}
		if mayHaveMissed != tc.mayHaveMissed {
			t.Errorf("%s: mayHaveMissed = %t, want %t", name, mayHaveMissed, tc.mayHaveMissed)
		}
	}
}

func TestPlausibleExpiry(t *testing.T) {
	t.Parallel()
	const latest = 1000 + 600 + jose.MaxLeeway
	for name, tc := range map[string]struct {
		imported  bool
		exp, want int64
	}{
		"unknown":                    {false, 0, 0},
		"past":                       {false, 5, 5},
		"the latest possible":        {false, latest, latest},
		"too late":                   {false, latest + 1, 0},
		"late, with an imported key": {true, latest + 1, latest + 1},
	} {
		issuer := &IssuerView{
			Issuer:   &issuerstate.Issuer{Marks: keystate.Marks{TTL: 600}},
			versions: []*keystate.KeyVersion{{State: keystate.Active, Imported: tc.imported}},
		}
		if got := issuer.plausibleExpiry(tc.exp, 1000); got != tc.want {
			t.Errorf("%s: got %d, want %d", name, got, tc.want)
		}
	}
}

func TestExpiredEverywhere(t *testing.T) {
	t.Parallel()
	s := newScene(t)
	for exp, want := range map[int64]bool{
		0:                              false,
		stateTime - jose.MaxLeeway:     true,
		stateTime - jose.MaxLeeway + 1: false, // although this node's clock is years later
	} {
		if got := expiredEverywhere(s.call, exp); got != want {
			t.Errorf("exp %d: got %t, want %t", exp, got, want)
		}
	}
}

func TestOutlivedKey(t *testing.T) {
	t.Parallel()
	const expired = `{"iss":"https://acme.example","exp":1000}`
	destroy := setKeyState(keystate.Destroyed)
	lose := func(s *scene) { s.issuer.versions[0].Lost = "in a disaster" }

	for name, tc := range map[string]struct {
		steps []step
		token string
		want  bool
	}{
		"destroyed version":       {[]step{destroy}, unsigned("k1", annsPayload()), true},
		"lost version":            {[]step{destroy, lose}, unsigned("k1", annsPayload()), false},
		"existing version":        {nil, unsigned("k1", expired), false},
		"unknown kid, expired":    {nil, unsigned("k0", expired), true},
		"unknown kid, unexpired":  {nil, unsigned("k0", annsPayload()), false},
		"no kid":                  {nil, unsigned("", expired), false},
		"another issuer, expired": {nil, unsigned("k0", `{"iss":"https://other.example","exp":1000}`), false},
		"not a JWT":               {nil, "x", false},
	} {
		s := sceneAfter(t, tc.steps...)
		if got := s.issuer.outlivedKey(s.call, tc.token); got != tc.want {
			t.Errorf("%s: got %t, want %t", name, got, tc.want)
		}
	}
}

func TestCheckRevocable(t *testing.T) {
	t.Parallel()
	s := newScene(t)
	other := &issuerstate.Issuer{Name: "other", URL: "https://other.example"}
	btree.Edit(new(btree.Batch), &s.call.View.IssuerTree).Insert([]byte("other"), other)
	idToken := jose.NewJTI(jose.IDToken, new([16]byte))

	for name, tc := range map[string]struct {
		claims jose.Claims
		want   error
	}{
		"own iss":                   {jose.Claims{Issuer: s.issuer.URL}, nil},
		"a former signer's iss":     {jose.Claims{Issuer: "https://former.example"}, nil},
		"another issuer's iss":      {jose.Claims{Issuer: other.URL}, errs.BadRequest},
		"ID token":                  {jose.Claims{Issuer: s.issuer.URL, JTI: idToken}, errs.Unsupported},
		"another issuer's ID token": {jose.Claims{Issuer: other.URL, JTI: idToken}, errs.BadRequest},
	} {
		if err := s.issuer.checkRevocable(s.call, &tc.claims, errs.Unsupported); !errors.Is(err, tc.want) {
			t.Errorf("%s: got %v, want %v", name, err, tc.want)
		}
	}
}

func TestParseForRevocation(t *testing.T) {
	t.Parallel()
	issuer := &foreignView{
		Foreign: &issuerstate.Foreign{Rules: issuerstate.ForeignRules{URLs: []string{"first", "second"}}},
		issued:  make([]revocation.Key, 2),
	}
	for name, tc := range map[string]struct{ token, want string }{
		"first iss":   {unsigned("k", `{"iss":"first","exp":1}`), ""},
		"second iss":  {unsigned("k", `{"iss":"second","exp":1}`), ""},
		"another iss": {unsigned("k", `{"iss":"third","exp":1}`), "belongs to another issuer"},
		"no exp":      {unsigned("k", `{"iss":"first"}`), "not a token of the foreign issuer"},
		"not a JWT":   {"x", "not a token of the foreign issuer"},
	} {
		_, err := issuer.parseForRevocation(tc.token)
		wantBadRequest(t, name, err, tc.want)
	}
}

func TestResultOfARevocation(t *testing.T) {
	t.Parallel()
	s := sceneAfter(t, revokeToken, revokeSubject)
	written := func(id revocation.ID, exp int64) revokeItem {
		return revokeItem{id: id, exp: exp, entry: issuerstate.Revocation{ID: id[:]}}
	}
	token := s.issuer.issued.Token("j")
	subject := s.issuer.issued.Subject("ann")

	type summary struct {
		Kept, Expired, Failed bool
		IssuedBefore          int64
	}
	for name, tc := range map[string]struct {
		item revokeItem
		want summary
	}{
		"token":             {written(token, tokenExpiry), summary{Kept: true}},
		"subject":           {written(subject, 0), summary{Kept: true, IssuedBefore: tokenIssued + 1}},
		"nothing to write":  {revokeItem{out: RevokeResult{Expired: true}}, summary{Expired: true}},
		"expired meanwhile": {written(token, 1000), summary{Expired: true}},
		"not stored":        {written(s.issuer.issued.Token("other"), 0), summary{Failed: true}},
	} {
		out := tc.item.result(s.call)

		got := summary{
			Kept:         out.KeptUntil.After(time.Unix(stateTime, 0)),
			Expired:      out.Expired,
			Failed:       out.Err != nil,
			IssuedBefore: out.IssuedBefore,
		}
		if diff := cmp.Diff(tc.want, got); diff != "" {
			t.Errorf("%s (-want +got):\n%s", name, diff)
		}
	}
}

func TestNeverVerifies(t *testing.T) {
	t.Parallel()
	for _, tc := range []struct {
		state keystate.VersionState
		kid   string
		want  bool
	}{
		{keystate.Compromised, "k", true},
		{keystate.Compromised, "", false},
		{keystate.Suspended, "k", false},
		{keystate.Pending, "k", false},
		{keystate.Active, "k", false},
	} {
		token := checkedToken{
			token:   &jose.Token{Header: jose.Header{KID: tc.kid}},
			version: &keystate.KeyVersion{State: tc.state},
		}
		if got := token.neverVerifies(); got != tc.want {
			t.Errorf("%s version, kid %q: got %t, want %t", tc.state, tc.kid, got, tc.want)
		}
	}
}

func TestNeedsRevocation(t *testing.T) {
	t.Parallel()
	revokeBriefly := revokeJTIUntil(stateTime + 10)
	for name, tc := range map[string]struct {
		steps   []step
		payload string
		want    bool
	}{
		"active":                   {nil, annsPayload(), true},
		"used":                     {[]step{useToken}, annsPayload(), true},
		"revoked for a short time": {[]step{revokeBriefly}, annsPayload(), true},
		"revoked for its lifetime": {[]step{revokeToken}, annsPayload(), false},
		"expired":                  {nil, `{"jti":"j","exp":1000}`, false},
	} {
		s := sceneAfter(t, tc.steps...)
		if got := s.issuer.needsRevocation(s.call, s.claims(tc.payload)); got != tc.want {
			t.Errorf("%s: got %t, want %t", name, got, tc.want)
		}
	}
}

func TestMayRevoke(t *testing.T) {
	t.Parallel()
	mayRevokeAt := func(issuer string) policy.Caller {
		p, err := policy.Parse("p", `path "jwt/revoke/`+issuer+`" { capabilities = ["update"] }`)
		if err != nil {
			t.Fatal(err)
		}
		return policy.Caller{Application: "admin", ACL: policy.Compile(p)}
	}
	shop := policy.Caller{Application: "shop"}
	ofToken := anonymousClient([]byte("token"))

	for name, tc := range map[string]struct {
		caller   policy.Caller
		hash     string // of the caller's token
		clientID string
		want     error
	}{
		"own application":               {shop, "token", "shop", nil},
		"another application":           {shop, "token", "bank", errs.WrongClient},
		"application with a token's ID": {shop, "token", ofToken, errs.WrongClient},
		"own token":                     {policy.Caller{}, "token", ofToken, nil},
		"another token":                 {policy.Caller{}, "other", ofToken, errs.WrongClient},
		"no client_id":                  {policy.Caller{}, "token", "", errs.WrongClient},
		"no token and no application":   {policy.Caller{}, "", anonymousClient(nil), errs.WrongClient},
		"permission at this issuer":     {mayRevokeAt("acme"), "token", "shop", nil},
		"permission at another issuer":  {mayRevokeAt("other"), "token", "shop", errs.WrongClient},
	} {
		c := &node.Call{Caller: tc.caller, Token: &authstate.Token{Hash: []byte(tc.hash)}}
		if err := mayRevoke(c, "acme", tc.clientID); !errors.Is(err, tc.want) {
			t.Errorf("%s: got %v, want %v", name, err, tc.want)
		}
	}
}

func TestMayEndFamily(t *testing.T) {
	t.Parallel()
	for name, tc := range map[string]struct {
		public             bool
		presented, current uint32 // generations
		want               bool
	}{
		"public client, unused code":       {true, 0, 0, true},
		"public client, used code":         {true, 0, 1, false},
		"public client, refresh token":     {true, 2, 2, true},
		"public client, old refresh token": {true, 1, 2, true},
		"confidential client, used code":   {false, 0, 1, true},
	} {
		token := &credential.GrantToken{Generation: tc.presented}
		family := &grant.Family{Generation: tc.current}
		if got := mayEndFamily(&policy.Caller{Public: tc.public}, token, family); got != tc.want {
			t.Errorf("%s: got %t, want %t", name, got, tc.want)
		}
	}
}
