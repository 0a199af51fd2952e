package rest

import (
	"net/http"
	"strings"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/jwt"
)

// authenticate starts the request's kms.Call and identifies the caller. It uses only the headers,
// so a request that fails authentication never has its body buffered. The exception is
// an issuer's OAuth endpoints, where the credentials may be in the body.
func (s *Server) authenticate(rq *Request) error {
	if rq.Route.Auth == Public {
		return nil
	}
	if err := rq.Begin(rq.Route.Auth == ByTokenWithoutAudit); err != nil {
		return err
	}
	switch rq.Route.Auth {
	case ByClient:
		return rq.authenticateClient()
	case ByIssuerClient:
		return rq.authenticateOAuth()
	case ByAccessToken:
		jwt.IdentifyHolder(rq.Call)
		return nil
	case ByShares:
		return rq.authenticateHolder()
	case ByGateway:
		return rq.authenticateGateway()
	}
	return rq.authenticateCoalescing()
}

// anonymous reports whether the request is served without a token.
func (rq *Request) anonymous() bool {
	return rq.Call == nil || rq.Route.Auth == Public || rq.Call.Token == nil && (rq.Route.Auth == ByShares || rq.Route.Auth == ByIssuerClient)
}

func (rq *Request) authenticateToken() error {
	if rq.Token = TokenOf(rq.HTTP); rq.Token == "" {
		// No response may repeat a session's token, or a script could get it whole.
		rq.Token = sessionTokenOf(rq.HTTP)
		defer func() { rq.Token = "" }()
	}
	return rq.identifyCaller()
}

// identifyCaller looks up rq.Token and applies the per-token rate limits.
func (rq *Request) identifyCaller() error {
	if err := rq.Server.KMS.Core.Identify(rq.Call, rq.Token); err != nil {
		return err
	}
	return rq.Server.KMS.Core.LimitToken(rq.Call)
}

// TokenOf returns the token in X-Vault-Token or Authorization, whose scheme has no case (RFC 9110,
// section 11.1).
func TokenOf(r *http.Request) string {
	if t := r.Header.Get(wire.HeaderToken); t != "" {
		return PastedCredential(t)
	}
	if scheme, t, _ := strings.Cut(r.Header.Get("Authorization"), " "); strings.EqualFold(scheme, "Bearer") {
		return PastedCredential(strings.TrimLeft(t, " "))
	}
	return ""
}

// authenticateGateway authenticates the gateway. There must be exactly one X-Vault-Token header.
func (rq *Request) authenticateGateway() error {
	if tokens := rq.HTTP.Header[wire.HeaderToken]; len(tokens) == 1 {
		rq.Token = tokens[0]
	}
	return rq.identifyCaller()
}
