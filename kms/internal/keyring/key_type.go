package keyring

import (
	"crypto/cipher"
	"crypto/ed25519"
	"crypto/elliptic"
	"encoding/asn1"

	"github.com/tink-crypto/tink-go/v2/aead/aesgcm"
	tinkchacha "github.com/tink-crypto/tink-go/v2/aead/chacha20poly1305"
	tinkxchacha "github.com/tink-crypto/tink-go/v2/aead/xchacha20poly1305"
	"github.com/tink-crypto/tink-go/v2/key"
	"github.com/tink-crypto/tink-go/v2/secretdata"
	tinkecdsa "github.com/tink-crypto/tink-go/v2/signature/ecdsa"
	tinkmldsa "github.com/tink-crypto/tink-go/v2/signature/mldsa"
	"golang.org/x/crypto/chacha20poly1305"

	"github.com/signet-kms/signet/client/jose"
	"github.com/signet-kms/signet/client/mldsakey"
	"github.com/signet-kms/signet/kms/state/keystate"
)

// algorithm declares the cryptography of a key type, whose capabilities are declared in package keystate.
// CONTRIBUTING.md has the steps for adding a type.
type algorithm struct {
	// parameters describes the Tink key that a keyset stores. It is nil for the type hmac, whose size varies.
	parameters func() (key.Parameters, error)
	cost       cost
	backup     backupNumbers

	// These fields apply to AEAD types. Stored and derived keys both encrypt with newCipher.
	keyBytes   int
	newTinkKey func(raw secretdata.Bytes, p key.Parameters) (key.Key, error)
	newCipher  func(key []byte) (cipher.AEAD, error)

	// These fields apply to signing types, and each type sets the one that belongs to its family.
	curve   elliptic.Curve
	rsaBits int
	mldsa   mldsakey.Parameters
	// oid identifies the algorithm if Vault's backups store its keys as bare bytes.
	oid asn1.ObjectIdentifier
	// signatureBytes is the length of a signature, which for ECDSA is R || S.
	signatureBytes int

	jws    []jose.Alg  // the algorithms of the JWTs that the type can sign; the first has the type's usual hash
	jweAlg jose.KeyAlg // the algorithm of the JWEs that the type can decrypt, if any
	jweEnc jose.Enc    // with jose.Dir, the content encryption that is the type's own cipher
}

