//go:build slow

package issuerversions

import (
	"crypto/rand"
	"crypto/rsa"
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"github.com/go-jose/go-jose/v4"

	"github.com/signet-kms/signet/test/harness/apitest"
)

func TestAnotherAlgorithm(t *testing.T) {
	onOneNode(t, map[string]func(server){
		"old_algorithm_under_new_kid":   oldAlgorithmUnderNewKID,
		"later versions keep it":        laterVersionsKeepIt,
		"a cancelled rotation does not": cancelledRotationChangesNothing,
		"from a shared secret":          fromSharedSecret,
		"relying parties are named":     relyingPartiesAreNamed,
		"a compromise cuts it short":    compromiseCutsItShort,
		"tokens must fit":               tokensMustFit,
		"refusals":                      refusedRotations,
	})
}

// Whoever has both private keys still cannot pair a version with another's algorithm, with a kid or without.
func oldAlgorithmUnderNewKID(s server) {
	old, err := rsa.GenerateKey(rand.Reader, 2048)
	must(s.t, err)
	next, err := rsa.GenerateKey(rand.Reader, 2048)
	must(s.t, err)
	first, second := s.imported(old), s.imported(next)
	first["kid"], second["kid"] = "old", "new"
	s.issuer("mixed", object{"alg": "RS256", "import": first})
	before := s.sign("mixed")
	s.refuses("jwt/rotate/mixed", object{"alg": "PS256", "import": s.imported(old)}, 400, "already imported as version 1")
	s.warns(s.post("jwt/rotate/mixed", object{"alg": "PS256", "import": second}), "signs with PS256", "accept only RS256")
	s.awaitSigner("mixed", 2)
	s.wantVerdict("mixed", before, "")
	s.wantVerdict("mixed", s.sign("mixed"), "")
	published := []byte(s.read("jwt/issuers/mixed/versions/2").Text("data", "public_key"))
	for _, c := range []struct {
		alg         jose.SignatureAlgorithm
		key         any
		kid, reason string
	}{
		{jose.RS256, old, "old", ""}, {jose.RS256, old, "", ""}, {jose.PS256, next, "new", ""}, {jose.PS256, next, "", ""},
		{jose.RS256, next, "new", "bad_signature"}, {jose.RS256, old, "new", "bad_signature"}, {jose.RS256, next, "", "bad_signature"},
		{jose.PS256, old, "old", "bad_signature"}, {jose.PS256, old, "", "bad_signature"}, {jose.HS256, published, "new", "bad_signature"},
	} {
		s.wantVerdict("mixed", s.signElsewhere(before, c.alg, c.key, c.kid), c.reason)
	}
}

func laterVersionsKeepIt(s server) {
	s.issuer("later", object{})
	s.warns(s.post("jwt/rotate/later", object{"alg": "EdDSA"}), "must allow it by then, in addition to ES256")
	if got := s.published("later"); got != "[ES256 EdDSA]" {
		s.t.Errorf("the JWKS has %s", got)
	}
	s.awaitSigner("later", 2)
	s.post("jwt/issuers/later", s.read("jwt/issuers/later").At("data")) // a read can be written back
	s.post("jwt/compromise/later", object{"kid": s.part(s.sign("later"), 0)["kid"]})
	s.post("jwt/issuers/later", object{"rotation": object{"period": 3}})
	s.awaitSigner("later", 4)
	s.post("jwt/issuers/later", object{"rotation": object{"period": 0}})
	if got := s.kinds("later"); !strings.HasPrefix(got, "[ES256 ecdsa-p256 EdDSA ed25519 EdDSA ed25519 EdDSA ed25519") {
		s.t.Errorf("the versions are %s", got)
	}
	key := s.read("transit/keys/later")
	if key.Text("data", "type") != "ed25519" || key.Text("data", "keys", "1", "name") != "P-256" || len(key.Text("data", "keys", "3", "public_key")) != 44 {
		s.t.Errorf("transit shows %s", key)
	}
	if got := key.Text("data", "keys", "2", "public_key"); got != "" {
		s.t.Errorf("a plain read offers the compromised version's public key %s", got)
	}
}

// published returns the algorithms in the JWKS.
func (s server) published(issuer string) string {
	var set jose.JSONWebKeySet
	must(s.t, json.Unmarshal(s.Get("/issuers/"+issuer+"/jwks.json", "").Body, &set))
	var algs []string
	for _, k := range set.Keys {
		algs = append(algs, k.Algorithm)
	}
	return fmt.Sprint(algs)
}

func cancelledRotationChangesNothing(s server) {
	s.post("jwt/issuers/undone", object{"issuer": "https://undone.example", "alg": "RS256", "key_type": "rsa-3072"})
	for _, body := range []object{{"alg": "ES384"}, {"alg": "PS256"}, {"key_type": "rsa-2048"}, {}} {
		s.post("jwt/rotate/undone", body)
		s.post("jwt/rotation/undone/cancel", nil)
	}
	if got := s.kinds("undone"); got != "[RS256 rsa-3072 ES384 ecdsa-p384 PS256 rsa-3072 RS256 rsa-2048 RS256 rsa-3072]" {
		s.t.Errorf("the versions are %s", got)
	}
}

