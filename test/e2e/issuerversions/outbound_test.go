//go:build slow

package issuerversions

import (
	"crypto/ecdsa"
	"crypto/rand"
	"crypto/x509"
	"encoding/pem"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/go-jose/go-jose/v4"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/test/harness/apitest"
)

func TestOutboundIssuer(t *testing.T) {
	onOneNode(t, map[string]func(server){
		"creation":         creation,
		"it only signs":    onlySigns,
		"rotation":         rotationByHand,
		"refused changes":  refusedChanges,
		"certificates":     certificates,
		"self-signed":      selfSigned,
		"status of tokens": statusOfTokens,
	})
}

func creation(s server) {
	key := newP256(s.t)
	s.issuer("ordinary", object{"import": s.imported(key)})
	s.refuses("jwt/issuers/no", object{"issuer": "client-7"}, 400, "create an outbound issuer")
	s.refuses("jwt/issuers/no", object{}, 400, "create an outbound issuer")
	for text, body := range map[string]object{
		"cannot share an iss":            {"issuer": "https://ordinary.example/"},
		"cannot share a key":             {"import": s.imported(key)},
		"can't have a 'rotation.period'": {"rotation": object{"period": "720h"}},
		"can't have 'jwks_uri'":          {"jwks_uri": "https://keys.example"},
		"control characters":             {"issuer": "a\nb"},
	} {
		body["outbound"] = true
		s.refuses("jwt/issuers/no", body, 400, text)
	}
	for _, name := range []string{"one", "two"} {
		s.issuer(name, object{"outbound": true, "issuer": "https://team.example"})
	}
	s.refuses("jwt/issuers/no", object{"issuer": "https://team.example"}, 400, "cannot share an iss")
	s.refuses("jwt/issuers/one", object{"outbound": false}, 400, "'outbound' cannot be changed")
	s.refuses("jwt/issuers/ordinary", object{"outbound": true}, 400, "'outbound' cannot be changed")
	s.refuses("jwt/issuers/one", object{"issuer": "other"}, 400, "to change it for one version")
	s.refuses("jwt/issuers/one", object{"rotation": object{"period": "720h"}}, 400, "can't have a 'rotation.period'")
	if r := s.post("jwt/issuers/one", s.read("jwt/issuers/one").At("data")); r.At("warnings") != nil || r.At("data", "outbound") != true {
		s.t.Errorf("writing a read back: %s", r)
	}
	s.warns(s.post("jwt/issuers/one", object{"jwks_max_age": 60}), "have no effect")
	brought := s.imported(newP256(s.t))
	brought["token_ttl"] = 60
	s.warns(s.post("jwt/rotate/one", object{"import": brought}), "'token_ttl' has no effect")
	s.issuer("nameless", object{"outbound": true})
	if claims := s.part(s.sign("nameless"), 1); claims["iss"] != nil {
		s.t.Errorf("the claims are %v", claims)
	}
}

func onlySigns(s server) {
	s.issuer("signs", object{"outbound": true, "issuer": "https://signs.example"})
	const why = "signs is an outbound issuer"
	token := s.sign("signs")
	s.post("identity/applications/shop", object{})
	for path, body := range map[string]object{
		"jwt/verify/signs": {"token": token, "audience": "api"}, "jwt/decrypt/signs": {"token": token, "audience": "api"}, "jwt/revoke/signs": {"token": token},
		"jwt/issuers/signs/clients/shop": {"grant_types": []string{"client_credentials"}, "profiles": []string{"p"}},
		"jwt/grant/signs/p":              {"client_id": "shop", "sub": "ann"}, "jwt/grants/signs": {"sub": "ann"},
	} {
		s.refuses(path, body, 400, why)
	}
	form := []string{"Content-Type", "application/x-www-form-urlencoded"}
	for _, c := range []struct {
		reply  apitest.Reply
		status int
		text   string
	}{
		{s.Get("/issuers/signs/jwks.json", ""), 404, why},
		{s.Get("/issuers/signs/.well-known/openid-configuration", ""), 404, why},
		{s.Do("GET", "/issuers/signs/userinfo", "", nil, "Authorization", "Bearer "+token), 404, "only for an issuer that issues ID tokens"},
		{s.Do("GET", "jwt/authorize/signs?audience=api", s.Root(), nil, "Authorization", "Bearer "+token), 400, why},
		{s.Do("POST", "jwt/introspect/signs", s.Root(), "token="+token, form...), 400, why},
		{s.Do("POST", "jwt/revocation/signs", s.Root(), "token="+token, form...), 400, why},
		{s.Do("POST", "/issuers/signs/token", "", "grant_type=client_credentials&client_id=shop", form...), 404, why},
	} {
		if c.reply.Status != c.status || !strings.Contains(string(c.reply.Body), c.text) {
			s.t.Errorf("%s, want %d with %q", c.reply, c.status, c.text)
		}
	}
}

