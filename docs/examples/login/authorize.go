package main

import (
	"cmp"
	"context"
	"errors"
	"log"
	"net/http"
	"net/url"
	"regexp"
	"slices"
	"strings"

	"github.com/signet-kms/signet/client"
	"github.com/signet-kms/signet/client/jose"
	"github.com/signet-kms/signet/client/wire"
)

// scopes has the consent page's text for each scope. REPLACE it with your profile's scopes.
var scopes = map[string]string{
	"openid": "Know who you are", "profile": "See your name", "email": "See your email address",
	"address": "See your postal address", "phone": "See your phone number",
	"orders:read": "See your orders", "orders:write": "Place orders for you",
}

// challengeFormat matches a SHA-256 hash in base64url (RFC 7636, section 4.2).
var challengeFormat = regexp.MustCompile(`^[A-Za-z0-9_-]{43}$`)

// authorize is the authorization endpoint (RFC 6749, section 4.1; OpenID Connect Core 1.0, section 3.1.2).
// Its forms post to the page's own URL, so every step carries the client's request and checks it again.
func (s *server) authorize(w http.ResponseWriter, r *http.Request) {
	q := r.URL.Query()
	app, target := s.checkClient(w, r, q)
	if target == nil {
		return
	}
	// Authenticate before any redirect, even one with an error, unless the client wants no page shown
	// (RFC 9700, section 4.11.2).
	silent := prompts(q, "none")
	user, ok := s.currentSession(r)
	if !silent {
		if user, ok = s.authenticate(w, r); !ok {
			return
		}
	}
	reply := func(name, value string) {
		out := target.Query()
		out.Set(name, value)
		out.Set("iss", s.issuer.Issuer) // RFC 9207
		if q.Has("state") {
			out.Set("state", q.Get("state"))
		}
		target.RawQuery = out.Encode()
		http.Redirect(w, r, target.String(), http.StatusSeeOther) // a 307 would pass the form on
	}
	// Unknown scopes are ignored. REPLACE: also leave out those that this user may not have.
	asked := slices.DeleteFunc(strings.Fields(q.Get("scope")), func(scope string) bool { return scopes[scope] == "" })
	switch fault := requestFault(q); {
	case fault != "":
		reply("error", fault)
	case len(asked) == 0:
		reply("error", "invalid_scope")
	case !ok || hintsAtOther(q.Get("id_token_hint"), user):
		reply("error", "login_required")
	case !protectsCode(q, app, asked):
		log.Printf("the client %s must use PKCE with S256", app.Name) // many have it off by default
		reply("error", "invalid_request")
	case r.PostFormValue("decision") == "allow":
		reply(s.grant(r.Context(), user, asked, q))
	case r.Method == http.MethodPost:
		reply("error", "access_denied")
	case !prompts(q, "consent") && s.hasAllowed(r.Context(), user, app, asked):
		reply(s.grant(r.Context(), user, asked, q))
	case silent:
		reply("error", "consent_required")
	default:
		render(w, http.StatusOK, "consent", page{"User": user.user, "Client": app.Name, "Scope": strings.Join(asked, " ")})
	}
}

// checkClient returns the client and the request's redirect URI, if the client has registered that.
// Otherwise it shows an error and returns nil: the browser must not be sent there (RFC 6749, section 4.1.2.1).
func (s *server) checkClient(w http.ResponseWriter, r *http.Request, q url.Values) (app wire.OAuthClientData, target *url.URL) {
	for _, values := range q {
		if len(values) > 1 {
			render(w, http.StatusBadRequest, "error", "The application sent a parameter twice.")
			return app, nil
		}
	}
	app, err := s.jwt.ReadClient(r.Context(), s.issuer.Name, q.Get("client_id"))
	if err != nil && !errors.Is(err, client.ErrNotFound) && !errors.Is(err, client.ErrBadName) {
		unavailable(w, err)
		return app, nil
	}
	target, parseErr := url.Parse(q.Get("redirect_uri"))
	if err != nil || parseErr != nil || !registered(app.RedirectURIs, q.Get("redirect_uri")) {
		render(w, http.StatusBadRequest, "error", "The application is unknown, or has not registered this return address.")
		return app, nil
	}
	return app, target
}

