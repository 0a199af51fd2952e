package jose

import (
	"errors"
	"fmt"
)

// Errors about tokens. Show their details only to callers who have permissions on the token's
// issuer. Tell other callers only that the token is invalid.
var (
	// ErrMalformed means the input is not an acceptable compact JWS or JWE. Errors that wrap it
	// give the reason without quoting the token.
	ErrMalformed = errors.New("malformed token")
	// ErrAlg means the token's algorithm is not the one bound to its key.
	ErrAlg = errors.New("the token's alg does not match its key")
)

// Key errors.
var (
	// ErrJWK means the input is not an acceptable JWK or JWK set. Errors that wrap it give the
	// reason.
	ErrJWK = errors.New("invalid jwk")
	// ErrPrivateMember means a private or symmetric key was given instead of a public one.
	ErrPrivateMember = errors.New("the JWK contains a private or symmetric key: send only its public fields, and " +
		"replace the key, because it has been exposed")
	// ErrUnsupportedKey means the JWK has an unsupported kty, crv or alg. Such keys are skipped in
	// a set (RFC 7517, section 5).
	ErrUnsupportedKey = errors.New("unsupported jwk")
	// ErrKeyUse means the key's type, alg, use or key_ops does not permit the operation.
	ErrKeyUse = errors.New("the key can't be used for this operation")
)

func malformed(why string) error { return fmt.Errorf("%w: %s", ErrMalformed, why) }

func badJWK(why string) error { return fmt.Errorf("%w: %s", ErrJWK, why) }

func unsupportedKey(why string) error { return fmt.Errorf("%w: %s", ErrUnsupportedKey, why) }
