package api

import (
	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms"
)

// grantRoutes returns the routes for users' grants to OAuth clients.
func grantRoutes() []*route {
	return []*route{
		{methods: "POST PUT", pattern: "jwt/grant/{issuer}/{profile}", action: "jwt/grant",
			doc:   "Record a user's login and consent, and return an authorization code or the tokens.",
			serve: handlePrepared(findEmptyFields, consent)},
		{methods: "POST PUT", pattern: "jwt/grant/{issuer}", action: "jwt/grant/replace",
			doc: "Replace the scope and the rights of a user's grant.", serve: handle(replaceGrant)},
		{methods: "POST PUT", pattern: "jwt/grants/{issuer}", action: "jwt/grants", timeout: quick,
			doc: "List a user's grants.", serve: handle(listGrants)},
	}
}

// oauthClientRoutes returns the routes that manage an issuer's OAuth clients.
func oauthClientRoutes(k *kms.Service) []*route {
	return []*route{
		{methods: "LIST", pattern: "jwt/issuers/{issuer}/clients", action: "jwt/clients/list",
			doc: "List an issuer's OAuth clients.", serve: listNamed(k.OAuth.ListClients)},
		{methods: "GET", pattern: "jwt/issuers/{issuer}/clients/{client}", action: "jwt/clients/read",
			doc: "Describe an OAuth client.", serve: handle(readClient)},
		{methods: "POST PUT", pattern: "jwt/issuers/{issuer}/clients/{client}", action: "jwt/clients/write",
			doc:   "Let an application use the issuer's token endpoint, or replace its settings.",
			serve: writeBack[wire.OAuthClientData](writeClient)},
		{methods: "DELETE", pattern: "jwt/issuers/{issuer}/clients/{client}", action: "jwt/clients/delete",
			doc: "Delete an OAuth client, with its grants and refresh tokens.", serve: handle(deleteClient)},
	}
}
