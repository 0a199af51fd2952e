package jwtapi

import (
	"encoding/base64"
	"net/http"
	"net/url"
	"strings"

	"github.com/signet-kms/signet/api/internal/rest"
	"github.com/signet-kms/signet/client/dpop"
	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/auth/approle"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/jwt"
)

// The ways in which OAuth clients, end users, and gateways authenticate. Each one finds the caller whose policies the
// operation then checks (invariant 2: nothing happens without a policy check).
var (
	// ByClient accepts a token, or the credentials of an application.
	ByClient = &rest.Auth{
		Identify: identifyApplication,
		Doc: rest.AuthDoc{
			Schemes: "token bearer basic",
			Note:    "Accepts a token, or the credentials of an application.",
			Headers: []string{wire.HeaderIndex, wire.HeaderConsistency},
		},
	}

	// ByIssuerClient accepts the issuer's OAuth clients. Its routes must declare an [issuerEndpoint].
	ByIssuerClient = &rest.Auth{
		Identify:      identifyIssuerClient,
		TokenOptional: true,
		Doc:           rest.AuthDoc{Schemes: "basic token bearer none"},
	}

	// ByAccessToken leaves it to the operation to verify an end user's access token.
	ByAccessToken = &rest.Auth{
		Identify:       identifyEndUser,
		EndUserHeaders: true,
		Doc:            rest.AuthDoc{Schemes: "accessToken none", Headers: []string{dpop.Header}},
	}

	// ByGateway accepts a gateway's token in X-Vault-Token.
	ByGateway = &rest.Auth{
		Identify:        identifyGateway,
		EndUserHeaders:  true,
		EndUserResponse: true,
		Doc: rest.AuthDoc{
			Schemes: "token+accessToken",
			Note:    "The gateway's token must be in `X-Vault-Token`.",
			Headers: []string{dpop.Header},
		},
	}
)

var (
	errTwoAuthentications = errs.New(http.StatusBadRequest, wire.BadRequest,
		"the client is authenticated twice: send either the Authorization header or client_secret")
	errTwoClients = errs.New(http.StatusBadRequest, wire.BadRequest,
		"client_id differs from the client ID in the Authorization header")
	errBasic = errs.New(http.StatusUnauthorized, wire.InvalidCredentials,
		"the Authorization header is not HTTP Basic with a role ID and a secret ID, each form-encoded")
)

// identifyApplication identifies the caller by its token, or else by a role ID and a secret ID in HTTP Basic.
func identifyApplication(rq *rest.Request) error {
	scheme, credentials, _ := strings.Cut(rq.HTTP.Header.Get("Authorization"), " ")
	if rq.HTTP.Header.Get(wire.HeaderToken) != "" || !strings.EqualFold(scheme, "Basic") {
		return rq.IdentifyByToken()
	}

	id, secret, err := basicCredentials(credentials)
	if err != nil {
		return err
	}
	return rq.Server.KMS.AppRole.IdentifyApplication(rq.Call, id, rest.PastedCredential(secret))
}

// identifyIssuerClient identifies an OAuth client, whose credentials may be in the body. Introspection and revocation
// also accept a token.
func identifyIssuerClient(rq *rest.Request) error {
	state := stateOf(rq)
	authorization := rq.HTTP.Header.Get("Authorization")

	scheme, _, _ := strings.Cut(authorization, " ")
	hasToken := rq.HTTP.Header.Get(wire.HeaderToken) != "" || strings.EqualFold(scheme, "Bearer")
	if hasToken && state.use != approle.UseToken {
		state.byToken = true
		return rq.IdentifyByToken()
	}

	if err := checkOAuthQuery(rq.HTTP.URL.RawQuery); err != nil {
		return err
	}
	form, err := readPublicForm(rq)
	if err != nil {
		return err
	}
	id, secret, err := clientCredentials(authorization, form)
	if err != nil {
		return err
	}

	secret = rest.PastedCredential(secret)
	return rq.Server.KMS.AppRole.IdentifyClient(rq.Call, rq.Vars["issuer"], id, secret, state.use)
}

// clientCredentials returns the credentials in HTTP Basic or in the form (RFC 6749, section 2.3.1). It rejects a
// request that is ambiguous about its client. A public client has no secret.
func clientCredentials(authorization string, form map[string]string) (id, secret string, err error) {
	scheme, credentials, _ := strings.Cut(authorization, " ")
	if !strings.EqualFold(scheme, "Basic") {
		return form["client_id"], form["client_secret"], nil
	}
	if form["client_secret"] != "" {
		return "", "", errTwoAuthentications
	}

	id, secret, err = basicCredentials(credentials)
	if err != nil {
		return "", "", err
	}
	if named := form["client_id"]; named != "" && named != id {
		return "", "", errTwoClients
	}
	return id, secret, nil
}

// basicCredentials decodes HTTP Basic credentials whose id and secret are each form-encoded.
func basicCredentials(text string) (id, secret string, err error) {
	plain, err := base64.StdEncoding.DecodeString(strings.TrimSpace(text))
	if err != nil {
		return "", "", errBasic
	}
	id, secret, colon := strings.Cut(string(plain), ":")
	if !colon {
		return "", "", errBasic
	}
	if id, err = url.QueryUnescape(id); err == nil {
		secret, err = url.QueryUnescape(secret)
	}
	if err != nil || id == "" {
		return "", "", errBasic
	}
	return id, secret, nil
}

func identifyEndUser(rq *rest.Request) error {
	jwt.IdentifyHolder(rq.Call)
	return nil
}

// identifyGateway identifies the caller by its only X-Vault-Token header. A second one may come from the end user, as
// do Authorization and the cookies, so none of those counts.
func identifyGateway(rq *rest.Request) error {
	token := ""
	if tokens := rq.HTTP.Header[wire.HeaderToken]; len(tokens) == 1 {
		token = tokens[0]
	}
	return rq.Identify(token)
}
