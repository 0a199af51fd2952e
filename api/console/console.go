package console

import (
	"cmp"
	"net/http"
	"net/url"
	"path"
	"strconv"
	"strings"
	"sync"
	"time"
)

// The policies of the documents differ only in connect-src. Trusted Types without any policy
// make every assignment of markup throw, so that no value can become HTML.
const (
	basePolicy = "default-src 'none'; script-src 'self'; style-src 'self'; img-src data:; connect-src %s; form-action 'none'; " +
		"base-uri 'none'; frame-ancestors 'none'; require-trusted-types-for 'script'; trusted-types 'none'"
	filePolicy = "default-src 'none'; frame-ancestors 'none'"
)

// New returns the handler of /ui and the paths below it. It compresses the files at the first request.
func New() http.Handler {
	files := sync.OnceValue(load)
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) { serve(w, r, files()) })
}

func serve(w http.ResponseWriter, r *http.Request, files map[string]*file) {
	h := w.Header()
	h.Set("X-Content-Type-Options", "nosniff")
	h.Set("Referrer-Policy", "no-referrer")
	h.Set("Cross-Origin-Opener-Policy", "same-origin")
	h.Set("Cross-Origin-Resource-Policy", "same-origin")
	h.Set("Content-Security-Policy", filePolicy)
	h.Set("Cache-Control", "no-store")
	f := files[r.URL.Path]
	switch {
	case r.Method != http.MethodGet && r.Method != http.MethodHead:
		h.Set("Allow", "GET, HEAD")
		http.Error(w, "the console accepts only GET and HEAD; API paths begin with /v1/", http.StatusMethodNotAllowed)
	case r.URL.Path == "/" || r.URL.Path == "/ui":
		redirect(w, "ui/")
	case r.URL.Path == "/ui/tokens/" || r.URL.Path == "/ui/receipts/":
		redirect(w, "../"+path.Base(r.URL.Path))
	case f == nil && screenOf(r.URL) != "":
		redirect(w, cmp.Or(strings.Repeat("../", strings.Count(r.URL.EscapedPath(), "/")-2), "./")+"#/"+screenOf(r.URL))
	case f == nil:
		http.Error(w, "this node's console has no such file; it starts at /ui/", http.StatusNotFound)
	default:
		f.send(w, r)
	}
}

// screenOf returns the screen that a path below /ui/ names, or "". Screens are in the URL's fragment,
// but people type them as paths, or follow a bookmark of Vault's UI. An OpenID provider comes back to
// a path too, which is the one of Vault's UI, because a redirect URI can have no fragment.
func screenOf(u *url.URL) string {
	if rest, ok := strings.CutPrefix(u.EscapedPath(), "/ui/vault/auth/"); ok {
		if mount, ok := strings.CutSuffix(rest, "/oidc/callback"); ok {
			return "callback/" + mount + "?" + u.RawQuery
		}
	}
	switch name, _, _ := strings.Cut(strings.ToLower(strings.TrimPrefix(u.Path, "/ui/")), "/"); name {
	case "overview", "keys", "grant", "approvals", "tokens", "issuers", "audit", "cluster", "access":
		return name
	case "vault", "login", "unseal", "index.html":
		return "login" // gives way to another screen if the node is sealed or a session is open
	}
	return ""
}

// redirect sends a relative location, so that the console also works below a proxy's path prefix.
func redirect(w http.ResponseWriter, location string) {
	w.Header().Set("Location", location)
	w.Header().Del("Content-Type")
	w.WriteHeader(http.StatusFound)
}

func (f *file) send(w http.ResponseWriter, r *http.Request) {
	h, body := w.Header(), f.plain
	if f.policy != "" {
		h.Set("Content-Security-Policy", f.policy)
		// Tokens can send no request, and this is the one header of its document that a script can read.
		h.Set("Server-Timing", "now;desc="+strconv.FormatInt(time.Now().Unix(), 10))
	} else {
		h.Set("Cache-Control", "public, max-age=31536000, immutable")
	}
	if acceptsGzip(r.Header) {
		h.Set("Content-Encoding", "gzip")
		body = f.gzipped
	}
	h.Set("Vary", "Accept-Encoding")
	h.Set("Content-Type", f.mediaType)
	h.Set("Content-Length", strconv.Itoa(len(body)))
	_, _ = w.Write(body) // an error means that the client has left
}

// acceptsGzip reads Accept-Encoding (RFC 9110, section 12.5.3).
func acceptsGzip(h http.Header) bool {
	for coding := range strings.SplitSeq(strings.ToLower(strings.Join(h["Accept-Encoding"], ",")), ",") {
		if name, weight, _ := strings.Cut(coding, ";"); strings.TrimSpace(name) == "gzip" {
			q, err := strconv.ParseFloat(strings.TrimPrefix(strings.TrimSpace(weight), "q="), 64)
			return err != nil || q > 0
		}
	}
	return false
}
