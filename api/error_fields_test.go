package api_test

import (
	"net/http"
	"slices"
	"strings"
	"testing"

	"github.com/signet-kms/signet/api/internal/resttest"
)

// invalidValues has a value of the right JSON type for each field of the transit calls that can be invalid by itself.
var invalidValues = fields{
	"algorithm":              "!",
	"associated_data":        "!",
	"ciphertext":             "!",
	"cmac":                   "!",
	"context":                "!",
	"decrypt_padding_scheme": "!",
	"encrypt_padding_scheme": "!",
	"format":                 "!",
	"hash_algorithm":         "!",
	"input":                  "!",
	"marshaling_algorithm":   "!",
	"nonce":                  "!",
	"padding_scheme":         "!",
	"plaintext":              "!",
	"salt_length":            "!",
	"signature":              "!",
	"signature_algorithm":    "!",
	"source":                 "!",
	"audit_claims":           slices.Repeat([]string{"sub"}, 9),
	"batch_input":            []fields{},
	"bits":                   7,
	"bytes":                  -1,
	"key_version":            9,
}

// neverInvalidAlone lists the other fields. They are ignored, or are wrong only together with something else.
var neverInvalidAlone = []string{
	"alg", "claims", "convergent_encryption", "header", "hmac", "partial_failure_response_code", "prehashed", "type",
}

func TestTransitErrorsNameTheirField(t *testing.T) {
	t.Parallel()
	root := resttest.Start(t)

	root.Post("transit/keys/k", fields{"type": "rsa-2048"}).WantOK() // the only type that both signs and encrypts
	input := fields{"input": "AAAA"}
	plaintext := fields{"plaintext": "AAAA"}
	ciphertext := fields{"ciphertext": root.Post("transit/encrypt/k", plaintext).WantOK().Value("data.ciphertext")}
	validBodies := map[string]fields{
		"transit/sign": input,
		"transit/verify": input.With(fields{
			"signature": root.Post("transit/sign/k", input).WantOK().Value("data.signature"),
		}),
		"transit/hmac":    input,
		"transit/hash":    input,
		"transit/encrypt": plaintext,
		"transit/decrypt": ciphertext,
		"transit/rewrap":  ciphertext,
		"transit/datakey": {},
		"transit/random":  {},
	}

	for _, r := range resttest.Routes("/v1/{mount}/") {
		valid := validBodies[r.Operation]
		if valid == nil {
			continue
		}
		path := strings.TrimPrefix(resttest.SamplePath(r.Path), "/v1/")
		root.Post(path, valid).WantOK()

		for name := range bodySchemaOf(r).properties {
			isHash := name == "algorithm" || name == "hash_algorithm"
			hashInPath := isHash && strings.Contains(r.Path, "{hash}")
			inPath := hashInPath || strings.Contains(r.Path, "{"+name+"}")
			ignored := r.Operation == "transit/hmac" && name == "context"
			if inPath || ignored || slices.Contains(neverInvalidAlone, name) {
				continue
			}
			if invalidValues[name] == nil {
				t.Errorf("%s: add the field %s to invalidValues or neverInvalidAlone", r.Path, name)
				continue
			}

			want := name
			if isHash && r.Operation != "transit/hash" {
				want = "hash_algorithm" // also for its older name
			}
			root.Post(path, valid.With(fields{name: invalidValues[name]})).WantStatus(400).WantValue("field", want)
		}
	}

	root.Post("transit/sign/k", fields{}).WantStatus(400).WantValue("field", "input")
	root.Post("transit/sign/k", input.With(fields{"prehashed": true})).WantStatus(400).WantValue("field", "input")
	root.Post("transit/sign/k", input.With(fields{"hash_algorithm": "sha1"})).
		WantStatus(400).
		WantValue("field", "hash_algorithm")
	root.Post("transit/verify/k", input.With(fields{"hmac": "!"})).WantStatus(400).WantValue("field", "hmac")
	root.Post("transit/verify/k", input.With(fields{"signature": "vault:v9:AAAA"})).
		WantStatus(400).
		WantValue("field", "signature")
	root.Post("transit/encrypt/k", fields{"plaintext": strings.Repeat("AAAA", 100)}).
		WantStatus(400).
		WantValue("field", "plaintext")
	root.Post("transit/encrypt/k", plaintext.With(fields{"associated_data": "AAAA"})).
		WantStatus(400).
		WantValue("field", "associated_data")
	root.Post("transit/decrypt/k", fields{}).WantStatus(400).WantValue("field", "ciphertext")

	// A request that didn't choose a version isn't to blame for the version's state.
	root.Post("transit/keys/k/state", fields{"version": 1, "state": "suspended"}).WantOK()
	root.Post("transit/sign/k", input).WantStatus(400).WantValue("field", "")
}

