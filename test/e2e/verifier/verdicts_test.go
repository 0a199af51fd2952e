//go:build slow

package verifier

import (
	"context"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"crypto/x509"
	"encoding/json"
	"encoding/pem"
	"errors"
	"fmt"
	"go/scanner"
	"go/token"
	"maps"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"
	"unicode/utf8"

	gojose "github.com/go-jose/go-jose/v4"
	"golang.org/x/oauth2"
	"golang.org/x/oauth2/clientcredentials"

	"github.com/signet-kms/signet/client/dpop"
	"github.com/signet-kms/signet/client/jose"
	"github.com/signet-kms/signet/client/verify"
	"github.com/signet-kms/signet/test/harness/poll"
)

func TestSameVerdicts(t *testing.T) {
	n := start(t)
	for name, test := range map[string]func(*testing.T, node){
		"every algorithm": everyAlgorithm, "forgeries": forgeries, "the cases of jose": casesOfJOSE, "kinds of token": kindsOfToken,
		"changes of keys": changesOfKeys, "revocation": revocation, "Wycheproof": wycheproofVectors, "examples of RFCs": examplesOfRFCs,
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			test(t, n)
		})
	}
}

func everyAlgorithm(t *testing.T, n node) {
	for _, alg := range jose.Algs() {
		i := n.newIssuer(t, "of-"+strings.ToLower(string(alg)), string(alg))
		good, kid := i.issue("access")
		if alg.Symmetric() {
			i.want(string(alg), good, "", "unknown_key") // the secret is not published
			continue
		}
		parts := strings.Split(good, ".")
		i.want(string(alg), good, "", "", "read")
		i.want(string(alg), good, "insufficient_scope", "insufficient_scope", "write")
		forged := []string{
			parts[0] + "." + encode(strings.Replace(segment(good, 1), "ann", "bob", 1)) + "." + parts[2],
			parts[0] + "." + parts[1] + "." + encode(segment(good, 2)[1:]),
			parts[0] + "." + parts[1] + "." + encode(segment(good, 2)+"\x00"),
			parts[0] + "." + parts[1] + "." + encode(string(make([]byte, len(segment(good, 2))))),
		}
		for _, other := range jose.Algs() {
			forged = append(forged, encode(fmt.Sprintf(`{"alg":%q,"kid":%q}`, other, kid))+"."+parts[1]+"."+parts[2])
		}
		counts := map[string]int{}
		if i.agree(forged, false, counts); counts["bad_signature"] != len(forged) {
			t.Errorf("%s: %v", alg, counts)
		}
		i.v.Close()
	}
}

// forgeries has the attacks of TestForgedTokensAreNotActive that need a genuine token or key.
func forgeries(t *testing.T, n node) {
	i := n.newIssuer(t, "forged", "ES256")
	good, kid := i.issue("access")
	foreign, _ := n.newIssuer(t, "foreign", "ES256").issue("access")
	var keys gojose.JSONWebKeySet
	if err := n.api.Call(t.Context(), "GET", "/issuers/forged/jwks.json", nil, &keys); err != nil {
		t.Fatal(err)
	}
	der := must(x509.MarshalPKIXPublicKey(keys.Keys[0].Key))
	parts, own := strings.Split(good, "."), must(ecdsa.GenerateKey(elliptic.P256(), rand.Reader))
	mac := func(key []byte) string {
		input, m := encode(`{"alg":"HS256","kid":"`+kid+`"}`)+"."+parts[1], hmac.New(sha256.New, key)
		m.Write([]byte(input))
		return input + "." + encode(string(m.Sum(nil)))
	}
	embedded := string(must(json.Marshal(gojose.JSONWebKey{Key: own.Public(), KeyID: kid})))
	for name, c := range map[string]struct{ token, reason string }{
		"alg none":             {encode(`{"alg":"none","kid":"`+kid+`"}`) + "." + parts[1] + ".", "malformed"},
		"HS256 with the DER":   {mac(der), "bad_signature"},
		"HS256 with the PEM":   {mac(pem.EncodeToMemory(&pem.Block{Type: "PUBLIC KEY", Bytes: der})), "bad_signature"},
		"another issuer's":     {foreign, "unknown_key"},
		"its own jwk":          {signES256(own, `{"alg":"ES256","kid":"`+kid+`","jwk":`+embedded+`}`, segment(good, 1)), "bad_signature"},
		"no kid":               {signES256(own, `{"alg":"ES256"}`, segment(good, 1)), "unknown_key"},
		"a path as kid":        {signES256(own, `{"alg":"ES256","kid":"../../etc/passwd"}`, segment(good, 1)), "unknown_key"},
		"another's signature":  {parts[0] + "." + parts[1] + "." + strings.Split(foreign, ".")[2], "bad_signature"},
		"another spacing":      {encode(" "+segment(good, 0)) + "." + parts[1] + "." + parts[2], "bad_signature"},
		"no signature":         {parts[0] + "." + parts[1] + ".", "malformed"},
		"padding":              {good + "==", "malformed"},
		"a line break":         {good + "\n", "malformed"},
		"four segments":        {good + ".AAAA", "malformed"},
		"with its scheme":      {"Bearer " + good, "malformed"},
		"JSON serialization":   {`{"payload":"` + parts[1] + `"}`, "malformed"},
		"thousands of dots":    {strings.Repeat(".", 60000), "malformed"},
		"too long":             {parts[0] + "." + strings.Repeat("A", 70000) + "." + parts[2], "malformed"},
		"a token of this node": {"root", "malformed"},
	} {
		i.want(name, c.token, c.reason, c.reason)
	}
}

