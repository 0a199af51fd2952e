package client

import (
	"context"
	"net/http"

	"github.com/signet-kms/signet/client/wire"
)

// WhoCan lists the policies, roles, and applications that can use a key, an issuer, or a profile, and counts
// the tokens that can. A partial result is not an error: check Incomplete. It requires update and sudo on
// sys/policies/access.
func (s Sys) WhoCan(ctx context.Context, req wire.AccessRequest) (wire.AccessData, error) {
	return fetch[wire.AccessData](ctx, s.c, call{method: http.MethodPost, path: "sys/policies/access", body: req})
}
