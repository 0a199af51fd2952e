//go:build slow

package keys_test

import (
	"bytes"
	"crypto"
	"crypto/ecdsa"
	"crypto/ed25519"
	"crypto/rsa"
	_ "crypto/sha3"
	"encoding/base64"
	"fmt"
	"maps"
	"strconv"
	"strings"
	"testing"

	"github.com/go-jose/go-jose/v4"

	"github.com/signet-kms/signet/test/harness/apitest"
	"github.com/signet-kms/signet/test/harness/fixture"
)

// hashes returns the hash algorithms that sign accepts, by API name.
func hashes() map[string]crypto.Hash {
	return map[string]crypto.Hash{
		"sha2-224": crypto.SHA224, "sha2-256": crypto.SHA256, "sha2-384": crypto.SHA384, "sha2-512": crypto.SHA512,
		"sha3-224": crypto.SHA3_224, "sha3-256": crypto.SHA3_256, "sha3-384": crypto.SHA3_384, "sha3-512": crypto.SHA3_512,
	}
}

// combination is one set of signing options and an independent verifier for it.
type combination struct {
	name   string
	body   object // request fields other than input
	input  []byte // the message, or its digest if prehashed
	enc    *base64.Encoding
	verify func(key crypto.PublicKey, signature []byte) bool
}

// combinations returns every way to sign message with a key of type typ.
func combinations(typ string, message []byte) []combination {
	var out []combination
	add := func(name string, body object, input []byte, verify func(crypto.PublicKey, []byte) bool) {
		for _, marshaling := range []string{"", "asn1", "jws"} {
			c := combination{name + " " + marshaling, maps.Clone(body), input, base64.StdEncoding, verify}
			if marshaling != "" {
				c.body["marshaling_algorithm"] = marshaling
			}
			if marshaling == "jws" {
				c.enc = base64.RawURLEncoding
				if strings.HasPrefix(typ, "ecdsa") {
					c.verify = func(key crypto.PublicKey, raw []byte) bool {
						size := (key.(*ecdsa.PublicKey).Params().BitSize + 7) / 8
						return len(raw) == 2*size && verify(key, rawToDER(raw))
					}
				}
			}
			out = append(out, c)
		}
	}
	if typ == "ed25519" {
		add("pure", object{}, message, func(key crypto.PublicKey, sig []byte) bool {
			return ed25519.Verify(key.(ed25519.PublicKey), message, sig)
		})
		digest := fixture.DigestOf(crypto.SHA512, message)
		add("prehashed", object{"prehashed": true, "hash_algorithm": "sha2-512"}, digest, func(key crypto.PublicKey, sig []byte) bool {
			return ed25519.VerifyWithOptions(key.(ed25519.PublicKey), digest, sig, &ed25519.Options{Hash: crypto.SHA512}) == nil
		})
		return out
	}
	for name, h := range hashes() {
		digest := fixture.DigestOf(h, message)
		for _, prehashed := range []bool{false, true} {
			body, input := object{"hash_algorithm": name}, message
			if prehashed {
				body["prehashed"], input = true, digest
			}
			if strings.HasPrefix(typ, "ecdsa") {
				add(fmt.Sprint(name, prehashed), body, input, func(key crypto.PublicKey, sig []byte) bool {
					return ecdsa.VerifyASN1(key.(*ecdsa.PublicKey), digest, sig)
				})
				continue
			}
			out = append(out, rsaCombinations(fmt.Sprint(name, prehashed), body, input, h, digest)...)
		}
	}
	return out
}

func rsaCombinations(name string, body object, input []byte, h crypto.Hash, digest []byte) []combination {
	with := func(more object) object {
		b := maps.Clone(body)
		maps.Copy(b, more)
		return b
	}
	pss := func(salt int) func(crypto.PublicKey, []byte) bool {
		return func(key crypto.PublicKey, sig []byte) bool {
			k := key.(*rsa.PublicKey)
			if salt == 0 { // 0 stands for the maximum salt length
				salt = k.Size() - h.Size() - 2
			}
			return rsa.VerifyPSS(k, h, digest, sig, &rsa.PSSOptions{SaltLength: salt}) == nil
		}
	}
	return []combination{
		{name + " default", with(nil), input, base64.StdEncoding, pss(0)},
		{name + " pss auto", with(object{"signature_algorithm": "pss", "salt_length": "auto"}), input, base64.StdEncoding, pss(0)},
		{name + " pss hash jws", with(object{"signature_algorithm": "pss", "salt_length": "hash", "marshaling_algorithm": "jws"}), input, base64.RawURLEncoding, pss(h.Size())},
		{name + " pss 11", with(object{"signature_algorithm": "pss", "salt_length": 11}), input, base64.StdEncoding, pss(11)},
		{name + " pkcs1v15", with(object{"signature_algorithm": "pkcs1v15"}), input, base64.StdEncoding, func(key crypto.PublicKey, sig []byte) bool {
			return rsa.VerifyPKCS1v15(key.(*rsa.PublicKey), h, digest, sig) == nil
		}},
	}
}

