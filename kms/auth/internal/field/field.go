package field

import (
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"
	"time"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/gate"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/policy"
	"github.com/signet-kms/signet/kms/state/authstate"
	"github.com/signet-kms/signet/kms/state/stateerr"
)

// Limits on the settings of tokens, roles and credentials.
const (
	MaxEntries   = 128      // policies or addresses in a list
	MaxMeta      = 64       // entries of metadata
	MaxMetaBytes = 16 << 10 // total size of metadata keys and values
	MaxUses      = 1 << 31  // a sanity limit on use counts

	// MaxLifetime keeps timestamps well clear of overflow.
	MaxLifetime = 100 * 365 * 24 * time.Hour
)

// ErrSecretName refuses a name for which gate.LooksSecret is true.
var ErrSecretName = Errorf("name", "the name looks like a token, a secret ID or a share, and names are visible to "+
	"anyone who can list them")

// ByName returns the fields of a decoded request, keyed by JSON name.
func ByName(in any) map[string]reflect.Value {
	v := reflect.ValueOf(in).Elem()
	fields := make(map[string]reflect.Value, v.NumField())
	for i := range v.NumField() {
		name, _, _ := strings.Cut(v.Type().Field(i).Tag.Get("json"), ",")
		fields[name] = v.Field(i)
	}
	return fields
}

// Copy sets each field of *to to the field of *from that has the same JSON name, if there is one. It converts between
// the shared token settings and AppRole's wire types, which can't embed them without breaking users' struct literals.
func Copy(to, from any) {
	values := ByName(from)
	for name, f := range ByName(to) {
		if value, ok := values[name]; ok {
			f.Set(value)
		}
	}
}

// Errorf returns errs.BadRequest for the request field with the given JSON name.
func Errorf(name, format string, args ...any) error {
	return errs.InField(name, errs.Errorf(errs.BadRequest, format, args...))
}

// olderNames pairs role settings with their deprecated Vault names.
var olderNames = []struct{ name, older string }{
	{"secret_id_bound_cidrs", "bound_cidr_list"},
	{"token_bound_cidrs", "bound_cidrs"},
	{"token_explicit_max_ttl", "explicit_max_ttl"},
	{"token_max_ttl", "max_ttl"},
	{"token_num_uses", "num_uses"},
	{"token_ttl", "ttl"},
	{"token_period", "period"},
	{"token_policies", "policies"},
}

// OlderName returns the deprecated name of a setting, or "".
func OlderName(setting string) string {
	for _, pair := range olderNames {
		if pair.name == setting {
			return pair.older
		}
	}
	return ""
}

// ResolveOlderNames handles deprecated setting names in a role request. A value sent only under the
// deprecated name is copied to the current name.
//
// If both names are sent with different values, the current name wins and the caller gets a
// warning. This happens when a client reads a role, which returns both names, edits one and writes
// the role back.
func ResolveOlderNames(c *node.Call, req any) {
	fields := ByName(req)
	for _, pair := range olderNames {
		switch newer, older := fields[pair.name], fields[pair.older]; {
		case !older.IsValid() || older.IsZero():
		case newer.IsZero():
			newer.Set(older)
		case !reflect.DeepEqual(newer.Interface(), older.Interface()):
			warnOfValue(c, older, "Endpoint ignored "+pair.older+": it is the older name of "+pair.name+", which has another value")
		}
	}
}

// WarnOfOthers warns about each field that a single-setting endpoint ignores.
func WarnOfOthers(c *node.Call, in any, setting string) {
	fields := ByName(in)
	delete(fields, setting)
	delete(fields, OlderName(setting))
	for _, name := range slices.Sorted(maps.Keys(fields)) {
		if !fields[name].IsZero() {
			warnOfValue(c, fields[name], "Endpoint ignored "+name+": this path only changes "+setting)
		}
	}
}

// warnOfValue warns the client that a value in its request was ignored.
//
// A normal warning needs a response body, which turns a 204 into a 200. Some clients send 0 or []
// for every field they leave unset, so warnings about those values go in a header instead.
func warnOfValue(c *node.Call, v reflect.Value, warning string) {
	if v.Kind() == reflect.Slice && v.Len() == 0 || v.Kind() == reflect.Struct && v.FieldByName("Value").IsZero() {
		c.WarnMinor(warning)
		return
	}
	c.Warn(warning)
}

// SetBool sets *to to whether from equals when, if the request has the field.
func SetBool(to *bool, from wire.Bool, when bool) {
	if from.Set {
		*to = from.Value == when
	}
}

