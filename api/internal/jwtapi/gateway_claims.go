package jwtapi

import (
	"net/http"
	"net/url"
	"regexp"
	"slices"
	"strings"

	"github.com/go-json-experiment/json/jsontext"

	"github.com/signet-kms/signet/api/internal/rest"
	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/jwt"
)

// demandAll has all of a gateway's requirements, written like the query. A claim has no header of its own, because
// release 0.8.0 would ignore it. This header replaces the mandatory X-Signet-Audience instead, so the request fails if
// a node doesn't know the header, or if its name is misspelled.
const demandAll = "X-Signet-Require"

const maxClaimDemands = 16

var (
	errDemandClaim = errs.New(http.StatusBadRequest, wire.BadRequest,
		"claim must be a name or a JSON pointer, followed by = and a value, as in claim=roles=admin")
	errDemandClaimCount = errs.New(http.StatusBadRequest, wire.BadRequest, "a gateway can require at most 16 claims")
	errDemandAll        = errs.New(http.StatusBadRequest, wire.BadRequest,
		"X-Signet-Require must appear once and include audience; it replaces X-Signet-Audience, X-Signet-Scope, "+
			"X-Signet-Type, X-Signet-Proof, and X-Signet-Jwt, so remove those headers")
	errDemandUnknown = errs.New(http.StatusBadRequest, wire.BadRequest,
		"the request has an X-Signet header that isn't a known requirement; check its spelling, "+
			"and use X-Signet-Require for claim, profile, and max_age")
)

// claimDemands parses every claim parameter of a query.
func claimDemands(query string) ([]jwt.ClaimRequirement, error) {
	// ParseQuery rejects a semicolon, which is an ordinary character in the other requirements.
	form, err := url.ParseQuery(strings.ReplaceAll(query, ";", "%3B"))
	if err != nil {
		return nil, rest.ErrFormSyntax
	}
	if len(form["claim"]) > maxClaimDemands {
		return nil, errDemandClaimCount
	}

	var claims []jwt.ClaimRequirement
	for _, text := range form["claim"] {
		name, value, _ := strings.Cut(text, "=")
		badPointer := strings.HasPrefix(name, "/") && !jsontext.Pointer(name).IsValid()
		if name == "" || value == "" || badPointer {
			return nil, errDemandClaim
		}
		claims = append(claims, jwt.ClaimRequirement{Name: name, Value: value})
	}
	return claims, nil
}

// combinedDemands parses X-Signet-Require.
func combinedDemands(h http.Header) (demands, error) {
	replaced := []string{demandAudience, demandScope, demandType, demandProof, demandJWT}
	hasReplaced := slices.ContainsFunc(replaced, func(name string) bool { return h[name] != nil })
	if hasReplaced || len(h[demandAll]) != 1 {
		return demands{}, errDemandAll
	}

	d, err := queryDemands(h.Get(demandAll))
	if err == nil && d.Audience == "" {
		return demands{}, errDemandAll
	}
	return d, err
}

// nearDemand matches what follows X-Signet- in a header that was probably meant as a requirement.
var nearDemand = regexp.MustCompile(`^(Audien|Claim|Max[-_]?[Aa]ge$|Profiles?$|Proof|Requir|Scop|Typ)`)

// hasUnknownDemand reports whether a header may be a misspelled requirement. It allows the headers that Signet itself
// sends or reads, which an outer gateway may have added. Without X-Signet-Require, it also allows unrelated headers
// such as X-Signet-Tenant, because gateways for release 0.8.0 may send them.
func hasUnknownDemand(h http.Header) bool {
	for name := range h {
		suffix, isOurs := strings.CutPrefix(name, "X-Signet-")
		if !isOurs {
			continue
		}

		switch suffix {
		case "Require", "Audience", "Scope", "Type", "Proof", "Jwt":
		case "Subject", "Client-Id", "Jti", "Expires", "Token":
		case "Client", "Coalesce", "Consistency", "Index", "Request-Id", "Session":
		case "Claims": // Signet's own value is unpadded base64url
			if strings.ContainsAny(h.Get(name), "=:") {
				return true
			}
		default:
			resemblesDemand := nearDemand.MatchString(suffix) || strings.Contains(h.Get(name), "claim=")
			if resemblesDemand || h[demandAll] != nil {
				return true
			}
		}
	}
	return false
}
