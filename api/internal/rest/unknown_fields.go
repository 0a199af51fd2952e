package rest

import (
	"bytes"
	"errors"
	"maps"
	"net/http"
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
	maxUnknownFields = 1000 // unknownFields stops collecting names after finding this many
)

// IgnoredFields collects the unknown fields of a request.
type IgnoredFields struct {
	names  []string // distinct names of the unknown fields
	hidden int      // number of names left out because they might be secrets sent as field names by mistake
	more   bool     // there were more than maxIgnoredNames names
	seen   int

	safeguards []safeguard // those that the body asks for without effect

	fields map[reflect.Type]map[string]reflect.Type // struct type → JSON name → field type
}

// unknownFields returns the JSON names in body that match no field of t, including names inside
// batch items.
func unknownFields(body []byte, t reflect.Type) *IgnoredFields {
	found := &IgnoredFields{fields: map[reflect.Type]map[string]reflect.Type{}}
	// The body is known to be valid JSON, so the search can't fail.
	_ = found.search(jsontext.NewDecoder(bytes.NewBuffer(body), jsontext.AllowDuplicateNames(true)), t)
	slices.Sort(found.names)
	return found
}

// search consumes one JSON value, and records the names that t does not define. t is nil inside an unknown field, where
// only safeguards matter. The search skips maps and raw JSON, whose names are the user's own data.
func (g *IgnoredFields) search(dec *jsontext.Decoder, t reflect.Type) error {
	for t != nil && t.Kind() == reflect.Pointer {
		t = t.Elem()
	}

	switch kind := dec.PeekKind(); {
	case kind == '{' && (t == nil || t.Kind() == reflect.Struct):
		return g.searchObject(dec, t)
	case kind == '[' && (t == nil || t.Kind() == reflect.Struct):
		return g.searchList(dec, nil)
	case kind == '[' && t.Kind() == reflect.Slice:
		return g.searchList(dec, t.Elem())
	}
	return dec.SkipValue()
}

func (g *IgnoredFields) searchList(dec *jsontext.Decoder, item reflect.Type) error {
	if _, err := dec.ReadToken(); err != nil {
		return err
	}

	for dec.PeekKind() != ']' {
		if err := g.search(dec, item); err != nil {
			return err
		}
	}

	_, err := dec.ReadToken()
	return err
}

func (g *IgnoredFields) searchObject(dec *jsontext.Decoder, t reflect.Type) error {
	if _, err := dec.ReadToken(); err != nil {
		return err
	}
	if g.fields[t] == nil {
		g.fields[t] = fieldsOf(t)
	}

	requested := map[string]bool{} // the known safeguard fields that ask for something so far
	for dec.PeekKind() != '}' {
		token, err := dec.ReadToken()
		if err != nil {
			return err
		}

		name := token.String()
		field := g.fields[t][name]
		if field == nil && t != nil && !duplicatesPath(name) {
			g.Add(name)
		}

		switch s := safeguardNamed(name); {
		case s != "":
			var value jsontext.Value
			value, err = dec.ReadValue()
			asks := s.requestedByJSON(value)

			ignored := asks && field == nil
			overridden := !asks && requested[name] // the last of two equal names wins
			if (ignored || overridden) && !slices.Contains(g.safeguards, s) {
				g.safeguards = append(g.safeguards, s)
			}
			if field != nil {
				requested[name] = asks
			}
		case field == nil && namesUserData(name):
			err = dec.SkipValue()
		case name == "options": // a map of settings, not the user's own data
			err = g.search(dec, nil)
		default:
			err = g.search(dec, field)
		}
		if err != nil {
			return err
		}
	}

	_, err := dec.ReadToken()
	return err
}

// namesUserData reports whether name is a usual name for a map of the user's own data. Clients also send such maps to
// routes that don't have them.
func namesUserData(name string) bool {
	return slices.Contains([]string{"claims", "meta", "metadata", "custom_metadata", "tags", "labels"}, name)
}

// duplicatesPath reports whether name is a path variable that many Vault clients also send in the
// body.
func duplicatesPath(name string) bool {
	return name == "name" || name == "role_name" || name == "path" || name == "prefix"
}

// Add records an unknown field.
func (g *IgnoredFields) Add(name string) {
	g.seen++
	switch {
	case g.seen > maxUnknownFields:
	case !SafeToEcho(name):
		g.hidden++
	case slices.Contains(g.names, name):
	case len(g.names) == maxIgnoredNames:
		g.more = true
	default:
		g.names = append(g.names, name)
	}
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

// A known field has no effect if it is sent in the wrong part of the request. The response points
// this out, so that the client does not assume the field was applied.

// warnOfQuery adds a warning if the query of a POST or PUT has fields that belong in the body.
func (rq *Request) warnOfQuery(in any) {
	if rq.HTTP.URL.RawQuery == "" || !rq.isPostOrPut() {
		return
	}

	fields := readback.Fields(reflect.TypeOf(in).Elem())
	var names []string
	for i, p := range rq.query() {
		if fields[p.name] != nil {
			names = append(names, p.name)
			rq.parameters[i].read = true
		}
	}

	names = slices.Compact(slices.Sorted(slices.Values(names)))
	if len(names) > 0 {
		rq.Warnings().Warn("Endpoint ignored these parameters of the query, which belong in the body: [" +
			strings.Join(names, " ") + "]")
	}
}

func (rq *Request) isPostOrPut() bool {
	return rq.HTTP.Method == http.MethodPost || rq.HTTP.Method == http.MethodPut
}

// warnOfBody adds a warning if a POST or PUT to a route without a body has more in it than the {} or null that
// clients send. The warning is minor, so that the status stays 204.
func (rq *Request) warnOfBody() {
	ignoresBody := rq.Route.Body == NoBody && !rq.Route.Streams
	hasContent := rq.HTTP.ContentLength > int64(len("null\r\n"))
	if rq.isPostOrPut() && rq.Call != nil && ignoresBody && hasContent {
		rq.Call.WarnMinor("Endpoint ignored the body: it takes no parameters")
	}
}

// warnOfUnreadParameters adds a warning if the query has other parameters without effect.
func (rq *Request) warnOfUnreadParameters() {
	if warning := rq.unreadParameters(); warning != "" {
		rq.Warnings().Warn(warning)
	}
}

// rejectInBody returns an error if one of the named query parameters was sent in the body instead
// of the query. It is for requests that cannot be undone, where a warning would come too late.
// Anything else in the body is ignored, because some clients send a body with every request.
func (rq *Request) rejectInBody(names ...string) error {
	body, err := rq.readUnusedBody()
	if err != nil {
		return err
	}
	var fields map[string]jsontext.Value
	// True for a form, or for JSON whose quotes a shell removed.
	notJSON := json.Unmarshal(body, &fields, LenientJSON) != nil
	for _, name := range names {
		inText := notJSON && bytes.Contains(body, []byte(name))
		inBody := fields[name] != nil || inText
		if inBody && !(Param{rq, name}).Given() {
			return errs.New(http.StatusBadRequest, wire.BadRequest,
				name+" belongs in the query, not in the body: write ?"+name+"=")
		}
	}
	return nil
}
