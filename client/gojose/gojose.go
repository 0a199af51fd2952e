package gojose

import (
	"context"
	"maps"

	"github.com/go-jose/go-jose/v4"

	"github.com/signet-kms/signet/client"
)

// NewSigner returns a signer that uses the key set's current version for each signature. Its tokens have that version's
// kid, even if options has another one. options may be nil.
//
// Every signature uses ctx, because jose.Signer has no parameter for a context. A signer is cheap, so you can create
// one for each request.
func NewSigner(ctx context.Context, keys *client.KeySet, options *jose.SignerOptions) jose.Signer {
	s := rotatingSigner{ctx: ctx, keys: keys}
	if options != nil {
		s.options = *options
		s.options.ExtraHeaders = maps.Clone(options.ExtraHeaders)
		delete(s.options.ExtraHeaders, "kid") // a fixed kid would be wrong after a rotation
	}
	return s
}

type rotatingSigner struct {
	ctx     context.Context
	keys    *client.KeySet
	options jose.SignerOptions
}

func (s rotatingSigner) Options() jose.SignerOptions { return s.options }

func (s rotatingSigner) Sign(payload []byte) (signed *jose.JSONWebSignature, err error) {
	alg := jose.SignatureAlgorithm(s.keys.Algorithm())

	_, err = s.keys.Sign(s.ctx, func(key *client.Signer) ([]byte, error) {
		signer, err := jose.NewSigner(jose.SigningKey{Algorithm: alg, Key: Opaque(s.ctx, key, alg)}, &s.options)
		if err != nil {
			return nil, err
		}

		signed, err = signer.Sign(payload)
		return nil, err
	})
	return signed, err
}

// Opaque returns one key version in the form that jose.SigningKey accepts. Use it with a framework that calls
// jose.NewSigner itself, and get the version from [client.KeySet.Current] for each token. If Signet rejects the
// version, that token fails, and the next call of Current returns the successor.
//
// The framework must use go-jose v4. For v3, implement that version's OpaqueSigner with [client.Signer.SignJWS].
func Opaque(ctx context.Context, key *client.Signer, alg jose.SignatureAlgorithm) jose.OpaqueSigner {
	return opaqueSigner{ctx: ctx, key: key, alg: alg}
}

type opaqueSigner struct {
	ctx context.Context
	key *client.Signer
	alg jose.SignatureAlgorithm
}

func (s opaqueSigner) Public() *jose.JSONWebKey {
	return &jose.JSONWebKey{Key: s.key.Public(), KeyID: s.key.KeyID(), Algorithm: string(s.alg), Use: "sig"}
}

func (s opaqueSigner) Algs() []jose.SignatureAlgorithm { return []jose.SignatureAlgorithm{s.alg} }

func (s opaqueSigner) SignPayload(signingInput []byte, alg jose.SignatureAlgorithm) ([]byte, error) {
	return s.key.SignJWS(s.ctx, string(alg), signingInput)
}
