package errs

import (
	"fmt"
	"slices"
	"strings"

	"github.com/signet-kms/signet/client/wire"
)

// Severity decides whether a warning may turn a response without a body into one with a body.
// Some clients fail on a 200 where Vault sends a 204, so only the warnings that Vault also sends
// may do that for every client.
type Severity uint8

const (
	// Normal warnings go into the body, even if the response would otherwise have none.
	Normal Severity = iota
	// Minor warnings leave a 204 as it is, and are sent in the X-Signet-Warning header.
	Minor
	// NeedsAction is like Minor, but the warning matters enough that Vault's CLI must show it.
	NeedsAction
)

type warning struct {
	text     string
	severity Severity
	subcode  wire.Subcode
}

// Warnings collects the warnings of one request, in order. The zero value is an empty list.
type Warnings struct{ list []warning }

// WarnAs adds the texts with the given severity. It skips those that the list already has, so that
// the items of a batch don't repeat a warning.
func (w *Warnings) WarnAs(severity Severity, texts ...string) {
	for _, text := range texts {
		w.WarnCoded(severity, "", text)
	}
}

// WarnCoded is like WarnAs, for a warning that clients recognize by its subcode.
func (w *Warnings) WarnCoded(severity Severity, subcode wire.Subcode, text string) {
	if next := (warning{Shorten(text), severity, subcode}); !slices.Contains(w.list, next) {
		w.list = append(w.list, next)
	}
}

// Warn adds [Normal] warnings.
func (w *Warnings) Warn(texts ...string) { w.WarnAs(Normal, texts...) }

// Warnf adds a formatted [Normal] warning.
func (w *Warnings) Warnf(format string, args ...any) { w.Warn(fmt.Sprintf(format, args...)) }

// WarnMinor adds [Minor] warnings.
func (w *Warnings) WarnMinor(texts ...string) { w.WarnAs(Minor, texts...) }

// Warned returns the texts of the warnings that have one of the given severities. Without
// arguments, it returns all of them.
func (w *Warnings) Warned(severities ...Severity) (texts []string) {
	for _, found := range w.list {
		if len(severities) == 0 || slices.Contains(severities, found.severity) {
			texts = append(texts, found.text)
		}
	}
	return texts
}

// WarnedSubcodes returns the subcode of each text that Warned returns, or nil if none of them has one.
func (w *Warnings) WarnedSubcodes(severities ...Severity) (subcodes []wire.Subcode) {
	coded := false
	for _, found := range w.list {
		if len(severities) == 0 || slices.Contains(severities, found.severity) {
			subcodes, coded = append(subcodes, found.subcode), coded || found.subcode != ""
		}
	}
	if !coded {
		return nil
	}
	return subcodes
}

// MaxNamed is the maximum number of names in one warning. It also limits how many policy rules get
// a warning.
const MaxNamed = 8

// Missing returns one warning, which says that the named records do not exist. It returns none if
// names is empty.
func Missing(kind string, names []string, consequence string) []string {
	if len(names) == 0 {
		return nil
	}
	more := ""
	if len(names) > MaxNamed {
		more, names = fmt.Sprintf(" and %d more", len(names)-MaxNamed), names[:MaxNamed]
	}
	return []string{fmt.Sprintf("there is no %s named %s%s; it %s", kind, strings.Join(names, ", "), more, consequence)}
}
