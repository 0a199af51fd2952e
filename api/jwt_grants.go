package api

import (
	"net/http"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/jwt"
)

func writeClient(rq *request, in *wire.OAuthClient) (wire.OAuthClientData, error) {
	return rq.s.kms.OAuth.WriteClient(rq.context(), rq.call, rq.vars["issuer"], rq.vars["client"], *in)
}

func readClient(rq *request, _ *nothing) (wire.OAuthClientData, error) {
	return rq.s.kms.OAuth.ReadClient(rq.call, rq.vars["issuer"], rq.vars["client"])
}

func deleteClient(rq *request, _ *nothing) (nothing, error) {
	return nothing{}, rq.s.kms.OAuth.DeleteClient(rq.context(), rq.call, rq.vars["issuer"], rq.vars["client"])
}

var errEmptyCodeFields = errs.New(http.StatusBadRequest, wire.BadRequest, "'redirect_uri' and 'code_challenge' are empty: give both to get a code, or omit them and 'code_challenge_method' to get the tokens themselves")

func consent(rq *request, in *wire.ConsentRequest, e emptyFields) (wire.ConsentData, error) {
	if e.err != nil {
		return wire.ConsentData{}, e.err
	}
	// If one of the fields has a value, the operation asks for the others.
	if bool(e.RedirectURI || e.CodeChallenge || e.CodeChallengeMethod) && in.RedirectURI+in.CodeChallenge+in.CodeChallengeMethod == "" {
		return wire.ConsentData{}, errEmptyCodeFields
	}
	jwt.WarnOfSubject(rq.call, in.Subject)
	return rq.s.kms.OAuth.Consent(rq.context(), rq.call, rq.vars["issuer"], rq.vars["profile"], *in)
}

func replaceGrant(rq *request, in *wire.GrantRequest) (wire.Grant, error) {
	jwt.WarnOfSubject(rq.call, in.Subject)
	return rq.s.kms.OAuth.ReplaceGrant(rq.context(), rq.call, rq.vars["issuer"], *in)
}

func listGrants(rq *request, in *wire.GrantsRequest) (wire.Grants, error) {
	jwt.WarnOfSubject(rq.call, in.Subject)
	return rq.s.kms.OAuth.ListGrants(rq.call, rq.vars["issuer"], *in)
}
