package rest

import (
	"context"
	"net/http"
	"net/url"
	"strings"

	"github.com/gorilla/mux"
)

// router finds the routes for a path. It uses gorilla/mux, which tries one regular expression after
// another. To keep that fast, the patterns are split into small groups, each with its own
// mux.Router.
type router struct {
	groups   map[routeGroup]*mux.Router
	patterns map[string]*pattern // by template

	ruledPaths         []ruledPath    // from Route.BeforeRouting
	longVariables      []longVariable // from Route.LastVariable
	furtherPolicyPaths [][]string     // from Route.FurtherPolicyPath, split at slashes

	methods []authMethod // in the order of the route table
	// mountAt is auth.Service.MountAt.
	mountAt func(ctx context.Context, path string, latest bool) (mount, typ string)
}

// routeGroup is the key that selects a group's mux.Router. A pattern and every path that matches it
// have the same key.
type routeGroup struct {
	word     string // the third segment, such as "sign" in /v1/{mount}/sign/{name}; never a variable
	segments int
}

func routeGroupOf(path string) (g routeGroup) {
	for segment := range strings.SplitSeq(strings.TrimPrefix(path, "/"), "/") {
		if g.segments++; g.segments == 3 {
			g.word = segment
		}
	}
	return g
}

// pattern is one path pattern with the routes of all its methods.
type pattern struct {
	segments []string            // the pattern split at slashes, including any leading "v1"
	methods  map[string]endpoint // HTTP method → endpoint
	allowed  string              // value of the Allow header

	policySegments []string // the pattern as policies name it, or nil if they have no name for it
}

// endpoint is a route with its metrics.
type endpoint struct {
	*Route
	observe observeFunc
}

func isVariable(segment string) bool { return strings.HasPrefix(segment, "{") }

// newRouter builds the router from the route table.
func (s *Server) newRouter(areas []Area) router {
	t := router{groups: map[routeGroup]*mux.Router{}, patterns: map[string]*pattern{}, mountAt: s.KMS.Auth.MountAt}
	var table []*Route
	for _, area := range areas {
		table = append(table, area.Routes...)
	}
	t.methods = authMethods(table)
	for _, r := range table {
		if r.BeforeRouting != nil {
			t.ruledPaths = append(t.ruledPaths, newRuledPath(r))
		}
		if r.FurtherPolicyPath != "" {
			t.furtherPolicyPaths = append(t.furtherPolicyPaths, strings.Split(r.FurtherPolicyPath, "/"))
		}

		p := t.patternFor(r)
		if p.policySegments == nil {
			p.policySegments = r.policySegments()
		}
		for method := range strings.FieldsSeq(r.Methods) {
			p.methods[method] = endpoint{r, s.metrics.observer(r.Operation)}
			p.allowed = strings.TrimPrefix(p.allowed+", "+method, ", ")
		}
	}
	return t
}

// patternFor returns the pattern for a route's path, and registers it on first use.
func (t *router) patternFor(r *Route) *pattern {
	template := r.FullPath()
	if p := t.patterns[template]; p != nil {
		return p
	}
	key := routeGroupOf(template)
	if isVariable(key.word) {
		panic("api: the third segment must not be a variable in " + template)
	}
	if t.groups[key] == nil {
		t.groups[key] = mux.NewRouter()
	}
	route := t.groups[key].Path(template).Name(template)
	if r.YieldsWrites {
		route.MatcherFunc(isNotWrite)
	}
	if r.LastVariable != OneName {
		t.addLongVariable(r)
	}

	t.patterns[template] = &pattern{segments: strings.Split(template[1:], "/"), methods: map[string]endpoint{}}
	return t.patterns[template]
}

// route finds the request's endpoint, and sets its route and path variables.
func (t *router) route(rq *Request) (endpoint, error) {
	p, vars := t.find(rq.HTTP)
	if p == nil {
		return endpoint{}, t.noRoute(rq.HTTP)
	}
	found, ok := p.methods[rq.Origin.Method]
	if !ok {
		rq.W.Header().Set("Allow", p.allowed)
		return endpoint{}, t.wrongMethod(rq.HTTP, p, rq.Origin.Method)
	}
	for name, value := range vars {
		unchecked := found.LastVariable == UncheckedName && strings.HasSuffix(found.Path, "{"+name+"}")
		if !unchecked && !validNames(value) {
			return endpoint{}, errName
		}
	}

	rq.Route = found.Route
	rq.Vars = vars
	rq.errorFormat = found.Errors
	return found, nil
}

// find returns the first pattern that matches the request's path, and the values of the path
// variables. It returns nil if no pattern matches.
//
// The caller must check those values with validNames, which limits a name to 128 characters.
// Enforcing that limit in mux's regular expressions would be far slower.
func (t *router) find(r *http.Request) (*pattern, map[string]string) {
	path, versioned := strings.CutPrefix(r.URL.Path, "/v1/")
	if versioned && belowAuthMethod(path) {
		return t.findAuth(r, path)
	}
	f, replaced := t.fold(path)
	if !versioned || !replaced {
		return t.match(r)
	}
	p, vars := t.match(&http.Request{Method: r.Method, URL: &url.URL{Path: "/v1/" + f.path}})
	if p != nil {
		vars[f.variable] = f.value
	}
	return p, vars
}

// match is find for a path whose mount is one segment.
func (t *router) match(r *http.Request) (*pattern, map[string]string) {
	var match mux.RouteMatch
	if group := t.groups[routeGroupOf(r.URL.Path)]; group == nil || !group.Match(r, &match) {
		return nil, nil
	}
	return t.patterns[match.Route.GetName()], match.Vars
}

// isNotWrite implements Route.YieldsWrites.
func isNotWrite(r *http.Request, _ *mux.RouteMatch) bool {
	return r.Method != http.MethodPost && r.Method != http.MethodPut && r.Method != http.MethodDelete
}
