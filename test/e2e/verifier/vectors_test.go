//go:build slow

package verifier

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	gojose "github.com/go-jose/go-jose/v4"

	"github.com/signet-kms/signet/client/jose"
	"github.com/signet-kms/signet/client/mldsakey"
	"github.com/signet-kms/signet/client/verify"
	"github.com/signet-kms/signet/test/harness/wycheproof"
)

// No vector has the claims of a token. One whose signature passes is therefore malformed, and one whose signature
// fails has another reason, so that equal reasons mean equal verdicts on the signature.

func readJSON(t *testing.T, file string, into any) {
	t.Helper()
	if err := json.Unmarshal(must(os.ReadFile(file)), into); err != nil {
		t.Fatal(err)
	}
}

// vectorToken is a token in the compact or the JSON serialization.
type vectorToken string

func (v *vectorToken) UnmarshalJSON(raw []byte) error {
	if raw[0] == '{' {
		*v = vectorToken(raw)
		return nil
	}
	return json.Unmarshal(raw, (*string)(v))
}

// vectorIssuers compares verdicts under the keys of vectors, with one issuer for each key.
type vectorIssuers struct {
	node
	t      *testing.T
	plain  *issuer // stands in for a key that no issuer can have
	made   map[string]*issuer
	counts map[string]int
}

func (n node) newVectorIssuers(t *testing.T, name string) *vectorIssuers {
	return &vectorIssuers{n, t, n.newIssuer(t, name, "ES256"), map[string]*issuer{}, map[string]int{}}
}

// agree imports a private JWK, and compares the verdicts on its tokens. alg counts if the JWK names none.
func (v *vectorIssuers) agree(private json.RawMessage, alg string, tokens []string) {
	v.t.Helper()
	var jwk gojose.JSONWebKey
	i, known := v.made[string(private)+alg]
	if !known && json.Unmarshal(private, &jwk) == nil && !jwk.IsPublic() && jose.Alg(cmp.Or(jwk.Algorithm, alg)).Known() {
		// The node refuses weak keys, and a kid with an @. The callers check how many tokens that leaves.
		name := fmt.Sprint(v.plain.name, len(v.made))
		i, _ = v.importIssuer(v.t, name, name, cmp.Or(jwk.Algorithm, alg), jwk.KeyID, jwk.Key)
	}
	if v.made[string(private)+alg] = i; i == nil {
		v.counts["without its key"] += len(tokens)
		i = v.plain
	}
	i.agree(tokens, strings.Contains(string(private), `"oct"`) && i != v.plain, v.counts)
}

// signaturePasses reports whether a Verifier with these published keys gets as far as a token's claims.
func signaturePasses(t *testing.T, jwks []byte) func(token string) bool {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { w.Write(jwks) }))
	t.Cleanup(server.Close)
	v := newVerifier(t, "i", verify.JWKSURL(server.URL))
	return func(token string) bool {
		_, err := v.Verify(t.Context(), token)
		return err == nil || errors.Is(err, verify.Malformed) && strings.Contains(err.Error(), jose.ErrClaims.Error())
	}
}

// wycheproofVectors runs the JOSE files of Project Wycheproof.
func wycheproofVectors(t *testing.T, n node) {
	v, cases, passed := n.newVectorIssuers(t, "wycheproof"), 0, 0
	for _, name := range []string{"signature", "key", "crypto", "encryption"} {
		var file struct {
			TestGroups []struct {
				Public, Private json.RawMessage
				Tests           []struct {
					TcID     int
					Result   string
					JWS, JWE vectorToken
				}
			}
		}
		raw := must(fs.ReadFile(wycheproof.Vectors(t), "json_web_"+name+"_test.json"))
		if err := json.Unmarshal(raw, &file); err != nil {
			t.Fatal(err)
		}
		for _, g := range file.TestGroups {
			// The Verifier also meets each key directly, since the node would not publish a bad one.
			jwks := g.Public
			if !strings.Contains(string(jwks), `"keys"`) {
				jwks = jose.AppendJWKS(nil, jwks)
			}
			passes := signaturePasses(t, jwks)
			var tokens []string
			for _, c := range g.Tests {
				cases++
				if token := string(c.JWS + c.JWE); token != "" {
					tokens = append(tokens, token)
				}
				// These four are refused on purpose; see client/jose/DESIGN.md.
				valid := c.Result == "valid" && c.JWS != "" && g.Public != nil && (name != "signature" || !slices.Contains([]int{346, 347, 350, 351}, c.TcID))
				if passes(string(c.JWS+c.JWE)) != valid {
					t.Errorf("%s, case %d: %s in the vectors", name, c.TcID, c.Result)
				} else if valid {
					passed++
				}
			}
			var set struct{ Keys []json.RawMessage }
			if json.Unmarshal(g.Private, &set) == nil && set.Keys != nil {
				g.Private = set.Keys[0]
			}
			v.agree(g.Private, map[bool]string{true: "RS256", false: "ES256"}[strings.Contains(string(g.Private), `"RSA"`)], tokens)
		}
	}
	if t.Log(passed, v.counts); cases != 649 || passed != 35 || v.counts["bad_signature"] < 300 {
		t.Errorf("%d cases, of which %d pass", cases, passed)
	}
}

// examplesOfRFCs runs the examples of RFC 7520, RFC 7797, RFC 8037 and RFC 9964.
func examplesOfRFCs(t *testing.T, n node) {
	dir := os.Getenv("SIGNET_VECTORS")
	if dir == "" {
		t.Skip("SIGNET_VECTORS is not set: the JOSE cookbook is not at hand")
	}
	v, passed := n.newVectorIssuers(t, "cookbook"), 0
	for _, name := range must(filepath.Glob(filepath.Join(dir, "jose-cookbook", "*", "*.json"))) {
		var c struct {
			Input struct {
				Key json.RawMessage
				Alg any
			}
			Output map[string]vectorToken
		}
		readJSON(t, name, &c)
		for _, token := range c.Output {
			v.agree(c.Input.Key, fmt.Sprint(c.Input.Alg), []string{string(token)})
		}
		var jwk gojose.JSONWebKey
		if json.Unmarshal(c.Input.Key, &jwk) == nil && c.Output["compact"] != "" {
			public := jwk.Public()
			public.KeyID, public.Algorithm = cmp.Or(jwk.KeyID, "k"), fmt.Sprint(c.Input.Alg)
			if public.Valid() && signaturePasses(t, jose.AppendJWKS(nil, must(json.Marshal(public))))(string(c.Output["compact"])) {
				passed++
			}
		}
	}
	for _, size := range []string{"44", "65", "87"} {
		var c struct {
			JWK object
			JWS string
		}
		readJSON(t, filepath.Join(dir, "jose-ml-dsa", "examples", "jose", "examples", "ML_DSA_"+size+".jose.json"), &c)
		seed := segment(c.JWK["priv"].(string), 0)
		delete(c.JWK, "priv")
		if !signaturePasses(t, jose.AppendJWKS(nil, must(json.Marshal(c.JWK))))(c.JWS) {
			t.Errorf("the example of ML-DSA-%s fails", size)
		}
		alg := "ML-DSA-" + size
		i := must(n.importIssuer(t, "mldsa"+size, "mldsa"+size, alg, c.JWK["kid"].(string), must(mldsakey.MarshalPrivateKey(mldsakey.Parameters(alg), []byte(seed), nil))))
		i.want(alg, c.JWS, "malformed", "malformed")
	}
	if t.Log(v.counts); passed != 4 { // RS256, PS384, ES512 and EdDSA
		t.Errorf("%d examples of the cookbook pass", passed)
	}
}
