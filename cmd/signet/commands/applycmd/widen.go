package applycmd

import (
	"cmp"
	"slices"
	"strings"

	"github.com/signet-kms/signet/kms/profile"
)

// A change may widen access unless this file knows that it is safe. Each rule names its type of block and its settings, so a new
// block or setting counts as widening until someone adds it here.

// safeRule describes the safe changes of some settings. blocks and names are separated by spaces.
type safeRule struct {
	blocks, names string
	safe          func(name string, old, now settings) bool
}

// safeRules omits some settings that look harmless:
//   - Dropping a policy from a list, or dropping the default policy, drops its deny rules and its more specific paths.
//   - A profile can force an application's owner and metadata, or a login's metadata, into claims.
//   - A token role's path_suffix decides which tokens a revocation by path reaches.
func safeRules() []safeRule {
	return []safeRule{
		{"application mount key auth", "description", always},
		{"mount", "disable_upsert", turnedOn},
		{"mount", "deletion_grace_period", raised},
		{"key", "owner tags rotation_lead_time", always},
		{"key", "auto_rotate_period", limited},
		{"key issuer", "deletion_allowed", turnedOff},
		{"auth", "default_lease_ttl max_lease_ttl", shorterLease},
		{"auth", "listing_visibility", func(name string, _, now settings) bool { return now.text(name) == "hidden" }},
		{"auth_config", "disable_binding disable_iss_validation", turnedOff},
		{"auth_config", "jwt_supported_algs jwt_validation_pubkeys pem_keys", narrowed},
		{"role token_role", "token_ttl", func(name string, old, now settings) bool { return old[name] != nil && limited(name, old, now) }},
		{"role token_role", "token_explicit_max_ttl token_num_uses", limited},
		{"role token_role", "token_bound_cidrs", restricted},
		{"role", "token_max_ttl secret_id_ttl secret_id_num_uses max_age", limited},
		{"role", "allowed_names allowed_common_names allowed_dns_sans allowed_email_sans allowed_uri_sans", restricted},
		{"role", "secret_id_bound_cidrs allowed_organizations allowed_organizational_units", restricted},
		{"role", "bound_audiences bound_service_account_names bound_service_account_namespaces", narrowed},
		{"role", "bound_subject bound_claims bind_secret_id", turnedOn},
		{"role", "required_extensions", func(name string, old, now settings) bool { return shortened(name, now, old) }},
		{"role", "allowed_redirect_uris", shortened},
		{"role", "display_name", always},
		{"token_role", "orphan renewable", turnedOff},
		{"issuer", "rotation.period", limited},
		{"issuer", "rotation.lead_time", always},
		{"issuer", "jwks_max_age leeway", lowered},
		{"profile", "ttl", lowered},
		{"profile", "typ max_ttl audience subject scopes max_nbf max_token_bytes format audit_claims omit backdate", narrowerProfile},
		{"profile", "claims.required claims.allowed claims.forbidden claims.schema claims.per_login", narrowerProfile},
		{"client", "grant_types redirect_uris", shortened},
		{"client", "profiles", cutAtTheEnd}, // the first profile that fits is used
		{"client", "dpop_bound_access_tokens", turnedOn},
		{"foreign_issuer", "issuer algs audience", narrowed},
		{"foreign_issuer", "max_ttl leeway", lowered},
		{"rate_limit", "rate", lowered},
		{"rate_limit", "interval block_interval", raised},
		{"rate_limit", "count_items", turnedOn},
	}
}

// safeToCreate returns the settings that a new object may have with any value, and whether its creation can be safe at all. Such an
// object admits nobody until a role or profile uses it. Its other settings are compared with their defaults.
func safeToCreate(block string) (names string, ok bool) {
	switch block {
	case "application", "mount":
		return "", true
	case "key":
		return "type key_size derived", true
	case "auth":
		return "type", true
	case "issuer":
		return "issuer outbound alg key_type jwks_uri authorization_endpoint", true
	case "rate_limit": // it applies in addition to the others
		return "path rate interval per", true
	}
	return "", false
}

// safeToRemove omits a foreign issuer, because its removal frees its iss and its subjects for another one.
const safeToRemove = "application auth role token_role profile client"

func among(names, name string) bool {
	for other := range strings.FieldsSeq(names) {
		if other == name {
			return true
		}
	}
	return false
}

// isSafe reports whether the change of one setting is known not to widen access.
func isSafe(block, name string, old, now settings) bool {
	return slices.ContainsFunc(safeRules(), func(r safeRule) bool {
		return among(r.blocks, block) && among(r.names, name) && r.safe(name, old, now)
	})
}

// widening returns those of the changed settings that may allow more than before.
func widening(ch *change) (names []string) {
	anyValue, old := "", settings{}
	if ch.old != nil {
		old = ch.old.settings
	} else if initial, ok := safeToCreate(ch.block); ok {
		anyValue = initial
		for name, v := range ch.kind.defaults {
			old.setDefault(name, v)
		}
	} else {
		return nil // the whole object is marked
	}
	for _, name := range ch.names {
		if !among(anyValue, name) && !isSafe(ch.block, name, old, ch.settings) {
			names = append(names, name)
		}
	}
	return names
}

// widens reports whether a change may allow more than before.
func (ch *change) widens() bool {
	switch _, creatable := safeToCreate(ch.block); {
	case ch.remove:
		return !among(safeToRemove, ch.block)
	case ch.old == nil:
		return len(ch.widening) != 0 || !creatable
	}
	return len(ch.widening) != 0 || ch.old.closed
}

func always(string, settings, settings) bool      { return true }
func turnedOn(name string, old, _ settings) bool  { return old[name] == nil }
func turnedOff(name string, _, now settings) bool { return now[name] == nil }
func lowered(name string, old, now settings) bool { return now.number(name) < old.number(name) }
func raised(name string, old, now settings) bool  { return now.number(name) > old.number(name) }

// limited is for a number that sets no limit when it is absent.
func limited(name string, old, now settings) bool {
	return now.number(name) > 0 && (old[name] == nil || lowered(name, old, now))
}

func shorterLease(name string, old, now settings) bool {
	return cmp.Or(now.number(name), systemTTL) < cmp.Or(old.number(name), systemTTL)
}

// shortened is for a list of what is allowed. It reports whether the list has no new item.
func shortened(name string, old, now settings) bool {
	before := old.list(name)
	return !slices.ContainsFunc(now.list(name), func(item string) bool { return !slices.Contains(before, item) })
}

// narrowed is for a list of what is allowed that has another meaning when it is empty.
func narrowed(name string, old, now settings) bool {
	return len(now.list(name)) != 0 && shortened(name, old, now)
}

// restricted is for a list that allows everything when it is empty.
func restricted(name string, old, now settings) bool {
	return old[name] == nil || narrowed(name, old, now)
}

func cutAtTheEnd(name string, old, now settings) bool {
	before, after := old.list(name), now.list(name)
	return len(after) < len(before) && slices.Equal(after, before[:len(after)])
}

func narrowerProfile(name string, old, now settings) bool {
	compared, err := profile.Compare(old.nested(), now.nested())
	return err == nil && !slices.Contains(compared.Widened, name)
}
