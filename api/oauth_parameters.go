package api

import (
	"cmp"
	"net/http"
	"strings"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/oauth"
)

var (
	errTwoResources = errs.New(http.StatusBadRequest, wire.BadRequest, "resource and audience mean the same, and differ: send only resource")
	errTwoAudiences = errs.New(http.StatusBadRequest, wire.BadRequest, "audience, aud and resource mean the same, and differ: send only audience")
)

// tokenRequestOf converts the form of a request to the token endpoint.
func tokenRequestOf(form map[string]string) (req *oauth.TokenRequest, err error) {
	req = &oauth.TokenRequest{
		GrantType: form["grant_type"], RedirectURI: form["redirect_uri"], CodeVerifier: form["code_verifier"],
		Scope: form["scope"], Resource: cmp.Or(form["resource"], form["audience"]),
	}
	if audience := form["audience"]; audience != "" && audience != req.Resource {
		return nil, errTwoResources
	}
	switch req.GrantType {
	case wire.GrantAuthorizationCode:
		req.Code, err = tokenToExchange(form["code"])
	case wire.GrantRefreshToken:
		req.RefreshToken, err = tokenToExchange(form["refresh_token"])
	}
	return req, errs.First(err, refuseNearMisses(form, req))
}

// refuseNearMisses refuses misspellings of scope and resource, such as scopes, scope[] and aud, unless
// the request also has their value under the right name. Ignoring them like other unknown parameters
// (RFC 6749, section 3.2) would give a wider token than the client asked for, or one without a scope.
func refuseNearMisses(form map[string]string, req *oauth.TokenRequest) error {
	for name, value := range form {
		var right, understood string
		stem, _, list := strings.Cut(name, "[")
		switch strings.ToLower(stem) {
		case "scope", "scopes":
			right, understood = "'scope', with spaces between the scopes", req.Scope
		case "aud", "audience", "audiences", "resource", "resources":
			right, understood = "'resource'", req.Resource
		default:
			continue
		}
		if value != understood {
			if list {
				stem += "[]"
			}
			return errs.Errorf(errs.BadRequest, "there is no parameter '%s': send %s", stem, right)
		}
	}
	return nil
}

// demandedAudience returns the audience that an introspected token must have, under any of its names.
func demandedAudience(form map[string]string) (audience string, err error) {
	for _, name := range [...]string{"audience", "aud", "resource"} {
		if audience = cmp.Or(audience, form[name]); form[name] != "" && form[name] != audience {
			return "", errTwoAudiences
		}
	}
	return audience, nil
}
