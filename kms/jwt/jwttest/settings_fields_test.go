package jwttest

import (
	"testing"

	"github.com/go-json-experiment/json"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/kmstest"
)

// decoded returns the request that results from reading each of the JSON objects in turn.
func decoded[T any](t *testing.T, objects ...string) (req T) {
	t.Helper()
	for _, object := range objects {
		if err := json.Unmarshal([]byte(object), &req); err != nil {
			t.Fatal(err)
		}
	}
	return req
}

func TestInvalidSettingsNameTheirField(t *testing.T) {
	t.Parallel()
	n := kmstest.NewNode(t)
	n.Issuer("acme", "", `{}`)
	n.Profile("acme", "web", `{}`)
	n.Succeeds(n.Auth.WriteApplication(t.Context(), n.RootCall("identity/applications/shop"), "shop", wire.ApplicationRequest{}))
	check := func(write func(body string) error, fields map[string]string) {
		t.Helper()
		for body, want := range fields {
			if err := write(body); err == nil || errs.Field(err) != want {
				t.Errorf("%s: the field is %q, want %q (%v)", body, errs.Field(err), want, err)
			}
		}
	}
	check(func(body string) error {
		req := decoded[wire.IssuerRequest](t, `{"issuer":"https://new.example"}`, body)
		_, err := n.JWT.WriteIssuer(t.Context(), n.RootCall("jwt/issuers/new"), "new", req)
		return err
	}, map[string]string{
		`{"issuer":"ftp://a"}`: "issuer", `{"leeway":61}`: "leeway", `{"key_type":"rsa-2048"}`: "key_type",
		`{"rotation":{"lead_time":1}}`: "rotation.lead_time", `{"import":{"kid":"a b"}}`: "import.kid",
		`{"outbound":true,"authorization_endpoint":"https://a"}`: "authorization_endpoint",
	})
	check(func(body string) error {
		_, err := n.JWT.WriteProfile(t.Context(), n.RootCall("jwt/issuers/acme/profiles/p"), "acme", "p", []byte(body))
		return err
	}, map[string]string{
		`{"ttl":7200}`: "ttl", `{"claims":{"forced":{"iss":1}}}`: "claims.forced", `{"omit":["jti"]}`: "omit",
		`{"encrypt":{"transit_key":"none","alg":"dir","enc":"A256GCM"}}`: "encrypt.transit_key",
		`{"chosen_by_the_client":1}`:                                     "",
	})
	check(func(body string) error {
		req := decoded[wire.ForeignIssuer](t, `{"issuer":"https://idp.example","jwks_url":"https://127.0.0.1:1/keys",
			"algs":["ES256"],"audience":"app","subject":"corp:{{sub}}","max_ttl":60}`, body)
		_, err := n.JWT.WriteForeign(t.Context(), n.RootCall("jwt/foreign/corp"), "corp", req)
		return err
	}, map[string]string{
		`{"algs":[]}`: "algs", `{"audience":" app"}`: "audience", `{"subject":"corp"}`: "subject", `{"claims":{"/a":[]}}`: "claims",
	})
	check(func(body string) error {
		req := decoded[wire.OAuthClient](t, `{"profiles":["web"],"redirect_uris":["https://shop.example/cb"]}`, body)
		_, err := n.OAuth.WriteClient(t.Context(), n.RootCall("jwt/issuers/acme/clients/shop"), "acme", "shop", req)
		return err
	}, map[string]string{
		`{}`: "approle", `{"profiles":["none"]}`: "profiles", `{"redirect_uris":["/cb"]}`: "redirect_uris",
		`{"token_endpoint_auth_method":"none"}`: "dpop_bound_access_tokens",
	})
}
