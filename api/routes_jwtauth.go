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
func jwtAuthRoutes(service *kms.Service) (routes []*route) {
	for _, typ := range []string{"jwt", "oidc"} {
		k := service.JWTAuth[typ]
		routes = append(routes, []*route{
			{methods: "POST PUT", pattern: "auth/" + typ + "/login", action: "auth/" + typ + "/login",
				auth: public, vault: true, body: jwtLoginBody, timeout: making,
				doc:   "Log in with a JWT. A mount of the type `oidc` has the same routes as one of the type `jwt`.",
				serve: login(k.Login)},
			{methods: "POST PUT", pattern: "auth/" + typ + "/oidc/auth_url", action: "auth/" + typ + "/oidc/auth_url",
				auth: public, vault: true, body: jwtLoginBody, timeout: making,
				doc:   "Begin a person's login: get the provider's URL for the browser.",
				serve: beforeLogin(k.AuthURL)},
			{methods: "GET", pattern: "auth/" + typ + "/oidc/callback", action: "auth/" + typ + "/login",
				auth: public, vault: true, timeout: making,
				doc:   "Finish a person's login with `state`, `code`, `client_nonce`, and the provider's `iss` in the query.",
				serve: callbackInQuery(k.Callback)},
			{methods: "POST PUT", pattern: "auth/" + typ + "/oidc/callback", action: "auth/" + typ + "/login",
				auth: public, vault: true, body: jwtLoginBody, timeout: making,
				doc: "Finish a person's login.", serve: login(k.Callback)},
			{methods: "POST PUT", pattern: "auth/" + typ + "/explain", action: "auth/" + typ + "/explain",
				timeout: making,
				doc:     "Show which rules of a role a JWT meets. No token is issued.", serve: write(k.Explain)},
			{methods: "GET", pattern: "auth/" + typ + "/config", action: "auth/" + typ + "/config/read", vault: true,
				doc: "Read the method's settings.", serve: read(k.ReadConfig)},
			{methods: "POST PUT", pattern: "auth/" + typ + "/config", action: "auth/" + typ + "/config/write",
				vault: true, timeout: making,
				doc:   "Replace the method's settings: the issuer, and the source of its keys.",
				serve: update(k.WriteConfig)},
			{methods: "LIST", pattern: "auth/" + typ + "/role", action: "auth/" + typ + "/role/list", vault: true,
				doc: "List the roles.", serve: list(k.ListRoles)},
			{methods: "GET", pattern: "auth/" + typ + "/role/{role}", action: "auth/" + typ + "/role/read", vault: true,
				doc: "Describe a role.", serve: readNamed(k.ReadRole)},
			{methods: "POST PUT", pattern: "auth/" + typ + "/role/{role}", action: "auth/" + typ + "/role/write",
				vault: true,
				doc:   "Create or change a role.", serve: updateNamed(k.WriteRole)},
			{methods: "DELETE", pattern: "auth/" + typ + "/role/{role}", action: "auth/" + typ + "/role/delete",
				vault: true,
				doc:   "Delete a role.", serve: remove(k.DeleteRole)},
		}...)
	}
	return routes
}

// callbackQuery has the parameters that the provider appended to the redirect URI.
type callbackQuery struct {
	State       Param `json:"state" api:"required"`  // The state that the provider returned.
	Code        Param `json:"code" api:"required"`   // The authorization code that the provider returned.
	ClientNonce Param `json:"client_nonce"`          // The client_nonce of the request to auth_url.
	Issuer      Param `json:"iss"`                   // The issuer that the provider returned (RFC 9207).
	IDToken     Param `json:"id_token" api:"compat"` // Vault's CLI always sends this. It has no effect.
}

// callbackInQuery serves the callback as Vault's CLI sends it.
func callbackInQuery(method func(context.Context, *kms.Call, wire.OIDCCallbackRequest) (kms.Token, auth.TokenInfo, error)) handler {
	return handleQuery(func(rq *request, q *callbackQuery, _ *nothing) (issued, error) {
		q.IDToken.Text()
		in := wire.OIDCCallbackRequest{
			State: wire.SecretOf(q.State.Text()), Code: wire.SecretOf(q.Code.Text()), ClientNonce: wire.SecretOf(q.ClientNonce.Text()),
		}
		if q.Issuer.Given() {
			in.Issuer = wire.StringOf(q.Issuer.Text())
		}
		if err := rq.begin(false); err != nil {
			return issued{}, err
		}
		return loggedIn(method(rq.context(), rq.call, in))
	})
}