// loopbackPort matches the start of a loopback URI, and captures what comes before and after its port.
var loopbackPort = regexp.MustCompile(`^(http://(?:127\.0\.0\.1|\[::1\]|localhost)):\d{1,5}([/?]|$)`)

// registered reports whether uri is in the list. The port of a loopback address may differ, because a native app
// listens on any free one (RFC 8252, section 7.3).
func registered(list []string, uri string) bool {
	portless := func(uri string) string { return loopbackPort.ReplaceAllString(uri, "$1$2") }
	return slices.ContainsFunc(list, func(known string) bool { return portless(known) == portless(uri) })
}

// protectsCode reports whether the request uses PKCE, or a nonce if the client is allowed to (RFC 9700, section 2.1.1).
func protectsCode(q url.Values, app wire.OAuthClientData, asked []string) bool {
	challenge, method := q.Get("code_challenge"), q.Get("code_challenge_method")
	if challenge == "" && method == "" {
		return app.NonceWithoutPKCE.Value && q.Get("nonce") != "" && slices.Contains(asked, "openid")
	}
	return method == "S256" && challengeFormat.MatchString(challenge)
}

// requestFault returns the error code for a request that this server cannot serve, or "".
func requestFault(q url.Values) string {
	switch {
	case q.Get("request") != "":
		return "request_not_supported"
	case q.Get("request_uri") != "":
		return "request_uri_not_supported"
	case q.Get("response_type") != "code":
		return "unsupported_response_type"
	case cmp.Or(q.Get("response_mode"), "query") != "query", prompts(q, "none") && q.Get("prompt") != "none":
		return "invalid_request"
	}
	return ""
}

func prompts(q url.Values, value string) bool {
	return slices.Contains(strings.Fields(q.Get("prompt")), value)
}

// hintsAtOther reports whether the client expects another user. The hint is not verified, because it can
// only lead to a refusal.
func hintsAtOther(idToken string, user session) bool {
	if idToken == "" {
		return false
	}
	token, err := jose.Parse(idToken)
	if err != nil {
		return true
	}
	claims, err := jose.ParseClaims(token.Payload)
	return err != nil || claims.Subject != user.subject()
}

// hasAllowed reports whether the user's earlier consent covers the request. It never does for a client
// without a secret, whose name anybody can use.
func (s *server) hasAllowed(ctx context.Context, user session, app wire.OAuthClientData, asked []string) bool {
	if app.AuthMethod == "none" {
		return false
	}
	grants, err := s.jwt.Grants(ctx, s.issuer.Name, user.subject())
	if err != nil {
		log.Print(err) // and ask the user
	}
	return slices.ContainsFunc(grants, func(g wire.Grant) bool {
		granted := strings.Fields(g.Scope)
		return g.ClientID == app.Name && !slices.ContainsFunc(asked, func(scope string) bool { return !slices.Contains(granted, scope) })
	})
}

// grant records the consent in Signet, and returns the parameter for the client: a code or an error.
func (s *server) grant(ctx context.Context, user session, asked []string, q url.Values) (name, value string) {
	out, err := s.jwt.Grant(ctx, s.issuer.Name, s.profile, wire.ConsentRequest{
		ClientID:      q.Get("client_id"),
		Subject:       user.subject(),
		Scope:         strings.Join(asked, " "),
		Claims:        user.claims(asked),
		RedirectURI:   q.Get("redirect_uri"),
		CodeChallenge: q.Get("code_challenge"),
		Nonce:         q.Get("nonce"),
		DPoPJKT:       q.Get("dpop_jkt"),
	})
	if err == nil {
		return "code", out.Code.Reveal()
	}
	log.Print(err)
	if errors.Is(err, client.ErrInvalidRequest) { // such as for a nonce that is too long
		return "error", "invalid_request"
	}
	return "error", "server_error"
}
