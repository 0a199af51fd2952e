package api

import (
	"fmt"
	"net/url"
	"slices"
	"strings"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/errs"
)

// query holds the parameters of a request's URL, and remembers which of them were read. A successful
// response warns of the others, so handlers read the query only through [request.query].
type query []parameter

type parameter struct {
	name, value string
	malformed   bool // has a semicolon or a bad escape, for which net/url would drop it
	read        bool
}

// query returns the request's parameters.
func (rq *request) query() query {
	if rq.parameters != nil || rq.r.URL.RawQuery == "" {
		return rq.parameters
	}
	for pair := range strings.SplitSeq(rq.r.URL.RawQuery, "&") {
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

// rawQuery returns the query as it was sent, for an operation that refuses unknown parameters itself.
func (rq *request) rawQuery() string {
	rq.queryReported = true
	return rq.r.URL.RawQuery
}

// Has reports whether a parameter is present, and does not count as reading it.
func (q query) Has(name string) bool {
	return slices.ContainsFunc(q, func(p parameter) bool { return p.name == name && !p.malformed })
}

// Get returns the first value of a parameter, or "". Values that differ from it stay unread.
func (q query) Get(name string) (value string) {
	found := false
	for i, p := range q {
		if p.name == name && !p.malformed && (!found || p.value == value) {
			value, found, q[i].read = p.value, true, true
		}
	}
	return value
}

// boolean reads the first value of a parameter with [wire.ParseBool]. A value that is no boolean stays
// unread and counts as absent: programs that send one must go on working.
func (q query) boolean(name string) wire.Bool {
	first := slices.IndexFunc(q, func(p parameter) bool { return p.name == name && !p.malformed })
	if first < 0 {
		return wire.Bool{}
	}
	value, err := wire.ParseBool(q[first].value)
	if err != nil {
		return wire.Bool{}
	}
	q.Get(name)
	return wire.BoolOf(value)
}

// explicit is like boolean, but refuses a value that is missing, no boolean or contradicted.
func (q query) explicit(name string) (bool, error) {
	b := q.boolean(name)
	for _, p := range q {
		if value, err := wire.ParseBool(p.value); p.name == name && (err != nil || p.malformed || value != b.Value) {
			return false, errs.Errorf(errs.BadRequest, "%s must be true or false: write ?%[1]s=true or ?%[1]s=false, once", name)
		}
	}
	return b.Value, nil
}

// switchedOn reads a parameter for which true is the safer guess. It is true if it is present, unless
// its value says no. A value that is no boolean adds to warnings.
func (q query) switchedOn(name string, warnings *errs.Warnings) bool {
	text := q.Get(name)
	on, err := wire.ParseBool(text)
	switch {
	case text == "":
		return q.Has(name)
	case err != nil:
		on = !slices.Contains([]string{"no", "n", "off"}, strings.ToLower(text))
		warnings.WarnMinor(fmt.Sprintf("%s was taken as %t: write ?%[1]s=true or ?%[1]s=false", name, on))
	}
	return on
}

func (q query) isMalformed() bool {
	return slices.ContainsFunc(q, func(p parameter) bool { return p.malformed })
}

// unreadParameters returns a warning about the parameters that had no effect, or "". It does so once
// for a request.
func (rq *request) unreadParameters() string {
	if rq.queryReported || rq.r.URL.RawQuery == "" || rq.route == nil || rq.route.auth == gateway {
		return ""
	}
	rq.queryReported = true
	var names []string
	hidden := false
	for _, p := range rq.query() {
		switch on, err := wire.ParseBool(p.value); {
		case p.read || slices.Contains(names, p.name):
		case p.name == "detail" && err == nil && !on: // every list honours that
		case !safeToEcho(p.name) || len(names) == maxIgnoredNames:
			hidden = true
		default:
			names = append(names, p.name)
		}
	}
	if slices.Sort(names); hidden {
		names = append(names, "...")
	}
	if names == nil {
		return ""
	}
	return "Endpoint ignored these parameters of the query, which are unknown here, repeated or without a valid value: [" + strings.Join(names, " ") + "]"
}
