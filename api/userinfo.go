//go:build linux || darwin

package api

import (
	"net/http"

	"github.com/signet-kms/signet/kms/jwt"
	"github.com/signet-kms/signet/kms/profile"
)

// serveUserInfo implements OpenID Connect Core 1.0, section 5.3.
func serveUserInfo(rq *request) error {
	var q jwt.UserInfoRequest
	q.Token, q.Proof, q.Presented = rq.accessToken()
	if q.Proof != nil {
		q.Proof.Method = rq.r.Method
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
