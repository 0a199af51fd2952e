package golangjwt

import (
	"context"
	"errors"
	"fmt"
	"maps"

	"github.com/golang-jwt/jwt/v5"

	"github.com/signet-kms/signet/client"
)

// SignedString signs a token with the key set's current version, and returns the complete JWT. The JWT has that
// version's kid, even if token has another one. token isn't changed.
//
// If the token's algorithm isn't that of the key set, the error matches [client.ErrSignerOptions].
func SignedString(ctx context.Context, keys *client.KeySet, token *jwt.Token) (string, error) {
	if alg := token.Header["alg"]; alg != keys.Algorithm() {
		return "", fmt.Errorf("%w: the token has the algorithm %v, but the key set has %s",
			client.ErrSignerOptions, alg, keys.Algorithm())
	}

	signed, err := keys.Sign(ctx, func(key *client.Signer) ([]byte, error) {
		withKeyID := *token
		withKeyID.Header = maps.Clone(token.Header)
		withKeyID.Header["kid"] = key.KeyID()

		input, err := withKeyID.SigningString()
		if err != nil {
			return nil, err
		}

		signature, err := key.SignJWS(ctx, keys.Algorithm(), []byte(input))
		if err != nil {
			return nil, err
		}
		return []byte(input + "." + token.EncodeSegment(signature)), nil
	})
	return string(signed), err
}

// Keyfunc returns a function that finds a token's public key in the key set, without a request to Signet. It accepts
// only the key set's algorithm. A token without a kid, such as one from before the key was imported, is tried with
// every published version.
func Keyfunc(keys *client.KeySet) jwt.Keyfunc {
	return func(token *jwt.Token) (any, error) {
		if token.Method.Alg() != keys.Algorithm() {
			return nil, fmt.Errorf("the token's algorithm must be %s", keys.Algorithm())
		}

		published, err := keys.PublicKeys()
		if err != nil {
			return nil, err
		}

		wanted, hasKeyID := token.Header["kid"]
		var candidates jwt.VerificationKeySet
		for kid, key := range published {
			if !hasKeyID || wanted == kid {
				candidates.Keys = append(candidates.Keys, key)
			}
		}
		if len(candidates.Keys) == 0 {
			return nil, errors.New("no trusted version of the key has the token's kid")
		}
		return candidates, nil
	}
}