func fromSharedSecret(s server) {
	secret := []byte(rand.Text() + rand.Text())[:32]
	s.issuer("secret", object{"alg": "HS256", "import": s.imported(secret)})
	former := s.signElsewhere(s.sign("secret"), jose.HS256, secret, "")
	s.post("jwt/rotate/secret", object{"alg": "HS512"})
	s.awaitSigner("secret", 2)
	longer := s.sign("secret")
	s.post("jwt/rotate/secret", object{"alg": "ES256", "import": s.imported(newP256(s.t))})
	if got := s.published("secret"); got != "[ES256]" || s.read("jwt/issuers/secret").Text("data", "jwks_uri") == "" {
		s.t.Errorf("the JWKS has %s, or the issuer does not name it", got)
	}
	s.awaitSigner("secret", 3)
	if r := s.read("transit/export/public-key/secret"); r.At("data", "keys", "1") != nil || r.Text("data", "keys", "3") == "" {
		s.t.Errorf("transit exports %s", r)
	}
	if got := fmt.Sprint(s.read("/issuers/secret/.well-known/openid-configuration").At("id_token_signing_alg_values_supported")); got != "[ES256]" {
		s.t.Errorf("discovery lists %s", got)
	}
	s.post("jwt/issuers/secret/state", object{"version": 3, "state": "suspended"}) // is no other copy of the secret
	s.wantVerdict("secret", former, "")
	s.wantVerdict("secret", longer, "")
}

// warnsNot checks that no warning has the text.
func (s server) warnsNot(r apitest.Reply, text string) {
	s.t.Helper()
	if strings.Contains(fmt.Sprint(r.At("warnings")), text) {
		s.t.Errorf("a warning has %q: %s", text, r)
	}
}

func relyingPartiesAreNamed(s server) {
	const restart = "restart OpenID clients"
	s.post("jwt/issuers/openid", object{"issuer": "https://openid.example"})
	s.post("jwt/issuers/openid/profiles/p", object{"scopes": []string{"openid"}})
	s.warnsNot(s.post("jwt/rotate/openid", object{"alg": "ES384"}), restart)
	s.post("identity/applications/wiki", nil)
	s.post("jwt/issuers/openid/clients/wiki", object{
		"grant_types": []string{"refresh_token"}, "profiles": []string{"p"}, "token_endpoint_auth_method": "none", "dpop_bound_access_tokens": false,
	})
	s.warns(s.read("jwt/rotation/openid"), restart)
	s.post("jwt/rotation/openid/cancel", nil)
	s.warnsNot(s.post("jwt/rotate/openid", nil), restart)
	s.post("jwt/rotation/openid/cancel", nil)
	s.warns(s.post("jwt/rotate/openid", object{"alg": "EdDSA"}), restart)
	s.warns(s.post("jwt/compromise/openid", object{"kid": s.read("jwt/issuers/openid/versions/1").Text("data", "kid")}), restart)
}

func compromiseCutsItShort(s server) {
	const atOnce = "takes over immediately"
	s.post("jwt/issuers/leaked", object{"issuer": "https://leaked.example"})
	compromise := func(version string, dryRun bool) apitest.Reply {
		return s.post("jwt/compromise/leaked", object{"kid": s.read("jwt/issuers/leaked/versions/"+version).Text("data", "kid"), "dry_run": dryRun})
	}
	s.post("jwt/rotate/leaked", object{"alg": "EdDSA"})
	s.warnsNot(compromise("2", true), atOnce)
	s.warns(compromise("1", true), "version 2 "+atOnce, "EdDSA, not ES256", "cancel the rotation first")
	s.warns(compromise("1", false), "version 2 "+atOnce, "EdDSA, not ES256")

	s.post("jwt/rotate/leaked", object{"alg": "ES384"})
	s.post("jwt/rotation/leaked/cancel", nil)
	s.warnsNot(compromise("2", false), atOnce)
	if got := s.kinds("leaked"); !strings.HasSuffix(got, "EdDSA ed25519]") {
		s.t.Errorf("the versions are %s", got)
	}
}

func tokensMustFit(s server) {
	s.post("jwt/issuers/large", object{"issuer": "https://large.example"})
	limit := func(bytes int) object { return object{"max_token_bytes": bytes} }
	s.post("jwt/issuers/large/profiles/cookie", limit(4096))
	s.refuses("jwt/rotate/large", object{"alg": "ML-DSA-65"}, 400, "the profile cookie would have room for only about 0 bytes of claims; first raise its max_token_bytes by 4400")
	s.post("jwt/issuers/large/profiles/cookie", limit(4096+4400))
	s.warns(s.post("jwt/rotate/large", object{"alg": "ML-DSA-65"}), "up to 4400 bytes longer: the profile cookie then has room for about 2")
	s.warns(s.read("jwt/rotation/large"), "4400 bytes longer")
	s.warns(s.post("jwt/issuers/large/profiles/cookie", limit(4096)), "leaves this profile room for only about 0 bytes")
}

func refusedRotations(s server) {
	s.issuer("fixed", object{})
	s.refuses("jwt/rotate/fixed", object{"alg": "HS256"}, 400, "never published")
	s.refuses("jwt/rotate/fixed", object{"alg": "none"}, 400, "'alg' must be one of")
	s.refuses("jwt/rotate/fixed", object{"key_type": "rsa-2048"}, 400, "does not match the alg ES256")
	s.refuses("jwt/rotate/fixed", object{"alg": "RS256", "import": s.imported(newP256(s.t))}, 400, "alg is RS256")
	s.refuses("jwt/issuers/fixed", object{"alg": "RS256"}, 400, "jwt/rotate/fixed")
}
