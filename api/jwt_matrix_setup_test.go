package api_test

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

	"github.com/signet-kms/signet/api/internal/resttest"
	sdk "github.com/signet-kms/signet/client"
	"github.com/signet-kms/signet/client/jose"
	local "github.com/signet-kms/signet/client/verify"
	"github.com/signet-kms/signet/test/harness/mockissuer"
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
	n.enableEncryption("access", "seal")
	block, _ := pem.Decode([]byte(n.Get("transit/keys/seal").Value("data.keys.1.public_key")))
	public, err := x509.ParsePKIXPublicKey(block.Bytes)
	n.noError(err)
	sample, err := jose.ParseEncrypted(n.sign("access", nil))
	n.noError(err)
	to := gojose.Recipient{Algorithm: gojose.RSA_OAEP_256, Key: public, KeyID: sample.Header.KID}
	n.encrypter, err = gojose.NewEncrypter(gojose.A256GCM, to, (&gojose.EncrypterOptions{}).WithContentType("JWT"))
	n.noError(err)
	return n
}

func (n *matrixNode) noError(err error) {
	n.T.Helper()
	if err != nil {
		n.T.Fatal(err)
	}
}

func (n *matrixNode) newName() string {
	n.names++
	return fmt.Sprint("n", n.names)
}

func (n *matrixNode) encrypt(token string) string {
	encrypted, err := n.encrypter.Encrypt([]byte(token))
	n.noError(err)
	text, err := encrypted.CompactSerialize()
	n.noError(err)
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
	s := &trustSetup{matrixNode: n, name: n.newName(), idp: mockissuer.Start(n.T)}
	key, err := x509.ParsePKCS8PrivateKey(s.idp.PrivateKey())
	n.noError(err)
	sample, err := jose.Parse(s.idp.Token(nil))
	n.noError(err)
	s.key, s.kid = key.(*ecdsa.PrivateKey), sample.Header.KID
	s.addIssuer(kind)

	role := fields{
		"user_claim":      "sub",
		"bound_audiences": mockissuer.ClientID,
		"bound_claims":    fields{"team": "shop"},
		"token_type":      "batch",
	}
	s.enable("jwt", s.idp.Config(), role.With(fields{"role_type": "jwt"}))
	s.enable("oidc", s.idp.Config(), role.With(fields{"allowed_redirect_uris": redirectURI}))
	s.enable("kubernetes", fields{
		"kubernetes_host":      s.idp.URL,
		"kubernetes_ca_cert":   s.idp.CA,
		"token_reviewer_jwt":   "reviewer",
		"disable_local_ca_jwt": true,
		"pem_keys":             []string{s.idp.PublicKey()}, "issuer": s.idp.URL, "disable_iss_validation": false,
	}, fields{
		"bound_service_account_names":      "n*",
		"bound_service_account_namespaces": "shop",
		"audience":                         mockissuer.ClientID,
		"token_type":                       "batch",
	})
	s.idp.Handle("/apis/authentication.k8s.io/v1/tokenreviews", acceptEveryToken)

	begun := s.Post(s.mount("oidc")+"/oidc/auth_url", fields{
		"role":         "r",
		"redirect_uri": redirectURI,
		"client_nonce": "mine",
	}).
		WantOK()
	to, err := url.Parse(begun.Value("data.auth_url"))
	n.noError(err)
	s.state, s.nonce = to.Query().Get("state"), to.Query().Get("nonce")
	return s
}

func (s *trustSetup) mount(typ string) string { return "auth/" + typ + "-" + s.name }

func (s *trustSetup) enable(typ string, config, role fields) {
	s.Post("sys/"+s.mount(typ), fields{"type": typ}).WantOK()
	s.Post(s.mount(typ)+"/config", config).WantOK()
	s.Post(s.mount(typ)+"/role/r", role).WantOK()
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
	_, _ = fmt.Fprintf(w, `{"status":{"authenticated":true,"audiences":[%q],"user":{"username":%q,"uid":"u"}}}`,
		mockissuer.ClientID, claims.Sub)
}