func rotationByHand(s server) {
	s.issuer("hand", object{"outbound": true, "issuer": "team"})
	wantToken := func(want string) {
		s.t.Helper()
		token := s.sign("hand")
		if got := fmt.Sprint(s.part(token, 0)["alg"], " ", s.part(token, 0)["kid"], " ", s.part(token, 1)["iss"]); got != want {
			s.t.Errorf("the token has %s, want %s", got, want)
		}
	}
	const activate = "jwt/rotation/hand/activate"
	s.post("jwt/issuers/hand/versions/1", object{"kid": "K1", "issuer": "team.1"})
	wantToken("ES256 K1 team.1")
	s.refuses(activate, nil, 400, "has no pending version")
	if r := s.post("jwt/rotate/hand", object{"alg": "ES384"}); r.At("data", "active_at") != nil {
		s.t.Errorf("the version has a time: %s", r)
	}
	s.refuses("jwt/rotate/hand", nil, 400, "activated with jwt/rotation/hand/activate")
	s.refuses("jwt/issuers/hand/state", object{"version": 2, "state": "active"}, 400, "use jwt/rotation/hand/activate")
	wantToken("ES256 K1 team.1")
	s.warns(s.post(activate, nil), "version 2 has no kid and no iss of its own")
	s.post("jwt/issuers/hand/versions/2", object{"kid": "K2"})
	wantToken("ES384 K2 team")
	s.post(activate, object{"version": 1})
	s.post(activate, object{"version": 1})
	wantToken("ES256 K1 team.1")

	s.refuses(activate, object{"version": 9}, 400, "has no version 9")
	s.refuses("jwt/issuers/hand/state", object{"kid": "K1", "state": "retired"}, 400, "it is the signing version")
	s.refuses("jwt/issuers/hand/state", object{"kid": "K1", "state": "compromised"}, 400, "use jwt/compromise/hand")
	s.post("jwt/issuers/hand/state", object{"kid": "K2", "state": "suspended"})
	s.refuses(activate, object{"version": 2}, 400, "is suspended")
	s.refuses("jwt/issuers/hand/versions/2", object{"self_sign": object{}}, 400, "can't sign a certificate")
	s.post("jwt/issuers/hand/state", object{"kid": "K2", "state": "active"})

	s.warns(s.post("jwt/compromise/hand", object{"kid": "K1"}), "until you remove it there", "can't sign until you register")
	s.refuses("jwt/sign/hand/p", object{"sub": "ann"}, 400, "signet issuer activate")
	s.refuses("jwt/issuers/hand/versions/1", object{"kid": "K3"}, 400, "is compromised")
	s.post(activate, object{"version": 2})
	wantToken("ES384 K2 team")
}

func refusedChanges(s server) {
	s.issuer("plain", object{})
	s.refuses("jwt/issuers/plain/versions/1", object{"kid": "k"}, 400, "isn't an outbound issuer")
	s.refuses("jwt/rotation/plain/activate", nil, 400, "isn't an outbound issuer")
	s.issuer("strict", object{"outbound": true, "alg": "HS256"})
	s.post("jwt/issuers/strict/versions/1", object{"kid": "taken"})
	s.post("jwt/rotate/strict", nil)
	for text, body := range map[string]object{
		"nothing to set":                     {},
		"a kid cannot be reused":             {"kid": "taken"},
		"'kid' must be":                      {"kid": `a"b`},
		"white space":                        {"issuer": " team"},
		"cannot share an iss":                {"issuer": "https://plain.example"},
		"not both":                           {"certificate": "x", "self_sign": object{}},
		"not removed":                        {"certificate": ""},
		"can't have a certificate":           {"certificate": "x"},
		"needs an RSA, ECDSA or Ed25519 key": {"self_sign": object{}},
	} {
		s.refuses("jwt/issuers/strict/versions/2", body, 400, text)
	}
	s.refuses("jwt/issuers/strict/versions/3", object{"kid": "k"}, 404, "has no version 3")
	s.refuses("jwt/issuers/strict/versions/02", object{"kid": "k"}, 400, "positive number")
	if r := s.read("jwt/issuers/strict/versions/1"); r.Text("data", "kid") != "taken" || r.At("data", "jwk") != nil || r.At("data", "public_key") != nil {
		s.t.Errorf("a shared secret reads as %s", r)
	}
}

