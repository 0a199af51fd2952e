package api

import (
	"net/http"
	"strings"

	"github.com/signet-kms/signet/client/dpop"
	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/auth/approle"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/oauth"
)

// issuerRoutes returns the OAuth endpoints that an issuer's metadata names. Like its documents, they
// are not below /v1/.
func issuerRoutes() []*route {
	return []*route{
		{methods: "POST", pattern: "/issuers/{issuer}/token", action: "jwt/token",
			auth: issuerClient, body: formBody,
			doc:   "Exchange a code, a refresh token or a client's credentials for an access token (RFC 6749).",
			serve: handleForm[tokenForm](serveToken, responseOf[bare[wire.TokenResponse]]())},
		{methods: "POST", pattern: "/issuers/{issuer}/revoke", action: "jwt/revocation",
			auth: issuerClient, body: formBody,
			doc:   "Revoke a refresh token or a JWT as the client it was issued to (RFC 7009).",
			serve: revocation()},
		{methods: "POST", pattern: "/issuers/{issuer}/introspect", action: "jwt/introspect",
			auth: issuerClient, body: formBody, timeout: quick,
			doc: "Report whether a JWT is active, and return its claims (RFC 7662).", serve: introspection()},
		{methods: "GET POST", pattern: "/issuers/{issuer}/userinfo", action: "jwt/userinfo",
			auth: tokenHolder, body: formBody, timeout: quick,
			doc:   "Return the identity claims of the presented access token (OpenID Connect).",
			serve: handleForm[userInfoForm](serveUserInfo, rawResponse("application/json"))},
		{methods: "OPTIONS", pattern: "/issuers/{issuer}/userinfo", action: "jwt/preflight", auth: public,
			doc:   "Answer a browser's CORS preflight request.",
			serve: direct(servePreflight, responseOf[nothing]())},
		{methods: "OPTIONS", pattern: "/issuers/{issuer}/token", action: "jwt/preflight", auth: public,
			doc:   "Answer a browser's CORS preflight request.",
			serve: direct(servePreflight, responseOf[nothing]())},
		{methods: "OPTIONS", pattern: "/issuers/{issuer}/revoke", action: "jwt/preflight", auth: public,
			doc:   "Answer a browser's CORS preflight request.",
			serve: direct(servePreflight, responseOf[nothing]())},
	}
}

// useUserInfo stands for the one endpoint whose caller is no client.
const useUserInfo approle.ClientUse = -1

// issuerEndpoint describes a path of issuerRoutes. Policies, rate limits and the audit log know it
// by policyPath, so that one rule covers an operation below /v1/ and here. ok is false for other paths.
func issuerEndpoint(path string) (policyPath string, use approle.ClientUse, ok bool) {
	rest, ok := strings.CutPrefix(path, "/issuers/")
	if !ok {
		return "", 0, false
	}
	switch issuer, endpoint, _ := strings.Cut(rest, "/"); endpoint {
	case "token":
		return "jwt/token/" + issuer, approle.UseToken, true
	case "revoke":
		return "jwt/revocation/" + issuer, approle.UseRevoke, true
	case "introspect":
		return "jwt/introspect/" + issuer, approle.UseIntrospect, true
	case "userinfo":
		return "jwt/userinfo/" + issuer, useUserInfo, true
	}
	return "", 0, false
}

// enterIssuerEndpoint prepares a request to a path of issuerRoutes, even one that is refused before
// it is routed. Pages of any origin may get, use and revoke tokens, because no cookie is involved.
func (rq *request) enterIssuerEndpoint(path string) {
	policyPath, use, ok := issuerEndpoint(path)
	if !ok {
		return
	}
	rq.origin.Path, rq.oauth = policyPath, &oauthRequest{use: use}
	if use != approle.UseIntrospect {
		rq.w.Header()["Access-Control-Allow-Origin"] = anyOrigin
		rq.w.Header()["Access-Control-Expose-Headers"] = exposedHeaders
	}
}

var (
	anyOrigin      = []string{"*"}
	exposedHeaders = []string{"DPoP-Nonce, WWW-Authenticate"} // RFC 9449, section 7.1
)

