package keystate

import "strings"

// KeyType is the type of a transit key, named as in Vault. An ML-DSA type is Vault's type and
// parameter set in one name.
type KeyType string

// The key types.
const (
	ECDSAP256 KeyType = "ecdsa-p256"
	ECDSAP384 KeyType = "ecdsa-p384"
	ECDSAP521 KeyType = "ecdsa-p521"
	Ed25519   KeyType = "ed25519"
	RSA2048   KeyType = "rsa-2048"
	RSA3072   KeyType = "rsa-3072"
	RSA4096   KeyType = "rsa-4096"
	AES128GCM KeyType = "aes128-gcm96"
	AES256GCM KeyType = "aes256-gcm96"
	ChaCha20  KeyType = "chacha20-poly1305"
	XChaCha20 KeyType = "xchacha20-poly1305"
	HMAC      KeyType = "hmac"
	MLDSA44   KeyType = "ml-dsa-44"
	MLDSA65   KeyType = "ml-dsa-65"
	MLDSA87   KeyType = "ml-dsa-87"
)

// KeyTypes lists every type in the order they are documented.
func KeyTypes() []KeyType {
	return []KeyType{
		AES256GCM, AES128GCM, ChaCha20, XChaCha20, ECDSAP256, ECDSAP384, ECDSAP521, Ed25519, RSA2048, RSA3072, RSA4096, HMAC,
		MLDSA44, MLDSA65, MLDSA87,
	}
}

// Known reports whether this build supports t.
func (t KeyType) Known() bool { return t.Signs() || t.Encrypts() || t == HMAC }

// RSA reports whether t is an RSA type. These have padding and salt options.
func (t KeyType) RSA() bool { return t == RSA2048 || t == RSA3072 || t == RSA4096 }

// ECDSA reports whether t is an ECDSA type. These have marshaling options.
func (t KeyType) ECDSA() bool { return t == ECDSAP256 || t == ECDSAP384 || t == ECDSAP521 }

// MLDSA reports whether t is an ML-DSA type (FIPS 204).
func (t KeyType) MLDSA() bool { return t == MLDSA44 || t == MLDSA65 || t == MLDSA87 }

// ParameterSet returns "44", "65" or "87" for an ML-DSA type, and "" for any other.
func (t KeyType) ParameterSet() string {
	if !t.MLDSA() {
		return ""
	}
	return string(t[len(t)-2:])
}

// ParseMLDSA reports whether name is a spelling of ML-DSA, in any case and with any hyphens or
// underscores: Vault's ml-dsa, OpenBao's mldsa-65, the standard's ML-DSA-65. The type is "" if the
// name has no parameter set.
func ParseMLDSA(name string) (t KeyType, ok bool) {
	if len(name) > len(MLDSA44) {
		return "", false
	}
	bare := strings.ReplaceAll(strings.ReplaceAll(strings.ToLower(name), "-", ""), "_", "")
	set, ok := strings.CutPrefix(bare, "mldsa")
	if !ok || set == "" {
		return "", ok
	}
	if t = KeyType("ml-dsa-" + set); !t.MLDSA() {
		return "", false
	}
	return t, true
}

// Asymmetric reports whether keys of type t have a public key.
func (t KeyType) Asymmetric() bool { return t.ECDSA() || t.RSA() || t == Ed25519 || t.MLDSA() }

// Signs reports whether keys of type t can sign and verify.
func (t KeyType) Signs() bool { return t.Asymmetric() }

// AEAD reports whether t is a symmetric cipher.
func (t KeyType) AEAD() bool { return t.ShortNonce() || t == XChaCha20 }

// Encrypts reports whether keys of type t can encrypt and decrypt.
func (t KeyType) Encrypts() bool { return t.AEAD() || t.RSA() }

// Derives reports whether keys of type t can be derived keys.
func (t KeyType) Derives() bool { return t.AEAD() || t == Ed25519 }

// ShortNonce reports whether t uses random 96-bit nonces, which limits a version to MaxEncryptions.
// XChaCha20-Poly1305 has 192-bit nonces and no such limit.
func (t KeyType) ShortNonce() bool { return t == AES128GCM || t == AES256GCM || t == ChaCha20 }
