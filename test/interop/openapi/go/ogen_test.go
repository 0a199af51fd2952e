package clients

import (
	"cmp"
	"context"
	"reflect"
	"strings"
	"testing"

	"github.com/ogen-go/ogen/ogenerrors"

	"github.com/signet-kms/signet/test/interop/openapi/go/ogen"
)

// credentials is an ogen.SecuritySource with a Signet token, and an end user's access token that isn't valid.
type credentials struct{ token string }

func (c credentials) Token(context.Context, ogen.OperationName) (ogen.Token, error) {
	return ogen.Token{APIKey: c.token}, nil
}

func (credentials) AccessToken(context.Context, ogen.OperationName) (ogen.AccessToken, error) {
	return ogen.AccessToken{Token: "invalid"}, nil
}

func (credentials) Bearer(context.Context, ogen.OperationName) (ogen.Bearer, error) {
	return ogen.Bearer{}, ogenerrors.ErrSkipClientSecurity
}

func (credentials) Basic(context.Context, ogen.OperationName) (ogen.Basic, error) {
	return ogen.Basic{}, ogenerrors.ErrSkipClientSecurity
}

// The objects that ogen's client creates.
const (
	name    = "ogen" // the issuer and its profile
	keyName = "ogen-key"
)

// Later steps use the objects of earlier ones.
func TestOgen(t *testing.T) {
	c, err := ogen.NewClient(setting(t, "SIGNET_ADDR"), credentials{setting(t, "SIGNET_TOKEN")})
	if err != nil {
		t.Fatal(err)
	}

	t.Run("sign", func(t *testing.T) { signWithOgen(t, c) })
	t.Run("list", func(t *testing.T) { listWithOgen(t, c) })
	t.Run("issue a JWT", func(t *testing.T) { issueWithOgen(t, c) })
	t.Run("revoke JWTs", func(t *testing.T) { revokeWithOgen(t, c) })
	t.Run("read everything", func(t *testing.T) { readAllWithOgen(t, c) })
}

func signWithOgen(t *testing.T, c *ogen.Client) {
	ctx := t.Context()
	const input = "aGVsbG8="

	create := ogen.NewOptKeyCreateRequest(ogen.KeyCreateRequest{Type: ogen.NewOptKeyCreateRequestType("ed25519")})
	created, err := c.TransitKeysWrite(ctx, create, ogen.TransitKeysWriteParams{Mount: "transit", Name: keyName})
	as[*ogen.TransitKeysWriteOKHeaders](t, created, err)

	key := ogen.TransitSignParams{Mount: "transit", Name: keyName}
	signed, err := c.TransitSign(ctx, ogen.NewOptSignRequest(ogen.SignRequest{Input: ogen.NewOptString(input)}), key)
	signature := as[*ogen.TransitSignOKHeaders](t, signed, err).Response.Data.SignData.Signature

	verify := ogen.VerifyRequest{Input: ogen.NewOptString(input), Signature: ogen.NewOptString(signature)}
	verified, err := c.TransitVerify(ctx, ogen.NewOptVerifyRequest(verify), ogen.TransitVerifyParams(key))
	equal(t, "valid", as[*ogen.TransitVerifyOKHeaders](t, verified, err).Response.Data.VerifyData.Valid, true)

	item := ogen.SignItemInput{Input: ogen.NewOptString(input)}
	batch := ogen.SignRequest{BatchInput: []ogen.SignItemInput{item, item}}
	signed, err = c.TransitSign(ctx, ogen.NewOptSignRequest(batch), key)
	results := as[*ogen.TransitSignOKHeaders](t, signed, err).Response.Data.BatchDataOfSignResult.BatchResults
	equal(t, "the number of results", len(results), 2)

	signed, err = c.TransitSign(ctx, ogen.NewOptSignRequest(ogen.SignRequest{}), key)
	equal(t, "the error's field", as[*ogen.ErrorStatusCodeWithHeaders](t, signed, err).Response.Field.Value, "input")

	// An error of encrypt has to be told apart from a batch with failed items.
	encrypted, err := c.TransitEncrypt(ctx, ogen.OptEncryptRequest{}, ogen.TransitEncryptParams(key))
	failure := as[*ogen.TransitEncryptDefStatusCodeWithHeaders](t, encrypted, err).Response
	equal(t, "the error's code", failure.ErrorBody.Code, "key_type_unsupported")

	box := ogen.TransitKeysWriteParams{Mount: "transit", Name: "ogen-box"}
	created, err = c.TransitKeysWrite(ctx, ogen.NewOptKeyCreateRequest(ogen.KeyCreateRequest{}), box)
	as[*ogen.TransitKeysWriteOKHeaders](t, created, err)

	damaged := ogen.DecryptRequest{BatchInput: []ogen.DecryptItemInput{{Ciphertext: "damaged"}}}
	boxKey := ogen.TransitDecryptParams{Mount: box.Mount, Name: box.Name}
	decrypted, err := c.TransitDecrypt(ctx, ogen.NewOptDecryptRequest(damaged), boxKey)
	failedBatch := as[*ogen.TransitDecryptDefStatusCodeWithHeaders](t, decrypted, err).Response
	equal(t, "a failed batch is an ordinary error", failedBatch.IsErrorBody(), false)
}

