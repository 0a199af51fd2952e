package client

import (
	"context"
	"net/http"

	"github.com/signet-kms/signet/client/wire"
)

// Sign issues a token under a profile. req.BatchInput must be nil. If the profile does not allow a
// claim, audience or lifetime, Sign returns an [*Error] with the code [wire.ClaimNotAllowed]. The
// message names the rejected item.
//
// Concurrent calls for one profile and with equal req.Context share batch requests, unless the issuer's
// algorithm is slow or the deadline is near; see [Config.NoCoalescing].
func (j JWT) Sign(ctx context.Context, issuer, profile string, req wire.JWTSignRequest) (wire.JWTSignData, error) {
	body := req.Body()
	cl, err := j.token(body, "sign", issuer, profile)
	if err != nil {
		return wire.JWTSignData{}, err
	}
	if req.BatchInput == nil {
		cl.batchable = &batchable{
			common: wire.JWTSignRequest{Context: req.Context},
			item:   wire.JWTSignBodyItem{JWTSignItem: wire.JWTSignItem{JWTSignInput: req.JWTSignInput}, Scope: body.Scope},
			limit:  j.c.profiles.of(cl.path), stall: revocationStall,
		}
	}
	out, err := fetch[wire.JWTSignData](ctx, j.c, cl)
	if err == nil && (out.Token.Reveal() == "" || out.JTI == "") {
		err = cl.badResponse("missing token")
	}
	if err == nil {
		j.c.profiles.learn(cl.path, out.Token.Reveal())
	}
	return out, err
}

// SignBatch issues a token for each item in req.BatchInput. It returns one result per item, in
// order, each with its own error. Only BatchInput and Context may be set in req.
func (j JWT) SignBatch(ctx context.Context, issuer, profile string, req wire.JWTSignRequest) ([]wire.JWTSignResult, error) {
	cl, err := j.token(req.Body(), "sign", issuer, profile)
	return tokenBatch[wire.JWTSignResult](ctx, j, cl, len(req.BatchInput), err)
}

// Verify checks that req.Token was signed by the issuer, is currently valid and satisfies req.
// req.BatchInput must be nil. A token that fails these checks causes no error: the result's Active
// field is false and its Reason field says why. With req.Explain, its Checks field lists every
// check; servers older than that field refuse the request with [wire.UnknownField].
//
// A token that is bound to a key has the reason [wire.ReasonBadProof], unless req.AllowBound says that
// the caller checks DPoP proofs.
func (j JWT) Verify(ctx context.Context, issuer string, req wire.JWTVerifyRequest) (wire.JWTVerifyData, error) {
	// Active is a pointer, so that a response without the field is not mistaken for false.
	type verdict struct {
		Active *bool `json:"active"`
		wire.JWTVerifyData
	}
	cl, err := j.token(req, "verify", issuer)
	if err != nil {
		return wire.JWTVerifyData{}, err
	}
	cl.mutates, cl.unkeyed = req.SingleUse, req.SingleUse
	out, err := fetch[verdict](ctx, j.c, cl)
	if err == nil && out.Active == nil {
		err = cl.badResponse("missing verdict")
	}
	if err != nil {
		return wire.JWTVerifyData{}, err
	}
	out.JWTVerifyData.Active = *out.Active
	return out.JWTVerifyData, nil
}

// VerifyBatch checks each token in req.BatchInput against req. It returns one result per item, in
// order.
func (j JWT) VerifyBatch(ctx context.Context, issuer string, req wire.JWTVerifyRequest) ([]wire.JWTVerifyResult, error) {
	cl, err := j.token(req, "verify", issuer)
	cl.mutates, cl.unkeyed = req.SingleUse, req.SingleUse
	return tokenBatch[wire.JWTVerifyResult](ctx, j, cl, len(req.BatchInput), err)
}

// token builds a call to an endpoint under jwt/. The call counts as read-only, so callers that
// revoke or consume a JWT must set call.mutates.
func (j JWT) token(req any, names ...string) (call, error) {
	path, err := join("jwt", names...)
	return call{method: http.MethodPost, path: path, body: req}, err
}

func tokenBatch[T any](ctx context.Context, j JWT, cl call, items int, err error) ([]T, error) {
	if err != nil {
		return nil, err
	}
	cl.lengthy = true
	out, err := fetch[wire.BatchData[T]](ctx, j.c, cl)
	if err == nil && len(out.BatchResults) != items {
		return nil, cl.badResponse("missing batch results")
	}
	return out.BatchResults, err
}
