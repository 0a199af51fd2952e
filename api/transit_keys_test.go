package api_test

import (
	"encoding/json"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/signet-kms/signet/api/internal/resttest"
	"github.com/signet-kms/signet/client/wire"
)

// A read without query parameters must omit versions below min_decryption_version, because clients
// publish every key that such a read returns.
func TestAPlainReadListsTheVersionsInUse(t *testing.T) {
	t.Parallel()
	root := resttest.Start(t)

	for _, typ := range []string{"ed25519", "aes256-gcm96"} {
		key := "transit/keys/" + typ
		root.Post(key, `{"type":"`+typ+`"}`).WantStatus(200)
		root.Post(key+"/rotate", nil).WantStatus(200)
		root.Post(key+"/rotate", nil).WantStatus(200)
		root.Post(key+"/config", `{"min_decryption_version":2}`).WantStatus(200)
		for query, want := range map[string]string{
			"":                 "2 3",
			"?unknown=1":       "2 3",
			"?version=1":       "1",
			"?after=0":         "1 2 3",
			"?after=0&limit=1": "1",
			"?limit=3":         "1 2 3",
		} {
			keys := root.Get(key + query).WantStatus(200).Data()["keys"].(map[string]any)
			var got []string
			for _, number := range []string{"1", "2", "3"} {
				if keys[number] != nil {
					got = append(got, number)
				}
			}
			if strings.Join(got, " ") != want {
				t.Errorf("%s%s lists %v, want %s", typ, query, got, want)
			}
		}
		if resp := root.Get(key); len(resp.Warnings()) != 0 {
			t.Errorf("a plain read warns: %s", resp.Body)
		}
	}
}

func TestPublicKeysAreExported(t *testing.T) {
	t.Parallel()
	root := resttest.Start(t)

	root.Post("transit/keys/box", nil).WantStatus(200)

	for typ, want := range map[string]string{
		"ecdsa-p256": "^-----BEGIN PUBLIC KEY-----\n",
		"rsa-2048":   "^-----BEGIN PUBLIC KEY-----\n",
		"ed25519":    "^[A-Za-z0-9+/]{43}=$",
	} {
		root.Post("transit/keys/"+typ, `{"type":"`+typ+`"}`).WantStatus(200)
		root.Post("transit/keys/"+typ+"/rotate", nil).WantStatus(200)
		export := "transit/export/public-key/" + typ
		for path, versions := range map[string]string{
			export:             "12",
			export + "/1":      "1",
			export + "/v2":     "2",
			export + "/latest": "2",
		} {
			data := root.Get(path).WantStatus(200).Data()
			keys := data["keys"].(map[string]any)
			resttest.WantEqual[any](t, path+": name", data["name"], typ)
			resttest.WantEqual[any](t, path+": type", data["type"], typ)
			resttest.WantEqual(t, path+": the number of keys", len(keys), len(versions))
			for _, v := range versions {
				if text, _ := keys[string(v)].(string); !regexp.MustCompile(want).MatchString(text) {
					t.Errorf("%s: version %c is %q, want a match for %q", path, v, text, want)
				}
			}
		}
		asPEM := root.Get(export + "/1?format=pem").WantStatus(200).Value("data.keys.1")
		if !strings.HasPrefix(asPEM, "-----BEGIN PUBLIC KEY") {
			t.Errorf("%s: got %q, want a public key as PEM", typ, asPEM)
		}
		asDER := root.Get(export + "/1?format=der").WantStatus(200).Value("data.keys.1")
		if !regexp.MustCompile(`^M[CFI]`).MatchString(asDER) {
			t.Errorf("%s: got %q, want DER in base64", typ, asDER)
		}
		root.Post("transit/keys/"+typ+"/config", `{"min_decryption_version":2}`).WantStatus(200)
		if keys := root.Get(export).WantStatus(200).Data()["keys"].(map[string]any); len(keys) != 1 {
			t.Errorf("%s exports a version that was withdrawn: %v", typ, keys)
		}
		root.Post("transit/keys/"+typ+"/state", `{"version":2,"state":"compromised"}`).WantStatus(200)
		if keys := root.Get(export).WantStatus(200).Data()["keys"].(map[string]any); len(keys) != 0 {
			t.Errorf("%s exports a version that was compromised: %v", typ, keys)
		}
	}

	for path, want := range map[string]string{
		"public-key/ed25519/1":          "minimum decryption version",
		"public-key/ed25519/3":          "no version 3",
		"public-key/ed25519/0":          "invalid key version",
		"public-key/ed25519/x":          "invalid key version",
		"public-key/ed25519?format=jwk": "invalid format",
		"public-key/box":                "unknown key type aes256-gcm96 for export type public-key",
		"signing-key/ed25519":           "private keys",
		"encryption-key/box":            "private keys",
		"hmac-key/ed25519":              "private keys",
	} {
		root.Get("transit/export/"+path).WantStatus(400).WantValueContains("errors.0", want)
	}

	root.Get("transit/export/public-key/none").WantStatus(404)
}