// oauthRequest is the state of a request to a path of issuerRoutes.
type oauthRequest struct {
	use    approle.ClientUse
	bearer bool                // the caller sent a token instead of a client's credentials
	form   map[string]string   // nil until the body is read
	token  *oauth.TokenRequest // the form's parameters, kept for a further attempt

	resources map[string][]string // resource or audience → its values, which are not in form; see cutResources
}

func servePreflight(rq *request) error {
	rq.s.kms.Core.Count("jwt/preflight")
	h := rq.w.Header()
	delete(h, "Content-Type")
	methods := "POST"
	if rq.oauth.use == useUserInfo {
		methods = "GET, POST"
	}
	h.Set("Access-Control-Allow-Methods", methods)
	h.Set("Access-Control-Allow-Headers", "Authorization, *") // the wildcard does not cover Authorization
	h.Set("Access-Control-Max-Age", "86400")
	h.Set("Allow", methods+", OPTIONS")
	rq.writeHeader(http.StatusNoContent)
	return nil
}

var (
	errTwoAuthentications = errs.New(http.StatusBadRequest, wire.BadRequest, "the client is authenticated twice: send either the Authorization header or client_secret")
	errTwoClients         = errs.New(http.StatusBadRequest, wire.BadRequest, "client_id differs from the name in the Authorization header")
	errOAuthQuery         = errs.New(http.StatusBadRequest, wire.BadRequest, "parameters belong in the body, not in the URL, which proxies log (RFC 6749, section 2.3.1)")
)

// authenticateOAuth authenticates a caller by the credentials in HTTP Basic or in the form (RFC 6749,
// section 2.3.1), or by its client_id alone. Introspection and revocation also take a token.
func (rq *request) authenticateOAuth() error {
	scheme, credentials, _ := strings.Cut(rq.r.Header.Get("Authorization"), " ")
	bearer := rq.r.Header.Get(wire.HeaderToken) != "" || strings.EqualFold(scheme, "Bearer")
	if bearer && rq.oauth.use != approle.UseToken {
		rq.oauth.bearer = true
		return rq.authenticateClient()
	}
	if rq.r.URL.RawQuery != "" {
		return errOAuthQuery
	}
	form, err := rq.readOAuthForm()
	if err != nil {
		return err
	}
	id, secret := form["client_id"], form["client_secret"]
	if strings.EqualFold(scheme, "Basic") {
		if secret != "" {
			return errTwoAuthentications
		}
		named := id
		if id, secret, err = basicCredentials(credentials); err != nil {
			return err
		}
		if named != "" && named != id {
			return errTwoClients
		}
	}
	return rq.s.kms.AppRole.IdentifyClient(rq.call, rq.vars["issuer"], id, pastedCredential(secret), rq.oauth.use)
}

// readOAuthForm reads the form before the caller is authenticated, once per request.
func (rq *request) readOAuthForm() (map[string]string, error) {
	if rq.oauth.form != nil {
		return rq.oauth.form, nil
	}
	if !hasFormType(rq.r) {
		return nil, errFormType
	}
	b, err := rq.body(rq.s.publicBodies)
	if err != nil {
		return nil, err
	}
	defer rq.releaseBody(b)
	text := string(b.buf)
	if rq.oauth.use == approle.UseToken {
		if text, rq.oauth.resources, err = cutResources(text); err != nil {
			return nil, err
		}
	}
	rq.oauth.form, err = parseFormBody([]byte(text))
	return rq.oauth.form, nameRepeated(err, text)
}

func serveToken(rq *request) (err error) {
	req := rq.oauth.token
	if req == nil {
		if req, err = tokenRequestOf(rq.oauth); err != nil {
			return err
		}
		rq.oauth.token, req.Proof.Proofs = req, rq.r.Header[dpop.Header]
	}
	out, err := rq.s.kms.OAuth.Token(rq.context(), rq.call, rq.vars["issuer"], req)
	rq.offerNonce(&req.Proof)
	if err != nil {
		return err
	}
	rq.warnOfParameters()
	rq.warnInHeader(rq.warnings().Warned())
	rq.w.Header()["Pragma"] = noCache
	rq.write(http.StatusOK, &out)
	return nil
}

var noCache = []string{"no-cache"}
