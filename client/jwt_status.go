package client

import (
	"context"

	"github.com/signet-kms/signet/client/wire"
)

// Status returns the state and the history of a token or a jti, and whether the issuer issued it. It
// uses nothing up, and waits until all nodes have searched their audit logs. progress, which may be
// nil, is called every few seconds until then. A forged token is no error: look at Origin. It requires
// update and sudo on jwt/status/ISSUER.
func (j JWT) Status(ctx context.Context, issuer string, req wire.JWTStatusRequest, progress func(wire.JWTStatusProgress)) (wire.JWTStatus, error) {
	for {
		cl, err := j.token(req, "status", issuer)
		if err != nil {
			return wire.JWTStatus{}, err
		}
		out, err := fetch[wire.JWTStatus](ctx, j.c, cl)
		switch {
		case err != nil:
			return wire.JWTStatus{}, err
		case out.Done && out.Origin != "":
			return out, nil
		case out.Done || out.Progress == nil:
			return wire.JWTStatus{}, cl.badResponse("missing origin")
		case progress != nil:
			progress(*out.Progress)
		}
		req.ID = out.ID
	}
}
