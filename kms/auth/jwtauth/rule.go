package jwtauth

import (
	"maps"
	"slices"
	"strings"

	"github.com/go-json-experiment/json"
	"github.com/go-json-experiment/json/jsontext"

	"github.com/signet-kms/signet/kms/auth"
	"github.com/signet-kms/signet/kms/auth/internal/field"
	"github.com/signet-kms/signet/kms/internal/claimvalue"
	"github.com/signet-kms/signet/kms/state/authstate"
)

// rule is what logins need of a role beyond its stored form. It is computed once.
type rule struct {
	bounds []bound  // in the order of their claims
	mapped []string // the claims of claim_mappings, sorted
	err    error    // bound_claims is not valid
}

// bound is one entry of bound_claims.
type bound struct {
	claim    string
	written  jsontext.Value
	texts    []string // strings, or their globs
	literals []string // numbers and booleans, as they are written
}

func compile(r *authstate.JWTRule) *rule {
	out := &rule{mapped: slices.Sorted(maps.Keys(r.Mappings))}
	var entries map[string]jsontext.Value
	if len(r.Claims) != 0 {
		out.err = json.Unmarshal(r.Claims, &entries)
	}
	for _, claim := range slices.Sorted(maps.Keys(entries)) {
		b := bound{claim: claim, written: entries[claim]}
		values := claimvalue.Elements(b.written)
		for _, v := range values {
			if text, ok := claimvalue.String(v); ok {
				b.texts = append(b.texts, text)
			} else if literal, ok := claimvalue.Scalar(v); ok {
				b.literals = append(b.literals, literal)
			}
		}
		if len(values) == 0 || len(b.texts)+len(b.literals) != len(values) {
			out.err = field.Errorf("bound_claims", "'bound_claims': %.100q must be a string, a number, a boolean or a list of them; name a nested claim by a JSON pointer, such as /a/b", claim)
		}
		out.bounds = append(out.bounds, b)
	}
	return out
}

// matches reports whether the claim, or one of its elements, is one of b's values and has its type.
func (b bound) matches(claim jsontext.Value, glob bool) bool {
	return slices.ContainsFunc(claimvalue.Elements(claim), func(v jsontext.Value) bool {
		text, ok := claimvalue.String(v)
		if !ok {
			return slices.Contains(b.literals, string(v))
		}
		return b.matchesText(text, glob)
	})
}

func (b bound) matchesText(text string, glob bool) bool {
	if glob {
		return auth.AnyGlob(b.texts, text)
	}
	return slices.Contains(b.texts, text)
}

func (b bound) hasStar() bool {
	return slices.ContainsFunc(b.texts, func(text string) bool { return strings.Contains(text, "*") })
}

// narrows reports whether the role asks more of a token than its issuer and its audience.
func (c *rule) narrows(r *authstate.JWTRule) bool {
	anything := func(text string) bool { return r.Glob && text != "" && strings.Trim(text, "*") == "" }
	return r.Subject != "" || slices.ContainsFunc(c.bounds, func(b bound) bool {
		name, _, _ := strings.Cut(strings.TrimPrefix(b.claim, "/"), "/")
		audience := name == "aud" || r.AudienceClaim != "" && claimvalue.Pointer(b.claim) == claimvalue.Pointer(r.AudienceClaim)
		return name != "iss" && !audience && !slices.ContainsFunc(b.texts, anything)
	})
}
