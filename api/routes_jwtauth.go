package api

import (
	"context"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms"
	"github.com/signet-kms/signet/kms/auth"
	"github.com/signet-kms/signet/kms/auth/jwtauth"
)

// jwtLoginBody is the body limit of a request that may wait for another server, and holds its body
// meanwhile. It has room for the longest JWT.
const jwtLoginBody = 96 << 10

// jwtAuthRoutes returns the routes of the auth methods jwt and oidc, which are the same. Those that may
// wait for the issuer have the longer timeout.
func (s *Server) jwtAuthRoutes() (routes []*route) {
	for _, method := range []struct {
		at string
		*jwtauth.Service
	}{{"auth/jwt/", s.kms.JWTAuth}, {"auth/oidc/", s.kms.OIDCAuth}} {
		at, m := method.at, method.Service
		routes = append(routes, []*route{
			{"POST PUT", at + "login", jwtLoginBody, making, public, vaultAPI, at + "login",
				"Log in with a JWT.", login(m.Login)},
			{"POST PUT", at + "oidc/auth_url", jwtLoginBody, making, public, vaultAPI, at + "oidc/auth_url",
				"Begin a person's login: get the provider's URL for the browser.", beforeLogin(m.AuthURL)},
			{"GET", at + "oidc/callback", noBody, making, public, vaultAPI, at + "login",
				"Finish a person's login with `state`, `code` and `client_nonce` in the query.", callbackInQuery(m)},
			{"POST PUT", at + "oidc/callback", jwtLoginBody, making, public, vaultAPI, at + "login",
				"Finish a person's login.", login(m.Callback)},
			{"POST PUT", at + "explain", controlBody, making, token, signetAPI, at + "explain",
				"Show which rules of a role a JWT meets. No token is issued.", write(m.Explain)},
			{"GET", at + "config", noBody, quick, token, vaultAPI, at + "config/read",
				"Read the method's settings.", read(m.ReadConfig)},
			{"POST PUT", at + "config", controlBody, making, token, vaultAPI, at + "config/write",
				"Replace the method's settings: the issuer, and the source of its keys.", update(m.WriteConfig)},
			{"LIST", at + "role", noBody, quick, token, vaultAPI, at + "role/list",
				"List the roles.", list(m.ListRoles)},
			{"GET", at + "role/{role}", noBody, quick, token, vaultAPI, at + "role/read",
				"Describe a role.", readNamed(m.ReadRole)},
			{"POST PUT", at + "role/{role}", controlBody, commit, token, vaultAPI, at + "role/write",
				"Create or change a role.", updateNamed(m.WriteRole)},
			{"DELETE", at + "role/{role}", noBody, commit, token, vaultAPI, at + "role/delete",
				"Delete a role.", remove(m.DeleteRole)},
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
func callbackInQuery(m *jwtauth.Service) handler {
	return func(rq *request) error {
		q := rq.query()
		q.Get("id_token") // always sent, and empty in the code flow
		in := wire.OIDCCallbackRequest{State: wire.SecretOf(q.Get("state")), Code: wire.SecretOf(q.Get("code")), ClientNonce: wire.SecretOf(q.Get("client_nonce"))}
		return login(func(ctx context.Context, c *kms.Call, _ nothing) (kms.Token, auth.TokenInfo, error) {
			return m.Callback(ctx, c, in)
		})(rq)
	}
}
