package rest

import (
	"errors"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"github.com/signet-kms/signet/client/mountpath"
	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/errs"
)

// This file explains why a request has no route. The caller may have no token, so an explanation
// comes from the route table alone. It never quotes the path, which may hold a secret.

const noHelp = "Signet has no help for paths (vault path-help, ?help=1); docs/api.md describes every endpoint"

func asksForHelp(r *http.Request) bool {
	return strings.Contains(r.URL.RawQuery, "help=") && r.URL.Query().Get("help") != ""
}

// noRoute returns the error for a path that no pattern matches. It begins with Vault's words.
func (t *router) noRoute(r *http.Request) error {
	why := t.explain(r)
	switch first, _, _ := strings.Cut(strings.TrimPrefix(r.URL.Path, "/v1/"), "/"); {
	case asksForHelp(r):
		why = noHelp
	case why != "":
	case strings.HasPrefix(r.URL.Path, "/issuers"):
		why = "no such endpoint; " + issuerPaths
	case first == "":
		why = "no such endpoint; the API's paths begin with /v1/, and docs/api.md lists them"
	case first == "auth":
		why = "no such endpoint; the auth methods are tokens, approle, jwt, oidc, kubernetes and cert, and " +
			"docs/api.md lists their paths"
	case mountpath.Reserved(first):
		why = "no such endpoint; docs/api.md lists all endpoints"
	default:
		why = "no such endpoint; the only secrets engine is transit, and docs/api.md lists its paths"
	}
	return errs.New(http.StatusNotFound, wire.UnsupportedPath, "no handler for route: "+why)
}

// explainNoMount adds advice to errs.NoMount of a transit route. Such a route takes any first
// segments for its mount, so it also gets requests that were meant for something else.
func (t *router) explainNoMount(rq *Request, err error) error {
	mount := rq.Vars["mount"]
	if mount == "" || !errors.Is(err, errs.NoMount) {
		return err
	}
	why := t.misplaced(rq.HTTP)
	if mountpath.Reserved(mount) {
		why = t.explain(rq.HTTP)
	} else if why == "" {
		why = adviceForUnsupported("/v1/" + mount)
	}
	if why == "" {
		return err
	}
	return errs.Errorf(errs.NoMount, "%v; %s", err, why)
}

// explain says what was probably meant by a path, or returns "".
func (t *router) explain(r *http.Request) string {
	if why := t.misplaced(r); why != "" {
		return why
	}

	slashed := t.mayHaveSlashInName(r.URL.Path)
	advice := adviceForUnsupported(r.URL.Path)
	// A jwt mount is often named after a method that Signet lacks, such as github or aws.
	onlyNamedAlike := slashed && advice == adviceForUnsupported("auth/github")
	if advice != "" && !onlyNamedAlike {
		return advice
	}

	switch near := t.nearest(r.URL.Path, slashed); {
	case near != "" && slashed:
		return "no such endpoint; did you mean " + near + "? Also, " + slashAdvice
	case near != "":
		return "no such endpoint; did you mean " + near + "?"
	case slashed:
		return "no such endpoint; " + slashAdvice
	}
	return ""
}

// misplaced explains a path that would have a route with the right prefix, or returns "".
func (t *router) misplaced(r *http.Request) string {
	routed := func(path string) bool {
		p, _ := t.find((&http.Request{Method: r.Method, URL: &url.URL{Path: path}}).WithContext(r.Context()))
		return p != nil
	}
	path := r.URL.Path
	below, versioned := strings.CutPrefix(path, "/v1/")
	switch last := strings.LastIndex(path, "/v1/"); {
	case versioned && strings.HasPrefix(below, "v1/"):
		return "the path has /v1 twice; the client adds it, so remove it from the server's address"
	case versioned && routed("/"+below):
		return "this endpoint is not below /v1/, so remove /v1 from the path"
	case !versioned && last > 0:
		return "paths begin with /v1/; remove what precedes it from the server's address, or have the proxy remove it"
	case !versioned && !strings.HasPrefix(path, "/issuers/") && routed("/v1"+path):
		return "API paths begin with /v1/; add that prefix"
	}
	return ""
}

// wrongMethod returns the error for a method that p does not have.
func (t *router) wrongMethod(r *http.Request, p *pattern, method string) error {
	why := "the endpoint exists, but not with this method; it supports " + p.allowed
	if _, ok := p.methods[MethodList]; ok {
		why += " (LIST is vault list, or GET with ?list=true)"
	}
	if asksForHelp(r) {
		why = noHelp
	} else if named := t.withName(p, method); named != nil {
		why += "; or a name is missing at the end of the path: " + method + " " + named.String()
	}
	return errs.New(http.StatusMethodNotAllowed, wire.MethodNotAllowed, why)
}

// withName returns the pattern that is p and one more variable, if that has the method.
func (t *router) withName(p *pattern, method string) *pattern {
	for _, q := range t.patterns {
		last := len(q.segments) - 1
		if _, ok := q.methods[method]; ok && isVariable(q.segments[last]) && slices.Equal(q.segments[:last], p.segments) {
			return q
		}
	}
	return nil
}

