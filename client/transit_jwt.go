package client

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/url"

	"github.com/go-json-experiment/json/jsontext"

	"github.com/signet-kms/signet/client/wire"
)

// SignJWT returns a JWT that the key has signed. The server chooses the key version, and sets the header's alg and kid.
// It adds no claims, so set exp yourself. The client needs the update capability on MOUNT/sign/NAME.
//
// alg is the JOSE algorithm, such as "RS256", and may be empty for an ECDSA or ML-DSA key. claims is encoded with
// encoding/json, unless it is a []byte or a [json.RawMessage], which is signed byte for byte. header adds fields such
// as typ, and may be nil. For batches and other options, set the request's Claims in [Transit.Sign] or
// [Transit.SignBatch].
func (t Transit) SignJWT(ctx context.Context, key, alg string, claims any, header map[string]any) (string, error) {
	req := wire.SignRequest{Alg: wire.StringOf(alg)}
	var err error
	if req.Claims, err = quotedJSON(claims); err != nil {
		return "", fmt.Errorf("can't encode the claims: %w", err)
	}
	if header != nil {
		if req.Header, err = quotedJSON(header); err != nil {
			return "", fmt.Errorf("can't encode the header: %w", err)
		}
	}

	out, err := t.Sign(ctx, key, req)
	if rejection, ok := errors.AsType[*Error](err); ok && rejection.Field == "input" {
		return "", fmt.Errorf("the server must run Signet 0.8.0 or later to sign a JWT: %w", err)
	}
	if err != nil {
		return "", err
	}
	if out.Token == nil {
		return "", t.missing("token", "sign", key)
	}
	return out.Token.Reveal(), nil
}

// quotedJSON returns a string that contains the JSON of value. The request's encoder would reformat a plain object.
func quotedJSON(value any) (jsontext.Value, error) {
	switch raw := value.(type) {
	case []byte:
		return jsontext.AppendQuote(nil, raw)
	case json.RawMessage:
		return jsontext.AppendQuote(nil, raw)
	}

	// This can't be a case of the switch, because Go 1.27 makes it the same type as json.RawMessage.
	if raw, ok := value.(jsontext.Value); ok {
		return jsontext.AppendQuote(nil, raw)
	}

	encoded, err := json.Marshal(value)
	if err != nil {
		return nil, err
	}
	return jsontext.AppendQuote(nil, encoded)
}

// JWKS returns the key's published versions as a JSON Web Key Set (RFC 7517, section 5). If alg isn't empty, each JWK
// states that algorithm. The client needs the read capability on MOUNT/keys/NAME.
//
// Each call makes a request. To serve a JWKS yourself, use a [KeySet], which keeps a copy.
func (t Transit) JWKS(ctx context.Context, key, alg string) ([]byte, error) {
	path, err := t.path("keys", key, "jwks")
	if err != nil {
		return nil, err
	}

	cl := call{method: http.MethodGet, path: path}
	if alg != "" {
		cl.query = url.Values{"alg": {alg}}
	}
	got, err := t.c.send(ctx, cl)
	if hasCode(err, wire.UnsupportedPath) {
		return nil, fmt.Errorf("a key's JWKS needs a transit mount, and Signet 0.8.0 or later: %w", err)
	}
	if err != nil {
		return nil, err
	}

	var jwks struct {
		Keys jsontext.Value `json:"keys"`
	}
	if err := cl.decode(got, &jwks); err != nil {
		return nil, err
	}
	if jwks.Keys.Kind() != '[' {
		return nil, cl.badResponse("missing keys")
	}
	return got.body, nil
}
