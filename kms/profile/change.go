package profile

import (
	"bytes"
	"maps"
	"slices"
	"strings"

	"github.com/go-json-experiment/json"
	"github.com/go-json-experiment/json/jsontext"

	"github.com/signet-kms/signet/client/jose"
)

// Merge returns the profile old with the members of changes in place of its own, and without the
// members named in clear. A list, claims.forced, claims.schema, encrypt and header are each one member. A null
// counts as absent. The result is not validated. Errors are of type *Error.
func Merge(old, changes []byte, clear []string) ([]byte, error) {
	merged, err := profileMembers(old)
	if err != nil {
		return nil, err
	}
	given, err := profileMembers(changes)
	if err != nil {
		return nil, err
	}
	if len(given)+len(clear) == 0 {
		return nil, profileError("", "give a member to change, or name one in clear")
	}
	for _, name := range clear {
		if !slices.Contains(Members(), name) {
			return nil, profileError("clear", "%s is not one of %s", showName(name), strings.Join(Members(), ", "))
		}
		if given[name] != nil {
			return nil, profileError(name, "is both given and cleared")
		}
		delete(merged, name)
	}
	maps.Copy(merged, given)
	claims := map[string]jsontext.Value{}
	out := map[string]any{"claims": claims}
	for name, value := range merged {
		if inner, ok := strings.CutPrefix(name, "claims."); ok {
			claims[inner] = value
		} else {
			out[name] = value
		}
	}
	return json.Marshal(out)
}

// Members returns the names of the members that Merge changes one by one.
func Members() []string {
	return []string{
		"typ", "ttl", "max_ttl", "audience", "subject", "scopes", "claims.forced", "claims.required", "claims.allowed", "claims.forbidden",
		"claims.schema", "claims.per_login", "max_nbf", "max_token_bytes", "encrypt", "audit_claims", "format",
		"omit", "backdate", "scope_format", "header",
	}
}

// profileMembers returns the members of a profile that are not null, named as in Members.
func profileMembers(text []byte) (map[string]jsontext.Value, error) {
	if _, err := Parse(text); err != nil {
		return nil, err
	}
	var all struct {
		Claims map[string]jsontext.Value `json:"claims"`
	}
	var members map[string]jsontext.Value
	if json.Unmarshal(text, &all) != nil || json.Unmarshal(text, &members) != nil {
		return nil, profileError("", "must be a JSON object")
	}
	delete(members, "claims")
	for name, value := range all.Claims {
		members["claims."+name] = value
	}
	maps.DeleteFunc(members, func(_ string, value jsontext.Value) bool { return isAbsent(value) })
	return members, nil
}

func isAbsent(v jsontext.Value) bool { return len(v) == 0 || v.Kind() == 'n' }

// Change names the members of a profile in which a new definition does what its author may not
// expect.
type Change struct {
	Widened []string // may allow or reveal more than before; a changed pattern, schema, type, header or key always counts
	Reset   []string // not widened, but left out, and so back at their defaults
}