func TestMinVersionValidation(t *testing.T) {
	t.Parallel()
	root := resttest.Start(t)

	key := "transit/keys/k"
	root.Post(key, nil).WantStatus(200)
	root.Post(key+"/rotate", nil).WantStatus(200)
	root.Post(key+"/rotate", nil).WantStatus(200)
	root.Post(key+"/config", `{"min_decryption_version":3,"min_encryption_version":3}`).WantStatus(200)
	root.Post(key+"/trim", `{"min_available_version":3}`).WantStatus(200)

	for _, n := range []string{"1", "2"} {
		root.Post(key+"/config", `{"min_decryption_version":`+n+`}`).
			WantStatus(400).
			WantValueContains("errors.0", "at least 3")
	}

	resp := root.Post(key+"/config", `{"min_decryption_version":0}`)
	resp.WantStatus(200)
	resp.WantEqual("the number of warnings", len(resp.Warnings()), 1)
	resp.WantWarning("set to 3")

	// A recreated key continues the old version numbers, so it has no version 1. Setting
	// min_decryption_version to 1 must still succeed, and the setting must read back as 1.
	root.Post(key+"/config", `{"deletion_allowed":true}`).WantStatus(200)
	root.Delete(key + "?grace=0").WantStatus(204)
	root.Post(key, nil).WantStatus(200)
	root.Post(key+"/config", `{"min_decryption_version":1}`).WantStatus(200)
	data := root.Get(key).WantStatus(200).Data()
	resttest.WantEqual(t, "min_decryption_version", data["min_decryption_version"], 1.0)
	resttest.WantEqual(t, "latest_version", data["latest_version"], 4.0)
	resttest.WantEqual(t, "the number of versions", len(data["keys"].(map[string]any)), 1)
	ct := root.Post("transit/encrypt/k", `{"plaintext":"aGk="}`).WantStatus(200).Data()["ciphertext"].(string)
	root.Post("transit/decrypt/k", `{"ciphertext":"`+ct+`"}`).WantStatus(200)
}

func TestHMACKeyReportsDefaultSize(t *testing.T) {
	t.Parallel()
	root := resttest.Start(t)

	for body, warned := range map[string]bool{
		`{"type":"hmac"}`:               true,
		`{"type":"hmac","key_size":0}`:  true,
		`{"type":"hmac","key_size":32}`: false,
		`{}`:                            false,
	} {
		root.Post("transit/keys/k", `{}`).WantStatus(200)
		root.Post("transit/keys/k/config", `{"deletion_allowed":true}`).WantStatus(200)
		root.Delete("transit/keys/k?grace=0").WantStatus(204)
		resp := root.Post("transit/keys/k", body)
		resp.WantStatus(200)
		if warned {
			resp.WantWarning("32 bytes").WantEqual("the number of warnings", len(resp.Warnings()), 1)
		} else {
			resp.WantValueOmits("warnings", "32 bytes")
		}
		root.Post("transit/keys/k/config", `{"deletion_allowed":true}`).WantStatus(200)
		root.Delete("transit/keys/k?grace=0").WantStatus(204)
	}
}

// These errors must begin with Vault's wording, because clients recognize them by their text.
func TestErrorPrefixesMatchVault(t *testing.T) {
	t.Parallel()
	root := resttest.Start(t)

	root.Post("transit/keys/box", nil).WantStatus(200)
	root.Post("transit/keys/web", `{"type":"ed25519"}`).WantStatus(200)

	for _, c := range []struct {
		method, path, body string
		status             int
		want               string
	}{
		{"GET", "secret/data/x", "", 404, "no handler for route"},
		{"GET", "other/keys/x", "", 404, "no handler for route"},
		{"DELETE", "transit/keys/none", "", 400, "error deleting policy none: could not delete key; not found"},
		{"DELETE", "transit/keys/web", "", 400, "error deleting policy web: deletion is not allowed for this key"},
		{"POST", "transit/decrypt/box", `{"ciphertext":"vault:v1:AAAA"}`, 400, "invalid ciphertext: unable to decrypt"},
		{
			"POST", "transit/verify/web", `{"input":"aGk=","sig":"vault:v1:AAAA"}`, 400,
			"neither a 'signature' nor an 'hmac' were given to verify",
		},
		{
			"POST", "transit/verify/web", `{"input":"aGk=","signature":"a","hmac":"b"}`, 400,
			"provide one of 'signature' or 'hmac'",
		},
		{
			"POST", "transit/keys/web/config", `{"auto_rotate_period":"1m"}`, 400,
			"auto rotate period must be 0 to disable or at least an hour",
		},
		{"GET", "transit/export/signing-key/web", "", 400, "private key material is not exportable"},
	} {
		got := root.Do(c.method, c.path, c.body).WantStatus(c.status).Value("errors.0")
		if !strings.HasPrefix(got, c.want) {
			t.Errorf("%s %s: %q, want %q", c.method, c.path, got, c.want)
		}
	}
}

