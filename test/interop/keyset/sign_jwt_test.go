package keyset

import (
	"bytes"
	"crypto/rand"
	"crypto/x509"
	"encoding/json"
	"encoding/pem"
	"errors"
	"testing"
	"time"

	"github.com/lestrrat-go/jwx/v3/jwk"
	"github.com/lestrrat-go/jwx/v3/jws"

	"github.com/signet-kms/signet/client"
	"github.com/signet-kms/signet/client/signettest"
	"github.com/signet-kms/signet/client/wire"
)

func TestSignJWT(t *testing.T) {
	t.Parallel()
	transit := signettest.Start(t).Client.Transit("")
	_, err := transit.CreateKey(t.Context(), "k", wire.KeyCreateRequest{Type: wire.KeyEd25519})
	check(t, err)
	jwks, err := transit.JWKS(t.Context(), "k", "EdDSA")
	check(t, err)
	set, err := jwk.Parse(jwks)
	check(t, err)

	type claims struct {
		Subject string `json:"sub"`
		Expires int64  `json:"exp,omitempty"`
	}
	const raw = `{ "sub": "\u00e9", "n": 1.0 }`
	for _, test := range []struct {
		claims any
		want   string
	}{
		{claims{Subject: "a"}, `{"sub":"a"}`},
		{map[string]any{"sub": "a"}, `{"sub":"a"}`},
		{[]byte(raw), raw},
		{json.RawMessage(raw), raw},
	} {
		token, err := transit.SignJWT(t.Context(), "k", "EdDSA", test.claims, map[string]any{"typ": "at+jwt"})
		check(t, err)

		var message jws.Message
		payload, err := jws.Verify([]byte(token), jws.WithKeySet(set), jws.WithMessage(&message))
		check(t, err)
		if string(payload) != test.want {
			t.Errorf("the claims of a %T are %s, want %s", test.claims, payload, test.want)
		}
		if typ, _ := message.Signatures()[0].ProtectedHeaders().Type(); typ != "at+jwt" {
			t.Errorf("the typ is %q, want at+jwt", typ)
		}
	}

	_, err = transit.SignJWT(t.Context(), "k", "EdDSA", nil, nil)
	if rejection, ok := errors.AsType[*client.Error](err); !ok || rejection.Field != "claims" {
		t.Errorf("signing nil returned %v, want an error about the claims", err)
	}
}

func TestKeySetAndServerHaveTheSameJWKS(t *testing.T) {
	t.Parallel()
	const name = wire.KeyECDSAP256
	transit := signettest.Start(t).Client.Transit("")
	_, err := transit.CreateKey(t.Context(), name, wire.KeyCreateRequest{Type: name})
	check(t, err)

	for version, state := range []string{"retired", "retired", "suspended", "compromised"} {
		_, err = transit.RotateKey(t.Context(), name)
		check(t, err)
		_, err = transit.SetKeyVersionState(t.Context(), name, version+1, state, "")
		check(t, err)
	}
	_, err = transit.ConfigureKey(t.Context(), name, wire.KeyConfigRequest{MinDecryptionVersion: wire.IntOf(2)})
	check(t, err)
	certify(t, transit, name)

	fromServer, err := transit.JWKS(t.Context(), name, "")
	check(t, err)
	fromKeySet, err := newKeySet(t, transit, name, "ES256").JWKS()
	check(t, err)
	if string(bytes.TrimSpace(fromServer)) != string(fromKeySet) {
		t.Errorf("the server's JWKS is\n%s\nbut the key set's is\n%s", fromServer, fromKeySet)
	}
	if !bytes.Contains(fromKeySet, []byte(`"x5c"`)) {
		t.Errorf("the key set's JWKS has no certificate: %s", fromKeySet)
	}
}

// certify stores a self-signed certificate for the key's signing version.
func certify(t *testing.T, transit client.Transit, name string) {
	t.Helper()
	signer, err := transit.Signer(t.Context(), name, client.SignerOptions{})
	check(t, err)

	template := &x509.Certificate{NotAfter: time.Now().Add(time.Hour)}
	der, err := x509.CreateCertificate(rand.Reader, template, template, signer.Public(), signer)
	check(t, err)

	chain := string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der}))
	_, err = transit.SetCertificate(t.Context(), name, wire.CertificateRequest{CertificateChain: wire.StringOf(chain)})
	check(t, err)
}
