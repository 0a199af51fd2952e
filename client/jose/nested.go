package jose

import (
	"bytes"
	"errors"
	"io"
	"slices"

	"github.com/go-json-experiment/json/jsontext"
)

// CheckReplicated compares the claims repeated in the unencrypted JWE header with the decrypted
// token's claims (RFC 7519, section 5.3). It returns ErrMalformed if they disagree.
//
// Values may differ only in whitespace and string escapes. Any of the [ReservedClaims] in the
// header must also appear in the token. Registered header parameters, such as kid and typ, are not
// claims and are skipped.
func (h *EncHeader) CheckReplicated(c *Claims) error {
	return readHeader(h.Raw, func(name []byte, value jsontext.Value) error {
		if isJWEParameter(string(name)) {
			return nil
		}
		inner, found := c.find(name)
		switch {
		case found && !sameValue(inner, value):
			return malformed("a claim in the header of the encrypted token differs from the signed token")
		case !found && slices.Contains(ReservedClaims(), string(name)):
			return malformed("a claim in the header of the encrypted token is not in the signed one")
		}
		return nil
	})
}

// isJWEParameter reports whether name is a registered JWE header parameter (RFC 7516, section 4.1;
// RFC 7518, section 4).
func isJWEParameter(name string) bool {
	switch name {
	case "alg", "enc", "zip", "jku", "jwk", "kid", "x5u", "x5c", "x5t", "x5t#S256", "typ", "cty", "crit",
		"epk", "apu", "apv", "iv", "tag", "p2s", "p2c":
		return true
	}
	return false
}

// find returns the raw value of a claim.
func (c *Claims) find(name []byte) ([]byte, bool) {
	for own, value := range c.Members() {
		if bytes.Equal(own, name) {
			return value, true
		}
	}
	return nil, false
}

// sameValue reports whether two JSON texts are equal apart from whitespace and string escapes.
func sameValue(a, b []byte) bool {
	x, y := jsontext.NewDecoder(bytes.NewReader(a)), jsontext.NewDecoder(bytes.NewReader(b))
	for {
		one, errOne := x.ReadToken()
		two, errTwo := y.ReadToken()
		if errOne != nil || errTwo != nil {
			return errors.Is(errOne, io.EOF) && errors.Is(errTwo, io.EOF)
		}
		if one.Kind() != two.Kind() || one.String() != two.String() {
			return false
		}
	}
}
