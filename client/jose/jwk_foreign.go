package jose

import (
	"bytes"
	"crypto/x509"
	"encoding/base64"
	"maps"
	"slices"
	"strings"

	"github.com/go-json-experiment/json"
)

// ParseForeignJWK is like [ParseJWK], but also accepts the forms in which other libraries and providers export keys:
//
//   - Members that are null or empty count as absent.
//   - Numbers may be padded or in standard base64, and may have extra or missing leading zeros.
//   - The key may be given only as the first certificate of x5c. The certificate itself is not verified.
//   - The use jwt-svid means sig, and the key types RSA-HSM and EC-HSM mean RSA and EC.
//   - key_ops may name the private key's operations, and may allow more than use and alg do.
//   - An Ed25519 key verifies under both names of its algorithm.
//
// The key must pass all other checks of ParseJWK.
func ParseForeignJWK(raw []byte) (*JWK, error) {
	if len(raw) > MaxJWKS { // x5c may exceed MaxJWK, which applies to the rest
		return nil, badJWK("it is longer than 256 KiB")
	}
	var m foreignMembers
	if json.Unmarshal(raw, &m) != nil || m == nil {
		return nil, badJWK("it must be one JSON object in UTF-8, without duplicate fields")
	}
	maps.DeleteFunc(m, func(_ string, value any) bool {
		list, isList := value.([]any)
		return value == nil || value == "" || isList && len(list) == 0
	})
	if m["d"] != nil || m["k"] != nil || m["priv"] != nil { // report this, whatever else is wrong
		return nil, ErrPrivateMember
	}
	if err := m.takeCertificate(); err != nil {
		return nil, err
	}
	m.normalizeNumbers()
	m.normalizePurpose()
	raw, _ = json.Marshal(m, json.Deterministic(true)) // cannot fail for values that were decoded from JSON
	return ParseJWK(raw)
}

// foreignMembers is a decoded JWK. Its methods leave whatever they don't recognize for ParseJWK to reject.
type foreignMembers map[string]any

func (m foreignMembers) text(name string) string {
	text, _ := m[name].(string)
	return text
}

// decodeAnyBase64 decodes both alphabets of RFC 4648, with or without padding and line breaks.
func decodeAnyBase64(text string) ([]byte, error) {
	text = strings.ReplaceAll(strings.ReplaceAll(strings.TrimRight(text, "=\r\n"), "+", "-"), "/", "_")
	return base64.RawURLEncoding.DecodeString(text)
}

// takeCertificate removes x5c. If the JWK has no key of its own, it gets that of the first certificate.
func (m foreignMembers) takeCertificate() error {
	chain, _ := m["x5c"].([]any)
	if delete(m, "x5c"); chain == nil || m["n"] != nil || m["x"] != nil || m["pub"] != nil {
		return nil
	}
	text, _ := chain[0].(string)
	der, _ := decodeAnyBase64(text) // a partial certificate doesn't parse
	cert, err := x509.ParseCertificate(der)
	if err != nil {
		return badJWK("its certificate cannot be read")
	}
	k, err := encodeKey(cert.RawSubjectPublicKeyInfo)
	if err != nil {
		return err
	}
	for name, value := range map[string]string{"kty": k.KTY, "crv": k.Crv, "n": k.n, "e": k.e, "x": k.x, "y": k.y} {
		if value != "" {
			m[name] = value
		}
	}
	return nil
}

func (m foreignMembers) normalizeNumbers() {
	size := map[string]int{CrvP256: 32, CrvP384: 48, CrvP521: 66, CrvEd25519: 32}[m.text("crv")]
	for name, size := range map[string]int{"n": 0, "e": 0, "x": size, "y": size} {
		if number, err := decodeAnyBase64(m.text(name)); err == nil && len(number) != 0 {
			number = bytes.TrimLeft(number, "\x00")
			m[name] = b64.EncodeToString(append(make([]byte, max(0, size-len(number))), number...))
		}
	}
}

func (m foreignMembers) normalizePurpose() {
	if kty := m.text("kty"); kty == "RSA-HSM" || kty == "EC-HSM" { // Azure Key Vault
		m["kty"] = strings.TrimSuffix(kty, "-HSM")
	}
	if m["use"] == "jwt-svid" { // a SPIFFE bundle, whose x509-svid keys must not verify tokens
		m["use"] = "sig"
	}
	alg := m.text("alg")
	signs, encrypts := m["use"] == "sig" || Alg(alg).Known(), m["use"] == "enc" || KeyAlg(alg).kty() != ""
	if m["crv"] == CrvEd25519 && Alg(alg).Crv() == CrvEd25519 && !encrypts {
		delete(m, "alg") // the curve has only this algorithm
	}
	ops, _ := m["key_ops"].([]any)
	var kept []string
	for _, item := range ops {
		op, ok := item.(string)
		if !ok {
			return
		}
		if public, ok := map[string]string{"sign": "verify", "decrypt": "encrypt", "unwrapKey": "wrapKey"}[op]; ok {
			op = public
		}
		if op == "verify" && !encrypts || op != "verify" && !signs {
			kept = append(kept, op)
		}
	}
	if slices.Sort(kept); kept != nil {
		m["key_ops"] = slices.Compact(kept)
	}
}
