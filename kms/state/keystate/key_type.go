package keystate

import (
	"cmp"
	"strings"

	"github.com/signet-kms/signet/kms/state/feature"
)

// KeyType is the type of a transit key, named as in Vault. An ML-DSA type is Vault's type and
// parameter set in one name. A type that this build doesn't know has no capabilities.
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

// family is a group of key types that have the same capabilities and request options.
type family struct {
	name        string
	signs       bool // with a private key that has a public key
	encrypts    bool
	derives     bool
	quantumSafe bool
}

var (
	aeadFamily    = &family{name: "aead", encrypts: true, derives: true, quantumSafe: true}
	ecdsaFamily   = &family{name: "ecdsa", signs: true}
	ed25519Family = &family{name: "ed25519", signs: true, derives: true}
	rsaFamily     = &family{name: "rsa", signs: true, encrypts: true}
	hmacFamily    = &family{name: "hmac", quantumSafe: true}
	mldsaFamily   = &family{name: "ml-dsa", signs: true, quantumSafe: true}
)

// typeDeclaration is what the state and the API know about a key type. Its cryptography is declared in package
// keyring. CONTRIBUTING.md has the steps for adding a type.
type typeDeclaration struct {
	name   KeyType
	family *family

	level       uint64 // the feature level that introduced the type
	deviceLevel uint64 // the level from which such a key can be in a device, or 0 if it can't

	nonceBytes   int    // for an AEAD, the length of its nonces, which determines its encryption limit
	curveName    string // for ECDSA, Vault's name for the curve
	parameterSet string // for ML-DSA, Vault's parameter_set
}

// keyTypes declares every type, in the order in which error messages list them. Commands are applied according to these
// declarations, so a released one must not change.
var keyTypes = [...]typeDeclaration{
	{name: AES256GCM, family: aeadFamily, level: 0, nonceBytes: 12},
	{name: AES128GCM, family: aeadFamily, level: 0, nonceBytes: 12},
	{name: ChaCha20, family: aeadFamily, level: 0, nonceBytes: 12},
	{name: XChaCha20, family: aeadFamily, level: 0, nonceBytes: 24},
	{name: ECDSAP256, family: ecdsaFamily, level: 0, deviceLevel: feature.DeviceKeys, curveName: "P-256"},
	{name: ECDSAP384, family: ecdsaFamily, level: 0, deviceLevel: feature.DeviceKeys, curveName: "P-384"},
	{name: ECDSAP521, family: ecdsaFamily, level: 0, deviceLevel: feature.DeviceKeys, curveName: "P-521"},
	{name: Ed25519, family: ed25519Family, level: 0, deviceLevel: feature.Ed25519DeviceKeys},
	{name: RSA2048, family: rsaFamily, level: 0, deviceLevel: feature.DeviceKeys},
	{name: RSA3072, family: rsaFamily, level: 0, deviceLevel: feature.DeviceKeys},
	{name: RSA4096, family: rsaFamily, level: 0, deviceLevel: feature.DeviceKeys},
	{name: HMAC, family: hmacFamily, level: 0},
	{name: MLDSA44, family: mldsaFamily, level: feature.MLDSAKeys, parameterSet: "44"},
	{name: MLDSA65, family: mldsaFamily, level: feature.MLDSAKeys, parameterSet: "65"},
	{name: MLDSA87, family: mldsaFamily, level: feature.MLDSAKeys, parameterSet: "87"},
}

// unknownType has no capabilities, and needs a level that no cluster with this build can have.
var unknownType = typeDeclaration{family: &family{}, level: feature.Newest + 1}

func (t KeyType) declaration() *typeDeclaration {
	for i := range keyTypes {
		if keyTypes[i].name == t {
			return &keyTypes[i]
		}
	}
	return &unknownType
}

// KeyTypes lists every type.
func KeyTypes() []KeyType {
	names := make([]KeyType, len(keyTypes))
	for i := range keyTypes {
		names[i] = keyTypes[i].name
	}
	return names
}

// Known reports whether this build supports t.
func (t KeyType) Known() bool { return t.declaration() != &unknownType }

// MinLevel returns the lowest cluster feature level at which a command may contain t. An empty type needs no level,
// because the versions in a KeyBackup leave the type to their key.
func (t KeyType) MinLevel() uint64 {
	if t == "" {
		return 0
	}
	return t.declaration().level
}

// Family names the group of types that have the same capabilities and request options as t, such as "aead" or "rsa".
func (t KeyType) Family() string { return t.declaration().family.name }

// RSA reports whether t is an RSA type. These have padding and salt options.
func (t KeyType) RSA() bool { return t.declaration().family == rsaFamily }

// ECDSA reports whether t is an ECDSA type. These have marshaling options.
func (t KeyType) ECDSA() bool { return t.declaration().family == ecdsaFamily }

// MLDSA reports whether t is an ML-DSA type (FIPS 204).
func (t KeyType) MLDSA() bool { return t.declaration().family == mldsaFamily }

// AEAD reports whether t is a symmetric cipher.
func (t KeyType) AEAD() bool { return t.declaration().family == aeadFamily }

// Asymmetric reports whether keys of type t have a public key.
func (t KeyType) Asymmetric() bool { return t.Signs() }

// Signs reports whether keys of type t can sign and verify.
func (t KeyType) Signs() bool { return t.declaration().family.signs }

// Encrypts reports whether keys of type t can encrypt and decrypt.
func (t KeyType) Encrypts() bool { return t.declaration().family.encrypts }

// Derives reports whether keys of type t can be derived keys.
func (t KeyType) Derives() bool { return t.declaration().family.derives }

// QuantumSafe reports whether keys of type t are expected to withstand a quantum computer.
func (t KeyType) QuantumSafe() bool { return t.declaration().family.quantumSafe }

// FitsDevice reports whether a key of this type can be in a device.
func (t KeyType) FitsDevice() bool { return t.declaration().deviceLevel != 0 }

// NonceSize returns the length of an AEAD type's nonces in bytes, and 0 for any other type.
func (t KeyType) NonceSize() int { return t.declaration().nonceBytes }

// ShortNonce reports whether t's random nonces are short enough to repeat, which limits a version to MaxEncryptions.
// Nonces of 192 bits have no such limit.
func (t KeyType) ShortNonce() bool { return t.AEAD() && t.NonceSize() < 192/8 }

// VersionName returns the name that Vault shows for a version of an asymmetric key, which for ECDSA is the curve.
func (t KeyType) VersionName() string { return cmp.Or(t.declaration().curveName, string(t)) }

// ParameterSet returns "44", "65" or "87" for an ML-DSA type, and "" for any other.
func (t KeyType) ParameterSet() string { return t.declaration().parameterSet }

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
