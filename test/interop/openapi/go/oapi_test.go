package clients

import (
	"context"
	"net/http"
	"strings"
	"testing"

	"github.com/signet-kms/signet/test/interop/openapi/go/oapi"
)

func newOapiClient(t *testing.T) *oapi.ClientWithResponses {
	t.Helper()
	token := setting(t, "SIGNET_TOKEN")
	authenticate := oapi.WithRequestEditorFn(func(_ context.Context, r *http.Request) error {
		r.Header.Set("X-Vault-Token", token)
		return nil
	})

	c, err := oapi.NewClientWithResponses(setting(t, "SIGNET_ADDR"), authenticate)
	if err != nil {
		t.Fatal(err)
	}
	return c
}

func wantStatus(t *testing.T, status int, response interface{ StatusCode() int }, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
	equal(t, "the status", response.StatusCode(), status)
}

func TestOapiSigns(t *testing.T) {
	c := newOapiClient(t)
	ctx := t.Context()
	input := []byte("hello")

	created, err := c.TransitKeysWriteWithResponse(ctx, "transit", "oapi-key", nil,
		oapi.KeyCreateRequest{Type: new(oapi.KeyCreateRequestType("ed25519"))})
	wantStatus(t, http.StatusOK, created, err)

	signed, err := c.TransitSignWithResponse(ctx, "transit", "oapi-key", nil, oapi.SignRequest{Input: &input})
	wantStatus(t, http.StatusOK, signed, err)
	data, err := signed.JSON200.Data.AsSignData()
	equal(t, "the decoding error", err, nil)

	verified, err := c.TransitVerifyWithResponse(ctx, "transit", "oapi-key", nil,
		oapi.VerifyRequest{Input: &input, Signature: &data.Signature})
	wantStatus(t, http.StatusOK, verified, err)
	result, err := verified.JSON200.Data.AsVerifyData()
	equal(t, "the decoding error", err, nil)
	equal(t, "valid", result.Valid, true)

	rejected, err := c.TransitSignWithResponse(ctx, "transit", "oapi-key", nil, oapi.SignRequest{})
	wantStatus(t, http.StatusBadRequest, rejected, err)
	equal(t, "the error's field", *rejected.JSONDefault.Field, "input")
}

func TestOapiIssuesAJWT(t *testing.T) {
	c := newOapiClient(t)
	ctx := t.Context()

	issuer, err := c.JwtIssuersWriteWithResponse(ctx, "oapi", nil,
		oapi.IssuerRequest{Issuer: new("https://oapi.example")})
	wantStatus(t, http.StatusOK, issuer, err)
	profile, err := c.JwtIssuersProfilesWriteWithResponse(ctx, "oapi", "access", nil,
		oapi.ProfileRequest{Audience: &[]string{"orders"}})
	wantStatus(t, http.StatusOK, profile, err)

	signed, err := c.JwtSignWithResponse(ctx, "oapi", "access", nil, oapi.JWTSignBodyInput{Sub: new("user:1")})
	wantStatus(t, http.StatusOK, signed, err)
	data, err := signed.JSON200.Data.AsJWTSignData()
	equal(t, "the decoding error", err, nil)
	equal(t, "the number of dots in the token", strings.Count(data.Token, "."), 2)

	denied, err := c.JwtAuthorizeReadWithResponse(ctx, "oapi", &oapi.JwtAuthorizeReadParams{Audience: new("orders")})
	wantStatus(t, http.StatusUnauthorized, denied, err)
}
