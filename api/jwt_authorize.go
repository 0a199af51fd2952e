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
	gatewayPath = "/v1/jwt/authorize/"

	demandAudience = "X-Signet-Audience"
	demandScope    = "X-Signet-Scope"
	demandType     = "X-Signet-Type"
)

var (
	errDemandName   = errs.New(http.StatusBadRequest, wire.BadRequest, "the query has a parameter that is not one of audience, scope, typ, profile and max_age")
	errDemandEmpty  = errs.New(http.StatusBadRequest, wire.BadRequest, "a query parameter is empty: give it a value or omit it")
	errDemandTyp    = errs.New(http.StatusBadRequest, wire.BadRequest, "typ contains a character that is invalid in a media type; in a query + is written %2B")
	errDemandAge    = errs.New(http.StatusBadRequest, wire.BadRequest, "max_age must be whole seconds or a duration such as 1h")
	errDemandTwice  = errs.New(http.StatusBadRequest, wire.BadRequest, "X-Signet-Audience is allowed only with a path after the issuer's name; without one, put the requirements in the query")
	errDemandHeader = errs.New(http.StatusBadRequest, wire.BadRequest, "with a path after the issuer's name, the gateway must set the header X-Signet-Audience, and may set X-Signet-Scope and X-Signet-Type, each once")
)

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
func queryDemands(query string) (d jwt.VerifyOptions, err error) {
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
		case "max_age":
			if d.MaxAge, err = wire.ParseDuration(value); err != nil || d.MaxAge == 0 {
				return d, errDemandAge
			}
		default:
			return d, errDemandName
		}
	}
	return d, checkTyp(d.Typ)
}

// headerDemands parses the token requirements in the gateway's headers.
func headerDemands(h http.Header) (d jwt.VerifyOptions, err error) {
	for name, to := range map[string]*string{demandAudience: &d.Audience, demandScope: &d.Scope, demandType: &d.Typ} {
		switch values := h[name]; {
		case len(values) > 1 || len(values) == 1 && values[0] == "":
			return jwt.VerifyOptions{}, errDemandHeader
		case len(values) == 1:
			*to = values[0]
		}
	}
	if d.Audience == "" {
		return d, errDemandHeader
	}
	return d, checkTyp(d.Typ)
}

// checkTyp rejects characters that cannot occur in a token's typ header.
func checkTyp(typ string) error {
	for i := range len(typ) {
		if typ[i] <= ' ' || typ[i] > '~' {
			return errDemandTyp
		}
	}
	return nil
}

// bearerOf returns the end user's bearer token (RFC 6750, section 2.1) and reports whether the
// request presented one. A request with several Authorization headers counts as presenting an empty
// token.
func bearerOf(h http.Header) (token string, presented bool) {
	lines := h["Authorization"]
	if len(lines) != 1 {
		return "", len(lines) > 1
	}
	scheme, token, _ := strings.Cut(lines[0], " ")
	if !strings.EqualFold(scheme, "Bearer") {
		return "", false
	}
	return strings.Trim(token, " "), true
}

// authorizeJWT tells a gateway whether to let an end user's request through.
func authorizeJWT(rq *request) error {
	var q jwt.AuthorizeRequest
	switch {
	case rq.gatewaySuffix:
		q.Options, q.Err = headerDemands(rq.r.Header)
	case rq.r.Header[demandAudience] != nil:
		q.Err = errDemandTwice
	default:
		q.Options, q.Err = queryDemands(rq.r.URL.RawQuery)
	}
	q.Token, q.Presented = bearerOf(rq.r.Header)
	p, err := rq.s.kms.JWT.Authorize(rq.call, rq.vars["issuer"], &q)
	if err != nil {
		return err
	}
	h := rq.w.Header()
	delete(h, "Content-Type") // the response has no body
	// The WWW-Authenticate challenge does not reveal which check failed. The exception is
	// insufficient_scope (RFC 6750, section 3.1), which is reported only for an otherwise valid
	// token.
	challenge := `Bearer realm="` + rq.vars["issuer"] + `"` // issuer names need no escaping
	switch p.Access {
	case jwt.Granted:
		setClaims(h, &p)
		rq.writeHeader(http.StatusOK)
		return nil
	case jwt.InsufficientScope:
		h["Www-Authenticate"] = []string{challenge + `, error="insufficient_scope", scope="` + q.Options.Scope + `"`}
		rq.outcome = outcomeInsufficientScope
		rq.writeHeader(http.StatusForbidden)
		return nil
	case jwt.Denied:
		challenge += `, error="invalid_token"`
	}
	h["Www-Authenticate"] = []string{challenge}
	rq.outcome = outcomeUnauthorized
	rq.writeHeader(http.StatusUnauthorized)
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