// casesOfJOSE signs every string in the tests of client/jose in each place where those tests put one, so that a
// new attack there is tried here too.
func casesOfJOSE(t *testing.T, n node) {
	texts := map[string]bool{}
	for _, file := range must(filepath.Glob("../../../client/jose/*_test.go")) {
		var s scanner.Scanner
		source := must(os.ReadFile(file))
		s.Init(token.NewFileSet().AddFile(file, -1, len(source)), source, nil, 0)
		for _, kind, text := s.Scan(); kind != token.EOF; _, kind, text = s.Scan() {
			if kind == token.STRING {
				texts[must(strconv.Unquote(text))] = true
			}
		}
	}
	key := must(ecdsa.GenerateKey(elliptic.P256(), rand.Reader))
	i := must(n.importIssuer(t, "jose", "i", "ES256", "k", key))
	const header, iss, aud, exp = `{"alg":"ES256","kid":"k"}`, `{"iss":"i",`, `"aud":"api",`, `"exp":9999999999`
	var tokens []string
	for _, text := range slices.Sorted(maps.Keys(texts)) {
		if utf8.ValidString(text) && strings.Contains(text, ".") {
			tokens = append(tokens, text)
		}
		if !strings.ContainsAny(text, `"[{`) && !json.Valid([]byte(text)) {
			continue // a name or a message
		}
		text = strings.ReplaceAll(text, "1790001000", "9999999999") // where those tests mean a time to come
		tokens = append(tokens, signES256(key, text, iss+aud+exp+"}"))
		for _, payload := range []string{text, iss + exp + `,"aud":` + text + "}", iss + aud + text + "}", iss + aud + exp + "," + text + "}"} {
			tokens = append(tokens, signES256(key, header, payload))
		}
	}
	counts := map[string]int{}
	i.agree(tokens, false, counts)
	i.agree(slices.DeleteFunc(tokens, func(token string) bool { return i.reason(token) != "" }), false, counts, "r")
	t.Log(counts)
	for _, reason := range []string{"", "malformed", "unknown_key", "wrong_issuer", "wrong_audience", "expired", "not_yet_valid", "insufficient_scope"} {
		if counts[reason] == 0 {
			t.Errorf("no token has the reason %q", reason)
		}
	}
}

// newApplication returns the credentials of an application that may do one thing.
func (n node) newApplication(t *testing.T, name, path string) (roleID, secretID string) {
	n.post(t, "sys/policies/acl/"+name, object{"policy": `path "` + path + `" { capabilities = ["update"] }`})
	n.post(t, "identity/applications/"+name, object{"policies": []string{name}})
	n.post(t, "auth/approle/role/"+name, object{"application": name})
	n.post(t, "auth/approle/role/"+name+"/role-id", object{"role_id": name + "-role-id"})
	return name + "-role-id", n.post(t, "auth/approle/role/"+name+"/secret-id", nil)["secret_id"].(string)
}

