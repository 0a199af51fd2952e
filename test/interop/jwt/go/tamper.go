package main

import (
	"encoding/base64"
	"errors"
	"fmt"
	"strings"
)

var errNotCompact = errors.New("the token is not three segments of base64url")

// tamper decodes one segment of a token, lets the callback modify the bytes, and returns the
// altered token. Segment 1 is the payload and segment 2 is the signature.
func tamper(token string, segment int, change func(b []byte) error) (string, error) {
	parts := strings.Split(token, ".")
	if len(parts) != 3 {
		return "", errNotCompact
	}
	b, err := base64.RawURLEncoding.Strict().DecodeString(parts[segment])
	if err != nil {
		return "", fmt.Errorf("%w: %w", errNotCompact, err)
	}
	if err := change(b); err != nil {
		return "", err
	}
	parts[segment] = base64.RawURLEncoding.EncodeToString(b)
	return strings.Join(parts, "."), nil
}

// flipSignature flips one bit three quarters into the signature. In an ECDSA or EdDSA signature (R,
// S), that is the middle of S, so the signature stays well-formed.
func flipSignature(token string) (string, error) {
	return tamper(token, 2, func(b []byte) error {
		if len(b) == 0 {
			return errNotCompact
		}
		b[len(b)*3/4] ^= 1
		return nil
	})
}

// forge flips one bit of the "sub" claim, leaving valid JSON with a different subject.
func forge(token, subject string) (string, error) {
	return tamper(token, 1, func(b []byte) error {
		at := strings.Index(string(b), `"sub":"`+subject+`"`)
		if at < 0 || subject == "" {
			return fmt.Errorf("the payload has no sub %q", subject)
		}
		b[at+len(`"sub":"`)+len(subject)-1] ^= 1
		return nil
	})
}

// addTampered adds tampered copies of the valid token to the sample.
func (of *sample) addTampered(subject string) (err error) {
	if of.Tokens[forged], err = forge(of.Tokens[good], subject); err != nil {
		return err
	}
	of.Tokens[flipped], err = flipSignature(of.Tokens[good])
	return err
}