func (s *trustSetup) addIssuer(kind string) {
	switch kind {
	case foreignIssuer:
		(&foreignProvider{s.provider, s.idp, s.name}).write(fields{"audience": mockissuer.ClientID}).WantOK()
	case ownIssuer:
		wrapped, err := sdk.WrapKey(s.WrappingKey(), s.idp.PrivateKey())
		s.noError(err)
		ciphertext, _ := wrapped.Ciphertext.Value()
		s.Post("jwt/issuers/"+s.name, fields{
			"issuer":           s.idp.URL,
			"import":           fields{"ciphertext": ciphertext, "kid": s.kid},
			"deletion_allowed": true,
		}).
			WantOK()
		s.Post("jwt/issuers/"+s.name+"/profiles/p", fields{
			"scopes":  []string{"openid"},
			"encrypt": fields{"transit_key": "seal", "alg": "RSA-OAEP-256", "enc": "A256GCM"},
		}).WantOK()
	}
}

// move replaces the issuer by one of another kind, with the same iss and key.
func (s *trustSetup) move(from, to string) {
	switch from {
	case to:
		return
	case foreignIssuer:
		s.Delete("jwt/foreign/" + s.name).WantOK()
	case ownIssuer:
		s.Delete("jwt/issuers/" + s.name + "?grace=0s").WantOK()
		for s.Server.KMS.Core.Replica.View().Issuer(s.name) != nil { // until the scheduler has destroyed it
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
		"iss":       s.idp.URL,
		"aud":       mockissuer.ClientID,
		"sub":       matrixAccount + name,
		"client_id": name,
		"jti":       name,
		"iat":       now - 10,
		"exp":       now + 3500,
		"scope":     "openid", "typ": "Bearer", "team": "shop", "nonce": s.nonce,
	}.With(f.claims)}
	encode := base64.RawURLEncoding.EncodeToString
	input := encode(resttest.Marshal(s.T,
		fields{"alg": "ES256", "kid": s.kid}.With(f.header))) + "." + encode(resttest.Marshal(s.T, t.claims))
	digest := sha256.Sum256([]byte(input))
	r, v, err := ecdsa.Sign(rand.Reader, s.key, digest[:])
	s.noError(err)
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
	s.idp.Handle(mockissuer.TokenPath, func(w http.ResponseWriter, _ *http.Request) {
		_, _ = fmt.Fprintf(w, `{"id_token":%q}`, token)
	})
	return loginResult(s.Post(s.mount("oidc")+"/oidc/callback", fields{
		"state":        s.state,
		"code":         "c",
		"client_nonce": "mine",
	}))
}

// userInfo sends each request from a new address, and repeats it while the node limits requests without a credential.
func (s *trustSetup) userInfo(token string) jose.Reason {
	for ; ; time.Sleep(10 * time.Millisecond) {
		s.names++
		remote := fmt.Sprintf("[2001:db8:%x::1]:1", s.names)
		resp := s.Anonymous().From(remote).WithHeaders("Authorization", "Bearer "+token).
			Get("/issuers/" + s.name + "/userinfo")
		if resp.Code != http.StatusTooManyRequests {
			return auditedReason(resp, resp.Code == http.StatusOK)
		}
	}
}

func (s *trustSetup) status(token string) jose.Reason {
	resp := s.Post("jwt/status/"+s.name, fields{"token": token}).WantOK()
	for resp.Value("data.done") != "true" {
		resp = s.Post("jwt/status/"+s.name, fields{"token": token, "id": resp.Value("data.id")}).WantOK()
	}
	if resp.Value("data.state") == "active" {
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
		token := func(context.Context) (string, error) { return resttest.RootToken, nil }
		options = append(options, local.CheckRevocation(local.Revocation{
			Token:    token,
			WhenDown: local.Accept,
			URL:      at + "/introspect",
		}))
	}
	v, err := local.New(s.idp.URL, options...)
	s.noError(err)
	s.T.Cleanup(v.Close)
	return v
}

// RoundTrip ignores the request's deadline, so that a busy machine does not look like an outage.
func (s *trustSetup) RoundTrip(r *http.Request) (*http.Response, error) {
	if r.Body == nil {
		return s.Anonymous().Do(r.Method, r.URL.Path, nil).Result(), nil
	}
	body, err := io.ReadAll(r.Body)
	resp := s.Anonymous().WithHeaders("Authorization", r.Header.Get("Authorization"), "Content-Type",
		resttest.FormContent).Do(r.Method, r.URL.Path, string(body))
	return resp.Result(), err
}
