package gojose_test

import (
	"context"
	"encoding/json"
	"errors"
	"strings"
	"testing"

	"github.com/go-jose/go-jose/v4"
	"github.com/go-jose/go-jose/v4/jwt"

	"github.com/signet-kms/signet/client/gojose"
)

func TestOneSignerFollowsTheKey(t *testing.T) {
	t.Parallel()
	keys, compromise := newKeySet(t)
	options := new(jose.SignerOptions).WithType("at+jwt").WithHeader("kid", "left over")
	signer := gojose.NewSigner(t.Context(), keys, options)

	signAndVerify := func() jose.Header {
		signed, err := jwt.Signed(signer).Claims(jwt.Claims{Subject: "user:1"}).Serialize()
		check(t, err)

		jwks, err := keys.JWKS()
		check(t, err)
		var set jose.JSONWebKeySet
		check(t, json.Unmarshal(jwks, &set))

		token, err := jwt.ParseSigned(signed, []jose.SignatureAlgorithm{jose.PS256})
		check(t, err)
		check(t, token.Claims(set))
		return token.Headers[0]
	}

	before := signAndVerify()
	compromise()
	after := signAndVerify()

	if before.KeyID == after.KeyID {
		t.Errorf("both versions have the kid %s", after.KeyID)
	}
	if got := after.ExtraHeaders["typ"]; got != "at+jwt" {
		t.Errorf("got the typ %v, want at+jwt", got)
	}
	if got := options.ExtraHeaders["kid"]; got != "left over" {
		t.Errorf("the caller's options now have the kid %v", got)
	}
}

func TestOpaqueFollowsTheKeyAfterOneFailure(t *testing.T) {
	t.Parallel()
	keys, compromise := newKeySet(t)
	sign := func() error {
		key, err := keys.Current(t.Context())
		check(t, err)
		opaque := gojose.Opaque(t.Context(), key, jose.PS256)
		signer, err := jose.NewSigner(jose.SigningKey{Algorithm: jose.PS256, Key: opaque}, nil)
		check(t, err)

		_, err = signer.Sign([]byte("{}"))
		return err
	}

	compromise()
	err := sign()
	if err == nil {
		t.Fatal("a token with the compromised version's kid was signed")
	}
	if strings.Contains(err.Error(), "key_version") {
		t.Errorf("the error advises what a framework can't do: %v", err)
	}

	check(t, sign())
}

func TestSignerUsesItsContext(t *testing.T) {
	t.Parallel()
	keys, _ := newKeySet(t)
	ctx, cancel := context.WithCancel(t.Context())
	cancel()

	if _, err := gojose.NewSigner(ctx, keys, nil).Sign([]byte("{}")); !errors.Is(err, context.Canceled) {
		t.Errorf("got %v, want context.Canceled", err)
	}
}
