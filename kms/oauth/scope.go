package oauth

import (
	"strings"

	"github.com/signet-kms/signet/client/jose"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/jwt"
	"github.com/signet-kms/signet/kms/profile"
)

// narrowScope returns the part of granted that the request asks for. Many clients repeat the scope of their
// authorization request, even if the login granted less, so it ignores whatever it may:
//
//   - With a code, it ignores every other scope, because RFC 6749, section 4.1.3, defines no scope for that request.
//   - In a refresh, it ignores offline_access, the scopes that the profile doesn't know, and those that the login has
//     lost since. Asking for one that the user could have granted, but didn't, is an error (RFC 6749, section 6).
//
// Error: errs.InvalidScope, which also applies if none of the requested scopes is granted.
func (w *session) narrowScope(granted string) (string, error) {
	common, wanted := profile.CommonScopes(w.scope, granted), profile.WithoutOfflineAccess(w.scope)
	if common == "" && wanted == "" {
		return granted, nil
	}
	for scope := range strings.FieldsSeq(wanted) {
		withheld := w.token.Generation != 0 && !jose.ScopeIn(w.token.Scope, scope) && w.minter.Rules().Grantable(scope) != ""
		if withheld || profile.WithoutOfflineAccess(common) == "" {
			return "", errs.Errorf(errs.InvalidScope, "the scope %s is not granted; the login has only '%s'%s",
				jwt.QuoteTarget(scope), granted, profile.ScopeHint(scope, strings.Fields(granted)))
		}
	}
	return common, nil
}

// warnOfIgnoredScope warns about the first requested scope that the result lacks. It says nothing about offline_access
// if the client gets refresh tokens, because that is what the scope asks for.
func warnOfIgnoredScope(c *node.Call, asked, got string, refreshes bool) {
	for scope := range strings.FieldsSeq(asked) {
		switch {
		case jose.ScopeIn(got, scope), scope == profile.OfflineAccess && refreshes:
		case scope == profile.OfflineAccess:
			c.Warn("the scope offline_access is ignored: when a user logs in, " +
				"a client with the grant type refresh_token gets refresh tokens without it")
		default:
			c.Warnf("the scope %s is not granted, and is ignored", jwt.QuoteTarget(scope))
			return
		}
	}
}
