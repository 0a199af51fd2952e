package jwtauth

import (
	"context"
	"crypto/sha256"
	"crypto/subtle"
	"encoding/base64"
	"errors"
	"maps"
	"net/netip"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/go-json-experiment/json"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/auth"
	"github.com/signet-kms/signet/kms/auth/external"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/credential"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/internal/random"
	"github.com/signet-kms/signet/kms/state/authstate"
)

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

// AuthURL begins a person's login, and returns the provider's URL for their browser. The request needs no
// token and changes nothing. As in Vault, the URL is empty if the role does not allow the redirect URI
// or the provider cannot be reached; a warning says so. Other refusals are errs.LoginRefused.
func (s *Service) AuthURL(ctx context.Context, c *node.Call, req wire.OIDCAuthURLRequest) (*wire.OIDCAuthURLData, error) {
	out := &wire.OIDCAuthURLData{}
	var noURL bool
	err := s.Prepare(c, "oidc/auth_url", func(a *external.Attempt) {
		if !useOIDCRole(a, req.Role.Value) {
			return
		}
		switch uri := req.RedirectURI.Value; {
		case uri == "":
			a.Fail("redirect_uri", refused("missing redirect_uri"), "the request has no redirect_uri")
		case req.ClientNonce.Reveal() == "":
			a.Fail("client_nonce", refused("missing client_nonce: send a random value, and send the same value in "+
				"the callback"), "the request has no client_nonce")
		case !a.Role.JWT.OIDC:
			noURL = true
			a.Fail("role_type", refused("the role is not of the type oidc"), "the role has the type jwt")
		case !mayRedirect(a.Role.JWT, uri):
			noURL = true
			told := refused("the redirect_uri is not among the role's allowed_redirect_uris")
			a.Fail("allowed_redirect_uris", errs.WithSubcode(wire.SubcodeRedirectURI, told),
				"the request has %.200q, and the role allows %q", uri, a.Role.JWT.RedirectURIs)
		default:
			out.AuthURL = s.authURL(ctx, a, uri, req.ClientNonce.Reveal())
			noURL = out.AuthURL == ""
		}
	})
	if noURL && errors.Is(err, errs.LoginRefused) && !errs.IsStale(err) {
		c.WarnCoded(errs.Normal, errs.Subcode(err), err.Error())
		err = nil
	}
	return out, err
}

// useOIDCRole is useRole for a mount that must have a client at the provider.
func useOIDCRole(a *external.Attempt, name string) bool {
	if a.Config != nil && a.Config.JWT.ClientID == "" {
		a.Fail("oidc_client_id", refused("OIDC login is not configured for this mount"), "the mount has no oidc_client_id")
		return false
	}
	return useRole(a, name)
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
	rest, plain := strings.CutPrefix(uri, "http://"+u.Host)
	if !plain || u.User != nil || u.Hostname() != "localhost" && !addr.IsLoopback() {
		return uri
	}
	return "http://" + strings.TrimSuffix(u.Host, ":"+u.Port()) + rest
}

// authURL returns the authentication request (OpenID Connect Core 1.0, section 3.1.2.1), or "" after a failure.
func (s *Service) authURL(ctx context.Context, a *external.Attempt, redirectURI, clientNonce string) string {
	provider, err := s.endpoints(ctx, s.Issuers.Get(a.Config.JWT))
	if err != nil {
		a.Fail("provider", refused("the OpenID provider cannot be reached; the audit log has the cause"), "%v", err)
		return ""
	}
	f := &flow{
		Mount: a.Mount.UUID, Config: a.Config.Revision(), Role: a.Role.ShortName(), RedirectURI: redirectURI,
		ClientNonce: digest(clientNonce), Verifier: b64.EncodeToString(random.Bytes(32)), Began: a.Call.Now() / int64(time.Second),
	}
	content, _ := json.Marshal(f) // its strings were decoded from JSON
	state, err := s.node.Proposer.SealLoginState(content)
	if err != nil {
		a.Fail("state", err, "%v", err)
		return ""
	}
	u, _ := url.Parse(provider.AuthorizationEndpoint) // endpoints has checked it
	query, role := u.Query(), a.Role.JWT
	scopes := slices.DeleteFunc(slices.Clone(role.Scopes), func(scope string) bool { return scope == "openid" })
	maps.Copy(query, url.Values{
		"response_type": {"code"}, "client_id": {a.Config.JWT.ClientID}, "redirect_uri": {redirectURI}, "scope": {strings.Join(append([]string{"openid"}, scopes...), " ")},
		"state": {b64.EncodeToString(state)}, "nonce": {f.nonce()}, "code_challenge": {digest(f.Verifier)}, "code_challenge_method": {"S256"},
	})
	if role.MaxAge != 0 {
		query.Set("max_age", strconv.FormatInt(role.MaxAge, 10))
	}
	u.RawQuery = query.Encode()
	return u.String()
}

var errExchange = refused("Vault login failed. Error exchanging oidc code; the audit log has the cause.")

