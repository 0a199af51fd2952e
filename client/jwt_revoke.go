package client

import (
	"context"
	"net/http"
	"net/url"

	"github.com/go-json-experiment/json"
	"github.com/go-json-experiment/json/jsontext"

	"github.com/signet-kms/signet/client/wire"
)

// Revoke revokes JWTs. It can revoke a single token, given by value or by jti. It can also revoke
// all tokens of a subject or an application that were issued before a given time (by default, now).
// req.BatchInput must be nil.
//
// When Revoke returns, the revocation is durable and enforced on every node. Revoking twice is not
// an error.
func (j JWT) Revoke(ctx context.Context, issuer string, req wire.JWTRevokeRequest) (wire.JWTRevokeData, error) {
	cl, err := j.token(req, "revoke", issuer)
	if err != nil {
		return wire.JWTRevokeData{}, err
	}
	cl.mutates = true
	out, err := fetch[wire.JWTRevokeData](ctx, j.c, cl)
	if err == nil && out.Effective == "" {
		err = cl.badResponse("missing revocation result")
	}
	return out, err
}

// RevokeBatch applies the revocations in req.BatchInput in one step. It returns one result per
// item, in order, each with its own error.
func (j JWT) RevokeBatch(ctx context.Context, issuer string, req wire.JWTRevokeRequest) ([]wire.JWTRevokeResult, error) {
	cl, err := j.token(req, "revoke", issuer)
	cl.mutates = true
	return tokenBatch[wire.JWTRevokeResult](ctx, j, cl, len(req.BatchInput), err)
}

// Introspect queries a token's status (RFC 7662). An inactive token is not an error, and the result
// has no details about it. The Claims field of [wire.Introspection] holds the full response.
//
// A token that is bound to a key counts as inactive, with the TokenType [wire.TokenTypeDPoP]: a thief
// may have sent it. A caller that checks DPoP proofs uses [JWT.IntrospectBound].
func (j JWT) Introspect(ctx context.Context, issuer string, token Secret) (wire.Introspection, error) {
	out, err := j.IntrospectBound(ctx, issuer, token)
	if out.TokenType == wire.TokenTypeDPoP {
		return wire.Introspection{TokenType: out.TokenType, Claims: jsontext.Value(`{"active":false}`)}, err
	}
	return out, err
}

// IntrospectBound is like Introspect, but a bound token can be active. If TokenType is [wire.TokenTypeDPoP],
// the caller must check that the request has a proof of the key in the claim cnf (RFC 9449, section 7).
func (j JWT) IntrospectBound(ctx context.Context, issuer string, token Secret) (wire.Introspection, error) {
	path, err := join("jwt/introspect", issuer)
	if err != nil {
		return wire.Introspection{}, err
	}
	cl := call{method: http.MethodPost, path: path, body: url.Values{"token": {token.Reveal()}}}
	var raw jsontext.Value
	if err := j.c.do(ctx, cl, &raw); err != nil {
		return wire.Introspection{}, err
	}
	var out struct {
		Active *bool `json:"active"`
		wire.Introspection
	}
	if err := json.Unmarshal(raw, &out); err != nil || out.Active == nil {
		return wire.Introspection{}, cl.badResponse("missing verdict")
	}
	out.Introspection.Active, out.Introspection.Claims = *out.Active, raw
	return out.Introspection, nil
}
