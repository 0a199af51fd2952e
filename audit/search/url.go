package search

import (
	"slices"
	"strings"

	"github.com/signet-kms/signet/audit"
	"github.com/signet-kms/signet/audit/safeurl"
)

// A record has the credentials of a URL in one of three forms. They are usually HMACs, but releases before 0.8.0 wrote
// them in plaintext, and both forms match. Release 0.8.0 wrote "[redacted]", as does a sealed node, which can only be
// a doubt.

// maxHiddenForms bounds the cache of an identifier, because callers choose the names of claims.
const maxHiddenForms = 256

// identifier is a filter's value that may contain URLs.
type identifier struct {
	text     string
	lowered  string
	hasURL   bool // records hide a part of text
	wildcard bool // text has "[redacted]" in a URL, which matches any HMAC

	hider  audit.URLHider
	hidden map[string]string // field → text as that field records it
}

func newIdentifier(text string, hider audit.URLHider) identifier {
	return identifier{
		text:     text,
		lowered:  strings.ToLower(text),
		hasURL:   hasHiddenPart(text),
		wildcard: safeurl.IsRedacted(text),
		hider:    hider,
		hidden:   map[string]string{},
	}
}

func hasHiddenPart(text string) bool { return safeurl.Redact(text) != text }

// HasHiddenURL reports whether f or one of its exclusions looks for a URL of which records hide a part.
func (f *Filter) HasHiddenURL() bool {
	values := append([]string{f.Who, f.KID, f.JTI, f.CorrelationID}, f.Texts...)
	return slices.ContainsFunc(values, hasHiddenPart) ||
		slices.ContainsFunc(f.Exclude, func(x Filter) bool { return x.HasHiddenURL() })
}

func (id *identifier) hiddenIn(field string) string {
	form, known := id.hidden[field]
	if !known {
		form = id.hider.Hide(field, id.text)
		if len(id.hidden) < maxHiddenForms {
			id.hidden[strings.Clone(field)] = form
		}
	}
	return form
}

// is reports whether the identifier is unset, or is what a field's value stands for.
func (id *identifier) is(field, value string) bool {
	switch {
	case is(id.text, value):
		return true
	case id.hasURL:
		return value == id.hiddenIn(field)
	}
	return id.wildcard && id.text == safeurl.RedactHMACs(value)
}

// isPartOf reports whether a field's value contains the identifier, in any case apart from its hidden parts. A short
// text never matches an HMAC, whose digits are random.
func (id *identifier) isPartOf(field, value string) bool {
	isLong := len(id.lowered) > len(audit.HashPrefix)
	if strings.HasPrefix(value, audit.HashPrefix) {
		return isLong && strings.HasPrefix(value, id.lowered)
	}

	value = strings.ToLower(value)
	if !strings.Contains(value, "://") {
		return strings.Contains(value, id.lowered)
	}

	if id.hasURL && strings.Contains(value, strings.ToLower(id.hiddenIn(field))) {
		return true
	}
	if isLong && strings.Contains(value, id.lowered) {
		return true
	}
	return strings.Contains(safeurl.RedactHMACs(value), id.lowered)
}

// forms returns the values with which the fields match or raise a doubt, or nil if those can't be listed.
func (id *identifier) forms(fields ...string) []string {
	if id.text == "" || id.wildcard {
		return nil
	}

	forms := []string{id.text}
	if id.hasURL {
		forms = append(forms, safeurl.Redact(id.text))
		for _, field := range fields {
			forms = append(forms, id.hiddenIn(field))
		}
	}
	return forms
}

// matcherFor returns a matcher for the records of log. It fails if it needs the log's key and the node is sealed.
func matcherFor(log *audit.Log, f Filter) (*matcher, error) {
	if !f.HasHiddenURL() {
		return newMatcher(f), nil
	}

	hider := log.URLHider()
	if !hider.HasKey() {
		return nil, ErrNoKey
	}

	m := newURLMatcher(f, hider)
	m.redacted = newMatcher(f)
	m.redacted.excluded = m.excluded // an exclusion removes only what certainly matches it
	return m, nil
}
