package profile

import (
	"errors"
	"fmt"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/signet-kms/signet/client/rawjson"
)

// ClaimError reports a claim or request field that the profile does not allow. Its message includes
// the name but never the value.
type ClaimError struct {
	Claim string // the claim name, or one of "ttl", "nbf", "claims" and "token"
	Why   string // description of the violated rule, in lower case
	Value string // the rejected value, set only for ttl, nbf, aud and scope; untrusted input
	Hint  string // the way out, to follow the message and the value; see NearMiss
}

// Error returns "claim: why".
func (e *ClaimError) Error() string { return showName(e.Claim) + ": " + e.Why }

func refuse(claim, why string) error { return &ClaimError{Claim: claim, Why: why} }

// refuseValue returns a ClaimError that includes the rejected value. The value may be logged, so do
// not pass a subject, which can identify a person.
func refuseValue(claim, why, value string) error {
	return &ClaimError{Claim: claim, Why: why, Value: value}
}

// showName makes an untrusted name safe to display by escaping and truncating it. Simple names are
// returned unchanged.
func showName(name string) string {
	const limit = 64
	cut := name
	if len(cut) > limit {
		cut = cut[:limit]
	}
	if shown := fmt.Sprintf("%+q", cut); len(cut) < len(name) {
		return shown + "…"
	} else if shown != `"`+name+`"` || strings.Contains(name, " ") {
		return shown
	}
	return name
}

// plainName reports whether name is printable ASCII without spaces. Such a name cannot imitate
// another with Unicode look-alikes.
func plainName(name string) bool {
	for i := 0; i < len(name); i++ {
		if name[i] <= ' ' || name[i] > '~' {
			return false
		}
	}
	return name != ""
}

var errProfileName = errors.New("must be 1 to 256 bytes of visible characters, without leading or trailing spaces")

// checkProfileName validates a claim name in a profile. Non-ASCII names are allowed, but invisible
// characters are not.
func checkProfileName(name string) error {
	if name == "" || !utf8.ValidString(name) || len(rawjson.AppendText(nil, name)) > rawjson.MaxName+2 || strings.TrimSpace(name) != name {
		return errProfileName
	}
	for _, r := range name {
		if !unicode.IsPrint(r) {
			return errProfileName
		}
	}
	return nil
}

// foldName applies Unicode simple case folding, so "ſub" and "SUB" both become "sub". It does not
// allocate for lower-case ASCII.
func foldName(name string) string {
	for i := 0; i < len(name); i++ {
		if c := name[i]; c >= utf8.RuneSelf || c >= 'A' && c <= 'Z' {
			return strings.Map(foldRune, name)
		}
	}
	return name
}

// foldRune maps all case variants of r to the same rune. That is the lower-case ASCII variant if
// there is one, or else the variant with the smallest code point.
func foldRune(r rune) rune {
	least := r
	for other := unicode.SimpleFold(r); other != r; other = unicode.SimpleFold(other) {
		least = min(least, other)
	}
	if least >= 'A' && least <= 'Z' {
		least += 'a' - 'A'
	}
	return least
}
