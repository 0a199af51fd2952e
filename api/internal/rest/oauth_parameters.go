package rest

import (
	"net/url"
	"strings"

	"github.com/signet-kms/signet/kms/errs"
)

// oauthParameter returns the usual spelling of a parameter that an OAuth endpoint reads, or that carries a credential.
// It also recognizes near misses such as Scope and scope[]. For any other name it returns "", and the endpoint must
// ignore that parameter (RFC 6749, section 3.2).
func oauthParameter(name string) string {
	name, _, _ = strings.Cut(strings.ToLower(name), "[")
	switch name {
	case "grant_type", "client_id", "redirect_uri", "scope", "scopes", "aud", "audience", "audiences", "resource", "resources",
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
		if name = oauthParameter(name); name != "" {
			return errs.Errorf(errs.BadRequest,
				"the parameter '%s' belongs in the body, not in the URL, which proxies log (RFC 6749, section 2.3.1)", name)
		}
	}
	return nil
}
