package jose

import (
	"bytes"
	"slices"
)

// Fits reports whether the claims could have been issued under this profile: the audiences, scopes
// and subject are allowed, all forced claims are present, and those without templates have the
// forced values. Profiles with the same rules are indistinguishable, and narrowing a profile can
// exclude tokens it issued earlier.
func (r *Rules) Fits(c *Claims) bool {
	for _, a := range c.Audience {
		if len(r.audience) > 0 && !slices.Contains(r.audience, a) {
			return false
		}
	}
	switch {
	case len(c.Audience) == 0 && (len(r.audience) > 0 || r.access):
		return false
	case r.subject != nil && !r.subject.MatchString(c.Subject):
		return false
	case c.Scope != "" && r.mayGrant(c.Scope) != nil:
		return false
	}
	for i := range r.forced {
		if !r.forced[i].fits(c.Raw) {
			return false
		}
	}
	return true
}

func (f *forced) fits(payload []byte) bool {
	for m := membersOf(payload); ; {
		quoted, value, ok := m.next()
		if !ok {
			return false
		}
		if name, ok := textOf(quoted); !ok || name != f.name {
			continue
		}
		if slices.ContainsFunc(f.pieces, func(p piece) bool { return p.source != sourceNone }) {
			return true // a templated value depends on the original caller
		}
		want, _ := appendForced(nil, f.name, f.pieces, nil)
		return bytes.Equal(value, want)
	}
}
