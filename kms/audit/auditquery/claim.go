package auditquery

import (
	"bytes"
	"fmt"
	"slices"
	"strings"
	"unicode/utf16"
	"unicode/utf8"

	"github.com/go-json-experiment/json"
	"github.com/go-json-experiment/json/jsontext"

	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/state/issuerstate"
)

// maxClaimValue bounds the memory of claimSpellings, in bytes of its input.
const maxClaimValue = 64 << 10

// claimSpellings returns the JSON texts that a claim's value may have had. A claim is hashed as the
// caller sent it: 42 may be a string or a number, and encoders escape different characters.
func claimSpellings(text string) [][]byte {
	quoted, _ := jsontext.AppendQuote(nil, text)
	escape := func(format, these string, nonASCII bool) (out []byte) {
		for _, r := range string(quoted) {
			if strings.ContainsRune(these, r) || nonASCII && r >= utf8.RuneSelf {
				for _, unit := range utf16.AppendRune(nil, r) {
					out = fmt.Appendf(out, format, unit)
				}
			} else {
				out = utf8.AppendRune(out, r)
			}
		}
		return out
	}
	const lower, upper = `\u%04x`, `\u%04X`
	ascii := escape(lower, "", true)
	all := [][]byte{
		[]byte(text), quoted,
		ascii, // Python
		bytes.ReplaceAll(ascii, []byte("/"), []byte(`\/`)), // PHP
		escape(lower, "<>&", false),                        // Go
		escape(lower, "<>&='", false),                      // Gson
		escape(upper, "<>&+'`", true),                      // .NET
	}
	slices.SortFunc(all, bytes.Compare)
	return slices.CompactFunc(all, bytes.Equal)
}

// warnOfUnhashedClaim names the tokens that a search by the claim's hash would miss, and reports
// whether there are any.
func warnOfUnhashedClaim(c *node.Call, issuer, claim string) bool {
	if slices.Contains([]string{"iss", "iat", "nbf", "exp", "jti", "client_id"}, claim) {
		c.Warn("the claim " + claim + " is never hashed in the audit log, so this hash matches no records; " +
			"search by key, time, jti, or application")
		return true
	}
	var names []string
	c.View.Profiles(issuer, func(p *issuerstate.Profile) {
		var profile struct {
			Clear []string `json:"audit_claims"`
		}
		if json.Unmarshal(p.Definition, &profile) == nil && slices.Contains(profile.Clear, claim) {
			names = append(names, p.Name)
		}
	})
	if len(names) > 0 {
		c.Warn(fmt.Sprintf("the hash misses the tokens of profiles that record this claim in plaintext, such as %q: "+
			"search by key instead, and check the claims field of each record", names[0]))
	}
	return len(names) > 0
}