func kindsOfToken(t *testing.T, n node) {
	i := n.newIssuer(t, "kinds", "ES256")
	const at = "jwt/issuers/kinds/"
	n.post(t, at+"profiles/login", object{"audience": []string{audience}, "scopes": []string{"openid", "read"}})
	n.post(t, at+"profiles/opaque", object{"audience": []string{audience}, "scopes": []string{"read"}, "format": "opaque"})
	_, secret := n.newApplication(t, audience, "jwt/sign/kinds/*")
	// The client has the name of the audience, so that only its kind tells an ID token from an access token.
	n.post(t, at+"clients/"+audience, object{
		"approle": audience, "profiles": []string{"login"}, "grant_types": []string{"refresh_token", "client_credentials"}, "dpop_bound_access_tokens": true,
	})
	prover := must(dpop.GenerateProver())
	login := n.post(t, "jwt/grant/kinds/login", object{"client_id": audience, "sub": "ann", "scope": "openid read", "dpop_jkt": prover.Thumbprint()})
	opaque, _ := i.issue("opaque")
	i.want("id_token_as_access_token", login["id_token"].(string), "wrong_type", "wrong_type")
	i.want("bound_sent_as_bearer", login["token"].(string), "bad_proof", "bad_proof", "write")
	i.want("a refresh token", login["refresh_token"].(string), "wrong_type", "wrong_type")
	i.want("an opaque token", opaque, "", "malformed") // only Signet can read it

	// A Go client gets a bound token and uses it at a Go service.
	service := httptest.NewUnstartedServer(nil)
	i.v = i.verifier(verify.DPoP("http://" + service.Listener.Addr().String()))
	service.Config.Handler = i.v.Require("read")(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Key", verify.FromContext(r.Context()).KeyThumbprint)
	}))
	service.Start()
	defer service.Close()
	i.reason(login["token"].(string)) // waits for the keys
	ctx := context.WithValue(t.Context(), oauth2.HTTPClient, &http.Client{Transport: prover.Transport(nil)})
	config := clientcredentials.Config{ClientID: audience, ClientSecret: secret, TokenURL: i.url + "/token", Scopes: []string{"read"}, AuthStyle: oauth2.AuthStyleInHeader}
	resp := must(config.Client(ctx).Get(service.URL + "/orders?page=2"))
	if resp.Body.Close(); resp.StatusCode != 200 || resp.Header.Get("Key") != prover.Thumbprint() {
		t.Errorf("%s, %v", resp.Status, resp.Header)
	}
}

func changesOfKeys(t *testing.T, n node) {
	i := n.newIssuer(t, "changing", "ES256")
	first, firstKID := i.issue("access")
	i.want("the first key", first, "", "")
	n.post(t, "jwt/rotate/changing", object{"alg": "ML-DSA-44"})
	var second, secondKID string
	poll.Eventually(t, "the next version signs", func() bool {
		second, secondKID = i.issue("access")
		return secondKID != firstKID
	})
	i.want("another algorithm", second, "", "")
	i.want("the former algorithm", first, "", "")
	i.want("old_algorithm_under_new_kid", encode(`{"alg":"ES256","kid":"`+secondKID+`"}`)+first[strings.IndexByte(first, '.'):], "bad_signature", "bad_signature")

	n.post(t, "jwt/compromise/changing", object{"kid": firstKID})
	poll.Eventually(t, "the compromised key is gone", func() bool { return i.reason(first) != "" })
	i.want("a compromised key", first, "key_compromised", "unknown_key") // a JWKS does not say why a key has left
	i.want("the other key", second, "", "")

	if err := n.api.Call(t.Context(), "DELETE", "jwt/issuers/changing", nil, nil); err != nil {
		t.Fatal(err)
	}
	poll.Eventually(t, "a deleted issuer's keys are gone", func() bool {
		_, err := i.v.Verify(t.Context(), second)
		return errors.Is(err, verify.ErrUnavailable) && strings.Contains(err.Error(), "not_found")
	})
}

func revocation(t *testing.T, n node) {
	i := n.newIssuer(t, "revoking", "ES256")
	roleID, secretID := n.newApplication(t, "orders", "jwt/introspect/revoking")
	good, _ := i.issue("access")
	revoked, _ := i.issue("access")
	n.post(t, "jwt/revoke/revoking", object{"token": revoked})
	i.want("without the option", revoked, "revoked", "")
	for _, r := range []verify.Revocation{
		{RoleID: roleID, SecretID: secretID, CacheFor: time.Minute, WhenDown: verify.Refuse},
		{Token: func(context.Context) (string, error) { return "root", nil }, WhenDown: verify.Refuse},
	} {
		i.v = i.verifier(verify.CheckRevocation(r))
		i.want("a good token", good, "", "")
		i.want("a revoked token", revoked, "revoked", "revoked", "write")
	}
	wrong := i.verifier(verify.CheckRevocation(verify.Revocation{RoleID: roleID, SecretID: "wrong", WhenDown: verify.Accept}))
	poll.Eventually(t, "wrong credentials are no outage", func() bool {
		_, err := wrong.Verify(t.Context(), revoked)
		return errors.Is(err, verify.ErrUnavailable) && strings.Contains(err.Error(), "401")
	})
}
