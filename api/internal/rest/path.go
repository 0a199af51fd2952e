package rest

import (
	"net"
	"net/http"
	"net/netip"
	"strings"

	"github.com/signet-kms/signet/client/mountpath"
	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/auth"
)

// canonical returns the form of the path that routing, policy and the audit log use. It removes
// duplicate and trailing slashes, and reports false for any other non-canonical spelling. The
// server never redirects to the canonical path, because clients drop the token or the body on a
// redirect.
func canonical(r *http.Request) (string, bool) {
	p := r.URL.Path
	// net/url sets RawPath only if the path has unnecessary escapes or an escaped slash, so such a
	// path is not canonical.
	if r.URL.RawPath != "" || p == "" || p[0] != '/' {
		return "", false
	}
	if isPlainPath(p) {
		return p, true
	}
	var b strings.Builder
	for seg := range strings.SplitSeq(p, "/") {
		switch seg {
		case "":
			continue
		case ".", "..":
			return "", false
		}
		for i := range len(seg) {
			if seg[i] < 0x20 || seg[i] == 0x7f || seg[i] == '\\' {
				return "", false
			}
		}
		b.WriteByte('/')
		b.WriteString(seg)
	}
	if b.Len() == 0 {
		return "/", true
	}
	return b.String(), true
}

// isPlainPath is the fast path of canonical. It reports whether every segment is non-empty, uses
// only name characters and does not start with a dot.
func isPlainPath(p string) bool {
	for i := range len(p) {
		switch c := p[i]; {
		case c == '/':
			if i == len(p)-1 || p[i+1] == '/' || p[i+1] == '.' {
				return len(p) == 1
			}
		case c >= 'a' && c <= 'z', c >= 'A' && c <= 'Z', c >= '0' && c <= '9', c == '-', c == '_', c == '.':
		default:
			return false
		}
	}
	return true
}

// normalize rejects requests that no route accepts, and sets the canonical path and the logical
// method. GET with ?list=true becomes LIST.
func (s *Server) normalize(rq *Request) error {
	r := rq.HTTP
	if s.Config.LoopbackOnly && !loopbackHost(r.Host) {
		// Prevent DNS rebinding: a web page can make the operator's browser send requests here
		// through a name that resolves to loopback.
		return errHost
	}
	gatewaySuffix, ok := cutGatewayPath(r)
	if !ok {
		return errBadPath
	}
	path, ok := canonical(r)
	if !ok || strings.HasPrefix(path, gatewayPath) && path != r.URL.Path {
		return errBadPath // jwt/authorize paths must already be canonical: an extra slash changes their meaning
	}
	if below, ok := strings.CutPrefix(path, "/v1/"); ok {
		if spelled := auth.PolicyPath(below); spelled != below {
			path = "/v1/" + spelled
		}
	}
	r.URL.Path = path
	rq.Origin.Path = strings.TrimPrefix(path, "/v1/")
	rq.enterIssuerEndpoint(path)
	if ns := r.Header.Get(wire.HeaderNamespace); ns != "" && ns != "root" && ns != "root/" {
		return errNamespace
	}
	if err := parseWrapTTL(rq); err != nil {
		return err
	}
	if gatewaySuffix {
		// The gateway copied the method and query from the end user's request, so ignore both.
		rq.GatewaySuffix, rq.Origin.Method = true, http.MethodPost
		return nil
	}
	if (r.Method == http.MethodGet || r.Method == MethodList) && (Param{rq, "list"}).Bool().Value {
		rq.Origin.Method = MethodList
	}
	return nil
}

const MethodList = "LIST"

// methodOf returns the request's method for the audit log. A nonstandard method becomes "OTHER",
// because it could be a token that the client put there by mistake.
func methodOf(r *http.Request) string {
	switch r.Method {
	case http.MethodGet, http.MethodHead, http.MethodPost, http.MethodPut, http.MethodDelete, http.MethodPatch,
		http.MethodOptions, http.MethodTrace, http.MethodConnect, MethodList:
		return r.Method
	}
	return "OTHER"
}

func loopbackHost(host string) bool {
	if h, _, err := net.SplitHostPort(host); err == nil {
		host = h
	}
	host = strings.Trim(host, "[]")
	if strings.EqualFold(host, "localhost") {
		return true
	}
	addr, err := netip.ParseAddr(host)
	return err == nil && addr.Unmap().IsLoopback()
}

// cutGatewayPath removes the suffix after /v1/jwt/authorize/{issuer} from the request path, and
// reports whether there was one. The suffix is the end user's path, which some gateways append.
// Authorization ignores the suffix, so it need not be a canonical path.
//
// The second result is false if a proxy could interpret the suffix as path traversal. The caller
// must then refuse the request.
func cutGatewayPath(r *http.Request) (cut, ok bool) {
	rest, found := strings.CutPrefix(r.URL.EscapedPath(), gatewayPath)
	issuer, suffix, slash := strings.Cut(rest, "/")
	if !found || !slash || !mountpath.ValidName(issuer) {
		return false, true
	}
	lower := strings.ToLower(suffix)
	for _, bad := range [...]string{"%2f", "%5c", `\`} {
		if strings.Contains(lower, bad) {
			return false, false
		}
	}
	kept := len(gatewayPath) + len(issuer) // where the issuer's name ends; the same in the raw and decoded paths, as nothing before it is escaped
	for segment := range strings.SplitSeq(r.URL.Path[kept+1:], "/") {
		if segment == "." || segment == ".." {
			return false, false
		}
		for i := range len(segment) {
			if segment[i] < 0x20 || segment[i] == 0x7f {
				return false, false
			}
		}
	}
	r.URL.Path, r.URL.RawPath = r.URL.Path[:kept], ""
	return true, true
}

const gatewayPath = "/v1/jwt/authorize/"
