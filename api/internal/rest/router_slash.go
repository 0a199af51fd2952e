package rest

import (
	"slices"
	"strings"

	"github.com/signet-kms/signet/client/mountpath"
)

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