func TestVersionInfoHasTheTimeOfActivation(t *testing.T) {
	t.Parallel()
	root := resttest.Start(t)

	root.Post("transit/keys/k", `{"type":"ecdsa-p256"}`).WantStatus(200)
	root.Post("transit/keys/k/rotate", `{}`).WantStatus(200)
	root.Post("transit/keys/k/state", `{"version":1,"state":"compromised"}`).WantStatus(200)
	root.Post("transit/keys/k/config", `{"rotation_lead_time":"1h"}`).WantStatus(200)
	root.Post("transit/keys/k/rotate", `{}`).WantStatus(200)
	root.Post("transit/keys/k/state", `{"version":3,"state":"destroyed"}`).WantStatus(200)
	root.Post("transit/keys/k/rotate", `{}`).WantStatus(200)
	key := root.Get("transit/keys/k").WantStatus(200).Data()
	at := func(table, version, name string) any {
		return key[table].(map[string]any)[version].(map[string]any)[name]
	}

	for version, want := range map[string]any{
		"1": at("keys", "1", "creation_time"),
		"2": at("keys", "2", "creation_time"),
		"3": nil,
		"4": nil,
	} {
		if got := at("version_info", version, "activation_time"); got != want {
			t.Errorf("version %s was activated at %v, want %v", version, got, want)
		}
	}
}

func TestKeyReadHasStatesAndEncryptions(t *testing.T) {
	t.Parallel()
	root := resttest.Start(t)
	const limit = "4294967296"

	for name, tc := range map[string]struct {
		settings fields
		counted  bool
	}{
		"aes128":     {fields{"type": "aes128-gcm96"}, true},
		"chacha":     {fields{"type": "chacha20-poly1305"}, true},
		"derived":    {fields{"derived": true}, true},
		"convergent": {fields{"derived": true, "convergent_encryption": true}, false},
		"xchacha":    {fields{"type": "xchacha20-poly1305"}, false},
	} {
		at, input := "transit/keys/"+name, fields{"plaintext": "aGk="}
		if tc.settings["derived"] == true {
			input["context"] = "aGk="
		}
		root.Post(at, tc.settings).WantOK().WantValue("data.version_info", "")
		root.Post("transit/encrypt/"+name, input).WantOK()
		root.Post(at+"/rotate", "{}").WantOK()
		root.Post(at+"/state", fields{"version": 1, "state": "retired"}).WantOK()
		want := "map[1:map[state:retired] 2:map[state:active]]"
		if tc.counted {
			want = "map[1:map[encryption_limit:" + limit + " encryptions:4096 state:retired] 2:map[encryption_limit:" +
				limit + " encryptions:0 state:active]]"
		}
		read := root.Get(at).WantValue("data.version_info", want).WantValue("data.version_states", "map[1:retired]")
		if _, isTime := resttest.Decode[map[string]any](read)["keys"].(map[string]any)["1"].(float64); !isTime {
			t.Errorf("Vault's clients expect a time for each version: %s", read.Body)
		}
		root.Get(at+"?version=2").WantValue("data.version_info.1", "").WantValue("data.version_info.2.state", "active")
	}
}

