package dpop

import (
	"crypto"
	"crypto/ecdsa"
	"crypto/ed25519"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/rsa"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	gojose "github.com/go-jose/go-jose/v4"

	"github.com/signet-kms/signet/client/jose"
)

type object = map[string]any

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

func encode(text string) string { return base64.RawURLEncoding.EncodeToString([]byte(text)) }

// rfcExamples returns the requests of RFC 9449, figures 2 and 13.
func rfcExamples() []Request {
	header := encode(`{"typ":"dpop+jwt","alg":"ES256","jwk":{"kty":"EC","x":"l8tFrhx-34tV3hRICRDY9zCkDlpBhF42UQUfWVAWBFs","y":"9VE4jf_Ok_o64zbTTlcuNJajHmt6v9TDVrU0CdvGRDA","crv":"P-256"}}`)
	proof := func(claims, signature string) []string {
		return []string{header + "." + encode(claims) + "." + signature}
	}
	return []Request{
		{Method: "POST", URL: "https://server.example.com/token", Proofs: proof(
			`{"jti":"-BwC3ESc6acc2lTc","htm":"POST","htu":"https://server.example.com/token","iat":1562262616}`,
			"2-GxA6T8lP4vfrg8v-FdWP0A0zdrj8igiMLvqRMUvwnQg4PtFLbdLXiOSsX0x7NVY-FNyJK70nfbV37xRZT3Lg")},
		{Method: "GET", URL: "https://resource.example.org/protectedresource", AccessToken: "Kz~8mXK1EalYznwH-LC-1fBAo.4Ljp~zsPE_NeO.gxU", Proofs: proof(
			`{"jti":"e1j3V_bKic8-LAEB","htm":"GET","htu":"https://resource.example.org/protectedresource","iat":1562262618,"ath":"fUHyO2r2Z3DZ53EsNrWBb0xWXoaNy59IiKCAqksmQEo"}`,
			"2oW9RP35yRqzhrtNP86L-Ey71EOptxRimPPToA1plemAgR6pxHF8y6-yqyVnmcw6Fy1dqd-jfxSYoMxhAJpLjA")},
	}
}

func TestExamplesOfRFC9449(t *testing.T) {
	t.Parallel()
	for _, r := range rfcExamples() {
		p, err := Parse(r)
		if err != nil || p.Thumbprint != "0ZcOCORZNYy-DWpqq30jZyJGHTN0d2HglBV3uiguA4I" || !ValidThumbprint(p.Thumbprint) || p.CheckTime(nil, time.Unix(1562262620, 0)) != nil {
			t.Errorf("%s: %+v, %v", r.URL, p, err)
		}
	}
}

func TestValidThumbprintRefuses(t *testing.T) {
	t.Parallel()
	good := TokenHash("x")
	for _, text := range []string{"", good[1:], good + "=", good + "\n", good + "A", "+" + good[1:], good[:42] + "B"} {
		if ValidThumbprint(text) {
			t.Errorf("%q is taken", text)
		}
	}
}

