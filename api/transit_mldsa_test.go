package api_test

import (
	"encoding/base64"
	"fmt"
	"strconv"
	"strings"
	"testing"

	"github.com/cloudflare/circl/sign/schemes"

	"github.com/signet-kms/signet/api/internal/resttest"
	"github.com/signet-kms/signet/client/wire"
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
	root := resttest.Start(t)

	t.Run("spellings", func(t *testing.T) {
		root := root.For(t)
		for i, body := range []string{
			`"ml-dsa","parameter_set":"44"`, `"ml-dsa","parameter_set":44`, `"ML-DSA","parameter_set":"ML-DSA-44"`,
			`"mldsa-44"`, `"ml-dsa-44"`, `"ML_DSA_44","parameter_set":"44"`, `"mldsa44","parameter_set":""`,
		} {
			k := root.Post(fmt.Sprint("transit/keys/spelled", i), `{"type":`+body+`}`).WantStatus(200).Data()
			resttest.WantEqual(t, body+": type", k["type"], "ml-dsa")
			resttest.WantEqual(t, body+": parameter_set", k["parameter_set"], "44")
		}
		for body, want := range map[string]string{
			`"ml-dsa"`: "set parameter_set to 44, 65 or 87", `"ml-dsa","parameter_set":"66"`: "invalid parameter set",
			`"ml-dsa","parameter_set":"ml-dsa"`: "invalid parameter set",
			`"mldsa-65","parameter_set":"87"`:   "contradicts",
			`"ml-dsa-66"`:                       "unknown key type",
			`"ml-dsa-65","key_size":32`:         "invalid key_size",
			`"ml-dsa-65","derived":true`:        "deriv",
		} {
			root.Post("transit/keys/misspelled", `{"type":`+body+`}`).WantStatus(400).WantMessage(want)
		}
		ed := root.Post("transit/keys/ed", `{"type":"ed25519","parameter_set":"44"}`).WantStatus(200).Data()
		resttest.WantEqual(t, "parameter_set of an ed25519 key", ed["parameter_set"], nil)
	})

	for _, set := range []string{"44", "65", "87"} {
		t.Run("transit "+set, func(t *testing.T) {
			root := root.For(t)
			key := "pq" + set
			version := root.Post("transit/keys/"+key, `{"type":"ml-dsa","parameter_set":"`+set+`"}`).
				WantStatus(200).
				Data()["keys"].(map[string]any)["1"].(map[string]any)
			public := mldsaDecode(t, base64.StdEncoding, version["public_key"])
			exported := func(query string) string {
				return root.Get("transit/export/public-key/" + key + query).
					WantStatus(200).
					Data()["keys"].(map[string]any)["1"].(string)
			}
			spki := mldsaDecode(t, base64.StdEncoding, exported("?format=der"))
			resttest.WantEqual[any](t, "the version's name", version["name"], "ml-dsa-"+set)
			resttest.WantEqual[any](t, "the exported key", exported(""), version["public_key"])
			resttest.WantEqual(t, "the key in the DER export", spki[22:], public)
			if got := exported("?format=pem"); !strings.HasPrefix(got, "-----BEGIN PUBLIC KEY-----\nMII") {
				t.Errorf("the export is %.60q, want a public key as PEM", got)
			}
			sig := root.Post("transit/sign/"+key+"/sha2-512", `{"input":"aGk=","signature_algorithm":"pkcs1v15"}`).
				WantStatus(200).
				Data()["signature"].(string)
			batch := root.Post("transit/sign/"+key,
				`{"marshaling_algorithm":"jws","batch_input":[{"input":"!"},{"input":""}]}`).
				WantStatus(200).
				Data()["batch_results"].([]any)
			if !mldsaAccepts(t, set, public, "hi", mldsaDecode(t, base64.StdEncoding, sig)) {
				t.Error("the single signature doesn't verify")
			}
			if batch[0].(map[string]any)["error"] == nil {
				t.Errorf("the invalid item has the result %v, want an error", batch[0])
			}
			batchSig := mldsaDecode(t, base64.RawURLEncoding, batch[1].(map[string]any)["signature"])
			if !mldsaAccepts(t, set, public, "", batchSig) {
				t.Error("the signature in the batch doesn't verify")
			}
			root.Post("transit/keys/"+key+"/rotate", nil).WantStatus(200)
			mac := root.Post("transit/hmac/"+key, `{"input":"aGk="}`).WantStatus(200).Data()["hmac"].(string)
			for body, want := range map[string]bool{
				`"aGk=","signature":"` + sig:             true,
				`"aG8=","signature":"` + sig:             false,
				`"aGk=","signature":"vault:v2` + sig[8:]: false,
				`"aGk=","signature":"vault:v1:AAAA`:      false, `"aGk=","hmac":"` + mac: true,
			} {
				root.Post("transit/verify/"+key, `{"input":`+body+`"}`).
					WantStatus(200).
					WantValue("data.valid", strconv.FormatBool(want))
			}
			root.Post("transit/sign/"+key, `{"input":"aGk=","prehashed":true}`).
				WantError(400, wire.KeyTypeUnsupported, "prehashed").
				WantMessage("omit prehashed")
			root.Post("transit/verify/"+key, `{"input":"aGk=","prehashed":true,"signature":"`+sig+`"}`).
				WantError(400, wire.KeyTypeUnsupported, "prehashed").
				WantMessage("omit prehashed")
			root.Post("transit/sign/"+key, `{"input":"aGk=","prehashed":true,"hash_algorithm":"mldsa-mu"}`).
				WantError(400, wire.BadRequest, "hash_algorithm").
				WantMessage("send the message itself")
			root.Post("transit/encrypt/"+key, `{"plaintext":"aGk="}`).
				WantError(400, wire.KeyTypeUnsupported, "").
				WantMessage("does not support")
			resp := root.Post("transit/sign/"+key, `{"input":"aGk=","signature_context":"aGk="}`)
			resp.WantBodyContains("signature_context")
		})

		t.Run("issuer "+set, func(t *testing.T) {
			root := root.For(t)
			name := "acme" + set
			create := `{"issuer":"https://` + name + `.example","alg":"ML-DSA-` + set + `","key_type":"ml-dsa"}`
			root.Post("jwt/issuers/"+name, strings.Replace(create, `"ml-dsa"`, `"ed25519"`, 1)).
				WantError(400, wire.UnknownKeyType, "key_type").
				WantMessage("does not match")
			root.Post("jwt/issuers/"+name, create).WantStatus(200)
			root.Post("jwt/issuers/"+name, create).WantStatus(200)
			root.Post("jwt/issuers/"+name+"/profiles/access", `{"audience":["a"]}`).WantStatus(200)
			token := root.Post("jwt/sign/"+name+"/access", `{"sub":"user:1"}`).WantStatus(200).Data()["token"].(string)
			root.Post("jwt/rotate/"+name, nil).WantStatus(200)
			published := root.Anonymous().Get("/issuers/" + name + "/jwks.json")
			jwks := resttest.Decode[struct{ Keys []map[string]string }](published)
			if len(jwks.Keys) != 2 {
				t.Fatalf("the JWKS has %d keys, want 2", len(jwks.Keys))
			}
			jwk, dot := jwks.Keys[0], strings.LastIndexByte(token, '.')
			resttest.WantEqual(t, "kty", jwk["kty"], "AKP")
			resttest.WantEqual(t, "alg", jwk["alg"], "ML-DSA-"+set)
			resttest.WantEqual(t, "the number of fields in the JWK", len(jwk), 5)
			public := mldsaDecode(t, base64.RawURLEncoding, jwk["pub"])
			signature := mldsaDecode(t, base64.RawURLEncoding, token[dot+1:])
			if !mldsaAccepts(t, set, public, token[:dot], signature) {
				t.Error("the published key doesn't verify the token")
			}
			root.Post("jwt/verify/"+name, `{"token":"`+token+`"}`).WantStatus(200).WantValue("data.active", "true")
			bearer := root.Anonymous().WithHeaders("Content-Type", resttest.FormContent, "Authorization",
				"Bearer "+resttest.RootToken)
			bearer.Post("/issuers/"+name+"/introspect", "token="+token).WantValue("active", "true")
			root.Post("jwt/sign/"+name+"/access", `{"sub":"user:1","claims":{"x":"`+strings.Repeat("x", 4000)+`"}}`).
				WantError(400, wire.ClaimNotAllowed, "").
				WantMessage("raise the profile's max_token_bytes")
		})
	}
}