// Compare returns what changes if the definition next replaces old. Errors are of type
// *Error.
func Compare(old, next []byte) (c Change, err error) {
	a, was, err := compileDefinition(old)
	if err != nil {
		return c, err
	}
	b, is, err := compileDefinition(next)
	if err != nil {
		return c, err
	}
	member := func(name string, widened, reset bool) {
		if widened {
			c.Widened = append(c.Widened, name)
		} else if reset {
			c.Reset = append(c.Reset, name)
		}
	}
	adds := func(before, after []string) bool {
		return slices.ContainsFunc(after, func(s string) bool { return !slices.Contains(before, s) })
	}
	emptied := func(before, after []string) bool { return len(before) != 0 && len(after) == 0 }
	unforced := false
	for name, value := range a.Claims.Forced {
		unforced = unforced || !sameJSON(value, b.Claims.Forced[name])
	}
	member("typ", !jose.TypeEqual(was.typ, is.typ), false)
	member("ttl", false, is.ttl != was.ttl && b.TTL == 0)
	member("max_ttl", is.maxTTL > was.maxTTL, is.maxTTL != was.maxTTL && b.MaxTTL == 0)
	member("audience", len(a.Audience) != 0 && !is.omits("aud") && (len(b.Audience) == 0 || adds(a.Audience, b.Audience)), false)
	member("subject", a.Subject != "" && !is.omits("sub") && b.Subject != a.Subject, false)
	member("scopes", adds(a.Scopes, b.Scopes), emptied(a.Scopes, b.Scopes))
	member("claims.forced", unforced, false)
	member("claims.required", adds(b.Claims.Required, a.Claims.Required), false)
	member("claims.allowed", !was.anyClaim && (is.anyClaim || adds(a.Claims.Allowed, b.Claims.Allowed)), false)
	member("claims.forbidden", adds(b.Claims.Forbidden, a.Claims.Forbidden), false)
	member("claims.schema", !isAbsent(a.Claims.Schema) && !sameJSON(a.Claims.Schema, b.Claims.Schema), false)
	member("claims.per_login", adds(b.Claims.PerLogin, a.Claims.PerLogin), false) // one login's claim then reaches the others
	member("max_nbf", is.maxNBF > was.maxNBF, was.maxNBF != 0 && is.maxNBF == 0)
	member("max_token_bytes", is.maxToken > was.maxToken, is.maxToken != was.maxToken && b.MaxTokenBytes == 0)
	member("encrypt", a.Encrypt != nil && (b.Encrypt == nil || a.Encrypt.reader() != b.Encrypt.reader()), false)
	member("format", was.opaque && !is.opaque, false)
	member("audit_claims", adds(a.AuditClaims, b.AuditClaims), emptied(a.AuditClaims, b.AuditClaims))
	// A partner checks less without jti or nbf. For sub and aud it is the reverse: callers can set them unless they are omitted.
	member("omit", slices.ContainsFunc(omittable(), func(name string) bool {
		return was.omits(name) != is.omits(name) && is.omits(name) != isTarget(name)
	}), emptied(a.Omit, b.Omit))
	member("backdate", is.backdate > was.backdate, was.backdate != 0 && is.backdate == 0)
	member("scope_format", is.scopeList && !was.scopeList, was.scopeList && !is.scopeList)
	sameHeader := maps.EqualFunc(a.Header, b.Header, sameJSON)
	member("header", !sameHeader && len(b.Header) != 0, !sameHeader)
	return c, nil
}

// String describes the change, such as "widens audience, subject and resets ttl", or returns "" if
// there is nothing to say.
func (c Change) String() string {
	var parts []string
	if c.Widened != nil {
		parts = append(parts, "widens "+strings.Join(c.Widened, ", "))
	}
	if c.Reset != nil {
		parts = append(parts, "resets "+strings.Join(c.Reset, ", "))
	}
	return strings.Join(parts, ", and ")
}

func compileDefinition(text []byte) (*Profile, *Rules, error) {
	p, err := Parse(text)
	if err != nil {
		return nil, nil, err
	}
	r, err := p.Compile()
	return p, r, err
}

// reader identifies the key that opens the tokens, however its JWK is written.
func (e *Encrypt) reader() string {
	k, err := jose.ParseJWK(e.Recipient)
	if err != nil {
		return "transit " + e.TransitKey
	}
	thumbprint, _ := k.Thumbprint()
	return thumbprint
}

// sameJSON reports whether two values differ at most in white space and in the order of members.
// Numbers are compared as text, because canonical form would round them.
func sameJSON(a, b jsontext.Value) bool {
	a, b = a.Clone(), b.Clone()
	ordered := jsontext.ReorderRawObjects(true)
	return a.Format(ordered) == nil && b.Format(ordered) == nil && bytes.Equal(a, b)
}

// ChangedRights returns the sorted names of the rights that differ between two sets of claims,
// including those that only one has. Each set is a JSON object, or empty. Identity claims are ignored.
func ChangedRights(old, next []byte) (names []string) {
	var before, after map[string]jsontext.Value
	_, _ = json.Unmarshal(old, &before), json.Unmarshal(next, &after) // empty text has no claims
	for name, value := range before {
		if !sameJSON(value, after[name]) {
			names = append(names, name)
		}
	}
	for name := range after {
		if before[name] == nil {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return slices.DeleteFunc(names, isIdentity)
}
