package api

import (
	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms"
	"github.com/signet-kms/signet/kms/auth"
)

// consoleRoutes returns the routes for sessions of the web console.
func consoleRoutes(k *kms.Service) []*route {
	return []*route{
		{methods: "POST PUT", pattern: "sys/console/session", action: "sys/console/session/open", body: noBody,
			doc: "Exchange the caller's token for a console session. Needs no policy, but a rule can deny it. With " +
				"?own_token=true, the token of an external login ends with the session.",
			serve: handleQuery(openSession)},
		{methods: "DELETE", pattern: "sys/console/session", action: "sys/console/session/close",
			doc: "End the caller's console session.", serve: handle(closeSession)},
		{methods: "POST PUT", pattern: "sys/console/session/renew", action: "sys/console/session/renew",
			body: noBody,
			doc:  "Restart the idle time of the caller's console session.", serve: fetch(k.Auth.RenewSession)},
		{methods: "GET", pattern: "sys/console/logins", action: "sys/console/logins", auth: public,
			doc:   "List the auth methods at which people can log in, if their listing_visibility is unauth.",
			serve: handle(listLogins)},
	}
}

// wrappingRoutes returns the routes for response wrapping.
func wrappingRoutes(k *kms.Service) []*route {
	return []*route{
		{methods: "POST PUT", pattern: "sys/wrapping/wrap", action: "sys/wrapping/wrap", vault: true,
			doc: "Wrap the JSON object in the body. Needs the header X-Vault-Wrap-TTL.", serve: handle(wrapData)},
		{methods: "POST PUT", pattern: "sys/wrapping/unwrap", action: "sys/wrapping/unwrap",
			auth: public, vault: true,
			doc: "Exchange a wrapping token for its response, once. Send it as the client token, or in the body " +
				"along with any valid client token.",
			serve: handle(unwrapResponse).returning(rawResponse("application/json"))},
		{methods: "GET POST PUT", pattern: "sys/wrapping/lookup", action: "sys/wrapping/lookup",
			auth: public, vault: true, timeout: quick,
			doc: "Describe a wrapping token without using it.", serve: handle(lookupWrapping)},
		{methods: "POST PUT", pattern: "sys/wrapping/rewrap", action: "sys/wrapping/rewrap", vault: true,
			doc: "Replace a wrapping token with a new one for the same response.", serve: handle(rewrapResponse)},
		{methods: "GET", pattern: "sys/wrapping/owners", action: "sys/wrapping/owners",
			doc:   "List the owners of wrapped responses, with their bytes. Needs sudo.",
			serve: read(k.Wrapping.Owners)},
		{methods: "DELETE", pattern: "sys/wrapping/owners/{name}", action: "sys/wrapping/owners/revoke",
			doc:   "Revoke all wrapping tokens of the owner with this id. Needs sudo.",
			serve: remove(k.Wrapping.RevokeOwner)},
	}
}

