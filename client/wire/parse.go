package wire

import (
	"regexp"
	"strings"

	"github.com/go-json-experiment/json"
)

// These functions and [ParseDuration] read a value that is written as text, wherever it comes from:
// a query, a form, a header, a string in a JSON body, the configuration, the environment or a flag.
// All ignore white space around the value.

// ParseBool reads true, t or 1, and false, f or 0, in any case. It returns [ErrWantBool] for any
// other text, the empty one included.
func ParseBool(text string) (bool, error) {
	switch strings.ToLower(strings.TrimSpace(text)) {
	case "true", "t", "1":
		return true, nil
	case "false", "f", "0":
		return false, nil
	}
	return false, ErrWantBool
}

// ParseInt reads a decimal integer, as [Int] describes it, or returns [ErrWantInt].
func ParseInt(text string) (int64, error) {
	n, ok := wholeNumber(strings.TrimSpace(text))
	if !ok {
		return 0, ErrWantInt
	}
	return n, nil
}

// quotedItem matches an item in double quotes at the start of a list, and the separator after it.
var quotedItem = regexp.MustCompile(`^"((?:[^"]|"")*)"[ \t]*(?:[,\r\n]|$)`)

// ParseList splits text at commas and line breaks, trims the items and drops empty ones. An item in
// double quotes is taken whole, with "" for a quote in it (RFC 4180). So are the items of text that
// is a JSON array of strings. The result is never nil.
func ParseList(text string) StringList {
	text = strings.TrimSpace(strings.TrimPrefix(text, "\ufeff"))
	if array := []string{}; strings.HasPrefix(text, "[") && json.Unmarshal([]byte(text), &array) == nil {
		return array
	}
	items, separators := StringList{}, ",\r\n"
	if strings.Contains(text, "-----BEGIN ") {
		separators = "," // the lines of an armored key are one item
	}
	for ; text != ""; text = strings.TrimSpace(text) {
		item := text
		if quoted := quotedItem.FindStringSubmatch(text); quoted != nil {
			item, text = strings.ReplaceAll(quoted[1], `""`, `"`), text[len(quoted[0]):]
		} else if end := strings.IndexAny(text, separators); end >= 0 {
			item, text = strings.TrimSpace(text[:end]), text[end+1:]
		} else {
			text = ""
		}
		if item != "" {
			items = append(items, item)
		}
	}
	return items
}

var (
	startsURI = regexp.MustCompile(`^(?:[A-Za-z][A-Za-z0-9+.-]*:/|urn:)`)
	// takesCommas matches the start of a value in which commas are usual: a URI up to its path or query,
	// a tag URI (RFC 4151) or a distinguished name (RFC 4514).
	takesCommas = regexp.MustCompile(`:/[^/]|://[^/?]*[/?]|^tag:[\w@-]+\.[\w@.-]+$|^[\w.]+=`)
	prose       = regexp.MustCompile(`\pL \pL|\pL\.$`)
)

// MayBeOneValue reports whether [ParseList] would cut text inside what is probably one value: a URI, a
// distinguished name, or prose such as "Acme, Inc.".
func MayBeOneValue(text string) bool {
	if strings.Contains(text, `"`) { // quotes show where the items end
		return false
	}
	items := ParseList(text)
	for i := 1; i < len(items); i++ {
		before, after := items[i-1], items[i]
		if !startsURI.MatchString(after) && (takesCommas.MatchString(before) || prose.MatchString(before) || prose.MatchString(after)) {
			return true
		}
	}
	return false
}
