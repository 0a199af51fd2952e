package keyset

import (
	"crypto"
	"crypto/rsa"
	"crypto/sha256"
	"encoding/base64"
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/cloudflare/circl/sign/mldsa/mldsa44"
	"github.com/lestrrat-go/jwx/v3/jwk"
	"github.com/lestrrat-go/jwx/v3/jws"

	"github.com/signet-kms/signet/client"
	"github.com/signet-kms/signet/client/mldsakey"
	"github.com/signet-kms/signet/client/signettest"
	"github.com/signet-kms/signet/client/wire"
)

// newKeySet returns a key set for a key that is named after its type.
func newKeySet(t *testing.T, transit client.Transit, keyType, alg string) *client.KeySet {
	t.Helper()
	_, err := transit.CreateKey(t.Context(), keyType, wire.KeyCreateRequest{Type: keyType})
	check(t, err)

	keys, err := transit.KeySet(t.Context(), keyType, alg, client.KeySetOptions{RefreshInterval: time.Hour})
	check(t, err)
	t.Cleanup(keys.Close)
	return keys
}

func signToken(t *testing.T, keys *client.KeySet) ([]byte, error) {
	encode := base64.RawURLEncoding.EncodeToString
	return keys.Sign(t.Context(), func(key *client.Signer) ([]byte, error) {
		input := encode([]byte(`{"alg":"`+keys.Algorithm()+`","kid":"`+key.KeyID()+`"}`)) + ".e30"
		signature, err := key.SignJWS(t.Context(), keys.Algorithm(), []byte(input))
		return []byte(input + "." + encode(signature)), err
	})
}

func verifyToken(t *testing.T, keys *client.KeySet, token []byte) error {
	t.Helper()
	jwks, err := keys.JWKS()
	check(t, err)
	set, err := jwk.Parse(jwks)
	check(t, err)

	_, err = jws.Verify(token, jws.WithKeySet(set))
	return err
}

func TestSignJWS(t *testing.T) {
	t.Parallel()
	transit := signettest.Start(t).Client.Transit("")

	for keyType, algs := range map[string]string{
		wire.KeyECDSAP256: "ES256",
		wire.KeyECDSAP384: "ES384",
		wire.KeyECDSAP521: "ES512",
		wire.KeyEd25519:   "EdDSA Ed25519",
		wire.KeyRSA2048:   "RS256 RS384 RS512 PS256 PS384 PS512",
	} {
		for alg := range strings.FieldsSeq(algs) {
			t.Run(alg, func(t *testing.T) {
				keys := newKeySet(t, transit, keyType, alg)
				token, err := signToken(t, keys)
				check(t, err)
				check(t, verifyToken(t, keys, token))
			})
		}
	}

	input := []byte("e30.e30")
	sign := func(t *testing.T, keyType, alg string) (crypto.PublicKey, []byte) {
		key, err := newKeySet(t, transit, keyType, alg).Current(t.Context())
		check(t, err)
		signature, err := key.SignJWS(t.Context(), alg, input)
		check(t, err)
		return key.Public(), signature
	}

	t.Run("the salt is as long as the hash", func(t *testing.T) {
		public, signature := sign(t, wire.KeyRSA2048, "PS256")
		digest := sha256.Sum256(input)
		salt := &rsa.PSSOptions{SaltLength: sha256.Size}
		check(t, rsa.VerifyPSS(public.(*rsa.PublicKey), crypto.SHA256, digest[:], signature, salt))
	})

	t.Run("ML-DSA-44", func(t *testing.T) {
		public, signature := sign(t, wire.KeyMLDSA44, "ML-DSA-44")
		var key mldsa44.PublicKey
		check(t, key.UnmarshalBinary(public.(*mldsakey.PublicKey).Bytes()))
		if !mldsa44.Verify(&key, input, nil, signature) {
			t.Error("the signature is invalid")
		}
	})

	t.Run("an algorithm that doesn't fit", func(t *testing.T) {
		key, err := newKeySet(t, transit, wire.KeyECDSAP256, "ES256").Current(t.Context())
		check(t, err)
		for _, alg := range []string{"ES384", "RS256", "HS256", "EdDSA", "es256", "none", ""} {
			if _, err := key.SignJWS(t.Context(), alg, input); !errors.Is(err, client.ErrSignerOptions) {
				t.Errorf("%q: got %v, want ErrSignerOptions", alg, err)
			}
		}
	})
}