// CanonicalList normalizes each entry with canon, then sorts and removes duplicates. Error messages
// never quote an entry that looks like a secret.
func CanonicalList(list []string, canon func(string) (string, error)) ([]string, error) {
	if len(list) > MaxEntries {
		return nil, fmt.Errorf("at most %d entries", MaxEntries)
	}
	out := make([]string, 0, len(list))
	for _, entry := range list {
		c, err := canon(entry)
		if err != nil {
			return nil, err
		}
		if gate.LooksSecret(c) {
			return nil, fmt.Errorf("an entry looks like a token or a share, and would be visible to anyone who can read the role")
		}
		out = append(out, c)
	}
	slices.Sort(out)
	return slices.Compact(out), nil
}

// WithoutBlanks drops the empty entries of a list that grants policies, as Vault does. A list that restricts access
// must reject them instead, because they may come from an unset variable. Only nil yields nil.
func WithoutBlanks(list []string) []string {
	return slices.DeleteFunc(slices.Clone(list), func(entry string) bool { return entry == "" })
}

// CanonicalBound normalizes an IP address or prefix. It leaves both "10.0.0.1" and "10.0.0.1/8" as
// they are, without adding "/32" or clearing the host bits. Otherwise Terraform would report that
// the stored value differs from its configuration.
func CanonicalBound(text string) (string, error) {
	text = strings.TrimSpace(text)
	p, err := authstate.ParseBound(text)
	if err != nil {
		return "", fmt.Errorf("%s is not an IP address or a prefix such as 10.0.0.0/8; IPv4-mapped IPv6 is not allowed", stateerr.Quote(text))
	}
	if !strings.Contains(text, "/") {
		return p.Addr().String(), nil
	}
	return p.String(), nil
}

// SetSeconds sets a lifetime, if the request has the field. Error: errs.BadRequest.
func SetSeconds(to *int64, name string, from wire.Duration) error {
	switch {
	case !from.Set:
	case from.Value < 0 || from.Value > MaxLifetime:
		return Errorf(name, "%s must be between 0 and 876000h, not %s", name, from.Value)
	default:
		*to = int64(WholeSeconds(from.Value) / time.Second)
	}
	return nil
}

// SetUses sets a use count, if the request has the field. Error: errs.BadRequest.
func SetUses(to *int64, name string, from wire.Int) error {
	switch {
	case !from.Set:
	case from.Value < 0 || from.Value > MaxUses:
		return Errorf(name, "%s must be between 0 (unlimited) and %d, not %d", name, int64(MaxUses), from.Value)
	default:
		*to = from.Value
	}
	return nil
}

// SetBounds sets a list of addresses, if the request has the field. Error: errs.BadRequest.
func SetBounds(to *[]string, name string, from []string) (err error) {
	if from == nil {
		return nil
	}
	if *to, err = CanonicalList(from, CanonicalBound); err != nil {
		return Errorf(name, "%s: %v", name, err)
	}
	return nil
}

// WholeSeconds truncates d to seconds, the unit of stored lifetimes. A positive duration below one
// second is rounded up, since 0 would mean that no lifetime was set.
func WholeSeconds(d time.Duration) time.Duration {
	if d > 0 && d < time.Second {
		return time.Second
	}
	return d.Truncate(time.Second)
}

// CheckMetadata rejects metadata that is too large or appears to contain a secret. Metadata is
// stored and shown in clear.
func CheckMetadata(meta map[string]string) error {
	size := 0
	for k, v := range meta {
		size += len(k) + len(v)
		if gate.LooksSecret(k) || gate.LooksSecret(v) {
			return errs.Errorf(errs.BadRequest,
				"metadata looks like a token, a secret ID or a share, and is stored and shown in plaintext; check "+
					"the entry %.64q", gate.Scrub(k))
		}
	}
	if len(meta) > MaxMeta || size > MaxMetaBytes {
		return errs.Errorf(errs.BadRequest, "metadata is limited to %d entries and %d bytes in total", MaxMeta, MaxMetaBytes)
	}
	return nil
}

// WriteCapability returns the capability that a write needs, as in Vault: create for a new record
// and update for an existing one. An idempotent retry may find the record that its first attempt
// created, so the create capability is enough for a retry too.
func WriteCapability(c *node.Call, exists bool) policy.Capability {
	if !exists || c.EarlierResult() != nil && c.Caller.Allow(c.Path, policy.Create) {
		return policy.Create
	}
	return policy.Update
}
