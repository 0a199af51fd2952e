package rest

import (
	"net/http"
	"net/url"
	"slices"
	"strings"

	"github.com/signet-kms/signet/client/mountpath"
)

// The route table has the routes of an auth method below auth/TYPE/. They serve every mount of that
// type. A handler takes the mount from the request's path, and refuses if it is not there.

// authMethod is a type of auth method in the route table.
type authMethod struct {
	typ   string
	words []string // the segments with which its routes begin, such as "login"
}

// belowAuthMethod reports whether a path below /v1/ can only be served by an auth method with a login.
func belowAuthMethod(path string) bool {
	return strings.HasPrefix(path, "auth/") && !strings.HasPrefix(path, mountpath.Token+"/")
}

func authMethods(table []*Route) (methods []authMethod) {
	for _, r := range table {
		if !belowAuthMethod(r.Path) {
			continue
		}
		segments := strings.Split(r.Path, "/")
		i := slices.IndexFunc(methods, func(m authMethod) bool { return m.typ == segments[1] })
		if i < 0 {
			i = len(methods)
			methods = append(methods, authMethod{typ: segments[1]})
		}
		if !slices.Contains(methods[i].words, segments[2]) {
			methods[i].words = append(methods[i].words, segments[2])
		}
	}
	return methods
}

// findAuth is find for a path of an auth method. The type of the mount chooses the routes.
//
// Where this node knows no mount, the first method that has a route for the path answers. So a client
// without a token is refused as at an enabled mount, and a sealed node says that it is sealed.
func (t *router) findAuth(r *http.Request, path string) (*pattern, map[string]string) {
	match := func(mount, typ string) (*pattern, map[string]string) {
		if mount == "" {
			return nil, nil
		}
		return t.match(&http.Request{Method: r.Method, URL: &url.URL{Path: "/v1/auth/" + typ + path[len(mount):]}})
	}
	mount, typ := t.mountAt(r.Context(), path, false)
	if p, vars := match(mount, typ); p != nil {
		return p, vars
	}
	candidates := slices.DeleteFunc(slices.Clone(t.methods), func(m authMethod) bool { return m.mountIn(path) == "" })
	if len(candidates) == 0 {
		return t.match(r) // a transit route may take auth for its mount, and then refuses it
	}
	candidates = slices.DeleteFunc(candidates, func(m authMethod) bool {
		p, _ := match(m.mountIn(path), m.typ)
		return p == nil || m.mountIn(path) == mount // that mount has another type
	})
	if len(candidates) == 0 {
		return nil, nil
	}
	// The mount may be so new that this node lacks it. A handler then tries again on the latest state,
	// but that helps only if it is the right method's.
	if len(candidates) > 1 {
		if p, vars := match(t.mountAt(r.Context(), path, true)); p != nil {
			return p, vars
		}
	}
	return match(candidates[0].mountIn(path), candidates[0].typ)
}

// mountIn returns what precedes the first of the method's words in path, or "". The segment after
// auth/ always belongs to the mount.
func (m authMethod) mountIn(path string) string {
	end := len("auth")
	for segment := range strings.SplitSeq(path[len("auth/"):], "/") {
		if end > len("auth") && slices.Contains(m.words, segment) {
			return path[:end]
		}
		end += len("/") + len(segment)
	}
	return ""
}
