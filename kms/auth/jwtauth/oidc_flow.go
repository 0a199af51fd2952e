package jwtauth

import (
	"crypto/sha256"
	"crypto/subtle"
	"encoding/base64"
	"net/netip"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/auth/external"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/state/authstate"
)

// This file decides whether a person's login may begin, and whether a callback and its ID token belong to it
// (invariant 2: nothing happens without a policy check). oidc.go makes the requests.

// stateLifetime is the time that a person has at the provider.
const stateLifetime = 10 * time.Minute

// flow is a login that has begun. It travels encrypted in the parameter "state", so no node keeps it.
type flow struct {
	Mount       string `json:"m"` // UUID
	Config      uint64 `json:"c"` // the settings' revision: a code never goes to another provider
	Role        string `json:"r"`
	RedirectURI string `json:"u"`
	ClientNonce string `json:"n"` // its digest
	Verifier    string `json:"v"` // RFC 7636
	Began       int64  `json:"t"` // Unix seconds
}

var b64 = base64.RawURLEncoding.Strict()

// digest is the transformation S256 of RFC 7636, section 4.2.
func digest(text string) string {
	sum := sha256.Sum256([]byte(text))
	return b64.EncodeToString(sum[:])
}

// nonce ties an ID token to the flow (OpenID Connect Core 1.0, section 15.5.2).
func (f *flow) nonce() string { return digest("nonce " + f.Verifier) }

// checkAuthRequest decides whether a request to auth_url is complete. client_nonce is required, because it is all that
// ties the callback to the client that began the login.
func checkAuthRequest(req *wire.OIDCAuthURLRequest) external.Check {
	switch {
	case req.RedirectURI.Value == "":
		return external.Failed("redirect_uri", refused("missing redirect_uri"), "the request has no redirect_uri")
	case req.ClientNonce.Reveal() == "":
		told := refused("missing client_nonce: send a random value, and send the same value in the callback")
		return external.Failed("client_nonce", told, "the request has no client_nonce")
	}
	return external.Passed("client_nonce")
}

// checkRedirect decides whether a role lets the provider send a code to uri.
func checkRedirect(r *authstate.JWTRule, uri string) external.Check {
	if !r.OIDC {
		return external.Failed("role_type", refused("the role is not of the type oidc"), "the role has the type jwt")
	}
	if !mayRedirect(r, uri) {
		told := refused("the redirect_uri is not among the role's allowed_redirect_uris")
		return external.Failed("allowed_redirect_uris", errs.WithSubcode(wire.SubcodeRedirectURI, told),
			"the request has %.200q, and the role allows %q", uri, r.RedirectURIs)
	}
	return external.Passed("allowed_redirect_uris")
}

func mayRedirect(r *authstate.JWTRule, uri string) bool {
	uri = withoutLoopbackPort(uri)
	return slices.ContainsFunc(r.RedirectURIs, func(allowed string) bool { return withoutLoopbackPort(allowed) == uri })
}

// withoutLoopbackPort removes the port from an http URI of a loopback host, where a program listens on
// any free one (RFC 8252, section 7.3). It changes nothing else.
func withoutLoopbackPort(uri string) string {
	u, err := url.Parse(uri)
	if err != nil || len(u.Port()) > len("65535") {
		return uri
	}

	addr, _ := netip.ParseAddr(u.Hostname())
	loopback := u.Hostname() == "localhost" || addr.IsLoopback()
	rest, plainHTTP := strings.CutPrefix(uri, "http://"+u.Host)
	if !loopback || !plainHTTP || u.User != nil {
		return uri
	}
	return "http://" + strings.TrimSuffix(u.Host, ":"+u.Port()) + rest
}

// errBadState is the same for every fault of a state, so that the client learns nothing about its contents.
var errBadState = refused("Vault login failed. Expired or missing OAuth state.")

// checkCurrent decides whether a flow may continue at a mount, given the mount's UUID and the revision of its settings.
// Other settings may name another provider, which must not get the code.
func (f *flow) checkCurrent(mount string, revision uint64, now time.Time) external.Check {
	switch {
	case f.Mount != mount:
		return external.Failed("state", errBadState, "the login began at another mount")
	case f.Config != revision:
		return external.Failed("state", errBadState, "the mount's settings were written after the login began")
	case now.Sub(time.Unix(f.Began, 0)) > stateLifetime:
		return external.Failed("state", errBadState, "the login began more than %v ago", stateLifetime)
	}
	return external.Passed("state")
}

// checkCallback decides whether a callback's code may be redeemed. The callback must come from the client that began
// the flow, and the role must still allow the flow.
func (f *flow) checkCallback(r *authstate.JWTRule, req *wire.OIDCCallbackRequest) external.Check {
	presented := digest(req.ClientNonce.Reveal())
	sameClient := subtle.ConstantTimeCompare([]byte(presented), []byte(f.ClientNonce)) == 1

	switch {
	case !sameClient:
		return external.Failed("client_nonce", refused("invalid client_nonce"),
			"the callback does not come from the client that began the login")
	case checkRedirect(r, f.RedirectURI).Err != nil:
		return external.Failed("allowed_redirect_uris", errBadState,
			"the role no longer has the type oidc, or no longer allows %q", f.RedirectURI)
	case req.Code.Reveal() == "":
		return external.Failed("code", refused("Vault login failed. No code or id_token received."),
			"the callback has no code: the provider refused, or the person did")
	}
	return external.Passed("code")
}

// checkIDToken decides whether the provider issued an ID token to this client, for this flow, and about somebody
// (OpenID Connect Core 1.0, section 3.1.3.7).
func (p *applicant) checkIDToken(client string, f *flow) external.Check {
	forOtherParty := p.claims["azp"] != nil && p.claims.text("azp") != client

	switch {
	case !p.hasAudience(client) || forOtherParty:
		return external.Failed("oidc_client_id", errAudience,
			"the ID token has aud %s and azp %s, and the client is %q",
			show(p.claims["aud"]), show(p.claims["azp"]), client)
	case p.claims.text("nonce") != f.nonce():
		return external.Failed("nonce", invalidToken("invalid id_token nonce"), "the ID token belongs to another login")
	case p.claims.text("sub") == "":
		return external.Failed("bound_subject", errSubject, "the ID token has no sub")
	}
	return external.Passed("oidc_client_id")
}

// checkAuthTime decides whether the person authenticated at most max_age before the login began. began is in Unix
// seconds by the wall clock.
func (p *applicant) checkAuthTime(began int64) []external.Check {
	if p.role.MaxAge == 0 {
		return nil
	}

	earliest := float64(began-p.role.MaxAge) - p.skew()
	authTime, ok := p.claims.date("auth_time")
	if !ok || authTime < earliest {
		return one(external.Failed("max_age", invalidToken("invalid auth_time claim: the authentication is too old"),
			"the ID token has auth_time %s, and max_age is %d s before %d",
			show(p.claims["auth_time"]), p.role.MaxAge, began))
	}
	return one(external.Passed("max_age"))
}