// String writes the pattern as docs/api.md does, with its leading /v1/.
func (p *pattern) String() string {
	return "/" + strings.NewReplacer("{", ":", "}", "").Replace(strings.Join(p.segments, "/"))
}

// nearest names the patterns that are one typo away from path. It returns "" if there are none, or
// too many to help. A misspelled word is more likely than another typo. If a name may have a slash, that
// explains an added segment better than any pattern does.
func (t *router) nearest(path string, slashed bool) string {
	if below, ok := strings.CutPrefix(path, "/v1/"); ok {
		if _, rest, ok := mountpath.CutAppRole(below); ok {
			path = "/v1/" + mountpath.AppRole + "/" + rest
		} else if f, ok := t.fold(below); ok {
			path = "/v1/" + f.path
		}
	}
	given := leadingSegments(path[1:])
	var misspelled, others []string
	for _, p := range t.patterns {
		switch typo := p.typo(given); {
		case typo == replaced:
			misspelled = append(misspelled, p.String())
		case typo == added && slashed:
		case typo != unrelated:
			others = append(others, p.String())
		}
	}
	if misspelled != nil {
		others = misspelled
	}
	if len(others) > 3 {
		return ""
	}
	slices.Sort(others)
	return strings.Join(others, " or ")
}

// typo compares the segments of a path with the pattern.
func (p *pattern) typo(given []string) edit {
	want := p.segments
	kind, at := oneEdit(len(given), len(want), func(i, j int) bool {
		return fitsSegment(given[i], want[j])
	})
	distinctive := func(word string) bool {
		return word != "v1" && word != "token" && !isVariable(word) && !mountpath.Reserved(word)
	}
	switch {
	case kind == replaced && !sameWord(given[at], want[at]):
		return unrelated
	case kind == omitted && !slices.ContainsFunc(slices.Concat(want[:at], want[at+1:]), distinctive):
		return unrelated // sys/WORD is no typo of sys/policy/WORD
	}
	return kind
}

// sameWord reports whether a is a misspelling of b, or its singular or plural.
func sameWord(a, b string) bool {
	if len(a) > 2*len(b) || isVariable(b) {
		return false
	}
	stem := func(word string) string {
		word = strings.ReplaceAll(strings.ToLower(word), "_", "-")
		for _, ending := range []string{".json", "s", "ie", "y"} {
			word = strings.TrimSuffix(word, ending)
		}
		return word
	}
	kind, _ := oneEdit(len(a), len(b), func(i, j int) bool { return a[i] == b[j] })
	return kind != unrelated || stem(a) == stem(b)
}

// edit is how one sequence differs from another.
type edit int

const (
	unrelated edit = iota // not at all, or in more than one way
	replaced
	omitted
	added
	swapped
)

// oneEdit compares a sequence of n elements with the wanted one of m, and returns the difference
// and its index.
func oneEdit(n, m int, equal func(i, j int) bool) (kind edit, at int) {
	for at < min(n, m) && equal(at, at) {
		at++
	}
	restEqual := func(i, j int) bool { // whether the sequences agree from these indexes to their ends
		for i < n && j < m && equal(i, j) {
			i, j = i+1, j+1
		}
		return i == n && j == m
	}
	swappedAt := func(i int) bool {
		return 0 <= i && i+1 < min(n, m) && equal(i, i+1) && equal(i+1, i) && restEqual(i+2, i+2)
	}
	switch {
	case at == n && at == m:
	case swappedAt(at), swappedAt(at - 1): // a variable matches the first of two swapped segments
		return swapped, at
	case restEqual(at+1, at+1):
		return replaced, at
	case restEqual(at, at+1):
		return omitted, at
	case restEqual(at+1, at):
		return added, at
	}
	return unrelated, at
}

const slashAdvice = "names can't contain a slash, so if the name in this path has one, replace it with '-' or '.'"

// mayHaveSlashInName reports whether path would match a route if several of its segments were one name, as in
// auth/jwt/role/acme/shop. It uses only the route table, so it reveals nothing about the mounts.
func (t *router) mayHaveSlashInName(path string) bool {
	below, versioned := strings.CutPrefix(path, "/v1/")
	if !versioned {
		return false
	}

	candidates := []string{below}
	if belowAuthMethod(below) {
		for _, method := range t.methods {
			if mount := method.mountIn(below); mount != "" {
				candidates = append(candidates, "auth/"+method.typ+below[len(mount):])
			}
		}
	} else if folded, ok := t.fold(below); ok {
		candidates = append(candidates, folded.path)
	}

	for _, candidate := range candidates {
		given := leadingSegments("v1/" + candidate)
		for _, p := range t.patterns {
			if p.endsInSplitName(given) {
				return true
			}
		}
	}
	return false
}

// endsInSplitName reports whether the pattern ends in a name, and the path continues after it.
func (p *pattern) endsInSplitName(given []string) bool {
	length := len(p.segments)
	if len(given) <= length || !isVariable(p.segments[length-1]) {
		return false
	}
	return slices.EqualFunc(given[:length], p.segments, fitsSegment)
}

// fitsSegment reports whether a path's segment matches that of a pattern.
func fitsSegment(given, want string) bool {
	if want == "{mount}" {
		return !mountpath.Reserved(given)
	}
	return given == want || isVariable(want)
}
