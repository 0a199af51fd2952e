//go:build slow

package vectors

import (
	"bytes"
	"crypto/sha3"
	"crypto/sha512"
	"encoding/base64"
	"fmt"
	"slices"
	"strconv"
	"strings"
)

// vector is one test case of Wycheproof as a request.
type vector struct {
	family, name string
	result       string // valid, invalid or acceptable
	deviation    deviation

	key     key
	request request
	item    map[string]string // the fields that a batch has once for each input
	want    []byte            // the plaintext, signature or HMAC to expect; unused for verify

	outcome outcome
}

// key is a key to import. It has either a public or a secret part.
type key struct {
	typ    string
	public string // PEM
	secret string // PKCS #8, or the bytes of a symmetric key
}

// request is what the vectors of one batch have in common.
type request struct {
	verb       string
	Hash       string `json:"hash_algorithm,omitempty"`
	Prehashed  bool   `json:"prehashed,omitempty"`
	Padding    string `json:"signature_algorithm,omitempty"`
	Marshaling string `json:"marshaling_algorithm,omitempty"`
	Salt       string `json:"salt_length,omitempty"`
}

// family is a row of the table.
type family struct {
	name  string
	files string
	build func(*group, *testCase) *vector // returns nil for a case that is not of this family
}

func families() []family {
	const (
		curves = "ecdsa_secp256r1_%[1]s ecdsa_secp384r1_%[1]s ecdsa_secp521r1_%[1]s"
		hmacs  = "hmac_sha*"
	)
	return []family{
		{"ECDSA, DER", fmt.Sprintf(curves, "*[^3]"), ecdsaDER}, // all but *_p1363
		{"ECDSA, P1363", fmt.Sprintf(curves, "*_p1363"), ecdsaP1363},
		{"Ed25519", "ed25519", ed25519Verify},
		{"RSA PKCS #1, verify", "rsa_signature_*", pkcs1Verify},
		{"RSA PKCS #1, sign", "rsa_pkcs1_*_sig_gen", pkcs1Sign},
		{"RSA PSS", "rsa_pss_*", pssVerify},
		{"RSA OAEP", "rsa_oaep_* rsa_three_primes_oaep_*", oaepDecrypt},
		{"AES-GCM", "aes_gcm", gcmDecrypt},
		{"AES-GCM, no plaintext", "aes_gmac", gmacVerify},
		{"ChaCha20-Poly1305", "chacha20_poly1305", aeadDecrypt("chacha20-poly1305", 96)},
		{"XChaCha20-Poly1305", "xchacha20_poly1305", aeadDecrypt("xchacha20-poly1305", 192)},
		{"HMAC, verify", hmacs, hmacVerify},
		{"HMAC, verify, short keys padded", hmacs, hmacVerifyPadded},
		{"HMAC, compute, short keys padded", hmacs, hmacCompute},
	}
}

func b64(b []byte) string { return base64.StdEncoding.EncodeToString(b) }

// prefix starts the signatures, ciphertexts and HMACs of a key's first version.
const prefix = "vault:v1:"

// hashName translates the name of a hash, and reports whether the API offers it. The names of the
// others pass unchanged, for the node to refuse.
func hashName(name string) (string, bool) {
	switch name {
	case "SHA-1":
		return "sha1", true
	case "SHA-224", "SHA-256", "SHA-384", "SHA-512":
		return "sha2-" + name[len("SHA-"):], true
	case "SHA3-224", "SHA3-256", "SHA3-384", "SHA3-512":
		return strings.ToLower(name), true
	}
	return name, false
}

// verification returns the request that verifies a signature with the group's public key.
func verification(typ string, g *group, c *testCase) *vector {
	v := &vector{
		key: key{typ: typ, public: g.PublicKeyPEM}, request: request{verb: "verify"},
		item: map[string]string{"input": b64(c.Msg), "signature": prefix + b64(c.Sig)},
	}
	v.request.Hash, _ = hashName(g.SHA)
	return v
}