func TestMountErrorsNameTheirField(t *testing.T) {
	t.Parallel()
	root := resttest.Start(t)

	for name, value := range (fields{"listing_visibility": "!", "token_type": "!", "max_lease_ttl": "900000h"}) {
		settings := fields{name: value}
		root.Post("sys/auth/approle/tune", settings).WantStatus(400).WantValue("field", name)
		root.Post("sys/auth/new", fields{"type": "approle", "config": settings}).
			WantStatus(400).
			WantValue("field", "config."+name)
	}
}

func TestErrorsNameTheirField(t *testing.T) {
	t.Parallel()
	root := resttest.Start(t)

	for _, c := range []struct{ method, path, body, field string }{
		{"POST", "transit/sign/k", `{"key_version":"one"}`, "key_version"},
		{"POST", "jwt/issuers/acme", `{"rotation":{"period":"soon"}}`, "rotation.period"},
		{"POST", "jwt/issuers/acme", `{"hunter2":1}`, ""},
		{"POST", "auth/token/create", `{"meta":{"hunter2":[]}}`, "meta"},
		{"GET", "transit/keys/k?version=0", "", "version"},
	} {
		resp := root.Do(c.method, c.path, c.body)
		resp.WantStatus(http.StatusBadRequest).WantValue("field", c.field)
	}
}

// The SDK, the CLI, and the console act on these subcodes.
func TestSubcodes(t *testing.T) {
	t.Parallel()
	root := resttest.Start(t)
	root.CreateSampleIssuer()
	const subcodes = "warning_subcodes"
	revoke := func(path string, body fields) *resttest.Response {
		return root.WithHeaders("User-Agent", "signet-client").Post("auth/token/"+path, body).WantOK()
	}

	created := root.Post("auth/token/create", fields{"policies": "web"}).WantOK().WantValue(subcodes, "")
	token, accessor := created.Value("auth.client_token"), created.Value("auth.accessor")
	revoke("revoke", fields{"token": token}).WantValue(subcodes, "")
	revoke("revoke", fields{"token": token}).WantValue(subcodes, "[already_revoked]")
	revoke("revoke", fields{"token": token[:20]}).WantValue(subcodes, "[no_such_token]")
	root.Post("auth/token/revoke-accessor", fields{"accessor": accessor}).
		WantOK().
		WantValue(subcodes, "[no_such_token]")

	// The warnings before and after this one have no subcode, and must keep their places in the list.
	root.Post("jwt/issuers/acme/clients/web?typo=1", resttest.ConfidentialClient().With(
		fields{"profiles": []string{"access"}})).
		WantOK().
		WantValue(subcodes, "[ replaced ]")
	root.Post("jwt/issuers/acme/profiles/stock", fields{"audience": []string{"api://stock"}}).
		WantOK().
		WantValue(subcodes, "[replaced]")
	const quota = "sys/quotas/rate-limit/q"
	root.Post(quota, fields{"rate": 1000, "path": "transit/"}).WantOK()
	root.WithHeaders("User-Agent", "signet-client").Post(quota, fields{"rate": 1000}).WantValue(subcodes, "[replaced]")

	root.WritePolicy("creator", `path "auth/token/create" { capabilities = ["update"] }`)
	creator := root.CreateToken(fields{"policies": "creator"})
	create := func(body fields) *resttest.Response { return root.As(creator).Post("auth/token/create", body) }

	for field, value := range (fields{"no_parent": true, "period": "1h"}) {
		create(fields{field: value}).
			WantValue("code", "bad_request").
			WantValue("field", field).
			WantValue("subcode", "needs_sudo")
	}

	create(fields{"period": "x"}).WantValue("code", "bad_request").WantValue("subcode", "")
}
