package api

import (
	"encoding/base64"
	"net/http"
	"strconv"
	"strings"

	"github.com/signet-kms/signet/client/mountpath"
	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/jwt"
)

// This file implements the authorization endpoint for gateways: nginx (auth_request), Traefik and
// Caddy (forward auth) and Envoy (ext_authz over HTTP). They call it for each end-user request and
// act on the status.
//
// The gateway states its requirements for the token, such as the audience. They must travel in a
// part of the request that the end user cannot change. Some gateways append the end user's path to
// the URL as a suffix, so there are two forms:
//
//   - Without a suffix, the requirements are in the query. The gateway's configuration fixes the
//     URL, but headers may come from the end user. A request with X-Signet-Audience is refused,
//     because its gateway probably meant to use the other form.
//   - With a suffix, the requirements are in headers that the gateway sets. The end user controls
//     the suffix, query and method. X-Signet-Audience is mandatory. A gateway that selects this
//     form by accident, for example with a trailing slash, lacks that header and is refused.

const (
	demandAudience = "X-Signet-Audience"
	demandScope    = "X-Signet-Scope"
	demandType     = "X-Signet-Type"
	demandProof    = "X-Signet-Proof"
	demandJWT      = "X-Signet-Jwt"
)

var (
	errDemandName   = errs.New(http.StatusBadRequest, wire.BadRequest, "the query has a parameter that is not one of audience, scope, typ, profile, max_age, proof and jwt")
	errDemandEmpty  = errs.New(http.StatusBadRequest, wire.BadRequest, "a query parameter is empty: give it a value or omit it")
	errDemandTyp    = errs.New(http.StatusBadRequest, wire.BadRequest, "typ contains a character that is invalid in a media type; in a query + is written %2B")
	errDemandAge    = errs.New(http.StatusBadRequest, wire.BadRequest, "max_age must be whole seconds or a duration such as 1h")
	errDemandTwice  = errs.New(http.StatusBadRequest, wire.BadRequest, "X-Signet-Audience is allowed only with a path after the issuer's name; without one, put the requirements in the query")
	errDemandHeader = errs.New(http.StatusBadRequest, wire.BadRequest, "with a path after the issuer's name, the gateway must set the header X-Signet-Audience, and may set X-Signet-Scope, X-Signet-Type, X-Signet-Proof and X-Signet-Jwt, each once")
	errDemandProof  = errs.New(http.StatusBadRequest, wire.BadRequest, "proof must be dpop, or be omitted")
	errDemandJWT    = errs.New(http.StatusBadRequest, wire.BadRequest, "jwt must be 1, or be omitted")
)

// gatewayQuery describes the parameters that queryDemands parses.
type gatewayQuery struct {
	Audience Param `json:"audience"`          // An audience that the token must have.
	Scope    Param `json:"scope"`             // The scopes that the token must have, separated by spaces.
	Typ      Param `json:"typ"`               // The typ header that the token must have.
	Profile  Param `json:"profile"`           // A profile whose rules the token must meet.
	MaxAge   Param `json:"max_age"`           // The maximum age of the token, in seconds or as a duration such as 1h.
	Proof    Param `json:"proof" enum:"dpop"` // Accept DPoP-bound tokens, and check their proofs against the X-Forwarded headers.
	JWT      Param `json:"jwt" enum:"1"`      // Return the JWT behind an opaque token in the X-Signet-Token header.
}

// demands is what a gateway asks for.
type demands struct {
	jwt.VerifyOptions
	proof string // "dpop" if the gateway describes the end user's request in X-Forwarded headers of its own
	jwt   string // "1" if it wants the token's JWT
}

// check refuses values that no token could meet, or that mean nothing.
func (d *demands) check() error {
	switch {
	case strings.ContainsFunc(d.Typ, func(r rune) bool { return r <= ' ' || r > '~' }):
		return errDemandTyp
	case d.proof != "" && d.proof != "dpop":
		return errDemandProof
	case d.jwt != "" && d.jwt != "1":
		return errDemandJWT
	}
	return nil
}

const gatewayPath = "/v1/jwt/authorize/"

