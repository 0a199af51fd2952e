package jwtapi

import (
	"cmp"
	"maps"
	"net/http"
	"slices"
	"strings"

	"github.com/signet-kms/signet/api/internal/rest"
	"github.com/signet-kms/signet/client/dpop"
	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/oauth"
)

func serveToken(rq *rest.Request) (err error) {
	req := stateOf(rq).token
	if req == nil {
		if req, err = tokenRequestOf(stateOf(rq)); err != nil {
			return err
		}
		req.Proof.Proofs = rq.HTTP.Header[dpop.Header]
		stateOf(rq).token = req
	}
	out, err := rq.Server.KMS.OAuth.Token(rq.Context(), rq.Call, rq.Vars["issuer"], req)
	offerNonce(rq, &req.Proof)
	if err != nil {
		return err
	}
	warnOfParameters(rq)
	rq.WarnInHeader(rq.Warnings().Warned())
	rq.W.Header()["Pragma"] = noCache
	rq.WriteJSON(http.StatusOK, &out)
	return nil
}

var noCache = []string{"no-cache"}

var (
	errTwoResources = errs.New(http.StatusBadRequest, wire.BadRequest, "resource and audience are aliases, but "+
		"their values differ: send only resource, once for each audience")
	errTwoAudiences = errs.New(http.StatusBadRequest, wire.BadRequest, "audience, aud and resource are aliases, but "+
		"their values differ: send only audience")
)

// tokenRequestOf converts the parameters of a request to the token endpoint.
func tokenRequestOf(o *requestState) (req *oauth.TokenRequest, err error) {
	form := o.form
	req = &oauth.TokenRequest{GrantType: form["grant_type"], RedirectURI: form["redirect_uri"], CodeVerifier: form["code_verifier"], Scope: form["scope"]}
	for _, name := range [...]string{"resource", "audience"} {
		list := o.resources[name]
		if escaped := form[name]; escaped != "" && !slices.Contains(list, escaped) { // the name itself was percent-encoded
			list = append(list, escaped)
		}
		if req.Resources == nil {
			req.Resources = list
		} else if list != nil && !slices.Equal(slices.Sorted(slices.Values(list)), slices.Sorted(slices.Values(req.Resources))) {
			return nil, errTwoResources
		}
	}
	switch req.GrantType {
	case wire.GrantAuthorizationCode:
		req.Code, err = tokenToExchange(form["code"])
	case wire.GrantRefreshToken:
		req.RefreshToken, err = tokenToExchange(form["refresh_token"])
	}
	return req, cmp.Or(err, refuseNearMisses(form, req))
}

// refuseNearMisses refuses misspellings of scope and resource, such as scopes, scope[] and aud, unless
// the request also has their value under the right name. Ignoring them like other unknown parameters
// (RFC 6749, section 3.2) would give a wider token than the client asked for, or one without a scope.
func refuseNearMisses(form map[string]string, req *oauth.TokenRequest) error {
	for name, value := range form {
		var right string
		var understood bool
		stem, _, list := strings.Cut(name, "[")
		switch strings.ToLower(stem) {
		case "scope", "scopes":
			right, understood = "'scope', with spaces between the scopes", value == req.Scope
		case "aud", "audience", "audiences", "resource", "resources":
			right, understood = "'resource'", slices.Contains(req.Resources, value)
		default:
			continue
		}
		if !understood {
			if list {
				stem += "[]"
			}
			return errs.Errorf(errs.BadRequest, "there is no parameter '%s': send %s", stem, right)
		}
	}
	return nil
}

// warnOfParameters warns of the parameters of a token request that have no effect, such as expires_in.
// They cannot be refused (RFC 6749, section 3.2).
func warnOfParameters(rq *rest.Request) {
	form := stateOf(rq).form
	used := []string{"grant_type", "client_id", "client_secret", "scope", "resource", "audience"}
	switch form["grant_type"] {
	case wire.GrantAuthorizationCode:
		used = append(used, "code", "redirect_uri", "code_verifier")
	case wire.GrantRefreshToken:
		used = append(used, "refresh_token")
	}
	var ignored rest.IgnoredFields
	for _, name := range slices.Sorted(maps.Keys(form)) {
		if !slices.Contains(used, name) {
			ignored.Add(name)
		}
	}
	if warning := ignored.Warning(); warning != "" {
		rq.Warnings().Warn(warning)
	}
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
