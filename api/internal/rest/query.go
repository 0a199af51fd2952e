package rest

import (
	"fmt"
	"net/url"
	"reflect"
	"slices"
	"strings"
	"time"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/errs"
)

// query holds the parameters of a request's URL, and remembers which of them were read. A successful
// response warns of the others, so handlers read the query only through a [Param].
type query []parameter

type parameter struct {
	name, value string
	malformed   bool // has a semicolon or a bad escape, for which net/url would drop it
	read        bool
}

// query returns the request's parameters.
func (rq *Request) query() query {
	if rq.parameters != nil || rq.HTTP.URL.RawQuery == "" {
		return rq.parameters
	}
	for pair := range strings.SplitSeq(rq.HTTP.URL.RawQuery, "&") {
		rawName, rawValue, _ := strings.Cut(pair, "=")
		name, badName := url.QueryUnescape(rawName)
		value, badValue := url.QueryUnescape(rawValue)
		if pair != "" {
			malformed := badName != nil || badValue != nil || strings.Contains(pair, ";")
			rq.parameters = append(rq.parameters, parameter{name: name, value: value, malformed: malformed})
		}
	}
	return rq.parameters
}

// RawQuery returns the query as it was sent, for an operation that refuses unknown parameters itself.
func (rq *Request) RawQuery() string {
	rq.queryReported = true
	return rq.HTTP.URL.RawQuery
}

// Param is one query parameter of a request. A route declares its parameters as the fields of a struct;
// see [HandleQuery]. The tag json has a parameter's name, and the tag type has its OpenAPI type, if that
// is not string.
type Param struct {
	rq   *Request
	name string
}

// QueryOf returns the request's parameters as a struct of [Param] fields.
func QueryOf[Query any](rq *Request) *Query {
	q := new(Query)
	v := reflect.ValueOf(q).Elem()
	for _, f := range reflect.VisibleFields(v.Type()) {
		if !f.Anonymous {
			v.FieldByIndex(f.Index).Set(reflect.ValueOf(Param{rq, f.Tag.Get("json")}))
		}
	}
	return q
}

// first returns the index of the parameter's first well-formed occurrence, or -1.
func (p Param) first() int {
	return slices.IndexFunc(p.rq.query(), func(given parameter) bool { return given.name == p.name && !given.malformed })
}

// Given reports whether the parameter is present, and does not count as reading it.
func (p Param) Given() bool { return p.first() >= 0 }

// Has reports whether an unread occurrence of the parameter has the value, and does not count as reading it.
func (p Param) Has(value string) bool {
	return slices.Contains(p.rq.query(), parameter{name: p.name, value: value})
}

// Text returns the parameter's first value, or "". Values that differ from it stay unread.
func (p Param) Text() string {
	first, q := p.first(), p.rq.query()
	if first < 0 {
		return ""
	}
	for i, given := range q {
		if given.name == p.name && !given.malformed && given.value == q[first].value {
			q[i].read = true
		}
	}
	return q[first].value
}

// Bool reads the first value with [wire.ParseBool]. A value that is not a boolean stays unread and
// counts as absent, because programs that send one must keep working.
func (p Param) Bool() wire.Bool {
	first := p.first()
	if first < 0 {
		return wire.Bool{}
	}
	value, err := wire.ParseBool(p.rq.query()[first].value)
	if err != nil {
		return wire.Bool{}
	}
	p.Text()
	return wire.BoolOf(value)
}

// Explicit is like Bool, but rejects a value that is missing, is not a boolean, or contradicts another.
func (p Param) Explicit() (bool, error) {
	b := p.Bool()
	for _, given := range p.rq.query() {
		if value, err := wire.ParseBool(given.value); given.name == p.name && (err != nil || given.malformed || value != b.Value) {
			return false, p.Invalid("must be true or false: write ?" + p.name + "=true or ?" + p.name + "=false, once")
		}
	}
	return b.Value, nil
}

// SwitchedOn reads a parameter for which true is the safer guess. It is true if it is present, unless
// its value says no. A value that is not a boolean gets a warning.
func (p Param) SwitchedOn() bool {
	text := p.Text()
	on, err := wire.ParseBool(text)
	switch {
	case text == "":
		return p.Given()
	case err != nil:
		on = !slices.Contains([]string{"no", "n", "off"}, strings.ToLower(text))
		p.rq.Warnings().WarnMinor(fmt.Sprintf("%s was interpreted as %t: write ?%[1]s=true or ?%[1]s=false", p.name, on))
	}
	return on
}

// Name returns the parameter's name.
func (p Param) Name() string { return p.name }

// Invalid returns the error for a bad value. The text follows the parameter's name.
func (p Param) Invalid(text string) error {
	return errs.InField(p.name, errs.Errorf(errs.BadRequest, "%s %s", p.name, text))
}

// Alone reports whether the query has nothing but this parameter, at most once.
func (p Param) Alone() bool { return len(p.rq.query()) == 0 || len(p.rq.query()) == 1 && p.Given() }

func (q query) isMalformed() bool {
	return slices.ContainsFunc(q, func(p parameter) bool { return p.malformed })
}

// unreadParameters returns a warning about the parameters that had no effect, or "". It does so once
// for a request.
func (rq *Request) unreadParameters() string {
	if rq.queryReported || rq.HTTP.URL.RawQuery == "" || rq.Route == nil || rq.Route.Auth.EndUserResponse {
		return ""
	}
	rq.queryReported = true
	var names []string
	hidden := false
	for _, p := range rq.query() {
		switch on, err := wire.ParseBool(p.value); {
		case p.read || slices.Contains(names, p.name):
		case p.name == "detail" && err == nil && !on: // every list honors that
		case !SafeToEcho(p.name) || len(names) == maxIgnoredNames:
			hidden = true
		default:
			names = append(names, p.name)
		}
	}

	slices.Sort(names)
	if hidden {
		names = append(names, "...")
	}
	if names == nil {
		return ""
	}
	return "Endpoint ignored these parameters of the query, which are unknown, repeated, or invalid: [" +
		strings.Join(names, " ") + "]"
}

// GraceQuery is the query of a deletion that can be undone for a while.
type GraceQuery struct {
	// How long the object can still be recovered, in seconds or as a duration such as 24h or 30d. The
	// default is the grace period of its mount or issuer.
	Grace Param `json:"grace"`
}

// Period returns the grace period, or nil if the request names none.
func (q *GraceQuery) Period() (*time.Duration, error) {
	rq := q.Grace.rq
	if err := rq.rejectInBody("grace", "undelete"); err != nil {
		return nil, err
	}
	values, err := url.ParseQuery(rq.HTTP.URL.RawQuery)
	if err == nil && !values.Has("grace") {
		return nil, nil
	}
	d, bad := wire.ParseDuration(q.Grace.Text())
	// Reject a malformed or ambiguous query instead of guessing the grace period.
	if err != nil || bad != nil || len(values["grace"]) > 1 {
		return nil, q.Grace.Invalid("must be a single duration; write ?grace= once, with seconds or 24h or 30d")
	}
	return &d, nil
}
