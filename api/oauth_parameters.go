package api

import (
	"cmp"
	"errors"
	"maps"
	"net/http"
	"slices"
	"strings"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/oauth"
)

// maxResources is the most audiences that a token can have.
const maxResources = 64

var (
	errTwoResources = errs.New(http.StatusBadRequest, wire.BadRequest, "resource and audience mean the same, and differ: send only resource, once for each audience")
	errTwoAudiences = errs.New(http.StatusBadRequest, wire.BadRequest, "audience, aud and resource mean the same, and differ: send only audience")
)

// cutResources takes resource and audience out of the form of a token request, because they alone may be
// repeated (RFC 8707, section 2; RFC 8693, section 2.1). It returns the distinct values of each by name.
func cutResources(body string) (rest string, values map[string][]string, err error) {
	var others strings.Builder
	values = map[string][]string{}
	for pair := range strings.SplitSeq(strings.TrimPrefix(body, byteOrderMark), "&") {
		name, _, _ := strings.Cut(pair, "=")
		if name != "resource" && name != "audience" {
			others.WriteString(pair)
			others.WriteByte('&')
			continue
		}
		one, err := parseForm(pair)
		switch value := one[name]; {
		case err != nil:
			return "", nil, err
		case value == "" || slices.Contains(values[name], value):
		case len(values[name]) == maxResources:
			return "", nil, errs.Errorf(errs.InvalidTarget, "resource is given too often: a token has at most %d audiences", maxResources)
		default:
			values[name] = append(values[name], value)
		}
	}
	return others.String(), values, nil
}

// nameRepeated adds the parameter's name to the refusal of a form that repeats one.
func nameRepeated(err error, body string) error {
	if !errors.Is(err, errFormDuplicate) {
		return err
	}
	seen := map[string]bool{}
	for pair := range strings.SplitSeq(body, "&") {
		name, _, _ := strings.Cut(pair, "=")
		switch {
		case seen[name] && name == "scope":
			return errs.Rephrase(errFormDuplicate, "the parameter 'scope' is given more than once: send it once, with spaces between the scopes")
		case seen[name] && safeToEcho(name):
			return errs.Errorf(errFormDuplicate, "the parameter '%s' is given more than once", name)
		case len(seen) > maxFormFields:
			return err
		}
		seen[name] = true
	}
	return err
}

// tokenRequestOf converts the parameters of a request to the token endpoint.
func tokenRequestOf(o *oauthRequest) (req *oauth.TokenRequest, err error) {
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
	return req, errs.First(err, refuseNearMisses(form, req))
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
func (rq *request) warnOfParameters() {
	form := rq.oauth.form
	used := []string{"grant_type", "client_id", "client_secret", "scope", "resource", "audience"}
	switch form["grant_type"] {
	case wire.GrantAuthorizationCode:
		used = append(used, "code", "redirect_uri", "code_verifier")
	case wire.GrantRefreshToken:
		used = append(used, "refresh_token")
	}
	var ignored ignoredFields
	for _, name := range slices.Sorted(maps.Keys(form)) {
		if !slices.Contains(used, name) {
			ignored.add(name)
		}
	}
	if warning := ignored.warning(); warning != "" {
		rq.warnings().Warn(warning)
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