// The checks of RFC 9449, section 4.3, one at a time.
func TestParseRefuses(t *testing.T) {
	t.Parallel()
	const url = "https://api.example/orders"
	key, other := must(ecdsa.GenerateKey(elliptic.P256(), rand.Reader)), must(ecdsa.GenerateKey(elliptic.P256(), rand.Reader))
	with := func(base, changes object) string {
		maps.Copy(base, changes)
		maps.DeleteFunc(base, func(_ string, v any) bool { return v == nil })
		return encode(string(must(json.Marshal(base))))
	}
	signed := func(header object, payload string) string {
		input := []byte(with(object{"typ": "dpop+jwt", "alg": "ES256", "jwk": gojose.JSONWebKey{Key: key.Public()}}, header) + "." + payload)
		return string(jose.AppendSignature(input, must(signJWS(key, jose.ES256, input))))
	}
	proof := func(header, claims object) []string {
		return []string{signed(header, with(object{"jti": "1", "htm": "GET", "htu": url, "iat": 1.5, "ath": TokenHash("token")}, claims))}
	}
	exported := object{"key_ops": []string{}, "ext": true} // as WebCrypto exports the key
	if err := json.Unmarshal(must(json.Marshal(gojose.JSONWebKey{Key: key.Public()})), &exported); err != nil {
		t.Fatal(err)
	}
	if _, err := Parse(Request{proof(object{"jwk": exported}, nil), "GET", url, "token"}); err != nil {
		t.Errorf("empty key_ops: %v", err)
	}
	good := proof(object{"typ": "application/DPoP+JWT", "kid": "ignored"}, object{"exp": 1, "other": "ignored"})
	if _, err := Parse(Request{good, "GET", url, "token"}); err != nil {
		t.Fatal(err)
	}
	for name, c := range map[string]struct {
		proofs []string
		want   string
	}{
		"none":               {nil, "missing"},
		"two":                {slices.Repeat(good, 2), "more than one"},
		"two, joined":        {[]string{good[0] + ", " + good[0]}, "segments"},
		"too long":           {proof(nil, object{"jti": strings.Repeat("j", MaxProof)}), "8 KiB"},
		"no typ":             {proof(object{"typ": nil}, nil), "typ"},
		"an access token":    {proof(object{"typ": "at+jwt"}, nil), "typ"},
		"alg none":           {proof(object{"alg": "none"}, nil), "alg"},
		"a MAC":              {proof(object{"alg": "HS256", "jwk": object{"kty": "oct", "k": "AAAA"}}, nil), "alg is not one of"},
		"ML-DSA":             {proof(object{"alg": "ML-DSA-44"}, nil), "alg is not one of"},
		"alg of another key": {proof(object{"alg": "ES384"}, nil), "can't be used for this operation"},
		"crit":               {proof(object{"crit": []string{"x"}}, nil), "crit"},
		"no jwk":             {proof(object{"jwk": nil}, nil), "no jwk"},
		"jwk as text":        {proof(object{"jwk": "key"}, nil), "its jwk"},
		"a private key":      {proof(object{"jwk": gojose.JSONWebKey{Key: key}}, nil), "private"},
		"a key to encrypt":   {proof(object{"jwk": gojose.JSONWebKey{Key: key.Public(), Use: "enc"}}, nil), "use"},
		"another's key":      {proof(object{"jwk": gojose.JSONWebKey{Key: other.Public()}}, nil), "signature doesn't match"},
		"no jti":             {proof(nil, object{"jti": nil, "JTI": "1"}), "needs the claims"},
		"no htm":             {proof(nil, object{"htm": nil}), "needs the claims"},
		"no htu":             {proof(nil, object{"htu": nil}), "needs the claims"},
		"no iat":             {proof(nil, object{"iat": nil}), "needs the claims"},
		"iat as text":        {proof(nil, object{"iat": "1"}), "is a number"},
		"nonce as a number":  {proof(nil, object{"nonce": 1}), "are strings"},
		"htm twice":          {[]string{signed(nil, encode(`{"jti":"1","htm":"PUT","htm":"GET","htu":"`+url+`","iat":1}`))}, "one JSON object"},
		"htm in lower case":  {proof(nil, object{"htm": "get"}), "htm"},
		"another URL":        {proof(nil, object{"htu": url + "/"}), "htu"},
		"no ath":             {proof(nil, object{"ath": nil}), "ath"},
		"another ath":        {proof(nil, object{"ath": TokenHash("other")}), "ath"},
	} {
		if p, err := Parse(Request{c.proofs, "GET", url, "token"}); p != nil || !errors.Is(err, ErrProof) || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s: %v, want %q", name, err, c.want)
		}
	}
}

func TestSameURL(t *testing.T) {
	t.Parallel()
	for pair, want := range map[string]bool{
		"HTTPS://API.example:443/a https://api.example/a":         true,
		"http://api.example:80 http://api.example:/":              true,
		"https://[::1]:443/a https://[::1]/a":                     true,
		"https://api.example/a?x=1#f https://api.example/a?y":     true,
		"https://api.example/%7e%c3%a9 https://api.example/~é":    true,
		"https://api.example/a%2fb| https://api.example/a%2Fb%7C": true,
		"https://api.example/a%2Fb https://api.example/a/b":       false,
		"https://api.example/a%2Fb| https://api.example/a/b|":     false,
		"https://api.example/%252F https://api.example/%2F":       false,
		"https://api.example/A https://api.example/a":             false,
		"https://api.example//a https://api.example/a":            false,
		"https://api.example/b/../a https://api.example/a":        false,
		"https://api.example:80/a https://api.example/a":          false,
		"http://api.example/a https://api.example/a":              false,
		"https://u@api.example/a https://api.example/a":           false,
		"https://api.example/%zz https://api.example/%zz":         false,
		"/a /a": false,
		"ftp://api.example/a ftp://api.example/a": false,
	} {
		if a, b, _ := strings.Cut(pair, " "); sameURL(a, b) != want || sameURL(b, a) != want {
			t.Errorf("%s: want %t", pair, want)
		}
	}
}

