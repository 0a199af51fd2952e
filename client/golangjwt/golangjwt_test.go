package golangjwt_test

import (
	"errors"
	"testing"

	"github.com/golang-jwt/jwt/v5"

	"github.com/signet-kms/signet/client"
	"github.com/signet-kms/signet/client/golangjwt"
)

func TestTokensFollowTheKey(t *testing.T) {
	t.Parallel()
	keys, compromise := newKeySet(t)
	token := jwt.NewWithClaims(jwt.SigningMethodPS256, jwt.MapClaims{"sub": "user:1"})
	token.Header["kid"] = "left over"
	token.Header["typ"] = "at+jwt"

	before, err := golangjwt.SignedString(t.Context(), keys, token)
	check(t, err)
	parsed, err := jwt.Parse(before, golangjwt.Keyfunc(keys))
	check(t, err)
	if got := parsed.Header["typ"]; got != "at+jwt" {
		t.Errorf("got the typ %v, want at+jwt", got)
	}
	if got := token.Header["kid"]; got != "left over" {
		t.Errorf("the caller's token now has the kid %v", got)
	}

	compromise()
	after, err := golangjwt.SignedString(t.Context(), keys, token)
	check(t, err)
	_, err = jwt.Parse(after, golangjwt.Keyfunc(keys))
	check(t, err)
	if _, err := jwt.Parse(before, golangjwt.Keyfunc(keys)); !errors.Is(err, jwt.ErrTokenUnverifiable) {
		t.Errorf("a token of the compromised version: got %v, want ErrTokenUnverifiable", err)
	}
}

func TestSignedStringRejectsAnotherAlgorithm(t *testing.T) {
	t.Parallel()
	keys, _ := newKeySet(t)

	_, err := golangjwt.SignedString(t.Context(), keys, jwt.New(jwt.SigningMethodRS256))
	if !errors.Is(err, client.ErrSignerOptions) {
		t.Errorf("got %v, want ErrSignerOptions", err)
	}
}

func TestKeyfunc(t *testing.T) {
	t.Parallel()
	keys, _ := newKeySet(t)
	key, err := keys.Current(t.Context())
	check(t, err)

	for name, test := range map[string]struct {
		header map[string]any
		want   error
	}{
		"no kid":               {map[string]any{"alg": "PS256"}, nil},
		"an unknown kid":       {map[string]any{"alg": "PS256", "kid": "other"}, jwt.ErrTokenUnverifiable},
		"a kid that is a list": {map[string]any{"alg": "PS256", "kid": []int{1}}, jwt.ErrTokenUnverifiable},
		"another algorithm":    {map[string]any{"alg": "RS256", "kid": key.KeyID()}, jwt.ErrTokenUnverifiable},
	} {
		token := jwt.Token{Header: test.header, Claims: jwt.MapClaims{}}
		input, err := token.SigningString()
		check(t, err)
		signature, err := key.SignJWS(t.Context(), test.header["alg"].(string), []byte(input))
		check(t, err)

		_, err = jwt.Parse(input+"."+token.EncodeSegment(signature), golangjwt.Keyfunc(keys))
		if !errors.Is(err, test.want) {
			t.Errorf("%s: got %v, want %v", name, err, test.want)
		}
	}
}
