package api

import (
	"context"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms"
	"github.com/signet-kms/signet/kms/auth"
)

// jwtLoginBody is the body limit of a request that may wait for another server, and holds its body
// meanwhile. It has room for the longest JWT.
const jwtLoginBody = 96 << 10

// jwtAuthRoutes returns the routes of the auth methods jwt and oidc, which are the same. Those that may
// wait for the issuer have the longer timeout.
func (s *Server) jwtAuthRoutes() (routes []*route) {
	for _, typ := range []string{"jwt", "oidc"} {
		k := s.kms.JWTAuth[typ]
		routes = append(routes, []*route{
			{"POST PUT", "auth/" + typ + "/login", jwtLoginBody, making, public, vaultAPI, "auth/" + typ + "/login",
				"Log in with a JWT. A mount of the type `oidc` has the same routes as one of the type `jwt`.", login(k.Login)},
			{"POST PUT", "auth/" + typ + "/oidc/auth_url", jwtLoginBody, making, public, vaultAPI, "auth/" + typ + "/oidc/auth_url",
				"Begin a person's login: get the provider's URL for the browser.", beforeLogin(k.AuthURL)},
			{"GET", "auth/" + typ + "/oidc/callback", noBody, making, public, vaultAPI, "auth/" + typ + "/login",
				"Finish a person's login with `state`, `code`, `client_nonce`, and the provider's `iss` in the query.", callbackInQuery(k.Callback)},
			{"POST PUT", "auth/" + typ + "/oidc/callback", jwtLoginBody, making, public, vaultAPI, "auth/" + typ + "/login",
				"Finish a person's login.", login(k.Callback)},
			{"POST PUT", "auth/" + typ + "/explain", controlBody, making, token, signetAPI, "auth/" + typ + "/explain",
				"Show which rules of a role a JWT meets. No token is issued.", write(k.Explain)},
			{"GET", "auth/" + typ + "/config", noBody, quick, token, vaultAPI, "auth/" + typ + "/config/read",
				"Read the method's settings.", read(k.ReadConfig)},
			{"POST PUT", "auth/" + typ + "/config", controlBody, making, token, vaultAPI, "auth/" + typ + "/config/write",
				"Replace the method's settings: the issuer, and the source of its keys.", update(k.WriteConfig)},
			{"LIST", "auth/" + typ + "/role", noBody, quick, token, vaultAPI, "auth/" + typ + "/role/list",
				"List the roles.", list(k.ListRoles)},
			{"GET", "auth/" + typ + "/role/{role}", noBody, quick, token, vaultAPI, "auth/" + typ + "/role/read",
				"Describe a role.", readNamed(k.ReadRole)},
			{"POST PUT", "auth/" + typ + "/role/{role}", controlBody, commit, token, vaultAPI, "auth/" + typ + "/role/write",
				"Create or change a role.", updateNamed(k.WriteRole)},
			{"DELETE", "auth/" + typ + "/role/{role}", noBody, commit, token, vaultAPI, "auth/" + typ + "/role/delete",
				"Delete a role.", remove(k.DeleteRole)},
		}...)
	}
	return routes
}

// beforeLogin is like [write], for a public route.
func beforeLogin[Req, Resp any](method func(context.Context, *kms.Call, Req) (Resp, error)) handler {
	return handle(func(rq *request, in *Req) (out Resp, err error) {
		call, err := rq.begin(false)
		if err != nil {
			rq.s.kms.Core.Reject(rq.origin, nil, err)
			return out, err
		}
		ctx, cancel := rq.context()
		defer cancel()
		rq.call = call
		return method(ctx, call, *in)
	})
}

// callbackInQuery serves the callback as Vault's CLI sends it.
func callbackInQuery(method func(context.Context, *kms.Call, wire.OIDCCallbackRequest) (kms.Token, auth.TokenInfo, error)) handler {
	return func(rq *request) error {
		q := rq.query()
		q.Get("id_token") // always sent, and empty in the code flow
		in := wire.OIDCCallbackRequest{State: wire.SecretOf(q.Get("state")), Code: wire.SecretOf(q.Get("code")), ClientNonce: wire.SecretOf(q.Get("client_nonce"))}
		if q.Has("iss") {
			in.Issuer = wire.StringOf(q.Get("iss"))
		}
		return login(func(ctx context.Context, c *kms.Call, _ nothing) (kms.Token, auth.TokenInfo, error) {
			return method(ctx, c, in)
		})(rq)
	}
}