// algorithms has an entry for each of keystate.KeyTypes.
var algorithms = map[keystate.KeyType]*algorithm{
	keystate.AES256GCM: {
		parameters: aesGCMParameters(32),
		cost:       cheap,
		backup:     backupNumbers{vault: 0, openBao: 0},
		keyBytes:   32,
		newTinkKey: withoutID(aesgcm.NewKey),
		newCipher:  newAESGCM,
		jweAlg:     jose.Dir,
		jweEnc:     jose.A256GCM,
	},
	keystate.AES128GCM: {
		parameters: aesGCMParameters(16),
		cost:       cheap,
		backup:     backupNumbers{vault: 8, openBao: 8},
		keyBytes:   16,
		newTinkKey: withoutID(aesgcm.NewKey),
		newCipher:  newAESGCM,
		jweAlg:     jose.Dir,
		jweEnc:     jose.A128GCM,
	},
	keystate.ChaCha20: {
		parameters: func() (key.Parameters, error) { return tinkchacha.NewParameters(tinkchacha.VariantNoPrefix) },
		cost:       cheap,
		backup:     backupNumbers{vault: 5, openBao: 5},
		keyBytes:   chacha20poly1305.KeySize,
		newTinkKey: withoutID(tinkchacha.NewKey),
		newCipher:  chacha20poly1305.New,
	},
	keystate.XChaCha20: {
		parameters: func() (key.Parameters, error) { return tinkxchacha.NewParameters(tinkxchacha.VariantNoPrefix) },
		cost:       cheap,
		backup:     backupNumbers{vault: noNumber, openBao: 11},
		keyBytes:   chacha20poly1305.KeySize,
		newTinkKey: withoutID(tinkxchacha.NewKey),
		newCipher:  chacha20poly1305.NewX,
	},
	keystate.ECDSAP256: {
		parameters:     ecdsaParameters(tinkecdsa.NistP256, tinkecdsa.SHA256),
		cost:           cheap,
		backup:         backupNumbers{vault: 1, openBao: 1},
		curve:          elliptic.P256(),
		signatureBytes: 64,
		jws:            []jose.Alg{jose.ES256},
	},
	keystate.ECDSAP384: {
		parameters:     ecdsaParameters(tinkecdsa.NistP384, tinkecdsa.SHA384),
		cost:           expensive,
		backup:         backupNumbers{vault: 6, openBao: 6},
		curve:          elliptic.P384(),
		signatureBytes: 96,
		jws:            []jose.Alg{jose.ES384},
	},
	keystate.ECDSAP521: {
		parameters:     ecdsaParameters(tinkecdsa.NistP521, tinkecdsa.SHA512),
		cost:           expensive,
		backup:         backupNumbers{vault: 7, openBao: 7},
		curve:          elliptic.P521(),
		signatureBytes: 132,
		jws:            []jose.Alg{jose.ES512},
	},
	keystate.Ed25519: {
		parameters:     ed25519Parameters,
		cost:           cheap,
		backup:         backupNumbers{vault: 2, openBao: 2},
		oid:            asn1.ObjectIdentifier{1, 3, 101, 112},
		signatureBytes: ed25519.SignatureSize,
		jws:            []jose.Alg{jose.EdDSA, jose.Ed25519},
	},
	keystate.RSA2048: rsaAlgorithm(2048, expensiveIfPrivate, backupNumbers{vault: 3, openBao: 3}),
	keystate.RSA3072: rsaAlgorithm(3072, expensive, backupNumbers{vault: 9, openBao: 9}),
	keystate.RSA4096: rsaAlgorithm(4096, expensive, backupNumbers{vault: 4, openBao: 4}),
	keystate.HMAC: {
		cost:   cheap,
		backup: backupNumbers{vault: 11, openBao: 10},
		jws:    []jose.Alg{jose.HS256, jose.HS384, jose.HS512},
	},
	keystate.MLDSA44: {
		parameters:     mldsaParameters(tinkmldsa.MLDSA44),
		cost:           expensive,
		backup:         backupNumbers{vault: noNumber, openBao: 12},
		mldsa:          mldsakey.MLDSA44,
		oid:            asn1.ObjectIdentifier{2, 16, 840, 1, 101, 3, 4, 3, 17},
		signatureBytes: mldsakey.MLDSA44.SignatureSize(),
		jws:            []jose.Alg{jose.MLDSA44},
	},
	keystate.MLDSA65: {
		parameters:     mldsaParameters(tinkmldsa.MLDSA65),
		cost:           expensive,
		backup:         backupNumbers{vault: noNumber, openBao: 13},
		mldsa:          mldsakey.MLDSA65,
		oid:            asn1.ObjectIdentifier{2, 16, 840, 1, 101, 3, 4, 3, 18},
		signatureBytes: mldsakey.MLDSA65.SignatureSize(),
		jws:            []jose.Alg{jose.MLDSA65},
	},
	keystate.MLDSA87: {
		parameters:     mldsaParameters(tinkmldsa.MLDSA87),
		cost:           expensive,
		backup:         backupNumbers{vault: noNumber, openBao: 14},
		mldsa:          mldsakey.MLDSA87,
		oid:            asn1.ObjectIdentifier{2, 16, 840, 1, 101, 3, 4, 3, 19},
		signatureBytes: mldsakey.MLDSA87.SignatureSize(),
		jws:            []jose.Alg{jose.MLDSA87},
	},
}

func rsaAlgorithm(bits int, c cost, backup backupNumbers) *algorithm {
	return &algorithm{
		parameters:     rsaParameters(bits),
		cost:           c,
		backup:         backup,
		rsaBits:        bits,
		signatureBytes: bits / 8,
		jws:            []jose.Alg{jose.RS256, jose.RS384, jose.RS512, jose.PS256, jose.PS384, jose.PS512},
		jweAlg:         jose.RSAOAEP256,
	}
}

// noAlgorithm stands for an unknown type. It matches no key, and supports no operation.
var noAlgorithm = algorithm{backup: backupNumbers{vault: noNumber, openBao: noNumber}}

// algorithmOf returns the declaration of t, which the caller must not modify.
func algorithmOf(t keystate.KeyType) *algorithm {
	if a, ok := algorithms[t]; ok {
		return a
	}
	return &noAlgorithm
}

// curve returns the curve of an ECDSA key type, or nil if t is not ECDSA.
func curve(t keystate.KeyType) elliptic.Curve { return algorithmOf(t).curve }

// rsaBits returns the modulus size of an RSA key type in bits, or 0 if t is not RSA.
func rsaBits(t keystate.KeyType) int { return algorithmOf(t).rsaBits }

// mldsaSet returns the parameter set of key type t, or "" if t is not ML-DSA.
func mldsaSet(t keystate.KeyType) mldsakey.Parameters { return algorithmOf(t).mldsa }

// symmetricBytes returns the key length of an AEAD key type in bytes, or 0 if t is not an AEAD.
func symmetricBytes(t keystate.KeyType) int { return algorithmOf(t).keyBytes }