// go-jose judges the Prover's proofs, and makes one for each algorithm that is announced.
func TestEveryAlgorithm(t *testing.T) {
	t.Parallel()
	const url = "https://api.example/orders"
	_, ed, _ := ed25519.GenerateKey(nil)
	ec := func(c elliptic.Curve) crypto.Signer { return must(ecdsa.GenerateKey(c, rand.Reader)) }
	keys := map[string]crypto.Signer{"ES256": ec(elliptic.P256()), "ES384": ec(elliptic.P384()), "ES512": ec(elliptic.P521()), "EdDSA": ed, "RS256": must(rsa.GenerateKey(rand.Reader, 2048))}
	for alg, key := range keys {
		p := must(NewProver(key))
		proof := must(p.Prove(Claims{URL: url + "?secret=1#f", AccessToken: "token", Nonce: "n"}))
		payload, err := must(gojose.ParseSignedCompact(proof, []gojose.SignatureAlgorithm{gojose.SignatureAlgorithm(alg)})).Verify(key.Public())
		thumbprint := encode(string(must((&gojose.JSONWebKey{Key: key.Public()}).Thumbprint(crypto.SHA256))))
		if err != nil || strings.Contains(string(payload), "secret") || p.Thumbprint() != thumbprint {
			t.Errorf("%s: %s, %v, %s", alg, payload, err, p.Thumbprint())
		}
		if got, err := Parse(Request{[]string{proof}, "GET", url, "token"}); err != nil || got.Thumbprint != thumbprint || got.Nonce != "n" {
			t.Errorf("%s: %+v, %v", alg, got, err)
		}
	}
	for _, alg := range Algs() {
		key, options := keys[alg], (&gojose.SignerOptions{EmbedJWK: true}).WithType("dpop+jwt")
		signing := gojose.SigningKey{Algorithm: gojose.SignatureAlgorithm(alg), Key: key}
		if alg == "Ed25519" { // go-jose has only the name EdDSA
			signing, options = gojose.SigningKey{Algorithm: gojose.EdDSA, Key: ed}, options.WithHeader("alg", alg)
		} else if key == nil {
			signing.Key = keys["RS256"]
		}
		proof := must(must(must(gojose.NewSigner(signing, options)).Sign(fmt.Appendf(nil, `{"jti":"1","htm":"GET","htu":%q,"iat":1}`, url))).CompactSerialize())
		if _, err := Parse(Request{[]string{proof}, "GET", url, ""}); err != nil {
			t.Errorf("%s: %v", alg, err)
		}
	}
}

func TestKeyAsWebCryptoExportsIt(t *testing.T) {
	t.Parallel()
	const url = "https://api.example/orders"
	public, private, _ := ed25519.GenerateKey(nil)
	for members, good := range map[string]bool{
		`","alg":"Ed25519","key_ops":["verify"],"ext":true`: true, `","key_ops":["sign"]`: true, `","use":"enc"`: false, `="`: false,
	} {
		header := `{"typ":"dpop+jwt","alg":"EdDSA","jwk":{"kty":"OKP","crv":"Ed25519","x":"` + encode(string(public)) + members + `}}`
		input := []byte(encode(header) + "." + encode(`{"jti":"1","htm":"GET","htu":"`+url+`","iat":1}`))
		proof := string(jose.AppendSignature(input, ed25519.Sign(private, input)))
		if _, err := Parse(Request{[]string{proof}, "GET", url, ""}); (err == nil) != good {
			t.Errorf("%s: %v", members, err)
		}
	}
}

