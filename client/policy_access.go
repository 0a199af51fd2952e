package client

import (
	"context"
	"net/http"
	"net/url"

	"github.com/signet-kms/signet/client/wire"
)

// WhoCan lists the policies, roles, and applications that can use a key, an issuer, or a profile, and counts
// the tokens that can. A partial result is not an error: check Incomplete. It requires update and sudo on
// sys/policies/access.
func (s Sys) WhoCan(ctx context.Context, req wire.AccessRequest) (wire.AccessData, error) {
	return fetch[wire.AccessData](ctx, s.c, call{method: http.MethodPost, path: "sys/policies/access", body: req})
}

// PolicyHolders lists the roles and applications that have the named policy, and counts its tokens. The policy need
// not exist. If name is empty, the result covers all policies. It requires read and sudo on sys/policies/holders.
func (s Sys) PolicyHolders(ctx context.Context, name string) (wire.PolicyHoldersData, error) {
	request := call{method: http.MethodGet, path: "sys/policies/holders"}
	if name != "" {
		request.query = url.Values{"policy": {name}}
	}
	return fetch[wire.PolicyHoldersData](ctx, s.c, request)
}