func TestKeySetReplacesACompromisedVersion(t *testing.T) {
	t.Parallel()
	transit := signettest.Start(t).Client.Transit("")
	keys := newKeySet(t, transit, wire.KeyEd25519, "EdDSA")
	before, err := signToken(t, keys)
	check(t, err)

	_, err = transit.RotateKey(t.Context(), wire.KeyEd25519)
	check(t, err)
	_, err = transit.SetKeyVersionState(t.Context(), wire.KeyEd25519, 1, wire.StateCompromised, "leaked")
	check(t, err)

	after, err := signToken(t, keys)
	check(t, err)
	check(t, verifyToken(t, keys, after))
	if verifyToken(t, keys, before) == nil {
		t.Error("the JWKS still verifies a token of the compromised version")
	}
}

func TestKeySetPassesItsContextToACryptoSigner(t *testing.T) {
	t.Parallel()
	keys := newKeySet(t, signettest.Start(t).Client.Transit(""), wire.KeyEd25519, "EdDSA")

	reported := false
	ctx := client.OnRequestID(t.Context(), func(string) { reported = true })
	_, err := keys.Sign(ctx, func(key *client.Signer) ([]byte, error) {
		return key.Sign(nil, []byte("e30.e30"), crypto.Hash(0))
	})
	check(t, err)

	if !reported {
		t.Error("the signature didn't use the context")
	}
}

func TestKeySetDropsADeletedKey(t *testing.T) {
	t.Parallel()
	transit := signettest.Start(t).Client.Transit("")
	keys := newKeySet(t, transit, wire.KeyEd25519, "EdDSA")

	deletable := wire.KeyConfigRequest{DeletionAllowed: wire.BoolOf(true)}
	_, err := transit.ConfigureKey(t.Context(), wire.KeyEd25519, deletable)
	check(t, err)
	check(t, transit.DeleteKey(t.Context(), wire.KeyEd25519))

	if _, err := signToken(t, keys); err == nil {
		t.Error("the deleted key signed")
	}
	jwks, err := keys.JWKS()
	check(t, err)
	if string(jwks) != `{"keys":[]}` {
		t.Errorf("got %s, want an empty JWKS", jwks)
	}
}

func TestKeySetRejectsUnsuitableKeys(t *testing.T) {
	t.Parallel()
	cl := signettest.Start(t).Client
	for name, request := range map[string]wire.KeyCreateRequest{
		"web":     {Type: wire.KeyECDSAP256},
		"box":     {Type: wire.KeyAES256GCM},
		"derived": {Type: wire.KeyEd25519, Derived: wire.BoolOf(true)},
	} {
		_, err := cl.Transit("").CreateKey(t.Context(), name, request)
		check(t, err)
	}
	_, err := cl.JWT().WriteIssuer(t.Context(), "acme", wire.IssuerRequest{Issuer: wire.StringOf("https://a.example")})
	check(t, err)

	for _, test := range []struct {
		key, alg string
		interval time.Duration
		want     string
	}{
		{key: "missing", alg: "ES256", want: "404"},
		{key: "web", alg: "RS256", want: "use one of [ES256]"},
		{key: "web", alg: "ES256", interval: 30, want: "at least one second"},
		{key: "box", alg: "HS256", want: "no public key"},
		{key: "derived", alg: "EdDSA", want: "a derived key"},
		{key: "acme", alg: "ES256", want: "belongs to an issuer"},
	} {
		options := client.KeySetOptions{RefreshInterval: test.interval}
		_, err := cl.Transit("").KeySet(t.Context(), test.key, test.alg, options)
		if err == nil || !strings.Contains(err.Error(), test.want) {
			t.Errorf("%s with %s: got %v, want an error with %q", test.key, test.alg, err, test.want)
		}
	}
}
