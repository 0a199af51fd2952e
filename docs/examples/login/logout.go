package main

import (
	"net/http"
	"net/url"
	"slices"

	"github.com/signet-kms/signet/client/wire"
)

// endSession is where a client sends the browser to log out (OpenID Connect RP-Initiated Logout 1.0). It always asks
// the user, so it doesn't depend on id_token_hint, and no other site can log the user out.
func (s *server) endSession(w http.ResponseWriter, r *http.Request) {
	q := r.URL.Query()
	render(w, http.StatusOK, "logout", page{"URI": q.Get("post_logout_redirect_uri"), "State": q.Get("state")})
}

// afterLogout returns the client's page if that is on the server's list, and otherwise the account page.
func (s *server) afterLogout(r *http.Request) string {
	uri := r.PostFormValue("post_logout_redirect_uri")
	target, err := url.Parse(uri)
	if err != nil || !slices.Contains(s.logoutURIs, uri) {
		return "/account"
	}
	if state := r.PostFormValue("state"); state != "" {
		q := target.Query()
		q.Set("state", state)
		target.RawQuery = q.Encode()
	}
	return target.String()
}

// logout ends the session, and the logins that applications got through it. Other devices stay logged in.
func (s *server) logout(w http.ResponseWriter, r *http.Request) {
	user, _ := s.currentSession(r) // an expired one has logins too
	if user.sid != "" {
		logins := wire.JWTRevocation{Subject: user.subject(), SID: user.sid}
		if _, err := s.jwt.Revoke(r.Context(), s.issuer.Name, wire.JWTRevokeRequest{JWTRevocation: logins}); err != nil {
			unavailable(w, err)
			return
		}
	}
	s.mu.Lock()
	delete(s.sessions, s.cookieValue(r))
	s.mu.Unlock()
	http.Redirect(w, r, s.afterLogout(r), http.StatusSeeOther)
}
