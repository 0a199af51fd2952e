package rest

import (
	"crypto/rand"
	"crypto/sha256"
	"crypto/subtle"
	"encoding/base64"
	"encoding/hex"
	"net/http"
	"strings"
	"time"

	"github.com/signet-kms/signet/client/wire"
)

// The token of a console session travels in two halves: an HttpOnly cookie, which no script can read,
// and a header, which no other site or port can make the browser send. One half is random and the other
// is the token XOR the first, so each alone says nothing.

const sessionCookiePrefix = "__Host-signet-"

// SplitSessionToken sets the cookie, and returns the value for wire.HeaderSession.
//
// Browsers share cookies between the ports of a host. The cookie's name therefore depends on the cluster
// and the port, and the header repeats it.
func SplitSessionToken(w http.ResponseWriter, r *http.Request, token, clusterID string, life time.Duration) string {
	mask := make([]byte, len(token))
	masked := []byte(token)
	_, _ = rand.Read(mask) // never fails; crypto/rand crashes the process instead
	subtle.XORBytes(masked, masked, mask)

	sum := sha256.Sum256([]byte(clusterID + " " + r.Host))
	name := hex.EncodeToString(sum[:6])
	setSessionCookie(w, name, base64.RawURLEncoding.EncodeToString(masked), int(life/time.Second))
	return name + "." + base64.RawURLEncoding.EncodeToString(mask)
}

// SessionTokenOf returns the token of a request's halves. It returns "" if one is missing or malformed, or if
// the browser says that another origin sent the request.
func SessionTokenOf(r *http.Request) string {
	if fromAnotherOrigin(r) {
		return ""
	}

	name, half, _ := strings.Cut(r.Header.Get(wire.HeaderSession), ".")
	cookie, err := r.Cookie(sessionCookiePrefix + name)
	if err != nil {
		return ""
	}

	mask, maskErr := base64.RawURLEncoding.DecodeString(half)
	token, err := base64.RawURLEncoding.DecodeString(cookie.Value)
	if maskErr != nil || err != nil || len(mask) != len(token) {
		return ""
	}
	subtle.XORBytes(token, token, mask)
	return string(token)
}

// fromAnotherOrigin reports whether the browser says that the console's own page didn't send the request. Another page
// must not act with a session's policies (invariant 2: nothing happens without a policy check).
func fromAnotherOrigin(r *http.Request) bool {
	site := r.Header.Get("Sec-Fetch-Site")
	return site != "" && site != "same-origin"
}

// DeleteSessionCookie makes the browser delete the cookie of the request's session.
func DeleteSessionCookie(w http.ResponseWriter, r *http.Request) {
	if name, _, ok := strings.Cut(r.Header.Get(wire.HeaderSession), "."); ok {
		setSessionCookie(w, name, "", -1)
	}
}

func setSessionCookie(w http.ResponseWriter, name, value string, maxAge int) {
	http.SetCookie(w, &http.Cookie{
		Name:     sessionCookiePrefix + name,
		Value:    value,
		Path:     "/",
		MaxAge:   maxAge,
		Secure:   true,
		HttpOnly: true,
		SameSite: http.SameSiteStrictMode,
	})
}

// isForConsole reports whether the console's static files handle the request. They need no token, so this must match no
// path of the API (invariant 2: nothing happens without a policy check).
func (rq *Request) isForConsole() bool {
	if rq.Server.Config.Console == nil {
		return false
	}

	path := rq.HTTP.URL.Path
	belowUI := path == "/ui" || strings.HasPrefix(path, "/ui/")
	browserAtRoot := path == "/" && strings.HasPrefix(rq.HTTP.Header.Get("Accept"), "text/html")
	if !belowUI && !browserAtRoot {
		return false
	}

	return rq.Server.acceptsHost(rq.HTTP.Host) && rq.checkHealthOnly() == nil
}
