//go:build linux || darwin

package api

import (
	"errors"
	"net/http"
	"strings"

	"github.com/signet-kms/signet/client/dpop"
	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/jwt"
)

// accessToken returns the end user's token (RFC 6750, section 2.1) and reports whether the request
// presented one. A request with several Authorization headers counts as presenting an empty token.
// proof is nil unless the scheme is DPoP (RFC 9449, section 7.1); its method and URL are not set.
func (rq *request) accessToken() (token string, proof *jwt.Proof, presented bool) {
	lines := rq.r.Header["Authorization"]
	if len(lines) != 1 {
		return "", nil, len(lines) > 1
	}
	scheme, token, _ := strings.Cut(lines[0], " ")
	switch token = strings.Trim(token, " "); {
	case strings.EqualFold(scheme, wire.TokenTypeBearer):
		return token, nil, true
	case !strings.EqualFold(scheme, wire.TokenTypeDPoP):
		return "", nil, false
	case rq.proof == nil: // a further attempt keeps the first one's
		rq.proof = &jwt.Proof{Request: dpop.Request{Proofs: rq.r.Header[dpop.Header], AccessToken: token}}
	}
	return token, rq.proof, true
}

// offerNonce gives the client the nonce that the check of its proof has asked for. p may be nil.
func (rq *request) offerNonce(p *jwt.Proof) {
	if p != nil && p.Nonce != "" {
		rq.w.Header()[dpop.NonceHeader] = []string{p.Nonce}
	}
}

// challenge refuses an end user's token, in the scheme that it came with, or should have (RFC 6750, section 3;
// RFC 9449, section 7.1). It does not reveal which check failed, unless the token is valid otherwise: then it
// names the missing scope, or the fault of the proof.
func (rq *request) challenge(access jwt.Access, scope string, proof *jwt.Proof, proofError error) {
	text, status := rq.bearerChallenge(), http.StatusUnauthorized
	if proof != nil || proofError != nil {
		text = rq.dpopChallenge()
	}
	switch {
	case access == jwt.InsufficientScope:
		text += `, error="insufficient_scope", scope="` + scope + `"`
		status = http.StatusForbidden
	case proofError != nil:
		code := string(wire.InvalidDPoPProof)
		if errors.Is(proofError, errs.UseDPoPNonce) {
			code = string(wire.UseDPoPNonce)
		} else if proof == nil {
			code = "invalid_token"
		}
		text += `, error="` + code + `", error_description="` + strings.Map(descriptionRune, proofError.Error()) + `"`
	case access == jwt.Denied:
		text += `, error="invalid_token"`
	}
	rq.sendChallenge(status, text)
}

// challengeBoth offers both schemes to a request without a token (RFC 9449, section 7.2). They share one
// header, because nginx passes only the first on.
func (rq *request) challengeBoth() {
	rq.sendChallenge(http.StatusUnauthorized, rq.bearerChallenge()+", "+rq.dpopChallenge())
}

func (rq *request) bearerChallenge() string {
	return wire.TokenTypeBearer + ` realm="` + rq.vars["issuer"] + `"` // issuer names need no escaping
}

func (rq *request) dpopChallenge() string {
	return wire.TokenTypeDPoP + ` realm="` + rq.vars["issuer"] + `", algs="` + strings.Join(dpop.Algs(), " ") + `"`
}

func (rq *request) sendChallenge(status int, text string) {
	if rq.outcome = outcomeUnauthorized; status == http.StatusForbidden {
		rq.outcome = outcomeInsufficientScope
	}
	h := rq.w.Header()
	delete(h, "Content-Type") // the response has no body
	h["Www-Authenticate"] = []string{text}
	rq.writeHeader(status)
}
