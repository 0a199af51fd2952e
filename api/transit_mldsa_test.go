package api

import (
	"encoding/base64"
	"encoding/json"
	"fmt"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/cloudflare/circl/sign/schemes"
)

// mldsaAccepts verifies a signature with nothing but a bare public key and the name of its set.
func mldsaAccepts(t *testing.T, set string, public []byte, message string, sig []byte) bool {
	t.Helper()
	scheme := schemes.ByName("ML-DSA-" + set)
	key, err := scheme.UnmarshalBinaryPublicKey(public)
	if err != nil {
		t.Fatal(err)
	}
	return scheme.Verify(key, []byte(message), sig, nil)
}

func mldsaDecode(t *testing.T, enc *base64.Encoding, text any) []byte {
	t.Helper()
	raw, err := enc.DecodeString(strings.TrimPrefix(text.(string), "vault:v1:"))
	if err != nil {
		t.Fatal(err)
	}
	return raw
}

func TestMLDSAOverHTTP(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	refused := func(t *testing.T, path, body, want string) {
		t.Helper()
		if got := ask(t, s, "POST", path, body, 400)["error"].(string); !says(t, got, want) {
			t.Errorf("%s %s: %q, want %q", path, body, got, want)
		}
	}

	t.Run("spellings", func(t *testing.T) {
		for i, body := range []string{
			`"ml-dsa","parameter_set":"44"`, `"ml-dsa","parameter_set":44`, `"ML-DSA","parameter_set":"ML-DSA-44"`,
			`"mldsa-44"`, `"ml-dsa-44"`, `"ML_DSA_44","parameter_set":"44"`, `"mldsa44","parameter_set":""`,
		} {
			if k := ask(t, s, "POST", fmt.Sprint("transit/keys/spelt", i), `{"type":`+body+`}`, 200); k["type"] != "ml-dsa" || k["parameter_set"] != "44" {
				t.Errorf("%s gives %v with %v", body, k["type"], k["parameter_set"])
			}
		}
		for body, want := range map[string]string{
			`"ml-dsa"`: "set parameter_set to 44, 65 or 87", `"ml-dsa","parameter_set":"66"`: "invalid parameter set",
			`"ml-dsa","parameter_set":"ml-dsa"`: "invalid parameter set", `"mldsa-65","parameter_set":"87"`: "contradicts",
			`"ml-dsa-66"`: "unknown key type", `"ml-dsa-65","key_size":32`: "invalid key_size", `"ml-dsa-65","derived":true`: "deriv",
		} {
			refused(t, "transit/keys/misspelt", `{"type":`+body+`}`, want)
		}
		if k := ask(t, s, "POST", "transit/keys/ed", `{"type":"ed25519","parameter_set":"44"}`, 200); k["parameter_set"] != nil {
			t.Errorf("an ed25519 key has the parameter set %v", k["parameter_set"])
		}
	})

	for _, set := range []string{"44", "65", "87"} {
		t.Run("transit "+set, func(t *testing.T) {
			key := "pq" + set
			version := ask(t, s, "POST", "transit/keys/"+key, `{"type":"ml-dsa","parameter_set":"`+set+`"}`, 200)["keys"].(map[string]any)["1"].(map[string]any)
			public := mldsaDecode(t, base64.StdEncoding, version["public_key"])
			exported := func(query string) string {
				return ask(t, s, "GET", "transit/export/public-key/"+key+query, "", 200)["keys"].(map[string]any)["1"].(string)
			}
			if spki := mldsaDecode(t, base64.StdEncoding, exported("?format=der")); version["name"] != "ml-dsa-"+set || exported("") != version["public_key"] ||
				string(spki[22:]) != string(public) || !strings.HasPrefix(exported("?format=pem"), "-----BEGIN PUBLIC KEY-----\nMII") {
				t.Errorf("the name is %v, or an export differs", version["name"])
			}
			sig := ask(t, s, "POST", "transit/sign/"+key+"/sha2-512", `{"input":"aGk=","signature_algorithm":"pkcs1v15"}`, 200)["signature"].(string)
			batch := ask(t, s, "POST", "transit/sign/"+key, `{"marshaling_algorithm":"jws","batch_input":[{"input":"!"},{"input":""}]}`, 200)["batch_results"].([]any)
			if !mldsaAccepts(t, set, public, "hi", mldsaDecode(t, base64.StdEncoding, sig)) || batch[0].(map[string]any)["error"] == nil ||
				!mldsaAccepts(t, set, public, "", mldsaDecode(t, base64.RawURLEncoding, batch[1].(map[string]any)["signature"])) {
				t.Error("a signature does not verify")
			}
			ask(t, s, "POST", "transit/keys/"+key+"/rotate", "", 200)
			mac := ask(t, s, "POST", "transit/hmac/"+key, `{"input":"aGk="}`, 200)["hmac"].(string)
			for body, want := range map[string]bool{
				`"aGk=","signature":"` + sig: true, `"aG8=","signature":"` + sig: false, `"aGk=","signature":"vault:v2` + sig[8:]: false,
				`"aGk=","signature":"vault:v1:AAAA`: false, `"aGk=","hmac":"` + mac: true,
			} {
				if got := ask(t, s, "POST", "transit/verify/"+key, `{"input":`+body+`"}`, 200)["valid"]; got != want {
					t.Errorf("%.40s: valid is %v", body, got)
				}
			}
			refused(t, "transit/sign/"+key, `{"input":"aGk=","prehashed":true}`, "omit prehashed")
			refused(t, "transit/verify/"+key, `{"input":"aGk=","prehashed":true,"signature":"`+sig+`"}`, "omit prehashed")
			refused(t, "transit/sign/"+key, `{"input":"aGk=","prehashed":true,"hash_algorithm":"mldsa-mu"}`, "send the message itself")
			refused(t, "transit/encrypt/"+key, `{"plaintext":"aGk="}`, "does not support")
			w := do(s, "POST", "/v1/transit/sign/"+key, rootToken, `{"input":"aGk=","signature_context":"aGk="}`)
			if !strings.Contains(w.Body.String(), "signature_context") {
				t.Error("signature_context is dropped without a word")
			}
		})

		t.Run("issuer "+set, func(t *testing.T) {
			name := "acme" + set
			create := `{"issuer":"https://` + name + `.example","alg":"ML-DSA-` + set + `","key_type":"ml-dsa"}`
			refused(t, "jwt/issuers/"+name, strings.Replace(create, `"ml-dsa"`, `"ed25519"`, 1), "does not match")
			ask(t, s, "POST", "jwt/issuers/"+name, create, 200)
			ask(t, s, "POST", "jwt/issuers/"+name, create, 200)
			ask(t, s, "POST", "jwt/issuers/"+name+"/profiles/access", `{"audience":["a"]}`, 200)
			token := ask(t, s, "POST", "jwt/sign/"+name+"/access", `{"sub":"user:1"}`, 200)["token"].(string)
			ask(t, s, "POST", "jwt/rotate/"+name, "", 200)
			var jwks struct{ Keys []map[string]string }
			if err := json.Unmarshal(do(s, "GET", "/issuers/"+name+"/jwks.json", "", "").Body.Bytes(), &jwks); err != nil || len(jwks.Keys) != 2 {
				t.Fatalf("%d keys, %v", len(jwks.Keys), err)
			}
			jwk, dot := jwks.Keys[0], strings.LastIndexByte(token, '.')
			if jwk["kty"] != "AKP" || jwk["alg"] != "ML-DSA-"+set || len(jwk) != 5 ||
				!mldsaAccepts(t, set, mldsaDecode(t, base64.RawURLEncoding, jwk["pub"]), token[:dot], mldsaDecode(t, base64.RawURLEncoding, token[dot+1:])) {
				t.Error("the published key does not verify the token")
			}
			if got := ask(t, s, "POST", "jwt/verify/"+name, `{"token":"`+token+`"}`, 200); got["active"] != true {
				t.Errorf("verify: %v", got)
			}
			r, w := httptest.NewRequest("POST", "/issuers/"+name+"/introspect", strings.NewReader("token="+token)), httptest.NewRecorder()
			r.Header.Set("Content-Type", formContent)
			r.Header.Set("Authorization", "Bearer "+rootToken)
			if s.ServeHTTP(w, r); !strings.Contains(w.Body.String(), `"active":true`) {
				t.Errorf("introspect: %d %s", w.Code, w.Body)
			}
			refused(t, "jwt/sign/"+name+"/access", `{"sub":"user:1","claims":{"x":"`+strings.Repeat("x", 4000)+`"}}`, "raise the profile's max_token_bytes")
		})
	}
}
