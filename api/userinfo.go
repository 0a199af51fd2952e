//go:build linux || darwin

package api

import (
	"net/http"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/jwt"
	"github.com/signet-kms/signet/kms/profile"
)

var (
	errTokenInQuery = errs.New(http.StatusBadRequest, wire.BadRequest, "the access token belongs in the header Authorization, not in the URL, which proxies log")
	errTokenTwice   = errs.New(http.StatusBadRequest, wire.BadRequest, "the access token is sent twice: send either the header Authorization or access_token")
)

// userInfoRequest finds the access token in the header Authorization, or in a posted form (RFC 6750,
// sections 2.1 and 2.2).
func (rq *request) userInfoRequest() (q jwt.UserInfoRequest, err error) {
	if rq.r.URL.Query().Has("access_token") {
		return q, errTokenInQuery
	}
	if q.Token, q.Proof, q.Presented = rq.accessToken(); q.Proof != nil {
		q.Proof.Method = rq.r.Method
	}
	if rq.r.Method != http.MethodPost || !hasFormType(rq.r) {
		return q, nil
	}
	form, err := rq.readOAuthForm()
	if token := form["access_token"]; token != "" {
		if q.Presented {
			return q, errTokenTwice
		}
		q.Token, q.Presented = token, true
	}
	return q, err
}

// serveUserInfo implements OpenID Connect Core 1.0, section 5.3.
func serveUserInfo(rq *request) error {
	q, err := rq.userInfoRequest()
	if err != nil {
		return err
	}
	out, err := rq.s.kms.JWT.UserInfo(rq.call, rq.vars["issuer"], &q)
	rq.offerNonce(q.Proof)
	switch {
	case err != nil:
		return err
	case out.Access != jwt.Granted:
		rq.challenge(out.Access, profile.OpenID, q.Proof, out.ProofError)
	default:
		rq.w.Header()["Pragma"] = noCache
		rq.send(http.StatusOK, out.Claims)
	}
	return nil
}
