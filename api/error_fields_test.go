package api

import (
	"net/http"
	"slices"
	"strings"
	"testing"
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
var neverInvalidAlone = []string{"convergent_encryption", "hmac", "partial_failure_response_code", "prehashed", "type"}

func wantFieldError(t *testing.T, p *provider, path string, body fields, field string) {
	t.Helper()
	response := p.root("POST", path, body)
	if response.Code != http.StatusBadRequest {
		t.Errorf("%s with an invalid %s: the status is %d, want 400", path, field, response.Code)
	} else if response.text("field") != field {
		t.Errorf("%s: want the field %q in %s", path, field, response.Body)
	}
}

func TestTransitErrorsNameTheirField(t *testing.T) {
	t.Parallel()
	p := newProvider(t)
	p.must("transit/keys/k", fields{"type": "rsa-2048"}) // the only type that both signs and encrypts
	input := fields{"input": "AAAA"}
	plaintext := fields{"plaintext": "AAAA"}
	ciphertext := fields{"ciphertext": p.must("transit/encrypt/k", plaintext).text("data.ciphertext")}
	validBodies := map[string]fields{
		"transit/sign":    input,
		"transit/verify":  input.with(fields{"signature": p.must("transit/sign/k", input).text("data.signature")}),
		"transit/hmac":    input,
		"transit/hash":    input,
		"transit/encrypt": plaintext,
		"transit/decrypt": ciphertext,
		"transit/rewrap":  ciphertext,
		"transit/datakey": {},
		"transit/random":  {},
	}

	for _, r := range routeTable("/v1/{mount}/") {
		valid := validBodies[r.Operation]
		if valid == nil {
			continue
		}
		path := strings.TrimPrefix(concrete(r.Path), "/v1/")
		p.must(path, valid)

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
			wantFieldError(t, p, path, valid.with(fields{name: invalidValues[name]}), want)
		}
	}

	wantFieldError(t, p, "transit/sign/k", fields{}, "input")
	wantFieldError(t, p, "transit/sign/k", input.with(fields{"prehashed": true}), "input")
	wantFieldError(t, p, "transit/sign/k", input.with(fields{"hash_algorithm": "sha1"}), "hash_algorithm")
	wantFieldError(t, p, "transit/verify/k", input.with(fields{"hmac": "!"}), "hmac")
	wantFieldError(t, p, "transit/verify/k", input.with(fields{"signature": "vault:v9:AAAA"}), "signature")
	wantFieldError(t, p, "transit/encrypt/k", fields{"plaintext": strings.Repeat("AAAA", 100)}, "plaintext")
	wantFieldError(t, p, "transit/encrypt/k", plaintext.with(fields{"associated_data": "AAAA"}), "associated_data")
	wantFieldError(t, p, "transit/decrypt/k", fields{}, "ciphertext")

	// A request that didn't choose a version isn't to blame for the version's state.
	p.must("transit/keys/k/state", fields{"version": 1, "state": "suspended"})
	wantFieldError(t, p, "transit/sign/k", input, "")
}

func TestMountErrorsNameTheirField(t *testing.T) {
	t.Parallel()
	p := newProvider(t)

	for name, value := range (fields{"listing_visibility": "!", "token_type": "!", "max_lease_ttl": "900000h"}) {
		settings := fields{name: value}
		wantFieldError(t, p, "sys/auth/approle/tune", settings, name)
		wantFieldError(t, p, "sys/auth/new", fields{"type": "approle", "config": settings}, "config."+name)
	}
}
