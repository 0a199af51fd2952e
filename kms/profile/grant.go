package profile

import (
	"slices"
	"strings"

	"github.com/signet-kms/signet/client/jose"
	"github.com/signet-kms/signet/client/rawjson"
)

// SplitClaims divides a caller's claims into those of the login and all others, which are rights. The
// login's are the identity claims, and those that all of the profiles list in per_login. Each
// result is a JSON object, or nil if it has no claims. Values are copied byte for byte.
// Error: *ClaimError.
func SplitClaims(claims []byte, profiles ...*Rules) (identity, rights []byte, err error) {
	if len(claims) == 0 {
		return nil, nil, nil
	}
	if err := rawjson.CheckObject(claims); err != nil {
		return nil, nil, refuse("claims", err.Error())
	}
	for m := rawjson.Members(claims); ; {
		quoted, value, ok := m.Next()
		if !ok {
			return identity, rights, nil
		}
		member := objectOf(quoted, value)
		name, _ := rawjson.Text(quoted)
		if isIdentity(name) || len(profiles) != 0 && !slices.ContainsFunc(profiles, func(r *Rules) bool { return !slices.Contains(r.perLogin, name) }) {
			identity = appendMembers(identity, member)
		} else {
			rights = appendMembers(rights, member)
		}
	}
}

func objectOf(quotedName, value []byte) []byte {
	return slices.Concat([]byte("{"), quotedName, []byte(":"), value, []byte("}"))
}

// JoinClaims is the inverse of SplitClaims, except for the order of the claims. A login's own claim hides a
// right of that name, which a login under other rules may have set.
func JoinClaims(identity string, rights []byte) []byte {
	joined := []byte(identity)
	if identity == "" || len(rights) == 0 {
		return append(joined, rights...)
	}
	own := map[string]bool{}
	for name := range (&jose.Claims{Raw: joined}).Members() {
		own[string(name)] = true
	}
	for m := rawjson.Members(rights); ; {
		quoted, value, ok := m.Next()
		if !ok {
			return joined
		}
		if name, _ := rawjson.Text(quoted); !own[name] {
			joined = appendMembers(joined, objectOf(quoted, value))
		}
	}
}

// appendMembers adds the members of one object to another. Each is empty, or has members and no
// white space around its braces.
func appendMembers(object, more []byte) []byte {
	if len(object) == 0 || len(more) == 0 {
		return append(object, more...)
	}
	return append(append(object[:len(object)-1], ','), more[1:]...)
}

// CheckClaimNames checks that a caller may send claims with these names. Error: *ClaimError.
func (r *Rules) CheckClaimNames(claims []byte) error {
	unforced := *r
	unforced.forced = nil
	return unforced.writeCustomClaims(&payload{}, claims, nil)
}

// AllowedClaims returns the claims that a caller may send, as JoinClaims returns them, without the
// others. claims must come from JoinClaims.
func (r *Rules) AllowedClaims(claims []byte) (allowed []byte) {
	if len(claims) == 0 {
		return nil
	}
	var before []mark
	for m := rawjson.Members(claims); ; {
		quoted, value, ok := m.Next()
		if !ok {
			return allowed
		}
		if name, _ := rawjson.Text(quoted); r.checkClaimName(name, before) == nil {
			allowed, before = appendMembers(allowed, objectOf(quoted, value)), append(before, mark{name: name})
		}
	}
}

// AllowedAudiences returns those of the audiences that the profile allows. If it allows none of
// them, it returns them all, for Build to refuse. openIDClients is as in Facts.
func (r *Rules) AllowedAudiences(list []string, openIDClients map[string]bool) []string {
	allowed := slices.DeleteFunc(slices.Clone(list), func(a string) bool {
		return !slices.Contains(r.audience, a) && (len(r.audience) != 0 || openIDClients[a])
	})
	if len(allowed) == 0 {
		return list
	}
	return allowed
}

// Audience returns the audiences of a token for which a caller asks with requested, which may be
// nil. The result must not be modified. Error: *ClaimError.
func (r *Rules) Audience(requested []string) ([]string, error) {
	return r.audienceOf(&Request{Audience: requested})
}

// Grantable returns the scopes of a space-separated list that the profile grants.
func (r *Rules) Grantable(list string) string {
	return keepScopes(list, func(scope string) bool { return slices.Contains(r.scopes, scope) })
}

// CommonScopes returns the scopes of list that other has too. Both are space-separated.
func CommonScopes(list, other string) string {
	return keepScopes(list, func(scope string) bool { return jose.ScopeIn(other, scope) })
}

// NormalScopes returns a list of scopes without repeats, and with single spaces between them. ok is
// false if it has an invalid scope, or too many.
func NormalScopes(list string) (normal string, ok bool) {
	var all []string
	for scope := range strings.FieldsFuncSeq(list, func(r rune) bool { return r == ' ' }) {
		if !jose.ValidScope(scope) || len(all) == maxScopes {
			return "", false
		}
		if !slices.Contains(all, scope) {
			all = append(all, scope)
		}
	}
	return strings.Join(all, " "), true
}

func keepScopes(list string, keep func(string) bool) string {
	return strings.Join(slices.DeleteFunc(strings.Fields(list), func(scope string) bool { return !keep(scope) }), " ")
}

// FirstUngranted returns the first scope of a space-separated list that none of the profiles grants,
// or "".
func FirstUngranted(list string, profiles ...*Rules) string {
	for scope := range strings.FieldsSeq(list) {
		if !slices.ContainsFunc(profiles, func(r *Rules) bool { return slices.Contains(r.scopes, scope) }) {
			return scope
		}
	}
	return ""
}
