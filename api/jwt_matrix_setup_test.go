package api

import (
	"context"
	"crypto/ecdsa"
	"crypto/rand"
	"crypto/sha256"
	"crypto/x509"
	"encoding/base64"
	"encoding/json"
	"encoding/pem"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"net/url"
	"testing"
	"time"

	gojose "github.com/go-jose/go-jose/v4"

	"github.com/signet-kms/signet/api/apitest/mockissuer"
	sdk "github.com/signet-kms/signet/client"
	"github.com/signet-kms/signet/client/jose"
	local "github.com/signet-kms/signet/client/verify"
)

// What Signet knows about the issuer of a token.
const (
	ownIssuer     = "own issuer"
	foreignIssuer = "foreign issuer"
	noIssuer      = "no issuer"
)

const matrixAccount = "system:serviceaccount:shop:"

// matrixNode is the server of the JWT matrix, with a transit key for encrypted tokens.
type matrixNode struct {
	*provider
	encrypter gojose.Encrypter
	names     int
}

func newMatrixNode(t *testing.T) *matrixNode {
	n := &matrixNode{provider: newProvider(t)}
	n.encrypts("access", "seal")
	block, _ := pem.Decode([]byte(n.root("GET", "transit/keys/seal", nil).text("data.keys.1.public_key")))
	public, err := x509.ParsePKIXPublicKey(block.Bytes)
	n.succeeds(err)
	sample, err := jose.ParseEncrypted(n.signed("access", nil))
	n.succeeds(err)
	to := gojose.Recipient{Algorithm: gojose.RSA_OAEP_256, Key: public, KeyID: sample.Header.KID}
	n.encrypter, err = gojose.NewEncrypter(gojose.A256GCM, to, (&gojose.EncrypterOptions{}).WithContentType("JWT"))
	n.succeeds(err)
	return n
}

func (n *matrixNode) succeeds(err error) {
	n.t.Helper()
	if err != nil {
		n.t.Fatal(err)
	}
}

func (n *matrixNode) newName() string {
	n.names++
	return fmt.Sprint("n", n.names)
}

func (n *matrixNode) encrypt(token string) string {
	encrypted, err := n.encrypter.Encrypt([]byte(token))
	n.succeeds(err)
	text, err := encrypted.CompactSerialize()
	n.succeeds(err)
	return text
}

// trustSetup is one signing key that every entry point trusts. The auth methods get the key from a provider that
// never withdraws it, so they can learn of a revocation or a compromise only from Signet's state.
type trustSetup struct {
	*matrixNode
	name string // of the issuer, and the suffix of the mounts
	idp  *mockissuer.Issuer
	key  *ecdsa.PrivateKey
	kid  string

	state, nonce string // of an OIDC login that has begun
}

func (n *matrixNode) trust(kind string) *trustSetup {
	s := &trustSetup{matrixNode: n, name: n.newName(), idp: mockissuer.Start(n.t)}
	key, err := x509.ParsePKCS8PrivateKey(s.idp.PrivateKey())
	n.succeeds(err)
	sample, err := jose.Parse(s.idp.Token(nil))
	n.succeeds(err)
	s.key, s.kid = key.(*ecdsa.PrivateKey), sample.Header.KID
	s.addIssuer(kind)

	role := fields{"user_claim": "sub", "bound_audiences": mockissuer.ClientID, "bound_claims": fields{"team": "shop"}, "token_type": "batch"}
	s.enable("jwt", s.idp.Config(), role.with(fields{"role_type": "jwt"}))
	s.enable("oidc", s.idp.Config(), role.with(fields{"allowed_redirect_uris": callback}))
	s.enable("kubernetes", fields{
		"kubernetes_host": s.idp.URL, "kubernetes_ca_cert": s.idp.CA, "token_reviewer_jwt": "reviewer", "disable_local_ca_jwt": true,
		"pem_keys": []string{s.idp.PublicKey()}, "issuer": s.idp.URL, "disable_iss_validation": false,
	}, fields{"bound_service_account_names": "n*", "bound_service_account_namespaces": "shop", "audience": mockissuer.ClientID, "token_type": "batch"})
	s.idp.Handle("/apis/authentication.k8s.io/v1/tokenreviews", acceptEveryToken)

	begun := s.must(s.mount("oidc")+"/oidc/auth_url", fields{"role": "r", "redirect_uri": callback, "client_nonce": "mine"})
	to, err := url.Parse(begun.text("data.auth_url"))
	n.succeeds(err)
	s.state, s.nonce = to.Query().Get("state"), to.Query().Get("nonce")
	return s
}

func (s *trustSetup) mount(typ string) string { return "auth/" + typ + "-" + s.name }

func (s *trustSetup) enable(typ string, config, role fields) {
	s.must("sys/"+s.mount(typ), fields{"type": typ})
	s.must(s.mount(typ)+"/config", config)
	s.must(s.mount(typ)+"/role/r", role)
}

// acceptEveryToken stands in for the TokenReview endpoint of a Kubernetes API server.
func acceptEveryToken(w http.ResponseWriter, r *http.Request) {
	var review struct{ Spec struct{ Token string } }
	_ = json.NewDecoder(r.Body).Decode(&review)
	var claims struct{ Sub string }
	if token, err := jose.Parse(review.Spec.Token); err == nil {
		_ = json.Unmarshal(token.Payload, &claims)
	}
	w.WriteHeader(http.StatusCreated)
	fmt.Fprintf(w, `{"status":{"authenticated":true,"audiences":[%q],"user":{"username":%q,"uid":"u"}}}`, mockissuer.ClientID, claims.Sub)
}