// prehash replaces the message by what the client has computed from it.
func (v *vector) prehash(digest []byte) {
	v.request.Hash, v.request.Prehashed, v.item["input"] = "none", true, b64(digest)
}

func ecdsaDER(g *group, c *testCase) *vector {
	v := verification("ecdsa-p"+g.PublicKey.Curve[len("secp"):][:3], g, c)
	switch g.SHA { // digest lengths from RFC 8692, section 3.2.2
	case "SHAKE128":
		v.prehash(sha3.SumSHAKE128(c.Msg, 32))
	case "SHAKE256":
		v.prehash(sha3.SumSHAKE256(c.Msg, 64))
	}
	return v
}

func ecdsaP1363(g *group, c *testCase) *vector {
	v := ecdsaDER(g, c)
	v.request.Marshaling, v.item["signature"] = "jws", prefix+base64.RawURLEncoding.EncodeToString(c.Sig)
	return v
}

func ed25519Verify(g *group, c *testCase) *vector { return verification("ed25519", g, c) }

func rsaType(g *group) string { return "rsa-" + strconv.Itoa(g.KeySize) }

// deviateByRSAKey notes why the group's key cannot be imported, if so.
func (v *vector) deviateByRSAKey(g *group, parts keyParts) {
	v.deviate(!slices.Contains([]int{2048, 3072, 4096}, g.KeySize), rsaSize)
	v.deviate(!bytes.Equal(parts.PublicExponent, []byte{1, 0, 1}), rsaExponent)
	v.deviate(len(parts.OtherPrimeInfos) > 0, rsaPrimes)
}

func pkcs1Verify(g *group, c *testCase) *vector {
	v := verification(rsaType(g), g, c)
	v.request.Padding = "pkcs1v15"
	switch g.SHA {
	case "SHA-512/224":
		sum := sha512.Sum512_224(c.Msg)
		v.prehash(digestInfo(5, sum[:]))
	case "SHA-512/256":
		sum := sha512.Sum512_256(c.Msg)
		v.prehash(digestInfo(6, sum[:]))
	}
	v.deviateByRSAKey(g, g.PublicKey)
	return v
}

// digestInfo encodes a digest of the hash 2.16.840.1.101.3.4.2.<arc> (RFC 8017, section 9.2).
func digestInfo(arc byte, digest []byte) []byte {
	n := byte(len(digest))
	return append([]byte{0x30, 17 + n, 0x30, 13, 6, 9, 0x60, 0x86, 0x48, 1, 0x65, 3, 4, 2, arc, 5, 0, 4, n}, digest...)
}

func pkcs1Sign(g *group, c *testCase) *vector {
	hash, _ := hashName(g.SHA)
	v := &vector{
		key: key{typ: rsaType(g), secret: string(g.PrivateKeyPKCS8)}, request: request{verb: "sign", Hash: hash, Padding: "pkcs1v15"},
		item: map[string]string{"input": b64(c.Msg)}, want: c.Sig,
	}
	v.deviateByRSAKey(g, g.PrivateKey)
	v.deviate(hash == "sha1", makesNoSHA1)
	return v
}

// rsaEncryption is the DER of the algorithm of an unrestricted RSA key, 1.2.840.113549.1.1.1.
const rsaEncryption = "\x06\x09\x2a\x86\x48\x86\xf7\x0d\x01\x01\x01"

func pssVerify(g *group, c *testCase) *vector {
	v := verification(rsaType(g), g, c)
	v.request.Padding, v.request.Salt = "pss", strconv.Itoa(g.SLen)
	if g.SLen == 0 {
		v.request.Salt = "empty" // 0 means auto, as in Vault
	}
	_, offered := hashName(g.SHA)
	v.deviateByRSAKey(g, g.PublicKey)
	v.deviate(!bytes.Contains(g.PublicKeyDER, []byte(rsaEncryption)), pssKey)
	v.deviate(!offered, unknownHash)
	v.deviate(g.MGFSHA != g.SHA, mgfHash)
	return v
}

