package rest

import (
	"cmp"
	"net"
	"net/http"
	"net/netip"
	"net/url"
	"strings"

	"github.com/signet-kms/signet/client/mountpath"
	"github.com/signet-kms/signet/client/wire"
)

// normalize rejects requests that no route accepts, and sets the canonical path and the logical method.
func (s *Server) normalize(rq *Request) error {
	r := rq.HTTP
	if !s.acceptsHost(r.Host) {
		return errHost
	}
	if err := s.router.setPath(rq); err != nil {
		return err
	}
	if ns := r.Header.Get(wire.HeaderNamespace); ns != "" && ns != "root" && ns != "root/" {
		return errNamespace
	}
	if err := parseWrapTTL(rq); err != nil {
		return err
	}

	mayList := r.Method == http.MethodGet || r.Method == MethodList
	if rq.GatewaySuffix {
		rq.Origin.Method = http.MethodPost // the gateway copied the method and the query from its end user
	} else if mayList && (Param{rq, "list"}).Bool().Value {
		rq.Origin.Method = MethodList
	}
	return nil
}

// acceptsHost protects a development node from DNS rebinding, in which a web page reaches the node through a name that
// resolves to loopback. The page could guess that node's root token, and so pass the policy check of invariant 2.
func (s *Server) acceptsHost(host string) bool {
	return !s.Config.LoopbackOnly || loopbackHost(host)
}

// setPath gives the request the one spelling of its path that routing, policies, and the audit log all see. Another
// spelling could otherwise get around a rule that denies it (invariant 2: nothing happens without a policy check).
func (t *router) setPath(rq *Request) error {
	u := rq.HTTP.URL
	hadSuffix, err := t.cutGatewaySuffix(u)
	if err != nil {
		return err
	}

	path, ok := canonical(u)
	if !ok {
		return errBadPath
	}
	if path != u.Path && t.gatewayPrefix(path) != "" {
		return errBadPath // an extra slash changes the meaning of a gateway's request
	}

	u.Path = path
	rq.GatewaySuffix = hadSuffix
	rq.Origin.Path = strings.TrimPrefix(path, "/v1/")
	if route, variable := t.routeWithRule(path); route != nil {
		rq.applyPathRule(route, variable)
	}
	return nil
}

// canonical removes duplicate and trailing slashes, and reports false for any other non-canonical spelling. The server
// never redirects to the canonical path, because clients drop the token or the body on a redirect.
func canonical(u *url.URL) (string, bool) {
	// net/url sets RawPath only if the path has unnecessary escapes or an escaped slash.
	if u.RawPath != "" || !strings.HasPrefix(u.Path, "/") {
		return "", false
	}
	if isPlainPath(u.Path) {
		return u.Path, true
	}
	if hasUnsafeSegment(u.Path) {
		return "", false
	}

	var b strings.Builder
	for segment := range strings.SplitSeq(u.Path, "/") {
		if segment != "" {
			b.WriteByte('/')
			b.WriteString(segment)
		}
	}
	return cmp.Or(b.String(), "/"), true
}

// hasUnsafeSegment reports whether a decoded path has a dot segment, a backslash, or a control character. A proxy might
// resolve such a path to another endpoint.
func hasUnsafeSegment(path string) bool {
	for segment := range strings.SplitSeq(path, "/") {
		if segment == "." || segment == ".." {
			return true
		}
	}
	return strings.ContainsFunc(path, func(r rune) bool { return r < ' ' || r == 0x7f || r == '\\' })
}

// cutGatewaySuffix removes the end user's path, which some gateways append to a path that has PathRule.TakesSuffix, and
// reports whether there was one. Nothing reads the suffix, so it needn't be canonical, but it must not be a traversal.
func (t *router) cutGatewaySuffix(u *url.URL) (bool, error) {
	prefix := t.gatewayPrefix(u.Path)
	if prefix == "" {
		return false, nil
	}
	below, plainPrefix := strings.CutPrefix(u.EscapedPath(), prefix)
	name, suffix, hasSuffix := strings.Cut(below, "/")
	if !plainPrefix || !hasSuffix || !mountpath.ValidName(name) {
		return false, nil
	}

	end := len(prefix) + len(name) // the same in the escaped and decoded paths, since nothing before it is escaped
	hasEscapedSlash := strings.Contains(strings.ToLower(suffix), "%2f")
	if hasEscapedSlash || hasUnsafeSegment(u.Path[end:]) {
		return false, errBadPath
	}

	u.Path = u.Path[:end]
	u.RawPath = ""
	return true, nil
}

// ruledPath is the path of a route that has a [PathRule]. It is cheap enough to match before any rate limit applies.
type ruledPath struct {
	route          *Route
	prefix, suffix string // the text before and after the variable
	hasVariable    bool
}

func newRuledPath(r *Route) ruledPath {
	prefix, rest, hasVariable := strings.Cut(r.FullPath(), "{")
	_, suffix, _ := strings.Cut(rest, "}")
	if strings.Contains(suffix, "{") {
		panic("api: BeforeRouting allows only one variable in " + r.Path)
	}
	return ruledPath{route: r, prefix: prefix, suffix: suffix, hasVariable: hasVariable}
}

// routeWithRule returns the route whose [PathRule] applies to a canonical path, or nil, and the variable's value.
func (t *router) routeWithRule(path string) (*Route, string) {
	for _, p := range t.ruledPaths {
		rest, ok := strings.CutPrefix(path, p.prefix)
		if !ok {
			continue
		}

		value := ""
		if p.hasVariable {
			value, _, _ = strings.Cut(rest, "/")
		}
		if rest[len(value):] == p.suffix {
			return p.route, value
		}
	}
	return nil, ""
}

// gatewayPrefix returns the text before the variable if path begins like a route that takes a suffix, and otherwise "".
func (t *router) gatewayPrefix(path string) string {
	for _, p := range t.ruledPaths {
		if p.route.BeforeRouting.TakesSuffix && strings.HasPrefix(path, p.prefix) {
			return p.prefix
		}
	}
	return ""
}

func (rq *Request) applyPathRule(route *Route, variable string) {
	rule := route.BeforeRouting
	rq.pathRule = rule
	rq.errorFormat = route.Errors

	rq.HTTP.URL.Path = rule.respell(rq.HTTP.URL.Path)
	rq.Origin.Path = strings.TrimPrefix(rq.HTTP.URL.Path, "/v1/")
	if rule.PolicyPrefix != "" {
		rq.Origin.Path = rule.PolicyPrefix + variable
	}
	if rule.Prepare != nil {
		rule.Prepare(rq)
	}
}

// respell applies Respell, if it is set, to a full path.
func (rule *PathRule) respell(path string) string {
	if rule.Respell == nil {
		return path
	}
	return "/v1/" + rule.Respell(strings.TrimPrefix(path, "/v1/"))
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

// MethodList is Vault's method for lists.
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