// The standard library verifies every kind of signature against the published public key. The
// daemon then verifies each one too, and rejects tampered copies.
func TestSignaturesVerifyInStdlib(t *testing.T) {
	t.Parallel()
	n := apitest.Prepared(t)
	message := []byte("a message that is longer than any digest, so that a missing hash shows: 0123456789")
	types := []string{"ecdsa-p256", "ecdsa-p384", "ecdsa-p521", "ed25519", "rsa-2048", "rsa-3072", "rsa-4096"}
	for _, typ := range types {
		t.Run(typ, func(t *testing.T) {
			if typ == "rsa-4096" {
				// The search for primes takes a random time, which can exceed a request's timeout on a busy machine.
				n.Must("transit/keys/"+typ+"/import", object{"type": typ, "ciphertext": fixture.NewImporter(t, n).Wrapped(fixture.NewRSA(t, 4096))})
			} else {
				n.Must("transit/keys/"+typ, object{"type": typ})
			}
			n.Must("transit/keys/other-"+typ, object{"type": otherType(typ)})
			key := fixture.PublicKey(t, n.Get("transit/keys/"+typ, n.Root()), 1)
			all := combinations(typ, message)
			signatures := signAll(t, n, typ, all)
			for i, c := range all {
				raw := fixture.SignatureBytes(t, signatures[i], 1, c.enc)
				if !c.verify(key, raw) {
					t.Errorf("%s: the standard library refuses %s", c.name, signatures[i])
				}
				raw[len(raw)/2] ^= 1
				if c.verify(key, raw) {
					t.Errorf("%s: a changed signature verifies", c.name)
				}
			}
			verifyAll(t, n, typ, all, signatures)
		})
	}
	if len(types) != 7 {
		t.Fatal("a type is missing")
	}
}

// otherType returns the type of a second key, which must reject signatures made by a key of type
// typ. For RSA it is always rsa-2048, because larger keys take seconds to generate.
func otherType(typ string) string {
	if strings.HasPrefix(typ, "rsa") {
		return "rsa-2048"
	}
	return typ
}

func signAll(t *testing.T, n *apitest.Node, key string, all []combination) []string {
	t.Helper()
	out := make([]string, len(all))
	for i, c := range all {
		body := maps.Clone(c.body)
		body["input"] = fixture.Base64(string(c.input))
		path := "transit/sign/" + key
		if hash, ok := body["hash_algorithm"].(string); ok && i%2 == 1 {
			delete(body, "hash_algorithm") // name the hash in the "algorithm" field or in the URL path instead
			if i%4 == 1 {
				body["algorithm"] = hash // "algorithm" is the legacy name of "hash_algorithm"
			} else {
				path += "/" + hash
			}
		}
		r := n.Post(path, n.Root(), body)
		if r.Status != 200 {
			t.Fatalf("%s: %s", c.name, r)
		}
		out[i] = r.Text("data", "signature")
	}
	return out
}

func verifyAll(t *testing.T, n *apitest.Node, key string, all []combination, signatures []string) {
	t.Helper()
	verdict := func(key string, c combination, input []byte, signature string) bool {
		t.Helper()
		body := maps.Clone(c.body)
		body["input"], body["signature"] = fixture.Base64(string(input)), signature
		r := apitest.WantStatus(t, n.Post("transit/verify/"+key, n.Root(), body), 200)
		valid, ok := r.At("data", "valid").(bool)
		if !ok {
			t.Fatalf("%s: no verdict in %s", c.name, r)
		}
		return valid
	}
	for i, c := range all {
		if !verdict(key, c, c.input, signatures[i]) {
			t.Errorf("%s: the daemon refuses its own signature", c.name)
		}
		changed := bytes.Clone(c.input)
		changed[0] ^= 1
		if verdict(key, c, changed, signatures[i]) {
			t.Errorf("%s: a changed input verifies", c.name)
		}
		if i%3 != 0 {
			continue // the checks below do not depend on the signing options, so every third combination is enough
		}
		raw := fixture.SignatureBytes(t, signatures[i], 1, c.enc)
		raw[len(raw)-1] ^= 1
		if verdict(key, c, c.input, "vault:v1:"+c.enc.EncodeToString(raw)) {
			t.Errorf("%s: a changed signature verifies", c.name)
		}
		if verdict("other-"+key, c, c.input, signatures[i]) {
			t.Errorf("%s: another key verifies it", c.name)
		}
		for _, cut := range [][]byte{raw[:len(raw)-1], append(bytes.Clone(raw), 0), make([]byte, len(raw))} {
			if verdict(key, c, c.input, "vault:v1:"+c.enc.EncodeToString(cut)) {
				t.Errorf("%s: a signature of %d bytes verifies", c.name, len(cut))
			}
		}
	}
}

