package rest

import (
	"slices"
	"strings"

	"github.com/signet-kms/signet/client/mountpath"
)

// The route table has one segment where a path may have a mount, or another variable, of several. fold makes
// a path fit.

// folded is a path below /v1/ in which one segment replaces a variable of several.
type folded struct {
	path     string       // the path to look up in the route table
	variable string       // the variable's name
	value    string       // the text that was replaced
	kind     VariableKind // set if the variable is a route's LastVariable
}

// fold shortens a variable of several segments in a path below /v1/. It reports false if the path fits as it is.
func (t *router) fold(path string) (folded, bool) {
	if mount, rest, ok := mountpath.CutTransit(path); ok {
		if !strings.Contains(mount, "/") {
			return folded{}, false
		}
		return folded{path: mountpath.Transit + "/" + rest, variable: "mount", value: mount}, true
	}

	for i := range t.longVariables {
		if f, ok := t.longVariables[i].match(path); ok {
			return f, strings.Contains(f.value, "/")
		}
	}
	return folded{}, false
}

// longVariable is a route's last variable, if that may have several segments.
type longVariable struct {
	before []string // the pattern's segments before the variable
	name   string
	after  string // the rest of the pattern, such as "/tune"
	kind   VariableKind
}

// addLongVariable registers the route's last variable. One that is followed by fixed segments takes precedence, because
// the others would include those segments in their value.
func (t *router) addLongVariable(r *Route) {
	start := strings.LastIndex(r.Path, "/{")
	name, after, _ := strings.Cut(r.Path[start+len("/{"):], "}")
	v := longVariable{before: strings.Split(r.Path[:start], "/"), name: name, after: after, kind: r.LastVariable}

	if after != "" {
		t.longVariables = slices.Insert(t.longVariables, 0, v)
	} else {
		t.longVariables = append(t.longVariables, v)
	}
}

func (v *longVariable) match(path string) (folded, bool) {
	rest := path
	for _, want := range v.before {
		segment, next, more := strings.Cut(rest, "/")
		fits := segment == want || isVariable(want)
		if !more || !fits {
			return folded{}, false
		}
		rest = next
	}

	value, ok := strings.CutSuffix(rest, v.after)
	if !ok {
		return folded{}, false
	}
	short := path[:len(path)-len(rest)] + "name" + v.after
	return folded{path: short, variable: v.name, value: value, kind: v.kind}, true
}

// validNames reports whether each part of a mount's path is a valid name.
func validNames(path string) bool {
	for name := range strings.SplitSeq(path, "/") {
		if !mountpath.ValidName(name) {
			return false
		}
	}
	return true
}