// certificateOf returns a certificate with CA:TRUE, as 'openssl req -x509' makes it.
func certificateOf(t *testing.T, key *ecdsa.PrivateKey) string {
	template := &x509.Certificate{NotAfter: time.Now().Add(time.Hour), IsCA: true, BasicConstraintsValid: true}
	der, err := x509.CreateCertificate(rand.Reader, template, template, key.Public(), key)
	must(t, err)
	return string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der}))
}

func certificates(s server) {
	key := newP256(s.t)
	own, other := certificateOf(s.t, key), certificateOf(s.t, newP256(s.t))
	with := func(certificate string) object {
		member := s.imported(key)
		member["certificate"] = certificate
		return member
	}
	s.refuses("jwt/issuers/cert", object{"outbound": true, "import": with(other)}, 400, "doesn't match the public key")
	s.refuses("jwt/issuers/cert", object{"issuer": "https://cert.example", "import": with(own)}, 400, "'certificate' is only for outbound issuers")
	s.issuer("cert", object{"outbound": true, "import": with(own)})
	if r := s.read("jwt/issuers/cert/versions/1"); r.Text("data", "certificate") != own || r.Text("data", "certificate_expiry") == "" {
		s.t.Errorf("the version is %s", r)
	}
	s.post("jwt/issuers/cert/profiles/p", object{"audience": []string{"api"}, "header": object{"x5t#S256": true}})
	s.post("jwt/rotate/cert", nil)
	s.refuses("jwt/issuers/cert/versions/2", object{"certificate": own}, 400, "doesn't match the public key")
	s.refuses("jwt/rotation/cert/activate", nil, 400, "from a certificate, and version 2 has none")
	s.post("jwt/issuers/cert/versions/2", object{"self_sign": object{}})
	s.post("jwt/rotation/cert/activate", nil)
	s.sign("cert")
}

func selfSigned(s server) {
	for _, alg := range []string{"ES256", "ES384", "ES512", "EdDSA", "PS256"} {
		name := "self-" + strings.ToLower(alg)
		s.issuer(name, object{"outbound": true, "alg": alg})
		r := s.post("jwt/issuers/"+name+"/versions/1", object{"self_sign": object{"common_name": "billing", "ttl": "48h"}})
		block, _ := pem.Decode([]byte(r.Text("data", "certificate")))
		c, err := x509.ParseCertificate(block.Bytes)
		must(s.t, err)
		must(s.t, c.CheckSignature(c.SignatureAlgorithm, c.RawTBSCertificate, c.Signature))
		if c.Subject.CommonName != "billing" || c.IsCA || time.Until(c.NotAfter).Round(time.Hour) != 48*time.Hour {
			s.t.Errorf("%s: the certificate is of %s, until %s", alg, c.Subject, c.NotAfter)
		}
		token, err := jose.ParseSignedCompact(s.sign(name), []jose.SignatureAlgorithm{jose.SignatureAlgorithm(alg)})
		must(s.t, err)
		_, err = token.Verify(c.PublicKey)
		must(s.t, err)
	}
	s.refuses("jwt/issuers/self-es256/versions/1", object{"self_sign": object{"common_name": strings.Repeat("n", 65)}}, 400, "at most 64 characters")
	s.refuses("jwt/issuers/self-es256/versions/1", object{"self_sign": object{"ttl": 1}}, 400, "1 hour to 10 years")
}

// jwt/status traces a token that has neither kid nor jti, also after a rotation.
func statusOfTokens(s server) {
	s.issuer("traced", object{"outbound": true})
	s.post("jwt/issuers/traced/profiles/p", object{"audience": []string{"api"}, "omit": []string{"kid", "jti", "iat", "client_id"}})
	token := s.sign("traced")
	s.post("jwt/rotate/traced", nil)
	s.post("jwt/rotation/traced/activate", nil)
	want := func(token, want string) {
		s.t.Helper()
		body := object{"token": token}
		r := s.post("jwt/status/traced", body)
		for body["id"] = r.Text("data", "id"); r.At("data", "done") != true; {
			r = s.post("jwt/status/traced", body)
		}
		if got := fmt.Sprint(r.Text("data", "state"), " ", r.Text("data", "reason"), " ", r.Text("data", "origin")); got != want {
			s.t.Errorf("%s, want %s", r, want)
		}
	}
	want(token, "active  "+wire.JWTOriginIssued)
	want(s.signElsewhere(token, jose.ES256, newP256(s.t), ""), "invalid bad_signature "+wire.JWTOriginUnknown)
	s.post("jwt/compromise/traced", object{"kid": s.read("jwt/issuers/traced/versions/1").Text("data", "kid")})
	want(token, "invalid key_compromised "+wire.JWTOriginIssued)
}