func rawToDER(raw []byte) []byte {
	half := len(raw) / 2
	integer := func(b []byte) []byte {
		b = bytes.TrimLeft(b, "\x00")
		if len(b) == 0 || b[0] >= 0x80 {
			b = append([]byte{0}, b...)
		}
		return append([]byte{2, byte(len(b))}, b...)
	}
	body := append(integer(raw[:half]), integer(raw[half:])...)
	if len(body) >= 0x80 {
		return append([]byte{0x30, 0x81, byte(len(body))}, body...)
	}
	return append([]byte{0x30, byte(len(body))}, body...)
}

// For every asymmetric JOSE algorithm, go-jose verifies a compact JWS built from a transit
// signature.
func TestEveryJOSEAlgorithmVerifiesInGoJose(t *testing.T) {
	t.Parallel()
	n := apitest.New(t, apitest.Durability("os"))
	for _, c := range []struct {
		typ, alg string
		options  object
	}{
		{"ecdsa-p256", "ES256", object{"hash_algorithm": "sha2-256"}},
		{"ecdsa-p384", "ES384", object{"hash_algorithm": "sha2-384"}},
		{"ecdsa-p521", "ES512", object{"hash_algorithm": "sha2-512"}},
		{"ed25519", "EdDSA", object{}},
		{"rsa-2048", "RS256", object{"hash_algorithm": "sha2-256", "signature_algorithm": "pkcs1v15"}},
		{"rsa-2048", "RS384", object{"hash_algorithm": "sha2-384", "signature_algorithm": "pkcs1v15"}},
		{"rsa-2048", "RS512", object{"hash_algorithm": "sha2-512", "signature_algorithm": "pkcs1v15"}},
		{"rsa-2048", "PS256", object{"hash_algorithm": "sha2-256", "signature_algorithm": "pss", "salt_length": "hash"}},
		{"rsa-2048", "PS384", object{"hash_algorithm": "sha2-384", "signature_algorithm": "pss", "salt_length": "hash"}},
		{"rsa-2048", "PS512", object{"hash_algorithm": "sha2-512", "signature_algorithm": "pss", "salt_length": "hash"}},
	} {
		t.Run(c.alg, func(t *testing.T) {
			n.Must("transit/keys/"+c.typ, object{"type": c.typ})
			key := fixture.PublicKey(t, n.Get("transit/keys/"+c.typ, n.Root()), 1)
			for i := range 10 { // sign repeatedly: an ECDSA R or S value only occasionally has leading zeros, which JWS must keep
				input := base64.RawURLEncoding.EncodeToString([]byte(`{"alg":"`+c.alg+`"}`)) + "." + base64.RawURLEncoding.EncodeToString([]byte(strconv.Itoa(i)))
				body := object{"input": fixture.Base64(input), "marshaling_algorithm": "jws"}
				maps.Copy(body, c.options)
				signature := strings.TrimPrefix(n.Must("transit/sign/"+c.typ, body).Text("data", "signature"), "vault:v1:")
				parsed, err := jose.ParseSignedCompact(input+"."+signature, []jose.SignatureAlgorithm{jose.SignatureAlgorithm(c.alg)})
				if err != nil {
					t.Fatal(err)
				}
				if payload, err := parsed.Verify(key); err != nil || string(payload) != strconv.Itoa(i) {
					t.Fatalf("token %d: %q, %v", i, payload, err)
				}
			}
		})
	}
}

