package jwtapi

import (
	"errors"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/signet-kms/signet/api/internal/rest"
	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/auth/approle"
	"github.com/signet-kms/signet/kms/errs"
)

const maxFormFields = 64

var (
	errFormType = errs.New(http.StatusUnsupportedMediaType, wire.BadRequest,
		"the body must be a form: Content-Type: application/x-www-form-urlencoded")
	errFormIsJSON = errs.New(http.StatusBadRequest, wire.BadRequest,
		"the body is JSON, but this endpoint takes a form: send name=value pairs with & between them")
	errFormDuplicate = errs.New(http.StatusBadRequest, wire.BadRequest, "a parameter is given more than once")
	errFormTooLong   = errs.Errorf(errs.BadRequest, "the form has too many parameters: the limit is %d", maxFormFields)
)

// readForm returns the form of an authenticated caller. If that fails, the handler should pass the error to the
// operation, which checks the policy first. That way, an unauthorized client gets a denial instead of a parse error.
func readForm(rq *rest.Request) (form map[string]string, err error) {
	if atIssuer(rq) && stateOf(rq).form != nil {
		return stateOf(rq).form, nil
	}
	if !rest.HasFormType(rq.HTTP) {
		return nil, errFormType
	}

	err = rq.ReadBody(func(body []byte) (err error) {
		form, err = parseFormBody(string(body))
		return err
	})
	return form, err
}

// readPublicForm returns the form of a caller who is not yet authenticated. It reads the body only once.
func readPublicForm(rq *rest.Request) (map[string]string, error) {
	state := stateOf(rq)
	if state.form != nil {
		return state.form, nil
	}
	if !rest.HasFormType(rq.HTTP) {
		return nil, errFormType
	}

	err := rq.ReadPublicBody(state.setForm)
	return state.form, err
}

func (s *requestState) setForm(body []byte) (err error) {
	text := string(body)
	if s.use == approle.UseToken {
		text, s.resources, err = cutResources(text)
		if err != nil {
			return err
		}
	}

	s.form, err = parseFormBody(text)
	return nameRepeated(err, text)
}

// parseForm parses a form, rejecting duplicate names, malformed escapes and invalid UTF-8. A
// parameter with an empty value counts as absent (RFC 6749, section 3.1).
func parseForm(body string) (map[string]string, error) {
	return parseFormWithRepeats(body, func(string) bool { return false })
}

// parseFormWithRepeats is parseForm, except that it skips the repetitions of a name for which mayRepeat is true.
func parseFormWithRepeats(body string, mayRepeat func(name string) bool) (map[string]string, error) {
	form, seen := map[string]string{}, map[string]bool{}
	for pair := range strings.SplitSeq(body, "&") {
		if pair == "" {
			continue
		}
		name, value, _ := strings.Cut(pair, "=")
		name, err := url.QueryUnescape(name)
		if err == nil {
			value, err = url.QueryUnescape(value)
		}
		switch {
		case err != nil || name == "" || !utf8.ValidString(name) || !utf8.ValidString(value):
			return nil, rest.ErrFormSyntax
		case seen[name] && mayRepeat(name):
			continue
		case seen[name]:
			return nil, errFormDuplicate
		case len(seen) == maxFormFields:
			return nil, errFormTooLong
		}
		seen[name] = true
		if value != "" {
			form[name] = value
		}
	}
	return form, nil
}

// parseFormBody parses the form of an OAuth endpoint, in which unknown parameters may repeat. It skips a byte order
// mark. It rejects JSON, which curl -d sends as a form, and which would parse as one unknown parameter.
func parseFormBody(body string) (map[string]string, error) {
	text := strings.TrimPrefix(body, rest.ByteOrderMark)
	if strings.HasPrefix(strings.TrimLeft(text, " \t\r\n'"), "{") { // cmd.exe passes single quotes on
		return nil, errFormIsJSON
	}
	return parseFormWithRepeats(text, func(name string) bool { return oauthParameter(name) == "" })
}

// maxResources is the most audiences that a token can have.
const maxResources = 64

// cutResources takes resource and audience out of the form of a token request, because they alone may be
// repeated (RFC 8707, section 2; RFC 8693, section 2.1). It returns the distinct values of each by name.
func cutResources(body string) (remainder string, values map[string][]string, err error) {
	var others strings.Builder
	values = map[string][]string{}
	for pair := range strings.SplitSeq(strings.TrimPrefix(body, rest.ByteOrderMark), "&") {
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
			return "", nil, errs.Errorf(errs.InvalidTarget,
				"resource is given too often: a token has at most %d audiences", maxResources)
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
			return errs.Rephrase(errFormDuplicate,
				"the parameter 'scope' is given more than once: send it once, with spaces between the scopes")
		case seen[name] && oauthParameter(name) != "" && rest.SafeToEcho(name):
			return errs.Errorf(errFormDuplicate, "the parameter '%s' is given more than once", name)
		case len(seen) > maxFormFields:
			return err
		}
		seen[name] = true
	}
	return err
}

// oauthParameter returns the usual spelling of a parameter that an OAuth endpoint reads, or that carries a credential.
// It also recognizes near misses such as Scope and scope[]. For any other name it returns "", and the endpoint must
// ignore that parameter (RFC 6749, section 3.2).
func oauthParameter(name string) string {
	name, _, _ = strings.Cut(strings.ToLower(name), "[")
	switch name {
	case "grant_type", "client_id", "redirect_uri", "scope", "scopes", "aud", "audience", "audiences",
		"resource", "resources",
		"client_secret", "client_assertion", "assertion", "password", "code", "code_verifier",
		"token", "access_token", "refresh_token", "id_token", "subject_token", "actor_token":
		return name
	}
	return ""
}

// checkOAuthQuery rejects a URL that has one of OAuth's own parameters. Ignoring it would hide a leaked credential, or
// issue a wider token than the client asked for.
func checkOAuthQuery(rawQuery string) error {
	for pair := range strings.FieldsFuncSeq(rawQuery, func(r rune) bool { return r == '&' || r == ';' || r == '?' }) {
		name, _, _ := strings.Cut(pair, "=")
		name, _ = url.QueryUnescape(name) // a malformed name becomes "", which is unknown
		name = oauthParameter(name)
		if name != "" {
			return errs.Errorf(errs.BadRequest,
				"the parameter '%s' belongs in the body, not in the URL, which proxies log (RFC 6749, section 2.3.1)",
				name)
		}
	}
	return nil
}