// Callback finishes a person's login, on any node. It redeems the code at the provider, once. A refusal
// is errs.LoginRefused; [external.Method.Login] has the other errors.
func (s *Service) Callback(ctx context.Context, c *node.Call, req wire.OIDCCallbackRequest) (credential.Token, auth.TokenInfo, error) {
	return s.Method.Login(ctx, c, "oidc/callback", func(a *external.Attempt) *external.Identity {
		f := s.resume(a, &req)
		if f == nil || !s.checkResponseIssuer(ctx, a, req.Issuer.Value) {
			return nil
		}
		// A request is evaluated again if this node was behind, and the provider takes a code only once.
		r, _ := c.Kept.(*redemption)
		if r == nil {
			r = s.redeem(ctx, c.Source(), a.Config.JWT, f, req.Code.Reveal())
			c.Kept = r
		}
		if r.err != nil {
			told := errExchange
			if r.outage {
				told = external.NoVerdict(told)
			}
			a.Fail("code", told, "%v", r.err)
			return nil
		}
		c.MustFinish() // the provider has redeemed the code, so the client could not retry
		v := s.verifyToken(ctx, a, r.idToken.Reveal())
		if v == nil {
			return nil
		}
		v.checkIDToken(f)
		if a.Failed() {
			return nil
		}
		// As in Vault, userinfo wins over the ID token, and a login goes on without it.
		if info, err := s.userinfo(ctx, r, v); err != nil {
			v.remark = "; userinfo was not used: " + err.Error()
			c.Warn("the provider's userinfo could not be used, so only the ID token's claims were checked")
		} else {
			maps.Copy(v.claims, info)
		}
		return v.identity()
	})
}

// resume opens the state, and chooses its role. It returns nil after a failure.
func (s *Service) resume(a *external.Attempt, req *wire.OIDCCallbackRequest) *flow {
	f, badState := &flow{}, refused("Vault login failed. Expired or missing OAuth state.")
	sealed, _ := b64.DecodeString(req.State.Reveal()) // what is not whole does not open
	content, err := s.node.Proposer.OpenLoginState(sealed)
	switch {
	case errors.Is(err, errs.Sealed):
		a.Fail("state", err, "%v", err)
	case err != nil || json.Unmarshal(content, f) != nil:
		a.Fail("state", badState, "the state is missing, or is not one that this cluster made")
	case f.Mount != a.Mount.UUID:
		a.Fail("state", badState, "the login began at another mount")
	case f.Config != a.Config.Revision():
		a.Fail("state", badState, "the mount's settings were written after the login began")
	case time.Unix(0, a.Call.Now()).Sub(time.Unix(f.Began, 0)) > stateLifetime:
		a.Fail("state", badState, "the login began more than %v ago", stateLifetime)
	case !useOIDCRole(a, f.Role):
	case subtle.ConstantTimeCompare([]byte(digest(req.ClientNonce.Reveal())), []byte(f.ClientNonce)) != 1:
		a.Fail("client_nonce", refused("invalid client_nonce"), "the callback does not come from the client that began the login")
	case !a.Role.JWT.OIDC || !mayRedirect(a.Role.JWT, f.RedirectURI):
		a.Fail("allowed_redirect_uris", badState, "the role no longer has the type oidc, or no longer allows %q", f.RedirectURI)
	case req.Code.Reveal() == "":
		a.Fail("code", refused("Vault login failed. No code or id_token received."), "the callback has no code: the provider refused, or the person did")
	default:
		return f
	}
	return nil
}

// checkIDToken makes the checks of OpenID Connect Core 1.0, section 3.1.3.7, that verifyToken leaves.
func (v *verification) checkIDToken(f *flow) {
	client := v.Config.JWT.ClientID
	switch {
	case !v.hasAudience(client) || v.claims["azp"] != nil && v.claims.text("azp") != client:
		v.Fail("oidc_client_id", errAudience, "the ID token has aud %s and azp %s, and the client is %q", show(v.claims["aud"]), show(v.claims["azp"]), client)
	case v.claims.text("nonce") != f.nonce():
		v.Fail("nonce", invalidToken("invalid id_token nonce"), "the ID token belongs to another login")
	case v.claims.text("sub") == "":
		v.Fail("bound_subject", invalidToken("invalid subject (sub) claim"), "the ID token has no sub")
	}
	v.checkAuthTime(f)
	v.checkSubject()
	v.checkAudience()
	v.checkDates()
}

// checkAuthTime checks that the person authenticated at most max_age before the login began.
func (v *verification) checkAuthTime(f *flow) {
	if v.role.MaxAge == 0 {
		return
	}

	now := v.Call.View.Clock()
	began := f.Began - (now.Now-now.Outside)/int64(time.Second) // auth_time isn't in replicated time
	earliest := float64(began-v.role.MaxAge) - leeway(v.role.ClockSkew, defaultSkew)

	authTime, ok := v.claims.date("auth_time")
	if !ok || authTime < earliest {
		v.Fail("max_age", invalidToken("invalid auth_time claim: the authentication is too old"),
			"the ID token has auth_time %s, and max_age is %d s before %d", show(v.claims["auth_time"]), v.role.MaxAge, began)
	}
}
