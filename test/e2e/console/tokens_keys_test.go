//go:build slow

package consoletest

import (
	"crypto"
	"crypto/ecdsa"
	"crypto/ed25519"
	"crypto/elliptic"
	"crypto/hmac"
	"crypto/rand"
	"crypto/rsa"
	"crypto/sha256"
	"crypto/x509"
	"encoding/base64"
	"encoding/hex"
	"encoding/pem"
	"fmt"
	"math/big"
	"strings"
	"sync"
	"testing"

	gojose "github.com/go-jose/go-jose/v4"

	"github.com/signet-kms/signet/client/jose"
	"github.com/signet-kms/signet/test/harness/apitest"
	"github.com/signet-kms/signet/test/harness/browser"
)

const (
	// jwtClaims expire in the year 2100.
	jwtClaims = `{"iss":"https://login.acme.example/issuers/web","sub":"user:8041","aud":"api://orders","scope":"orders:write",` +
		`"iat":1700000000,"exp":4102444800,"role":"clerk"}`
	jwtSecret = "a secret of sixty-four bytes, which is enough even for an HS512."
)

var jwtRSAKey = sync.OnceValues(func() (*rsa.PrivateKey, error) { return rsa.GenerateKey(rand.Reader, 2048) })

// jwtKey returns a private key for an algorithm. All RSA algorithms share one.
func jwtKey(t testing.TB, alg jose.Alg) (key crypto.Signer) {
	t.Helper()
	var err error
	switch alg.Kty() {
	case jose.KtyRSA:
		key, err = jwtRSAKey()
	case jose.KtyEC:
		key, err = ecdsa.GenerateKey(map[jose.Alg]elliptic.Curve{jose.ES256: elliptic.P256(), jose.ES384: elliptic.P384(), jose.ES512: elliptic.P521()}[alg], rand.Reader)
	default:
		_, key, err = ed25519.GenerateKey(rand.Reader)
	}
	must(t, err)
	return key
}

func jwtSegment[T string | []byte](text T) string {
	return base64.RawURLEncoding.EncodeToString([]byte(text))
}

// jwtSigned signs any two texts with a secret, which is a string, or a private key.
func jwtSigned(t testing.TB, alg jose.Alg, key any, header, claims string) string {
	t.Helper()
	input := jwtSegment(header) + "." + jwtSegment(claims)
	var signature, digest []byte
	var err error
	if alg.Hash() != 0 {
		h := alg.Hash().New()
		h.Write([]byte(input))
		digest = h.Sum(nil)
	}
	switch key := key.(type) {
	case string:
		mac := hmac.New(alg.Hash().New, []byte(key))
		mac.Write([]byte(input))
		signature = mac.Sum(nil)
	case ed25519.PrivateKey:
		signature = ed25519.Sign(key, []byte(input))
	case *ecdsa.PrivateKey:
		r, s, err := ecdsa.Sign(rand.Reader, key, digest)
		must(t, err)
		size := (key.Params().BitSize + 7) / 8
		signature = append(r.FillBytes(make([]byte, size)), s.FillBytes(make([]byte, size))...)
	case *rsa.PrivateKey:
		var options crypto.SignerOpts = alg.Hash()
		if alg.PSS() {
			options = &rsa.PSSOptions{Hash: alg.Hash(), SaltLength: rsa.PSSSaltLengthEqualsHash}
		}
		signature, err = key.Sign(rand.Reader, digest, options)
	}
	must(t, err)
	return input + "." + jwtSegment(signature)
}

// jwtOf returns a token with the kid "k1".
func jwtOf(t testing.TB, alg jose.Alg, key any, claims string) string {
	t.Helper()
	return jwtSigned(t, alg, key, fmt.Sprintf(`{"alg":%q,"kid":"k1","typ":"JWT"}`, alg), claims)
}

func jwtPEM(label string, der []byte) string {
	return string(pem.EncodeToMemory(&pem.Block{Type: label, Bytes: der}))
}

func jwtPublicPEM(t testing.TB, key crypto.Signer) string {
	t.Helper()
	der, err := x509.MarshalPKIXPublicKey(key.Public())
	must(t, err)
	return jwtPEM("PUBLIC KEY", der)
}

func jwtPrivatePEM(t testing.TB, key crypto.Signer) string {
	t.Helper()
	der, err := x509.MarshalPKCS8PrivateKey(key)
	must(t, err)
	return jwtPEM("PRIVATE KEY", der)
}

func jwtJWK(key any, kid string) string { return browser.JS(gojose.JSONWebKey{Key: key, KeyID: kid}) }