func TestProverRefuses(t *testing.T) {
	t.Parallel()
	for _, key := range []crypto.Signer{nil, must(ecdsa.GenerateKey(elliptic.P224(), rand.Reader)), must(rsa.GenerateKey(rand.Reader, 1024))} {
		if _, err := NewProver(key); err == nil {
			t.Errorf("%T is taken", key)
		}
	}
	for p, url := range map[*Prover]string{nil: "https://api.example", {}: "https://api.example", must(GenerateProver()): "/orders"} {
		if _, err := p.Prove(Claims{URL: url}); err == nil {
			t.Errorf("a proof for %s", url)
		}
	}
}

func TestCheckTime(t *testing.T) {
	t.Parallel()
	key, now := []byte("key"), time.Unix(1790000000, 0)
	nonce := func(ago time.Duration) string { return Nonce(key, now.Add(-ago)) }
	for name, c := range map[string]struct {
		age   float64
		nonce string
		want  error
	}{
		"oldest": {60, "", nil}, "too old": {60.5, "", ErrNonce},
		"earliest": {-30, "", nil}, "too early": {-30.5, "", ErrNonce}, "far ahead": {-1e300, "", ErrNonce},
		"a wrong clock and a nonce": {3600, nonce(MaxAge), nil},
		"an old nonce":              {0, nonce(MaxAge + time.Second), ErrNonce},
		"a nonce of a fast node":    {3600, nonce(-MaxAhead), nil},
		"a nonce of another key":    {0, Nonce([]byte("other"), now), ErrNonce},
		"a nonce with another time": {0, nonce(time.Second)[:12] + nonce(0)[12:], ErrNonce},
		"a nonce with a line break": {0, nonce(0) + "\n", ErrNonce},
		"a short nonce":             {0, "AAAA", ErrNonce},
	} {
		if err := (&Proof{issued: float64(now.Unix()) - c.age, Nonce: c.nonce}).CheckTime(key, now); err != c.want {
			t.Errorf("%s: %v", name, err)
		}
	}
}

// Whenever in a period a proof is first used, it is remembered for as long as it can be fresh.
func TestMemoryOutlastsAProof(t *testing.T) {
	t.Parallel()
	start := time.Unix(1790000000, 0)
	for offset := time.Duration(0); offset <= 2*period; offset += time.Second {
		var m Memory
		p := &Proof{Thumbprint: "key", jti: "1"}
		for at := time.Duration(0); at <= offset+MaxAhead+MaxAge; at += time.Second {
			if err := m.Use(&Proof{Thumbprint: at.String(), jti: "1"}, start.Add(at)); err != nil {
				t.Fatal(err)
			}
			if at < offset {
				continue
			}
			if err := m.Use(p, start.Add(at)); errors.Is(err, ErrProof) != (at > offset) {
				t.Fatalf("used at %s and at %s: %v", offset, at, err)
			}
		}
	}
}

func TestFullMemoryRefusesAndRecovers(t *testing.T) {
	t.Parallel()
	var m Memory
	now := time.Now()
	use := func(jti string, after time.Duration) error { return m.Use(&Proof{jti: jti}, now.Add(after)) }
	first := use("1", 0)
	for n := uint64(0); len(m.recent) < maxPerPeriod; n++ {
		m.recent[n] = struct{}{}
	}
	if full, again, later := use("2", 0), use("1", period), use("2", period); first != nil || full != ErrFull || !errors.Is(again, ErrProof) || later != nil {
		t.Error(first, full, again, later)
	}
}

// A proof that passes is one that go-jose verifies with the key whose thumbprint is returned.
func FuzzParse(f *testing.F) {
	for _, r := range rfcExamples() {
		f.Add(r.Proofs[0], r.Method, r.URL, r.AccessToken)
	}
	f.Fuzz(func(t *testing.T, proof, method, url, token string) {
		p, err := Parse(Request{[]string{proof}, method, url, token})
		if err != nil {
			if p != nil || !errors.Is(err, ErrProof) {
				t.Errorf("%+v, %v", p, err)
			}
			return
		}
		jws := must(gojose.ParseSignedCompact(proof, []gojose.SignatureAlgorithm{gojose.ES256}))
		key := jws.Signatures[0].Protected.JSONWebKey
		if _, err := jws.Verify(key); err != nil || p.Thumbprint != encode(string(must(key.Thumbprint(crypto.SHA256)))) {
			t.Errorf("%+v, %v", p, err)
		}
	})
}
