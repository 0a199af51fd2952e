package main

import (
	"crypto/rand"
	"crypto/sha256"
	"crypto/subtle"
	"encoding/json"
	"errors"
	"maps"
	"net/http"
	"net/url"
	"os"
	"slices"
	"strconv"
	"strings"
	"time"
)

const sessionLifetime = time.Hour

type session struct {
	user  string
	sid   string // names the session in tokens; unlike the cookie, it is no secret
	began time.Time
}

// subject is the user's sub claim. REPLACE the name with an id that is never changed or reused.
func (s session) subject() string { return "user:" + s.user }

// claims describes the login and the user. Access tokens carry all of it, so it has only what the scopes
// allow. REPLACE the user's details with those in your user directory.
func (s session) claims(scopes []string) []byte {
	// acr says how the user did authenticate, here at the lowest level. Never copy it from the client's acr_values.
	claims := map[string]any{"auth_time": s.began.Unix(), "sid": s.sid, "acr": "1", "amr": []string{"pwd"}}
	if slices.Contains(scopes, "profile") {
		claims["name"], claims["preferred_username"] = s.user, s.user
	}
	if slices.Contains(scopes, "email") {
		claims["email"], claims["email_verified"] = s.user+"@example.com", true
	}
	if slices.Contains(scopes, "address") {
		claims["address"] = map[string]string{"country": "US"}
	}
	if slices.Contains(scopes, "phone") {
		claims["phone_number"], claims["phone_number_verified"] = "+12025550100", false
	}
	text, _ := json.Marshal(claims) // cannot fail for these types
	return text
}

func (s session) expired() bool { return time.Since(s.began) > sessionLifetime }

// currentSession returns the browser's session, if it has one. ok is false if the user must log in,
// which a client can demand with prompt or max_age.
func (s *server) currentSession(r *http.Request) (user session, ok bool) {
	s.mu.Lock()
	user, ok = s.sessions[s.cookieValue(r)]
	s.mu.Unlock()
	q := r.URL.Query()
	maxAge, _ := strconv.Atoi(q.Get("max_age")) // a malformed one counts as 0
	tooOld := q.Get("max_age") != "" && time.Since(user.began).Seconds() > float64(maxAge)
	return user, ok && !user.expired() && !tooOld && !prompts(q, "login") && !prompts(q, "select_account")
}

// authenticate returns the user's session. If ok is false, it has responded: with the login form, or
// after a login with a redirect to the same page.
func (s *server) authenticate(w http.ResponseWriter, r *http.Request) (user session, ok bool) {
	user, ok = s.currentSession(r)
	q, name := r.URL.Query(), r.PostFormValue("username")
	switch {
	case name == "" && ok:
		return user, true
	case name == "":
		render(w, http.StatusOK, "login", page{"Name": q.Get("login_hint")})
	case !s.checkPassword(name, r.PostFormValue("password")):
		render(w, http.StatusForbidden, "login", page{"Name": name, "Failed": true})
	default:
		if user.user != name {
			user.sid = rand.Text()
		}
		id := rand.Text() // always a new id, so that nobody can plant one before the login
		s.mu.Lock()
		delete(s.sessions, s.cookieValue(r))
		maps.DeleteFunc(s.sessions, func(_ string, old session) bool { return old.expired() })
		s.sessions[id] = session{user: name, sid: user.sid, began: time.Now()}
		s.mu.Unlock()
		http.SetCookie(w, s.cookie(id))
		// The demand for a new login is met. A user can drop it from the URL too, so clients check auth_time.
		q.Del("max_age")
		if prompts(q, "consent") {
			q.Set("prompt", "consent")
		} else {
			q.Del("prompt")
		}
		next := url.URL{Path: r.URL.Path, RawQuery: q.Encode()}
		http.Redirect(w, r, next.String(), http.StatusSeeOther)
	}
	return session{}, false
}

func (s *server) cookie(id string) *http.Cookie {
	c := &http.Cookie{Name: "login", Value: id, Path: "/", HttpOnly: true, SameSite: http.SameSiteLaxMode}
	if !strings.HasPrefix(s.issuer.AuthorizationEndpoint, "http://") { // Signet allows http only on loopback
		c.Name, c.Secure = "__Host-login", true
	}
	return c
}

func (s *server) cookieValue(r *http.Request) string {
	if c, err := r.Cookie(s.cookie("").Name); err == nil {
		return c.Value
	}
	return ""
}

// checkPassword compares clear passwords. REPLACE it and readUsers with your user directory: slow
// password hashes or passkeys, a limit on attempts, and a second factor.
func (s *server) checkPassword(name, password string) bool {
	want, known := s.passwords[name]
	a, b := sha256.Sum256([]byte(password)), sha256.Sum256([]byte(want))
	return subtle.ConstantTimeCompare(a[:], b[:]) == 1 && known
}

func readUsers(file string) (map[string]string, error) {
	text, err := os.ReadFile(file)
	if err != nil {
		return nil, err
	}
	passwords := map[string]string{}
	for line := range strings.Lines(string(text)) {
		name, password, _ := strings.Cut(strings.TrimSpace(line), ":")
		if name == "" || password == "" {
			return nil, errors.New(file + ": every line must be name:password")
		}
		passwords[name] = password
	}
	return passwords, nil
}