func (s *trustSetup) addIssuer(kind string) {
	switch kind {
	case foreignIssuer:
		(&abroad{s.provider, s.idp, s.name}).write(fields{"audience": mockissuer.ClientID}).ok()
	case ownIssuer:
		wrapped, err := sdk.WrapKey(awaitWrappingKey(s.t, s.Server), s.idp.PrivateKey())
		s.succeeds(err)
		ciphertext, _ := wrapped.Ciphertext.Value()
		s.must("jwt/issuers/"+s.name, fields{"issuer": s.idp.URL, "import": fields{"ciphertext": ciphertext, "kid": s.kid}, "deletion_allowed": true})
		s.must("jwt/issuers/"+s.name+"/profiles/p", fields{
			"scopes": []string{"openid"}, "encrypt": fields{"transit_key": "seal", "alg": "RSA-OAEP-256", "enc": "A256GCM"},
		})
	}
}

// move replaces the issuer by one of another kind, with the same iss and key.
func (s *trustSetup) move(from, to string) {
	switch from {
	case to:
		return
	case foreignIssuer:
		s.root("DELETE", "jwt/foreign/"+s.name, nil).ok()
	case ownIssuer:
		s.root("DELETE", "jwt/issuers/"+s.name+"?grace=0s", nil).ok()
		for s.KMS.Core.Replica.View().Issuer(s.name) != nil { // until the scheduler has destroyed it
			time.Sleep(10 * time.Millisecond)
		}
	}
	s.addIssuer(to)
}

type matrixToken struct {
	text   string
	claims fields
}

// faultyToken returns a token that every entry point would accept, were it not for the fault.
func (s *trustSetup) faultyToken(f tokenFault) *matrixToken {
	name, now := s.newName(), time.Now().Unix()
	t := &matrixToken{claims: fields{
		"iss": s.idp.URL, "aud": mockissuer.ClientID, "sub": matrixAccount + name, "client_id": name, "jti": name, "iat": now - 10, "exp": now + 3500,
		"scope": "openid", "typ": "Bearer", "team": "shop", "nonce": s.nonce,
	}.with(f.claims)}
	encode := base64.RawURLEncoding.EncodeToString
	input := encode(mustMarshal(s.t, fields{"alg": "ES256", "kid": s.kid}.with(f.header))) + "." + encode(mustMarshal(s.t, t.claims))
	digest := sha256.Sum256([]byte(input))
	r, v, err := ecdsa.Sign(rand.Reader, s.key, digest[:])
	s.succeeds(err)
	t.text = input + "." + encode(append(r.FillBytes(make([]byte, 32)), v.FillBytes(make([]byte, 32))...))
	if f.damage != nil {
		t.text = f.damage(t.text)
	}
	if f.then != nil {
		f.then(s, t)
	}
	return t
}

// callback finishes an OIDC login in which the provider returns the token.
func (s *trustSetup) callback(token string) jose.Reason {
	s.idp.Handle(mockissuer.TokenPath, func(w http.ResponseWriter, _ *http.Request) { fmt.Fprintf(w, `{"id_token":%q}`, token) })
	return loginResult(s.root("POST", s.mount("oidc")+"/oidc/callback", fields{"state": s.state, "code": "c", "client_nonce": "mine"}))
}

// userInfo sends each request from a new address, and repeats it while the node limits requests without a credential.
func (s *trustSetup) userInfo(token string) jose.Reason {
	for ; ; time.Sleep(10 * time.Millisecond) {
		s.names++
		remote := fmt.Sprintf("[2001:db8:%x::1]:1", s.names)
		w := from(s.Server, remote, "GET", "/issuers/"+s.name+"/userinfo", "", "Authorization", "Bearer "+token)
		if w.Code != http.StatusTooManyRequests {
			s.mu.Lock()
			defer s.mu.Unlock()
			return auditedReason(answer{w, s.t, s.records}, w.Code == http.StatusOK)
		}
	}
}

func (s *trustSetup) status(token string) jose.Reason {
	a := s.must("jwt/status/"+s.name, fields{"token": token})
	for a.text("data.done") != "true" {
		a = s.must("jwt/status/"+s.name, fields{"token": token, "id": a.text("data.id")})
	}
	if a.text("data.state") == "active" {
		return jose.ReasonNone
	}
	return rejected
}

// verifier returns a new Verifier, which sends its requests to the node in this process.
func (s *trustSetup) verifier(checkRevocation bool) *local.Verifier {
	at := "https://signet.example/issuers/" + s.name
	options := []local.Option{
		local.Audience(mockissuer.ClientID), local.JWKSURL(at + "/jwks.json"),
		local.HTTPClient(&http.Client{Transport: s}), local.Logger(slog.New(slog.DiscardHandler)),
	}
	if checkRevocation {
		token := func(context.Context) (string, error) { return rootToken, nil }
		options = append(options, local.CheckRevocation(local.Revocation{Token: token, WhenDown: local.Accept, URL: at + "/introspect"}))
	}
	v, err := local.New(s.idp.URL, options...)
	s.succeeds(err)
	s.t.Cleanup(v.Close)
	return v
}

// RoundTrip ignores the request's deadline, so that a busy machine does not look like an outage.
func (s *trustSetup) RoundTrip(r *http.Request) (*http.Response, error) {
	if r.Body == nil {
		return from(s.Server, loopback, r.Method, r.URL.Path, "").Result(), nil
	}
	body, err := io.ReadAll(r.Body)
	w := from(s.Server, loopback, r.Method, r.URL.Path, string(body), "Authorization", r.Header.Get("Authorization"), "Content-Type", formContent)
	return w.Result(), err
}
