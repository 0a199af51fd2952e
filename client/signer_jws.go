package client

import (
	"context"
	"crypto"
	"crypto/ecdsa"
	"crypto/ed25519"
	"crypto/rsa"
	_ "crypto/sha256" // crypto.Hash.New needs these packages
	_ "crypto/sha512"
	"fmt"
	"slices"

	"github.com/signet-kms/signet/client/jose"
	"github.com/signet-kms/signet/client/mldsakey"
	"github.com/signet-kms/signet/client/wire"
)

// SignJWS returns the signature of a JWS or JWT, before its base64url encoding. signingInput is the encoded header, a
// period, and the encoded payload (RFC 7515, section 5.1). SignJWS chooses the hash, padding, salt length, and
// signature format that alg requires (RFC 7518, section 3). For RSA and ECDSA, only a digest is sent to the server.
//
// alg is the value of the header's "alg", such as "RS256", "PS256", "ES256", "EdDSA", or "ML-DSA-65". If it doesn't
// fit the key, the error matches [ErrSignerOptions].
func (s *Signer) SignJWS(ctx context.Context, alg string, signingInput []byte) ([]byte, error) {
	algorithm := jose.Alg(alg)
	if err := checkAlgorithm(s.key, s.public, algorithm); err != nil {
		return nil, err
	}

	input := signingInput
	hash := algorithm.Hash()
	if hash != 0 {
		digest := hash.New()
		digest.Write(signingInput)
		input = digest.Sum(nil)
	}

	var opts crypto.SignerOpts = hash
	if algorithm.PSS() {
		opts = &rsa.PSSOptions{Hash: hash, SaltLength: rsa.PSSSaltLengthEqualsHash}
	}
	req, err := s.request(input, opts)
	if err != nil {
		return nil, err
	}

	req.MarshalingAlgorithm = wire.MarshalingJWS
	return s.send(ctx, req, input)
}

// checkAlgorithm returns an error that lists the key's algorithms, unless alg is one of them.
func checkAlgorithm(name string, public crypto.PublicKey, alg jose.Alg) error {
	if fits(public, alg) {
		return nil
	}

	supported := slices.DeleteFunc(jose.Algs(), func(a jose.Alg) bool { return !fits(public, a) })
	return fmt.Errorf("%w: the key %s can't sign with the algorithm %q; use one of %v",
		ErrSignerOptions, name, alg, supported)
}

// fits reports whether a key can sign with alg.
func fits(public crypto.PublicKey, alg jose.Alg) bool {
	switch key := public.(type) {
	case *rsa.PublicKey:
		return alg.Kty() == jose.KtyRSA
	case *ecdsa.PublicKey:
		return alg.Crv() == key.Params().Name
	case ed25519.PublicKey:
		return alg.Crv() == jose.CrvEd25519
	case *mldsakey.PublicKey:
		return string(alg) == string(key.Parameters())
	}
	return false
}