func oaepDecrypt(g *group, c *testCase) *vector {
	v := &vector{
		key: key{typ: rsaType(g), secret: string(g.PrivateKeyPKCS8)}, request: request{verb: "decrypt"},
		item: map[string]string{"ciphertext": prefix + b64(c.CT)}, want: c.Msg,
	}
	v.deviateByRSAKey(g, g.PrivateKey)
	v.deviate(g.SHA != "SHA-256" || g.MGFSHA != "SHA-256", oaepHash)
	v.deviate(len(c.Label) > 0, oaepLabel)
	return v
}

// aeadDecrypt returns the builder for a key type whose nonces have the given length.
func aeadDecrypt(typ string, nonceBits int) func(*group, *testCase) *vector {
	return func(g *group, c *testCase) *vector {
		v := &vector{
			key: key{typ: typ, secret: string(c.Key)}, request: request{verb: "decrypt"},
			item: map[string]string{"ciphertext": prefix + b64(slices.Concat(c.IV, c.CT, c.Tag)), "associated_data": b64(c.AAD)}, want: c.Msg,
		}
		v.deviate(g.KeySize == 192, aes192)
		v.deviate(g.IVSize != nonceBits, nonceSize)
		return v
	}
}

func gcmDecrypt(g *group, c *testCase) *vector {
	return aeadDecrypt(fmt.Sprintf("aes%d-gcm96", g.KeySize), 96)(g, c)
}

// gmacVerify uses that GMAC is GCM with the message as associated data (SP 800-38D, section 3).
func gmacVerify(g *group, c *testCase) *vector {
	return gcmDecrypt(g, &testCase{Key: c.Key, IV: c.IV, AAD: c.Msg, Tag: c.Tag})
}

const shortestHMACKey = 32

// hmacVector returns a request without the tag, and the length of the hash in bits.
func hmacVector(verb string, secret []byte, g *group, c *testCase) (v *vector, bits int) {
	name := strings.TrimPrefix(g.algorithm, "HMACSHA") // such as 1, 256, 3-256 or 512/256
	bits, _ = strconv.Atoi(name[strings.LastIndexAny(name, "-/")+1:])
	if bits == 1 {
		bits = 160
	}
	if !strings.HasPrefix(name, "3-") {
		name = "-" + name
	}
	hash, offered := hashName("SHA" + name)
	v = &vector{key: key{typ: "hmac", secret: string(secret)}, request: request{verb: verb, Hash: hash}, item: map[string]string{"input": b64(c.Msg)}}
	v.deviate(len(secret) < shortestHMACKey, shortHMACKey)
	v.deviate(!offered, unknownHash)
	return v, bits
}

func hmacVerifyWith(secret []byte, g *group, c *testCase) *vector {
	v, bits := hmacVector("verify", secret, g, c)
	v.item["hmac"] = prefix + b64(c.Tag)
	v.deviate(g.TagSize != bits, truncatedTag)
	return v
}

func hmacVerify(g *group, c *testCase) *vector { return hmacVerifyWith(c.Key, g, c) }

// padded returns an equivalent key that is long enough to import: HMAC itself fills its key up with
// zeros (RFC 2104, section 2).
func padded(secret []byte) []byte {
	return slices.Concat(secret, make([]byte, max(0, shortestHMACKey-len(secret))))
}

func hmacVerifyPadded(g *group, c *testCase) *vector {
	if len(c.Key) >= shortestHMACKey {
		return nil
	}
	return hmacVerifyWith(padded(c.Key), g, c)
}

// hmacCompute covers the truncated tags too, which are compared with the start of the result.
func hmacCompute(g *group, c *testCase) *vector {
	v, _ := hmacVector("hmac", padded(c.Key), g, c)
	v.want = c.Tag
	v.deviate(v.request.Hash == "sha1", makesNoSHA1)
	return v
}
