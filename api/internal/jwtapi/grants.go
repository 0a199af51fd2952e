package jwtapi

import (
	"net/http"

	"github.com/signet-kms/signet/api/internal/rest"
	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/jwt"
)

// GrantRoutes returns the routes for users' grants to OAuth clients.
func GrantRoutes() []*rest.Route {
	return []*rest.Route{
		{Methods: "POST PUT", Path: "jwt/grant/{issuer}/{profile}", Operation: "jwt/grant",
			Summary: "Record a user's login and consent, and return an authorization code or the tokens.",
			Handler: rest.HandlePrepared(findEmptyFields, consent)},
		{Methods: "POST PUT", Path: "jwt/grant/{issuer}", Operation: "jwt/grant/replace",
			Summary: "Replace the scope and the rights of a user's grant.", Handler: rest.Handle(replaceGrant)},
		{Methods: "POST PUT", Path: "jwt/grants/{issuer}", Operation: "jwt/grants", Effect: rest.NoWrite,
			Summary: "List a user's grants.", Handler: rest.Handle(listGrants)},
	}
}

// ClientRoutes returns the routes that manage an issuer's OAuth clients.
func ClientRoutes(k *kms.Service) []*rest.Route {
	return []*rest.Route{
		{Methods: "LIST", Path: "jwt/issuers/{issuer}/clients", Operation: "jwt/clients/list",
			Summary: "List an issuer's OAuth clients.", Handler: rest.ListNamed(k.OAuth.ListClients)},
		{Methods: "GET", Path: "jwt/issuers/{issuer}/clients/{client}", Operation: "jwt/clients/read",
			Summary: "Describe an OAuth client.", Handler: rest.Handle(readClient)},
		{Methods: "POST PUT", Path: "jwt/issuers/{issuer}/clients/{client}", Operation: "jwt/clients/write",
			Summary: "Let an application use the issuer's token endpoint, or replace its settings.",
			Handler: rest.WriteBack[wire.OAuthClientData](writeClient)},
		{Methods: "DELETE", Path: "jwt/issuers/{issuer}/clients/{client}", Operation: "jwt/clients/delete",
			Summary: "Delete an OAuth client, with its grants and refresh tokens.", Handler: rest.Handle(deleteClient)},
	}
}

func writeClient(rq *rest.Request, in *wire.OAuthClient) (wire.OAuthClientData, error) {
	return rq.Server.KMS.OAuth.WriteClient(rq.Context(), rq.Call, rq.Vars["issuer"], rq.Vars["client"], *in)
}

func readClient(rq *rest.Request, _ *rest.Nothing) (wire.OAuthClientData, error) {
	return rq.Server.KMS.OAuth.ReadClient(rq.Call, rq.Vars["issuer"], rq.Vars["client"])
}

func deleteClient(rq *rest.Request, _ *rest.Nothing) (rest.Nothing, error) {
	return rest.Nothing{}, rq.Server.KMS.OAuth.DeleteClient(rq.Context(), rq.Call, rq.Vars["issuer"], rq.Vars["client"])
}

var errEmptyCodeFields = errs.New(http.StatusBadRequest, wire.BadRequest, "'redirect_uri' and 'code_challenge' are empty: give both to get a code, or omit them and 'code_challenge_method' to get the tokens themselves")

func consent(rq *rest.Request, in *wire.ConsentRequest, e emptyInBody) (wire.ConsentData, error) {
	if e.err != nil {
		return wire.ConsentData{}, e.err
	}
	// If one of the fields has a value, the operation asks for the others.
	if bool(e.RedirectURI || e.CodeChallenge || e.CodeChallengeMethod) && in.RedirectURI+in.CodeChallenge+in.CodeChallengeMethod == "" {
		return wire.ConsentData{}, errEmptyCodeFields
	}
	jwt.WarnOfSubject(rq.Call, in.Subject)
	return rq.Server.KMS.OAuth.Consent(rq.Context(), rq.Call, rq.Vars["issuer"], rq.Vars["profile"], *in)
}

func replaceGrant(rq *rest.Request, in *wire.GrantRequest) (wire.Grant, error) {
	jwt.WarnOfSubject(rq.Call, in.Subject)
	return rq.Server.KMS.OAuth.ReplaceGrant(rq.Context(), rq.Call, rq.Vars["issuer"], *in)
}

func listGrants(rq *rest.Request, in *wire.GrantsRequest) (wire.Grants, error) {
	jwt.WarnOfSubject(rq.Call, in.Subject)
	return rq.Server.KMS.OAuth.ListGrants(rq.Call, rq.Vars["issuer"], *in)
}
