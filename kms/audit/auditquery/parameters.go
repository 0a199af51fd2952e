package auditquery

import (
	"cmp"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/signet-kms/signet/audit/safeurl"
	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/internal/gate"
	"github.com/signet-kms/signet/kms/state/stateerr"
)

// parameters reads typed values from a query string and keeps the first error. An absent parameter
// yields the zero value. Errors quote no values, which may be misplaced secrets.
type parameters struct {
	values url.Values
	known  []string
	err    error
}

func parseParameters(raw string) (*parameters, error) {
	values, err := url.ParseQuery(raw)
	if err != nil {
		return nil, badRequest("the query string is malformed: percent-encode its values")
	}
	return &parameters{values: values}, nil
}

func (p *parameters) require(ok bool, format string, args ...any) {
	if !ok && p.err == nil {
		p.err = badRequest(format, args...)
	}
}

// finish returns the first error. A parameter that nobody read is one.
func (p *parameters) finish() error {
	for name := range p.values {
		if !slices.Contains(p.known, name) {
			return badRequest("unknown parameter %s; this path takes %s", stateerr.Quote(gate.Scrub(name)), strings.Join(p.known, ", "))
		}
	}
	return p.err
}

func (p *parameters) raw(name string) string {
	p.known = append(p.known, name)
	value := p.values.Get(name)
	p.require(len(p.values[name]) <= 1, "%s is given more than once", name)
	p.require(value != "" || !p.values.Has(name), "%s is empty: give a value or leave it out", name)
	return value
}

func (p *parameters) checked(name, value string) string {
	p.require(!gate.LooksSecret(value), "%s looks like a token or a share, which the audit log never contains; search by accessor, jti, or HMAC", name)
	p.require(len(value) <= maxText && utf8.ValidString(value), "%s must be UTF-8 of at most %d bytes", name, maxText)
	return value
}

func (p *parameters) text(name string) string { return p.checked(name, p.raw(name)) }

// traceID accepts a trace ID in any case, or a whole traceparent header.
func (p *parameters) traceID(name string) string {
	value := p.text(name)
	if value == "" {
		return ""
	}

	value = strings.ToLower(strings.TrimSpace(value))
	id := cmp.Or(gate.TraceIDOf(value), value)
	p.require(gate.IsTraceID(id), "%s must be 32 hex digits that aren't all zero, or a whole traceparent value", name)
	return id
}

// correlationID rejects an ID that no record can contain, because an empty result would suggest that nobody sent it.
func (p *parameters) correlationID(name string) string {
	id := p.text(name)
	if safeurl.RedactHMACs(id) != id {
		return id // it was copied from a record, where HMACs may have made it longer than the limit
	}

	recorded := gate.ScrubCorrelationID(id)
	p.require(len(id) <= gate.MaxCorrelationID,
		"%s is longer than %d bytes, so it is recorded as %s", name, gate.MaxCorrelationID, recorded)
	p.require(recorded == id, "%s resembles an unseal key share, so it is recorded as %s", name, recorded)
	return id
}

// repeated returns all values of a parameter that may be given several times.
func (p *parameters) repeated(name string) []string {
	p.known = append(p.known, name)
	for _, value := range p.values[name] {
		p.require(p.checked(name, value) != "", "%s is empty: give a value or leave it out", name)
	}
	return p.values[name]
}

func (p *parameters) list(name string) (items []string) {
	value := p.raw(name)
	for _, item := range wire.ParseList(value) {
		items = append(items, p.checked(name, item))
	}
	p.require(value == "" || items != nil, "%s is empty: give a value or leave it out", name)
	return items
}

func (p *parameters) choice(name string, choices ...string) string {
	value := strings.ToLower(p.raw(name))
	p.require(value == "" || slices.Contains(choices, value), "%s must be one of %s", name, strings.Join(choices, ", "))
	return value
}

func (p *parameters) flag(name string) bool {
	value := p.raw(name)
	b, err := wire.ParseBool(value)
	p.require(value == "" || err == nil, "%s must be true or false", name)
	return b
}

func (p *parameters) number(name string, most uint64) uint64 {
	value := p.raw(name)
	n, err := strconv.ParseUint(value, 10, 64)
	p.require(value == "" || err == nil && n >= 1 && n <= most, "%s must be a number from 1 to %d", name, most)
	return n
}

func (p *parameters) duration(name string, least, most time.Duration) time.Duration {
	value := p.raw(name)
	d, err := wire.ParseDuration(value)
	p.require(value == "" || err == nil && d >= least && d <= most && d%time.Second == 0, "%s must be a duration in whole seconds from %v to %v", name, least, most)
	return d
}

func (p *parameters) time(name string) time.Time {
	value := strings.ReplaceAll(p.raw(name), " ", "+") // an offset's unescaped + arrives as a space
	t, err := time.Parse(time.RFC3339, value)
	p.require(value == "" || err == nil && t.Year() >= 1900 && t.Year() < 2200, "%s must be an RFC 3339 time from 1900 to 2199, such as 2026-01-31T08:00:00Z", name)
	return t.UTC()
}
