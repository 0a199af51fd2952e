package api

import "github.com/signet-kms/signet/client/wire"

// grantRoutes returns the routes for users' grants to OAuth clients.
func (s *Server) grantRoutes() []*route {
	return []*route{
		{"POST PUT", "jwt/grant/{issuer}/{profile}", controlBody, commit, token, signetAPI, "jwt/grant",
			"Record a user's login and consent, and return an authorization code or the tokens.", handle(consent)},
		{"POST PUT", "jwt/grant/{issuer}", controlBody, commit, token, signetAPI, "jwt/grant/replace",
			"Replace the scope and the rights of a user's grant.", handle(replaceGrant)},
		{"POST PUT", "jwt/grants/{issuer}", controlBody, quick, token, signetAPI, "jwt/grants",
			"List a user's grants.", handle(listGrants)},
	}
}

// oauthClientRoutes returns the routes that manage an issuer's OAuth clients.
func (s *Server) oauthClientRoutes() []*route {
	k := s.kms
	return []*route{
		{"LIST", "jwt/issuers/{issuer}/clients", noBody, quick, token, signetAPI, "jwt/clients/list",
			"List an issuer's OAuth clients.", listNamed(k.OAuth.ListClients)},
		{"GET", "jwt/issuers/{issuer}/clients/{client}", noBody, quick, token, signetAPI, "jwt/clients/read",
			"Describe an OAuth client.", handle(readClient)},
		{"POST PUT", "jwt/issuers/{issuer}/clients/{client}", controlBody, commit, token, signetAPI,
			"jwt/clients/write", "Let an application use the issuer's token endpoint, or replace its settings.",
			writeBack[wire.OAuthClientData](writeClient)},
		{"DELETE", "jwt/issuers/{issuer}/clients/{client}", noBody, commit, token, signetAPI, "jwt/clients/delete",
			"Delete an OAuth client, with its grants and refresh tokens.", handle(deleteClient)},
	}
}
