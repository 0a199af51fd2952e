package claimvalue

import (
	"strings"

	"github.com/go-json-experiment/json/jsontext"
)

// WhyAbsent explains why a token lacks the claim at a JSON pointer, or returns "" if the token doesn't show a reason.
// find returns the token's claim at a pointer, or nil.
//
// A provider may replace a claim with a reference in _claim_names (OpenID Connect Core 1.0, section 5.6.2). Microsoft
// Entra does that for a user with many groups, or sets hasgroups.
func WhyAbsent(pointer string, find func(pointer string) jsontext.Value) string {
	name, _, _ := strings.Cut(strings.TrimPrefix(pointer, "/"), "/")
	referenced := find("/_claim_names/"+name) != nil
	switch nested := strings.ReplaceAll(pointer, ".", "/"); {
	case name == "groups" && (referenced || find("/hasgroups") != nil):
		return "the provider left it out because the user has too many groups (groups overage), and Signet doesn't " +
			"fetch them; have the provider send only the groups assigned to the application, or use app roles"
	case referenced:
		return "the provider sent only a reference to it in _claim_names, which Signet doesn't follow"
	case nested != pointer && find(nested) != nil:
		return "to name a nested claim, use the JSON pointer " + nested
	}
	return ""
}

// Pointer returns the JSON pointer for a claim's name. A name that begins with a slash is a pointer already.
func Pointer(name string) string {
	if strings.HasPrefix(name, "/") {
		return name
	}
	return string(jsontext.Pointer("").AppendToken(name))
}
