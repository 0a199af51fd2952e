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
	mask, masked := make([]byte, len(token)), []byte(token)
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
	if site := r.Header.Get("Sec-Fetch-Site"); site != "" && site != "same-origin" {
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

// DeleteSessionCookie makes the browser delete the cookie of the request's session.
func DeleteSessionCookie(w http.ResponseWriter, r *http.Request) {
	if name, _, ok := strings.Cut(r.Header.Get(wire.HeaderSession), "."); ok {
		setSessionCookie(w, name, "", -1)
	}
}

func setSessionCookie(w http.ResponseWriter, name, value string, maxAge int) {
	http.SetCookie(w, &http.Cookie{
		Name: sessionCookiePrefix + name, Value: value, Path: "/", MaxAge: maxAge, Secure: true, HttpOnly: true, SameSite: http.SameSiteStrictMode,
	})
}

// isForConsole reports whether the console answers the request. It also gets a browser that asks for
// the root, where other clients get a 404.
func (rq *Request) isForConsole() bool {
	path := rq.HTTP.URL.Path
	return rq.Server.Config.Console != nil && (path == "/ui" || strings.HasPrefix(path, "/ui/") || path == "/" && strings.HasPrefix(rq.HTTP.Header.Get("Accept"), "text/html")) &&
		(!rq.Server.Config.LoopbackOnly || loopbackHost(rq.HTTP.Host)) && rq.checkHealthOnly() == nil
}
