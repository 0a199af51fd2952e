package jose

import (
	"encoding/base64"
	"encoding/json"
	"errors"
	"strings"
	"testing"
)

func TestForeignJWKsAsTheyAreExported(t *testing.T) {
	t.Parallel()
	type change = map[string]any
	ops := strings.Fields
	signed := func(text string) string { // as Java's BigInteger and standard base64 write it
		number, _ := b64.DecodeString(text)
		return base64.StdEncoding.EncodeToString(append([]byte{0}, number...))
	}
	azure := ops("encrypt decrypt sign verify wrapKey unwrapKey")
	for name, c := range map[string]struct {
		kty     string
		change  change
		allowed string // the algorithms that the key must allow, of all that are tried
	}{
		"WebCrypto's Ed25519":       {"OKP", change{"alg": "Ed25519", "key_ops": ops("verify"), "ext": true}, "EdDSA Ed25519"},
		"EdDSA":                     {"OKP", change{"alg": "EdDSA", "x": edX + "="}, "EdDSA Ed25519"},
		"WebCrypto's ECDH":          {"EC", change{"key_ops": []string{}, "ext": true}, "ES256 ECDH-ES"},
		"a private key without d":   {"EC", change{"key_ops": ops("sign")}, "ES256"},
		"the same for decryption":   {"RSA", change{"key_ops": ops("decrypt unwrapKey")}, "RSA-OAEP-256"},
		"repeated operations":       {"EC", change{"key_ops": ops("sign verify verify")}, "ES256"},
		"SPIFFE":                    {"EC", change{"use": "jwt-svid"}, "ES256"},
		"SPIFFE's CA":               {"EC", change{"use": "x509-svid", "key_ops": ops("verify")}, ""},
		"Azure Key Vault":           {"RSA", change{"kty": "RSA-HSM", "key_ops": azure}, "RS256 PS256 RSA-OAEP-256"},
		"use narrows key_ops":       {"RSA", change{"use": "sig", "key_ops": azure}, "RS256 PS256"},
		"alg narrows key_ops":       {"RSA", change{"alg": "RSA-OAEP-256", "key_ops": azure}, "RSA-OAEP-256"},
		"Java's RSA":                {"RSA", change{"alg": "RS256", "n": signed(rsaN), "e": "AAEAAQ=="}, "RS256"},
		"Java's EC":                 {"EC", change{"use": "sig", "x": signed(ecX), "y": signed(ecY)}, "ES256"},
		"wrapped lines":             {"RSA", change{"alg": "PS256", "n": rsaN[:76] + "\r\n" + rsaN[76:] + "==\r\n"}, "PS256"},
		"empty members":             {"EC", change{"d": json.RawMessage("null"), "oth": []string{}, "alg": ""}, "ES256 ECDH-ES"},
		"a long chain with the key": {"EC", change{"use": "enc", "x5c": []string{strings.Repeat("A", MaxJWK)}}, "ECDH-ES"},
	} {
		k, err := ParseForeignJWK([]byte(jwkOf(t, c.kty, c.change)))
		if err != nil {
			t.Errorf("%s: %v", name, err)
			continue
		}
		var allowed []string
		for _, alg := range ops("EdDSA Ed25519 ES256 RS256 PS256 ECDH-ES RSA-OAEP-256") {
			if k.CheckVerify(Alg(alg)) == nil || k.CheckEncrypt(KeyAlg(alg)) == nil {
				allowed = append(allowed, alg)
			}
		}
		plain, _ := ParseJWK([]byte(jwkOf(t, c.kty, nil)))
		got, _ := k.Thumbprint()
		if want, _ := plain.Thumbprint(); got != want || strings.Join(allowed, " ") != c.allowed {
			t.Errorf("%s: the key %s allows %q, want %s and %q", name, got, allowed, want, c.allowed)
		}
	}
	for text, want := range map[string]error{
		"null": ErrJWK, `{"kty":"EC","kty":"RSA"}`: ErrJWK, `{"x5c":["AAAA"]}`: ErrJWK, `{"x5c":[7]}`: ErrJWK,
		jwkOf(t, "EC", change{"x5c": []string{strings.Repeat("A", MaxJWKS)}}): ErrJWK,
		jwkOf(t, "EC", change{"use": "sig", "key_ops": ops("deriveKey")}):     ErrJWK,
		jwkOf(t, "EC", change{"key_ops": []any{"verify", 7}}):                 ErrJWK,
		jwkOf(t, "EC", change{"alg": "EdDSA"}):                                ErrJWK,
		jwkOf(t, "OKP", change{"alg": "EdDSA", "use": "enc"}):                 ErrJWK,
		jwkOf(t, "OKP", change{"x": "AA"}):                                    ErrJWK,
		jwkOf(t, "EC", change{"d": ecX, "kid": 7}):                            ErrPrivateMember,
		jwkOf(t, "RSA", change{"p": ecX}):                                     ErrPrivateMember,
		jwkOf(t, "EC", change{"kty": []string{"EC"}}):                         ErrJWK,
		jwkOf(t, "OKP", change{"crv": "Ed448"}):                               ErrUnsupportedKey,
	} {
		if _, err := ParseForeignJWK([]byte(text)); !errors.Is(err, want) {
			t.Errorf("%.200s: got %v, want %v", text, err, want)
		}
	}
}