// After a rotation the new version signs. Old versions still verify until min_decryption_version is
// raised. Each version verifies only its own signatures.
func TestRotationKeepsOldSignaturesUntilTheMinimum(t *testing.T) {
	t.Parallel()
	n := apitest.New(t, apitest.Durability("os"))
	n.Must("transit/keys/web", object{"type": "ecdsa-p256"})
	var signatures []string
	for version := 1; version <= 3; version++ {
		if version > 1 {
			n.Must("transit/keys/web/rotate", nil)
		}
		r := n.Must("transit/sign/web", object{"input": "aGk="})
		if apitest.Number(t, r, "data", "key_version") != int64(version) {
			t.Errorf("signed with another version: %s", r)
		}
		signatures = append(signatures, r.Text("data", "signature"))
	}
	verify := func(signature string) apitest.Reply {
		return n.Post("transit/verify/web", n.Root(), object{"input": "aGk=", "signature": signature})
	}
	kids := map[string]bool{}
	read := n.Get("transit/keys/web", n.Root())
	for i, s := range signatures {
		if apitest.WantStatus(t, verify(s), 200).At("data", "valid") != true {
			t.Errorf("version %d does not verify", i+1)
		}
		kids[read.Text("data", "keys", strconv.Itoa(i+1), "kid")] = true
		der := fixture.SignatureBytes(t, s, i+1, base64.StdEncoding)
		digest := fixture.DigestOf(crypto.SHA256, []byte("hi"))
		if !ecdsa.VerifyASN1(fixture.PublicKey(t, read, i+1).(*ecdsa.PublicKey), digest, der) {
			t.Errorf("version %d does not verify with its public key", i+1)
		}
		other := "vault:v" + strconv.Itoa(i+2) + s[len("vault:v1"):]
		if i != 2 && apitest.WantStatus(t, verify(other), 200).At("data", "valid") != false {
			t.Errorf("version %d verifies as another", i+1)
		}
	}
	if len(kids) != 3 || kids[""] {
		t.Errorf("kids: %v", kids)
	}
	if r := n.Must("transit/sign/web", object{"input": "aGk=", "key_version": 1}); !strings.HasPrefix(r.Text("data", "signature"), "vault:v1:") {
		t.Errorf("an old version signs while it may: %s", r)
	}
	r := n.Must("transit/keys/web/config", object{"min_decryption_version": 2})
	if apitest.Number(t, r, "data", "min_decryption_version") != 2 {
		t.Errorf("config: %s", r)
	}
	apitest.WantText(t, apitest.WantError(t, verify(signatures[0]), 400, "version_too_old"), "disallowed by policy (too old)")
	apitest.WantStatus(t, verify(signatures[1]), 200)
	n.Must("transit/keys/web/config", object{"min_encryption_version": 3})
	apitest.WantText(t, apitest.WantError(t, n.Post("transit/sign/web", n.Root(), object{"input": "aGk=", "key_version": 2}), 400, "version_too_old"), "less than the minimum encryption key version")
	apitest.WantText(t, apitest.WantError(t, n.Post("transit/sign/web", n.Root(), object{"input": "aGk=", "key_version": 4}), 400, "version_too_new"), "higher than the latest key version")
	apitest.WantError(t, n.Post("transit/keys/web/config", n.Root(), object{"min_encryption_version": 1}), 400, "bad_request")
	n.Must("transit/keys/web/config", object{"min_decryption_version": 1})
	apitest.WantStatus(t, verify(signatures[0]), 200)
}

// Signatures made by a destroyed key stop verifying. A new key of the same name never reuses the
// old version numbers.
func TestADestroyedKeyNeverComesBack(t *testing.T) {
	t.Parallel()
	n := apitest.New(t)
	n.Must("transit/keys/web", object{"type": "ed25519"})
	n.Must("transit/keys/web/rotate", nil)
	signature := n.Must("transit/sign/web", object{"input": "aGk="}).Text("data", "signature")
	apitest.WantText(t, apitest.WantError(t, n.Do("DELETE", "transit/keys/web", n.Root(), nil), 400, "deletion_not_allowed"), "deletion is not allowed for this key")
	n.Must("transit/keys/web/config", object{"deletion_allowed": true})
	apitest.WantStatus(t, n.Do("DELETE", "transit/keys/web?grace=0", n.Root(), nil), 204)
	apitest.WantStatus(t, n.Get("transit/keys/web", n.Root()), 404)
	apitest.WantError(t, n.Post("transit/verify/web", n.Root(), object{"input": "aGk=", "signature": signature}), 400, "key_not_found")
	n.Restart()
	n.Unseal()
	apitest.WantStatus(t, n.Get("transit/keys/web", n.Root()), 404)
	again := n.Must("transit/keys/web", object{"type": "ed25519"})
	if apitest.Number(t, again, "data", "latest_version") != 3 {
		t.Errorf("version numbers start again: %s", again)
	}
	if r := n.Post("transit/verify/web", n.Root(), object{"input": "aGk=", "signature": signature}); r.At("data", "valid") == true {
		t.Errorf("a signature of the destroyed key verifies: %s", r)
	}
}
