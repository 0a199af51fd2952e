package client

import (
	"crypto"
	"crypto/x509"
	"encoding/pem"
	"fmt"
	"strconv"
	"time"

	"github.com/signet-kms/signet/client/jose"
	"github.com/signet-kms/signet/client/mldsakey"
	"github.com/signet-kms/signet/client/wire"
)

// jwtKeys is what a [KeySet] derives from one read of its key. It never changes.
type jwtKeys struct {
	signer *Signer                     // nil if no version can sign
	public map[string]crypto.PublicKey // kid → public key
	jwks   []byte
}

// jwtKeys decides which versions of a key are published, and which one signs. Verifiers are assumed to know the
// versions that were created up to the time knownUntil.
func (t Transit) jwtKeys(key wire.KeyData, alg jose.Alg, knownUntil time.Time) (jwtKeys, error) {
	if err := checkSignsJWTs(key); err != nil {
		return jwtKeys{}, err
	}

	keys := jwtKeys{public: map[string]crypto.PublicKey{}}
	var jwks [][]byte
	for number := key.LatestVersion; ; number-- {
		version, found := key.Keys[strconv.Itoa(number)]
		if !found {
			break
		}

		kid := jwtKeyID(version)
		importedTwice := keys.public[kid] != nil
		if !wire.IsPublished(version.State, number, key.MinDecryptionVersion) || importedTwice {
			continue
		}

		public, err := parsePublicKey(key.FullType(), version.PublicKey)
		if err != nil {
			return jwtKeys{}, fmt.Errorf("%s version %d: %w: %w", key.Name, number, ErrBadAnswer, err)
		}
		if err := checkAlgorithm(key.Name, public, alg); err != nil {
			return jwtKeys{}, err
		}
		jwk, err := encodeJWK(public, alg, version)
		if err != nil {
			return jwtKeys{}, fmt.Errorf("%s version %d: %w", key.Name, number, err)
		}

		keys.public[kid] = public
		jwks = append(jwks, jwk)
	}
	keys.jwks = jose.AppendJWKS(nil, jwks...)

	signing := jwtSigningVersion(key, knownUntil)
	for _, signer := range t.Signers(key) {
		if signer.version == signing {
			keys.signer = signer
		}
	}
	return keys, nil
}

// checkSignsJWTs rejects the kinds of key that a [KeySet] can't use.
func checkSignsJWTs(key wire.KeyData) error {
	switch {
	case key.Issuer != "":
		return fmt.Errorf("%s: %w: it belongs to an issuer; use JWT().Sign instead", key.Name, ErrNotASigningKey)
	case !key.SupportsSigning:
		return fmt.Errorf("%s: %w: a key of the type %s has no public key", key.Name, ErrNotASigningKey, key.Type)
	case key.Derived:
		return fmt.Errorf("%s: %w: a derived key has no single public key", key.Name, ErrNotASigningKey)
	}
	return nil
}

// jwtSigningVersion returns the key's default version, or its predecessor while verifiers may not know the default.
// It returns 0 if the default version can't sign, because suspending that version is meant to stop all signatures.
func jwtSigningVersion(key wire.KeyData, knownUntil time.Time) int {
	canSign := func(number int) bool {
		version := key.Keys[strconv.Itoa(number)]
		allowed := number >= max(key.MinEncryptionVersion, key.MinDecryptionVersion)
		return allowed && version.State == wire.StateActive && !version.PublicOnly
	}
	tooNew := func(number int) bool {
		return key.Keys[strconv.Itoa(number)].CreationTime.After(knownUntil)
	}

	number := signingVersion(&key)
	if !canSign(number) {
		return 0
	}
	for tooNew(number) && canSign(number-1) {
		number--
	}
	return number
}

// encodeJWK encodes a version as the server does in the key's JWKS.
func encodeJWK(public crypto.PublicKey, alg jose.Alg, version wire.KeyVersion) ([]byte, error) {
	var chain [][]byte
	for block, rest := pem.Decode([]byte(version.CertificateChain)); block != nil; block, rest = pem.Decode(rest) {
		chain = append(chain, block.Bytes)
	}

	if key, ok := public.(*mldsakey.PublicKey); ok {
		return jose.SigningJWK(key.SPKI(), alg, jwtKeyID(version), chain)
	}

	spki, err := x509.MarshalPKIXPublicKey(public)
	if err != nil {
		return nil, err
	}
	return jose.SigningJWK(spki, alg, jwtKeyID(version), chain)
}
