package applycmd

import (
	"reflect"
	"slices"
	"strings"

	"github.com/go-json-experiment/json"

	"github.com/signet-kms/signet/kms/profile"
)

// A change may widen access unless it is known to be safe. For a setting, the widens tag of its wire type says which
// changes are safe. This file adds the rules for creating and removing whole objects. A new setting or type of block
// counts as widening until someone declares otherwise.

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
		return "issuer outbound alg key_type jwks_uri authorization_endpoint end_session_endpoint", true
	case ruleBlock: // any rule is stricter than none
		return "auth_mount role approvers required ttl max_signatures requester_mount requester_role", true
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
func (k *kind) isSafe(name string, old, now settings) bool {
	f, declared := k.fields[name]
	switch {
	case !declared:
		return false
	case k.block == "profile" && name != "ttl":
		return isSafeInProfile(name, old, now)
	case f.Widens == "": // even equal values aren't safe, because a secret can change while its variable's name stays
		return false
	case k.isDuration(name) && (old[name].Kind() == '"' || now[name].Kind() == '"'):
		return false // the server may round a fraction of a second down to 0, which often means no limit
	}
	read := func(s settings, to any) bool {
		v := s[name]
		if v == nil && f.Type.Kind() != reflect.Slice { // the normal form leaves out a zero, but never a default
			v = zeroOf(f.Type)
		}
		return v == nil || json.Unmarshal(v, to) == nil
	}
	before, after := reflect.New(f.Type).Interface(), reflect.New(f.Type).Interface()
	return read(old, before) && read(now, after) && !f.Widened(before, after)
}

// isSafeInProfile uses the server's comparison, which also considers how a profile's settings affect each other. A
// plan is stricter about the settings that change the contents of every token.
func isSafeInProfile(name string, old, now settings) bool {
	if among("claims.forced header scope_format", name) || strings.HasPrefix(name, "encrypt.") {
		return false
	}
	compared, err := profile.Compare(old.nested(), now.nested())
	return err == nil && !slices.Contains(compared.Widened, name)
}

// widening returns those of the changed settings that may allow more than before.
func widening(ch *change) (names []string) {
	var anyValue string
	var old settings
	if ch.old != nil {
		old = ch.old.settings
	} else if initial, ok := safeToCreate(ch.block); ok {
		anyValue, old = initial, ch.kind.defaults
	} else {
		return nil // the whole object is marked
	}
	for _, name := range ch.names {
		if !among(anyValue, name) && !ch.kind.isSafe(name, old, ch.settings) {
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
