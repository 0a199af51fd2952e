//go:build linux || darwin

package jwt

import (
	"fmt"
	"slices"

	"github.com/go-json-experiment/json"

	"github.com/signet-kms/signet/client/jose"
	"github.com/signet-kms/signet/kms/profile"
)

// standardType returns the JSON type that OpenID Connect Core 1.0, sections 2 and 5.1, gives a claim, or "".
// Those that Signet writes itself are left out.
func standardType(claim string) string {
	switch claim {
	case "email_verified", "phone_number_verified":
		return "a boolean"
	case "auth_time", "updated_at":
		return "a number"
	case "address":
		return "an object"
	case "amr":
		return "a list of strings"
	case "acr", "azp", "nonce", "name", "given_name", "family_name", "middle_name", "nickname", "preferred_username",
		"profile", "picture", "website", "email", "gender", "birthdate", "zoneinfo", "locale", "phone_number":
		return "a string"
	}
	return ""
}

// jsonType names the type of a valid JSON value other than null, in the words of standardType.
func jsonType(value []byte) string {
	switch value[0] {
	case '"':
		return "a string"
	case 't', 'f':
		return "a boolean"
	case '{':
		return "an object"
	case '[':
		var list []*string
		if json.Unmarshal(value, &list) != nil || slices.Contains(list, nil) {
			return "a list with other values"
		}
		return "a list of strings"
	}
	return "a number"
}

// MistypedClaims returns a warning for each standard claim of a login's tokens that has the wrong JSON type,
// be it the caller's or the profile's. A relying party may take the string "false" for true. Values are not
// quoted, since they may be personal.
func (w *Minter) MistypedClaims(q *profile.Request, at int64) (warnings []string) {
	access, err := w.build(q, at)
	if err != nil {
		return nil // Check reports it
	}
	for name, value := range (&jose.Claims{Raw: access.Payload}).Members() {
		want := standardType(string(name))
		if want == "" || value[0] == 'n' || jsonType(value) == want { // null counts as absent
			continue
		}
		form := ":=JSON"
		if want == "a string" {
			form = "=TEXT"
		}
		warnings = append(warnings, fmt.Sprintf("the claim %s is %s, but OpenID Connect requires %s: "+
			"relying parties may misread or reject it (with the CLI, write %[1]s%[4]s)",
			name, jsonType(value), want, form))
	}
	return warnings
}