// tokenRoutes returns the routes for tokens and token roles.
func tokenRoutes(k *kms.Service) []*route {
	return []*route{
		{methods: "POST PUT", pattern: "auth/token/create", action: "auth/token/create", vault: true,
			doc: "Create a token.", serve: handle(createToken)},
		{methods: "POST PUT", pattern: "auth/token/create-orphan", action: "auth/token/create", vault: true,
			doc: "Create a token without a parent.", serve: handle(createOrphan)},
		{methods: "POST PUT", pattern: "auth/token/create/{role}", action: "auth/token/create", vault: true,
			doc: "Create a token from a token role.", serve: handle(createWithRole)},
		{methods: "LIST", pattern: "auth/token/roles", action: "auth/token/roles/list", vault: true,
			doc: "List the token roles.", serve: list(k.Auth.ListTokenRoles)},
		{methods: "GET", pattern: "auth/token/roles/{role}", action: "auth/token/roles/read", vault: true,
			doc: "Describe a token role.", serve: readNamed(k.Auth.ReadTokenRole)},
		{methods: "POST PUT", pattern: "auth/token/roles/{role}", action: "auth/token/roles/write", vault: true,
			doc: "Create or change a token role.", serve: updateNamed(k.Auth.WriteTokenRole)},
		{methods: "DELETE", pattern: "auth/token/roles/{role}", action: "auth/token/roles/delete", vault: true,
			doc:   "Delete a token role. Its tokens stay valid until they expire but cannot be renewed.",
			serve: remove(k.Auth.DeleteTokenRole)},
		{methods: "LIST", pattern: "auth/token/accessors", action: "auth/token/accessors", vault: true,
			doc: "List the accessors of all tokens. Needs sudo. With `?detail=true` it [describes " +
				"them](access.md#lists-with-details).",
			serve: listDetailed[wire.TokenData](k.Auth.ListAccessors, auth.AccessorListing(k.Auth))},
		{methods: "GET POST PUT", pattern: "auth/token/lookup-self", action: "auth/token/lookup",
			vault: true, timeout: quick,
			doc: "Describe the caller's token.", serve: handle(lookupSelf)},
		{methods: "POST PUT", pattern: "auth/token/lookup", action: "auth/token/lookup",
			vault: true, timeout: quick,
			doc: "Describe a token.", serve: handle(lookup)},
		{methods: "POST PUT", pattern: "auth/token/lookup-accessor", action: "auth/token/lookup",
			vault: true, timeout: quick,
			doc: "Describe a token by its accessor.", serve: handle(lookupAccessor)},
		{methods: "POST PUT", pattern: "auth/token/renew-self", action: "auth/token/renew", vault: true,
			doc: "Renew the caller's token.", serve: handle(renewSelf)},
		{methods: "POST PUT", pattern: "auth/token/renew", action: "auth/token/renew", vault: true,
			doc: "Renew a token.", serve: handle(renew)},
		{methods: "POST PUT", pattern: "auth/token/renew-accessor", action: "auth/token/renew", vault: true,
			doc: "Renew a token by its accessor.", serve: handle(renewAccessor)},
		{methods: "POST PUT", pattern: "auth/token/revoke-self", action: "auth/token/revoke",
			vault: true, body: noBody,
			doc: "Revoke the caller's token.", serve: handle(revokeSelf)},
		{methods: "POST PUT", pattern: "auth/token/revoke", action: "auth/token/revoke", vault: true,
			doc: "Revoke a token and its children.", serve: handle(revoke)},
		{methods: "POST PUT", pattern: "auth/token/revoke-accessor", action: "auth/token/revoke", vault: true,
			doc: "Revoke a token by its accessor.", serve: handle(revokeAccessor)},
		{methods: "POST PUT", pattern: "auth/token/revoke-orphan", action: "auth/token/revoke", vault: true,
			doc: "Revoke a token and keep its children. Needs sudo.", serve: handle(revokeOrphan)},
		{methods: "POST PUT", pattern: "sys/leases/revoke-prefix/{prefix}", action: "auth/token/revoke-prefix",
			vault: true,
			doc: "Revoke the tokens that were [issued at or below a path](access.md#revoke-tokens-by-path), such as " +
				"`auth/approle/login`, and their children. Needs sudo.",
			serve: writeNamed(k.Auth.RevokePath)},
		{methods: "POST PUT", pattern: "sys/leases/revoke-force/{prefix}", action: "auth/token/revoke-prefix",
			vault: true,
			doc:   "The same as `sys/leases/revoke-prefix`, which never needs force.",
			serve: writeNamed(k.Auth.RevokePath)},
		{methods: "POST PUT", pattern: "sys/revoke-prefix/{prefix}", action: "auth/token/revoke-prefix",
			vault: true,
			doc:   "Vault's legacy path for `sys/leases/revoke-prefix`.", serve: writeNamed(k.Auth.RevokePath)},
		{methods: "POST PUT", pattern: "sys/revoke-force/{prefix}", action: "auth/token/revoke-prefix", vault: true,
			doc: "Vault's legacy path for `sys/leases/revoke-force`.", serve: writeNamed(k.Auth.RevokePath)},
	}
}
