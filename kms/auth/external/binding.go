package external

import (
	"fmt"
	"slices"
	"strings"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/auth"
	"github.com/signet-kms/signet/kms/auth/internal/field"
	"github.com/signet-kms/signet/kms/internal/gate"
	"github.com/signet-kms/signet/kms/settings"
	"github.com/signet-kms/signet/kms/state/authstate"
)

// Binding is one condition of a role: a credential must have one of the values. Without values it admits all.
type Binding struct {
	Name   string
	Values []string
	Glob   bool // a * in a value matches any text
}

// Bindings lists the conditions of a role's rule. A credential must meet all of them.
type Bindings func(*authstate.ExternalRole) []Binding

// Declared returns a role's conditions, so that a method doesn't have to list them again. They are the lists and
// strings of Request whose widens tag has "unset=", which means that clearing the field widens access. data points to
// the role's response data, which supplies the values. The embedded token settings are left out.
func Declared[Request any](data any, glob bool) (all []Binding) {
	values := field.ByName(data)
	for _, f := range settings.For[Request]() {
		if !strings.Contains(f.Widens, "unset=") || !values[f.Name].IsValid() || values[f.Name].IsZero() {
			continue
		}
		switch value := values[f.Name].Interface().(type) {
		case []string:
			all = append(all, Binding{f.Name, value, glob})
		case string:
			all = append(all, Binding{f.Name, []string{value}, glob})
		}
	}
	return all
}

// beyond returns the index of a value of b that may admit what old does not, or -1.
func (b Binding) beyond(old Binding) int {
	return slices.IndexFunc(b.Values, func(value string) bool { return !old.covers(value, b.Glob) })
}

// covers reports whether b certainly admits everything that value does. A glob that matches the text of another glob
// matches all that the other does.
func (b Binding) covers(value string, isGlob bool) bool {
	if b.Glob {
		return auth.AnyGlob(b.Values, value)
	}

	matchesMany := isGlob && strings.Contains(value, "*")
	return !matchesMany && slices.Contains(b.Values, value)
}

// widening returns a warning if next may admit somebody whom old refuses. It quotes no value of old, which
// the caller may not be allowed to read.
func widening(old, next *authstate.ExternalRole, bindings Bindings) []string {
	if old == nil {
		return nil
	}
	of := func(r *authstate.ExternalRole) []Binding {
		return append(bindings(r), Declared[wire.TokenSettings](new(Describe(r)), false)...)
	}
	changes := loosened(of(old), of(next))
	if changes == nil {
		return nil
	}
	return []string{"the role may now allow more logins than before: " + shorten(gate.Scrub(strings.Join(changes, "; ")), 2<<10) +
		"; a write replaces each list or map that you send, so include the entries that you want to keep"}
}

// narrows reports whether the bindings of next may reject a credential that those of old admit.
func narrows(old, next *authstate.ExternalRole, bindings Bindings) bool {
	return old != nil && loosened(bindings(next), bindings(old)) != nil
}

// loosened describes each condition of old that next may no longer enforce.
func loosened(old, next []Binding) (changes []string) {
	now := map[string][]Binding{}
	for _, b := range next {
		if len(b.Values) != 0 {
			now[b.Name] = append(now[b.Name], b)
		}
	}
	for _, was := range old {
		switch same := now[was.Name]; {
		case len(was.Values) == 0:
		case same == nil:
			changes = append(changes, was.Name+" is no longer bound")
		case !slices.ContainsFunc(same, func(b Binding) bool { return b.beyond(was) < 0 }):
			changes = append(changes, fmt.Sprintf("%s now allows %.200q", was.Name, same[0].Values[same[0].beyond(was)]))
		}
	}
	return changes
}
