package wire

import (
	"cmp"
	"slices"
)

// Replaces returns the names of the fields in which c would drop or replace a setting of old: a list
// that loses an item, a secret that is no longer or newly required, another role, and tokens that are no longer bound.
// old is the client
// as the server describes it.
func (c OAuthClient) Replaces(old OAuthClientData) (fields []string) {
	loses := func(before, after []string) bool {
		return slices.ContainsFunc(before, func(s string) bool { return !slices.Contains(after, s) })
	}
	if c.GrantTypes == nil {
		c.GrantTypes = []string{GrantAuthorizationCode}
	}
	wasPublic, isPublic := old.AuthMethod == AuthNone, c.AuthMethod == AuthNone
	for _, f := range []struct {
		name    string
		changed bool
	}{
		{"grant_types", loses(old.GrantTypes, c.GrantTypes)},
		{"profiles", loses(old.Profiles, c.Profiles)},
		{"redirect_uris", loses(old.RedirectURIs, c.RedirectURIs)},
		{"token_endpoint_auth_method", wasPublic != isPublic},
		{"dpop_bound_access_tokens", old.DPoPBound.Value && !c.DPoPBound.Value},
		{"approle", !wasPublic && !isPublic && cmp.Or(c.AppRole, old.Name) != old.AppRole},
	} {
		if f.changed {
			fields = append(fields, f.name)
		}
	}
	return fields
}
