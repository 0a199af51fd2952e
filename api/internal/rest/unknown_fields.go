package rest

import (
	"bytes"
	"errors"
	"maps"
	"reflect"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/go-json-experiment/json"
	"github.com/go-json-experiment/json/jsontext"

	"github.com/signet-kms/signet/client/mountpath"
	"github.com/signet-kms/signet/client/readback"
	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/errs"
)

const (
	maxIgnoredNames  = 10   // maximum number of field names listed in one warning
	maxUnknownFields = 1000 // unknownFields stops scanning the body after finding this many
)

// IgnoredFields collects the unknown fields of a request.
type IgnoredFields struct {
	names  []string // distinct names of the unknown fields
	hidden int      // number of names left out because they might be secrets sent as field names by mistake
	more   bool     // there were more than maxIgnoredNames names
	seen   int

	fields map[reflect.Type]map[string]reflect.Type // struct type → JSON name → field type
}

// unknownFields returns the JSON names in body that match no field of t, including names inside
// batch items.
func unknownFields(body []byte, t reflect.Type) *IgnoredFields {
	found := &IgnoredFields{fields: map[reflect.Type]map[string]reflect.Type{}}
	// The body is known to be valid JSON, so an error only means that the search ended early.
	_ = found.search(jsontext.NewDecoder(bytes.NewBuffer(body), jsontext.AllowDuplicateNames(true)), t)
	slices.Sort(found.names)
	return found
}

// search consumes one JSON value and records the names that t does not define.
func (g *IgnoredFields) search(dec *jsontext.Decoder, t reflect.Type) error {
	for t.Kind() == reflect.Pointer {
		t = t.Elem()
	}
	object := dec.PeekKind() == '{' && t.Kind() == reflect.Struct
	if !object && (dec.PeekKind() != '[' || t.Kind() != reflect.Slice) {
		return dec.SkipValue()
	}
	if _, err := dec.ReadToken(); err != nil {
		return err
	}
	if object && g.fields[t] == nil {
		g.fields[t] = map[string]reflect.Type{}
		addJSONFields(g.fields[t], t)
	}
	for kind := dec.PeekKind(); kind != '}' && kind != ']'; kind = dec.PeekKind() {
		if !object {
			if err := g.search(dec, t.Elem()); err != nil {
				return err
			}
			continue
		}
		token, err := dec.ReadToken()
		if err != nil {
			return err
		}
		name := token.String()
		if field := g.fields[t][name]; field != nil {
			err = g.search(dec, field)
		} else if err = dec.SkipValue(); !duplicatesPath(name) && !g.Add(name) {
			return errSearchLimit
		}
		if err != nil {
			return err
		}
	}
	_, err := dec.ReadToken()
	return err
}

var errSearchLimit = errors.New("too many unknown fields")

// addJSONFields adds the JSON names and types of struct t's fields to the map.
func addJSONFields(to map[string]reflect.Type, t reflect.Type) {
	maps.Copy(to, readback.Fields(t))
}

// duplicatesPath reports whether name is a path variable that many Vault clients also send in the
// body.
func duplicatesPath(name string) bool {
	return name == "name" || name == "role_name" || name == "path" || name == "prefix"
}

// Add records an unknown field and reports whether the search should continue.
func (g *IgnoredFields) Add(name string) bool {
	g.seen++
	switch {
	case !SafeToEcho(name):
		g.hidden++
	case slices.Contains(g.names, name):
	case len(g.names) == maxIgnoredNames:
		g.more = true
	default:
		g.names = append(g.names, name)
	}
	return g.seen < maxUnknownFields
}

// fieldName matches plausible field names. A client may send a token, unseal share or password as a
// name by mistake. Such secrets do not match, because they are too long or contain digits.
var fieldName = regexp.MustCompile(`^([A-Za-z_-]{1,20}|[a-z_]{21,40})$`)

// SafeToEcho reports whether name may appear in a response.
func SafeToEcho(name string) bool { return fieldName.MatchString(name) }

// Warning returns the warning in Vault's wording, or "" if no field was ignored.
func (g *IgnoredFields) Warning() string {
	if len(g.names) == 0 && g.hidden == 0 {
		return ""
	}
	var b strings.Builder
	b.WriteString("Endpoint ignored these unrecognized parameters: [")
	for i, name := range g.names {
		if i > 0 {
			b.WriteByte(' ')
		}
		if !mountpath.ValidName(name) {
			name = strconv.QuoteToASCII(name)
		}
		b.WriteString(name)
	}
	b.WriteByte(']')
	if g.more {
		b.WriteString(", and more")
	}
	if g.hidden > 0 {
		b.WriteString("; " + strconv.Itoa(g.hidden) + " more not shown because they may be misplaced values")
	}
	return b.String()
}

// listKnownFields adds the fields of the request in to the refusal of an unknown one at the top level.
func listKnownFields(err error, body []byte, in any) error {
	var refusal *errs.Error
	if err == nil || errs.Code(err) != string(wire.UnknownField) || !errors.As(err, &refusal) {
		return err
	}
	known := readback.Fields(reflect.TypeOf(in).Elem())
	var members map[string]jsontext.Value
	_ = json.Unmarshal(TrimJSON(body), &members, LenientJSON) // the body is valid JSON
	for name := range members {
		if known[name] == nil && len(known) != 0 {
			return errs.Rephrase(refusal, err.Error()+", and accepts these: "+strings.Join(slices.Sorted(maps.Keys(known)), ", "))
		}
	}
	return err
}