func jwtJWKS(keys ...string) string { return `{"keys":[` + strings.Join(keys, ",") + `]}` }

// Keys as people paste them, the diagnosis of wrong signatures, and the page's own signatures.
func TestTokensKeysAndDiagnoses(t *testing.T) {
	t.Parallel()
	p := open(t, apitest.New(t), "tokens")
	ec, rs := jwtKey(t, jose.ES256).(*ecdsa.PrivateKey), jwtKey(t, jose.RS256).(*rsa.PrivateKey)
	small, err := rsa.GenerateKey(rand.Reader, 1024)
	must(t, err)
	es256, rs256, hs256 := jwtOf(t, jose.ES256, ec, jwtClaims), jwtOf(t, jose.RS256, rs, jwtClaims), jwtOf(t, jose.HS256, jwtSecret, jwtClaims)
	public, jwk, other := jwtPublicPEM(t, ec), jwtJWK(ec.Public(), "k1"), jwtKey(t, jose.ES256).Public()
	template := &x509.Certificate{SerialNumber: big.NewInt(1)}
	certificate, certificateErr := x509.CreateCertificate(rand.Reader, template, template, ec.Public(), ec)
	sec1, sec1Err := x509.MarshalECPrivateKey(ec)
	input := es256[:strings.LastIndex(es256, ".")]
	digest := sha256.Sum256([]byte(input))
	der, derErr := ecdsa.SignASN1(rand.Reader, ec, digest[:])
	must(t, certificateErr, sec1Err, derErr)
	withHeader := func(member string) string {
		return jwtSigned(t, jose.ES256, ec, `{"alg":"ES256",`+member+`}`, jwtClaims)
	}
	identity := append([]byte{1}, make([]byte, 31)...) // with this key, R = identity and S = 0 sign everything
	forged := jwtSegment(`{"alg":"EdDSA"}`) + ".e30." + jwtSegment(append(identity[:32:32], make([]byte, 32)...))

	spki, _ := pem.Decode([]byte(public))
	bare := base64.StdEncoding.EncodeToString(spki.Bytes)

	type row struct{ Token, Key, Secret, want string }
	rows := []row{
		{es256, strings.ReplaceAll(public, "\n", ""), "", "good"},
		{es256, browser.JS(public), "", "good"},
		{es256, browser.JS(object{"public_key": public}), "", "good"},
		{es256, "key: |\n  " + strings.ReplaceAll(public, "\n", "\r\n  "), "", "good"},
		{es256, strings.Split(public, "-----")[2], "", "good"},
		{es256, jwtPEM("CERTIFICATE", certificate), "", "good: The signature matches the certificate"},
		{es256, jwtPEM("EC PARAMETERS", []byte{6, 0}) + jwtPEM("EC PRIVATE KEY", sec1), "", "good: The signature matches the key. This is a private key"},
		{es256, jwtPrivatePEM(t, ec), "", "good"},
		{es256, jwtJWK(ec, "k1"), "", "good"},
		{rs256, jwtPEM("RSA PUBLIC KEY", x509.MarshalPKCS1PublicKey(&rs.PublicKey)), "", "good"},
		{rs256, jwtPEM("RSA PRIVATE KEY", x509.MarshalPKCS1PrivateKey(rs)), "", "good"},
		{hs256, "", hex.EncodeToString([]byte(jwtSecret)), "good: The signature matches the secret, read as hex"},
		{jwtOf(t, jose.HS256, strings.Repeat("\xff", 32), jwtClaims), "", jwtSegment(strings.Repeat("\xff", 32)), "good: The signature matches the secret, read as base64url"},
		{jwtOf(t, jose.RS256, small, jwtClaims), jwtPublicPEM(t, small), "", "warn: The signature matches the key. The RSA key has 1024 bits"},
		{withHeader(`"jwk":` + jwk), "", "", "unknown"},
		{withHeader(`"jwk":` + jwk), jwtJWK(other, ""), "", "bad"},
		{withHeader(`"jwk":` + jwk), public, "", "warn: The signature matches the key. The token carries this key"},
		{withHeader(`"x5c":` + browser.JS([][]byte{certificate})), public, "", "warn: The signature matches the key. The token carries this key"},
		{forged, `{"kty":"OKP","crv":"Ed25519","x":"` + jwtSegment(identity) + `"}`, "", "bad: The key is a point of small order"},
		{es256, jwtJWKS(jwtJWK(other, "k1"), jwtJWK(ec.Public(), "k2")), "", "bad: The signature matches key 2 of 2"},
		{es256, jwtJWKS(jwtJWK(other, "k2")), "", "bad: No key has the token's kid"},
		{es256, jwtPublicPEM(t, rs), "", "bad: ES256 needs an EC key on P-256, but the key is an RSA key"},
		{input + "." + jwtSegment(der), public, "", "bad: The key is right, but the signature is encoded as DER"},
		{es256[:len(es256)-2], public, "", "bad: The signature has 63 bytes"},
		{jwtSigned(t, jose.PS256, rs, `{"alg":"RS256"}`, jwtClaims), jwtPublicPEM(t, rs), "", "bad: The key is right, but the token was signed with PS256"},
		{jwtOf(t, jose.HS256, jwtSecret+"\n", jwtClaims), "", jwtSecret, "bad: The signature matches only this secret with a line break"},
		{hs256, "", jwtSecret + "\n", "bad: The signature matches only this secret without the line break"},
		{jwtOf(t, jose.HS256, public, jwtClaims), "", public, "bad: The token uses the text of a key"},
		{jwtOf(t, jose.HS256, public, jwtClaims), "", jwtSegment(public), "bad: The token uses the text of a key"},
		{jwtOf(t, jose.HS256, bare, jwtClaims), "", bare, "bad: The token uses the text of a key"},
		{jwtOf(t, jose.HS256, string(spki.Bytes), jwtClaims), "", bare, "bad: The token uses the text of a key"},
		{jwtOf(t, jose.HS256, public, jwtClaims), public, "", "bad: HS256 needs a secret"},
		{es256, public[:80], "", "unknown: This is not a complete PEM key"},
		{es256, "# " + public, "", "unknown: Every PEM block is commented out"},
		{es256, "# old: " + public + jwtPublicPEM(t, rs), "", "bad: ES256 needs an EC key on P-256"},
		{es256, "# " + strings.ReplaceAll(jwtPublicPEM(t, rs), "\n", "\n# ") + "\n" + public, "", "good"},
		{es256, jwtPEM("ENCRYPTED PRIVATE KEY", sec1), "", "unknown: This private key is encrypted"},
		{es256, jwk[:40], "", "unknown: The key is not valid JSON"},
		{es256, `{"jwks_uri":"https://login.example/keys"}`, "", "unknown: This is a discovery document"},
		{es256, jwtJWKS(strings.Repeat(jwk+",", 100) + jwk), "", "unknown: There are more than 100 keys"},
	}
	for _, alg := range jose.Algs() {
		if alg.Symmetric() {
			rows = append(rows, row{jwtOf(t, alg, jwtSecret, jwtClaims), "", jwtSecret, "good"})
		} else if alg.Kty() != jose.KtyAKP {
			key := jwtKey(t, alg)
			rows = append(rows, row{jwtOf(t, alg, key, jwtClaims), jwtPublicPEM(t, key), "", "good"})
		}
	}
	var got []string
	p.evalModules(`return Promise.all(input.map(({ Token, Key, Secret }) =>
		m.verify(m.decode(Token), { key: Key, secret: Secret }).then(({ state, text }) => state + ": " + text)));`, rows, &got)
	for i, r := range rows {
		if !strings.HasPrefix(got[i], r.want) {
			t.Errorf("row %d: %q, want %q", i, got[i], r.want)
		}
	}

	// Each algorithm's token passes, and each deliberate fault fails exactly its checks.
	var failed map[string]string
	p.evalModules(`const cases = [...m.supported.map((alg) => [alg]), ...Object.keys(m.faults).map((fault) => ["ES256", fault])];
		return Object.fromEntries(await Promise.all(cases.map(async ([alg, fault]) => {
			const { token: text, verifier } = await m.signDraft(m.newDraft(alg), alg === "PS512" && { text: input }, fault), token = m.decode(m.findTokens(text)[0].token);
			const { checks } = m.judge(token, await m.verify(token, { secret: verifier?.secret, key: verifier?.jwks }), m.example, Date.now() / 1000);
			return [fault ?? alg, checks.slice(0, 5).filter((check) => check.state !== "good").map((check) => check.name).join()];
		})));`, jwtPEM("RSA PRIVATE KEY", x509.MarshalPKCS1PrivateKey(rs)), &failed)
	want := map[string]string{"expired": "Time", "early": "Time", "audience": "Audience", "letter": "Signature", "key": "Signature", "none": "Form,Signature"}
	if len(failed) != 14+len(want) {
		t.Errorf("cases: %v", failed)
	}
	for name, checks := range failed {
		if checks != want[name] {
			t.Errorf("%s fails %q, want %q", name, checks, want[name])
		}
	}
}