func listWithOgen(t *testing.T, c *ogen.Client) {
	params := ogen.TransitKeysListParams{Mount: "transit", List: "true"}
	listed, err := c.TransitKeysList(t.Context(), params)
	equal(t, "only names", as[*ogen.TransitKeysListOKHeaders](t, listed, err).Response.Data.IsKeys(), true)

	params.Detail = ogen.NewOptBool(true)
	listed, err = c.TransitKeysList(t.Context(), params)
	details := as[*ogen.TransitKeysListOKHeaders](t, listed, err).Response.Data.TransitKeysListOKData1
	equal(t, "the key's type", details.KeyInfo[keyName].KeySummary.Type, "ed25519")
}

func issueWithOgen(t *testing.T, c *ogen.Client) {
	ctx := t.Context()

	issuer := ogen.NewOptIssuerRequest(ogen.IssuerRequest{Issuer: ogen.NewOptString("https://ogen.example")})
	created, err := c.JwtIssuersWrite(ctx, issuer, ogen.JwtIssuersWriteParams{Issuer: name})
	as[*ogen.JwtIssuersWriteOKHeaders](t, created, err)

	profile := ogen.ProfileRequest{Audience: []string{"orders"}, TTL: ogen.NewOptDuration(ogen.NewStringDuration("5m"))}
	written, err := c.JwtIssuersProfilesWrite(ctx, ogen.NewOptProfileRequest(profile),
		ogen.JwtIssuersProfilesWriteParams{Issuer: name, Profile: name})
	as[*ogen.JwtIssuersProfilesWriteOKHeaders](t, written, err)

	claims := ogen.NewOptJWTSignBodyInput(ogen.JWTSignBodyInput{Sub: ogen.NewOptString("user:1")})
	signed, err := c.JwtSign(ctx, claims, ogen.JwtSignParams{Issuer: name, Profile: name})
	token := as[*ogen.JwtSignOKHeaders](t, signed, err).Response.Data.JWTSignData.Token
	equal(t, "the number of dots in the token", strings.Count(token, "."), 2)

	gateway := ogen.JwtAuthorizeReadParams{Issuer: name, Audience: ogen.NewOptString("orders")}
	denied, err := c.JwtAuthorizeRead(ctx, gateway)
	as[*ogen.JwtAuthorizeReadUnauthorized](t, denied, err)
}

// Both forms of this response have the field "effective".
func revokeWithOgen(t *testing.T, c *ogen.Client) {
	for _, body := range []string{`{"sub":"user:1"}`, `{"jti":"a"}`, `{"batch_input":[{"jti":"b"}]}`} {
		var request ogen.JWTRevokeRequest
		equal(t, "the decoding error", request.UnmarshalJSON([]byte(body)), nil)

		params := ogen.JwtRevokeParams{Issuer: name}
		revoked, err := c.JwtRevoke(t.Context(), ogen.NewOptJWTRevokeRequest(request), params)
		as[*ogen.JwtRevokeOKHeaders](t, revoked, err)
	}
}

// readAllWithOgen calls every read and list. Many of the objects don't exist, but each response must decode.
func readAllWithOgen(t *testing.T, c *ogen.Client) {
	special := map[string]string{"Mount": "transit", "List": "true", "Name": keyName, "Version": "1"}

	for method, call := range reflect.ValueOf(c).Methods() {
		if !strings.HasSuffix(method.Name, "Read") && !strings.HasSuffix(method.Name, "List") {
			continue
		}

		arguments := []reflect.Value{reflect.ValueOf(t.Context())}
		if call.Type().NumIn() == 2 {
			params := reflect.New(call.Type().In(1)).Elem()
			for field, value := range params.Fields() {
				if value.Kind() == reflect.String { // optional parameters are structs
					value.SetString(cmp.Or(special[field.Name], name))
				}
			}
			arguments = append(arguments, params)
		}

		if err := call.Call(arguments)[1].Interface(); err != nil {
			t.Errorf("%s: %v", method.Name, err)
		}
	}
}