// cutGatewayPath removes the suffix after /v1/jwt/authorize/{issuer} from the request path, and
// reports whether there was one. The suffix is the end user's path, which some gateways append.
// Authorization ignores the suffix, so it need not be a canonical path.
//
// The second result is false if a proxy could interpret the suffix as path traversal. The caller
// must then refuse the request.
func cutGatewayPath(r *http.Request) (cut, ok bool) {
	rest, found := strings.CutPrefix(r.URL.EscapedPath(), gatewayPath)
	issuer, suffix, slash := strings.Cut(rest, "/")
	if !found || !slash || !mountpath.ValidName(issuer) {
		return false, true
	}
	lower := strings.ToLower(suffix)
	for _, bad := range [...]string{"%2f", "%5c", `\`} {
		if strings.Contains(lower, bad) {
			return false, false
		}
	}
	kept := len(gatewayPath) + len(issuer) // where the issuer's name ends; the same in the raw and decoded paths, as nothing before it is escaped
	for segment := range strings.SplitSeq(r.URL.Path[kept+1:], "/") {
		if segment == "." || segment == ".." {
			return false, false
		}
		for i := range len(segment) {
			if segment[i] < 0x20 || segment[i] == 0x7f {
				return false, false
			}
		}
	}
	r.URL.Path, r.URL.RawPath = r.URL.Path[:kept], ""
	return true, true
}

// authenticateGateway authenticates the gateway. There must be exactly one X-Vault-Token header.
func (rq *request) authenticateGateway() error {
	if tokens := rq.r.Header[wire.HeaderToken]; len(tokens) == 1 {
		rq.token = tokens[0]
	}
	return rq.identifyCaller()
}

// queryDemands parses the token requirements in the gateway's query string.
func queryDemands(query string) (d demands, err error) {
	form, err := parseForm(query)
	if err != nil {
		return d, err
	}
	for pair := range strings.SplitSeq(query, "&") {
		if _, value, _ := strings.Cut(pair, "="); pair != "" && value == "" {
			return d, errDemandEmpty // an empty value probably comes from an unset variable in the gateway's configuration
		}
	}
	for name, value := range form {
		switch name {
		case "audience":
			d.Audience = value
		case "scope":
			d.Scope = value
		case "typ":
			d.Typ = value
		case "profile":
			d.Profile = value
		case "proof":
			d.proof = value
		case "jwt":
			d.jwt = value
		case "max_age":
			if d.MaxAge, err = wire.ParseDuration(value); err != nil || d.MaxAge == 0 {
				return d, errDemandAge
			}
		default:
			return d, errDemandName
		}
	}
	return d, d.check()
}

// headerDemands parses the token requirements in the gateway's headers.
func headerDemands(h http.Header) (d demands, err error) {
	for name, to := range map[string]*string{demandAudience: &d.Audience, demandScope: &d.Scope, demandType: &d.Typ, demandProof: &d.proof, demandJWT: &d.jwt} {
		switch values := h[name]; {
		case len(values) > 1 || len(values) == 1 && values[0] == "":
			return demands{}, errDemandHeader
		case len(values) == 1:
			*to = values[0]
		}
	}
	if d.Audience == "" {
		return d, errDemandHeader
	}
	return d, d.check()
}

// authorizeJWT tells a gateway whether to let an end user's request through.
func authorizeJWT(rq *request) error {
	var q jwt.AuthorizeRequest
	var d demands
	switch {
	case rq.gatewaySuffix:
		d, q.Err = headerDemands(rq.r.Header)
	case rq.r.Header[demandAudience] != nil:
		q.Err = errDemandTwice
	default:
		d, q.Err = queryDemands(rq.r.URL.RawQuery)
	}
	q.Options, q.Unwrap = d.VerifyOptions, d.jwt != ""
	q.Token, q.Proof, q.Presented = rq.accessToken()
	checksProofs := d.proof != ""
	switch {
	case checksProofs && q.Err == nil:
		q.Err = describeForwarded(rq.r.Header, q.Proof)
	case q.Proof != nil: // to this gateway, DPoP is a scheme like any other that it does not know
		q.Token, q.Proof, q.Presented = "", nil, false
	}
	p, err := rq.s.kms.JWT.Authorize(rq.call, rq.vars["issuer"], &q)
	if err != nil {
		return err
	}
	rq.offerNonce(q.Proof)
	switch {
	case p.Access == jwt.Granted:
		delete(rq.w.Header(), "Content-Type") // the response has no body
		setClaims(rq.w.Header(), &p)
		rq.writeHeader(http.StatusOK)
	case !checksProofs: // it would be of no use to ask for one
		rq.challenge(p.Access, d.Scope, nil, nil)
	case p.Access == jwt.NoToken:
		rq.challengeBoth()
	default:
		rq.challenge(p.Access, d.Scope, q.Proof, p.ProofError)
	}
	return nil
}

// setClaims puts the token's claims in response headers, which the gateway copies into the end
// user's request. Even empty headers are set, so that most gateways overwrite a forged one with them.
func setClaims(h http.Header, p *jwt.Decision) {
	h["X-Signet-Subject"] = []string{plainHeader(p.Subject)}
	h["X-Signet-Client-Id"] = []string{plainHeader(p.ClientID)}
	h["X-Signet-Scope"] = []string{plainHeader(p.Scope)}
	h["X-Signet-Jti"] = []string{plainHeader(p.JTI)}
	h["X-Signet-Expires"] = []string{strconv.FormatInt(p.Expires, 10)}
	h["X-Signet-Claims"] = []string{base64.RawURLEncoding.EncodeToString(p.Claims)}
	if p.JWT != "" {
		h["X-Signet-Token"] = []string{p.JWT}
	}
}

// plainHeader returns the claim value s if a header can carry it unchanged, and "" otherwise.
// Altering the value is unsafe: once escaped here or trimmed by a proxy, it could equal another
// user's value. The gateway can still find an omitted claim in X-Signet-Claims.
func plainHeader(s string) string {
	if strings.Trim(s, " ") != s {
		return ""
	}
	for i := range len(s) {
		if s[i] < ' ' || s[i] > '~' {
			return ""
		}
	}
	return s
}
