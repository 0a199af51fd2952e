package applycmd

import (
	"slices"
	"strings"

	"github.com/signet-kms/signet/kms/profile"
)

// widening returns those of the changed settings that may allow more than before. A setting that no rule knows
// counts with any change, such as a policy's text, a bound claim or a source of keys.
func widening(ch *change) []string {
	old, now := ch.old.settings, ch.settings
	if ch.block == "profile" {
		compared, _ := profile.Compare(old.nested(), now.nested()) // both have been compiled
		return slices.DeleteFunc(slices.Clone(ch.names), func(name string) bool {
			group, _, _ := strings.Cut(name, ".")
			// A further forced claim may be a right, such as a role.
			return name != "claims.forced" && !slices.Contains(compared.Widened, name) && !slices.Contains(compared.Widened, group)
		})
	}
	adds := func(before, after []string) bool {
		return slices.ContainsFunc(after, func(item string) bool { return !slices.Contains(before, item) })
	}
	return slices.DeleteFunc(slices.Clone(ch.names), func(name string) (harmless bool) {
		among := func(names string) bool { return slices.Contains(strings.Fields(names), name) }
		switch {
		case among("description owner tags auto_rotate_period rotation_lead_time rotation.period rotation.lead_time jwks_max_age " +
			"listing_visibility display_name path_suffix oidc_scopes"):
			return true
		case among("policies token_policies grant_types profiles redirect_uris allowed_redirect_uris algs"): // each item allows something
			return !adds(old.list(name), now.list(name))
		case among("disallowed_policies disallowed_policies_glob required_extensions"): // each item forbids something
			return !adds(now.list(name), old.list(name))
		case name != "jwks_pairs" && (old[name].Kind() == '[' || now[name].Kind() == '['): // an empty list may set no limit
			return now[name] != nil && old.list(name) != nil && !adds(old.list(name), now.list(name)) ||
				old[name] == nil && (strings.HasSuffix(name, "_cidrs") || ch.block == "role" && strings.HasPrefix(name, "allowed_"))
		case among("token_ttl token_max_ttl token_explicit_max_ttl token_num_uses secret_id_ttl secret_id_num_uses default_lease_ttl max_lease_ttl max_ttl max_age"):
			return now[name] != nil && now.number(name) < old.number(name) || old[name] == nil && name != "token_ttl" && !strings.HasSuffix(name, "lease_ttl")
		case among("deletion_grace_period"):
			return now.number(name) > old.number(name)
		case among("bound_subject bound_claims") && old[name] == nil:
			return true
		case among("rate leeway"):
			return now.number(name) < old.number(name)
		case among("bind_secret_id disable_upsert dpop_bound_access_tokens token_no_default_policy count_items"): // true restricts
			return now[name] != nil
		case among("deletion_allowed orphan renewable disable_binding disable_iss_validation"): // true allows
			return now[name] == nil
		}
		return false
	})
}

// widens reports whether a change may allow more than before. Removing a policy does if that denies something.
func (ch *change) widens() bool {
	switch {
	case ch.remove:
		return ch.block == "rate_limit" || ch.block == "policy"
	case ch.old == nil:
		return ch.kind.grants || ch.block == "policy" || ch.block == "auth_config"
	}
	return len(ch.widening) != 0 || ch.old.closed
}