// Terraform replaces a key by deleting it and immediately recreating it.
func TestTheGracePeriodOfAMount(t *testing.T) {
	t.Parallel()
	root := resttest.Start(t)
	const config = "transit/config/keys"
	remake := func(status int) {
		t.Helper()
		root.Post("transit/keys/k", `{"type":"ed25519"}`).WantStatus(200)
		root.Post("transit/keys/k/config", `{"deletion_allowed":true}`).WantStatus(200)
		root.Delete("transit/keys/k").WantStatus(204)
		root.Post("transit/keys/k", `{"type":"aes256-gcm96"}`).WantStatus(status)
	}

	root.Get(config).
		WantStatus(200).
		WantValue("data.disable_upsert", "true").
		WantValue("data.deletion_grace_period", "604800")
	remake(400)
	root.Post(config, `{"deletion_grace_period":"0s"}`).WantStatus(200).WantValue("data.deletion_grace_period", "0")
	root.Get(config).WantStatus(200).WantValue("data.deletion_grace_period", "0")
	// k is already deleted and keeps its original grace period, so undelete still works.
	root.Delete("transit/keys/k").WantStatus(204)
	root.Post("transit/keys/k/undelete", nil).WantStatus(200)
	root.Delete("transit/keys/k").WantStatus(204)
	remake(200)
	root.Post(config, `{"deletion_grace_period":"1h"}`).WantStatus(200)
	root.Post(config, `{"disable_upsert":true}`).WantStatus(200).WantValue("data.deletion_grace_period", "3600")
	root.Post(config, `{"deletion_grace_period":""}`).WantStatus(200).WantValue("data.deletion_grace_period", "604800")

	for _, body := range []string{`{"deletion_grace_period":"9000h"}`, `{"deletion_grace_period":"1500ms"}`} {
		root.Post(config, body).WantStatus(400)
	}

	// Shortening the grace period requires sudo.
	root.Post("sys/policies/acl/keys",
		`{"policy":"path \"transit/config/keys\" { capabilities = [\"update\"] } path \"transit/keys/k\" { `+
			`capabilities = [\"delete\"] }"}`).
		WantStatus(204)
	limited := root.CreateToken(`{"policies":["keys"]}`)

	for body, status := range map[string]int{
		`{"deletion_grace_period":"24h"}`:  403,
		`{"deletion_grace_period":"240h"}`: 200,
	} {
		root.As(limited).Post(config, body).WantStatus(status)
	}

	// Shortening the grace period requires sudo even if the result is still longer than the
	// default. This applies both to the mount's setting and to ?grace= when one key is deleted.
	root.Post(config, `{"deletion_grace_period":"240h"}`).WantStatus(200)
	root.As(limited).Post(config, `{"deletion_grace_period":"200h"}`).WantStatus(403)
	root.As(limited).Delete("transit/keys/k?grace=200h").WantStatus(403)

	// ?undelete=true keeps a key recoverable even if the mount's grace period is zero.
	root.Post(config, `{"deletion_grace_period":0}`).WantStatus(200)
	root.Post("transit/keys/kept", `{"type":"ed25519"}`).WantStatus(200)
	root.Post("transit/keys/kept/config", `{"deletion_allowed":true}`).WantStatus(200)
	root.Delete("transit/keys/kept?undelete=true").WantStatus(204)
	root.Post("transit/keys/kept/undelete", nil).WantStatus(200)
}

// A JWT issuer's key lives in the transit mount, so the mount's deletion grace period applies to it
// too.
func TestTheGracePeriodOfAMountHoldsForIssuers(t *testing.T) {
	t.Parallel()
	root := resttest.Start(t)

	root.Post("jwt/issuers/i", `{"issuer":"https://i.example","deletion_allowed":true}`).WantStatus(200)

	for setting, want := range map[string]time.Duration{"720h": 720 * time.Hour, "0": 168 * time.Hour} {
		root.Post("transit/config/keys", `{"deletion_grace_period":"`+setting+`"}`).WantStatus(200)
		root.Delete("jwt/issuers/i").WantStatus(204)
		var deleted struct{ Data wire.DeletedIssuers }
		if err := json.Unmarshal(root.List("jwt/issuers?deleted=true").Body.Bytes(), &deleted); err != nil {
			t.Fatal(err)
		}
		if i := deleted.Data.KeyInfo["i"]; i.DestroyTime.Sub(i.DeletionTime) != want {
			t.Errorf("with %s: %+v, want %s between them", setting, i, want)
		}
		root.Post("jwt/issuers/i/undelete", nil).WantStatus(200)
	}
}

func TestAGracePeriodInTheBodyDeletesNothing(t *testing.T) {
	t.Parallel()
	root := resttest.Start(t)
	const key, issuer = "transit/keys/grace", "jwt/issuers/acme"

	for _, c := range []struct {
		method, path, body string
		refused            bool
	}{
		{"POST", "transit/config/keys", `{"deletion_grace_period":0}`, false},
		{"POST", key, "", false},
		{"POST", key + "/config", `{"deletion_allowed":true}`, false},
		{"POST", issuer, `{"issuer":"https://acme.example","deletion_allowed":true}`, false},
		{"DELETE", key, `{"grace":"24h"}`, true},
		{"DELETE", key, `{grace:24h}`, true},
		{"DELETE", key, `grace=24h`, true},
		{"DELETE", key, `{"undelete":true}`, true},
		{"DELETE", issuer, `{"grace":"30d"}`, true},
		{"GET", key, "", false},
		{"GET", issuer, "", false},
		{"DELETE", key + "?grace=24h", `{"grace":"24h"}`, false},
		{"POST", key + "/undelete", "", false},
		{"DELETE", key, `{"name":"grace"}`, false},
		{"DELETE", issuer, `{}`, false},
	} {
		resp := root.Do(c.method, c.path, c.body)
		if c.refused {
			resp.WantStatus(400).WantMessage("belongs in the query")
		} else {
			resp.WantOK()
		}
	}
}
