package api

import (
	"cmp"
	"encoding/base64"
	"regexp"
	"strings"

	"github.com/go-json-experiment/json"

	"github.com/signet-kms/signet/client/savedtext"
	"github.com/signet-kms/signet/kms/auth"
)

// escapedRule is a rule behind an escaped line break. In a text that parses it is in a comment.
var escapedRule = regexp.MustCompile(`\\n(?:\\t|[ \t])*path[ \t]*\\?"`)

// policyText is the text of a policy in what a client sent for it. Like Vault it takes base64.
// It also takes what programs print of a policy: a string of JSON, an object with the text as
// policy, and line breaks that were left escaped, which would make one comment of the whole.
// None of these is a policy itself.
func policyText(sent string) string {
	text := strings.TrimSpace(sent)
	if raw, err := base64.StdEncoding.DecodeString(text); err == nil && len(raw) > 0 {
		if decoded, err := savedtext.Decode(raw); err == nil {
			return string(decoded)
		}
	}
	var printed struct {
		Path   any // rules: such an object is not a wrapper around the text
		Policy string
		Data   struct{ Policy string }
	}
	switch {
	case strings.HasPrefix(text, `"`) && json.Unmarshal([]byte(text), &printed.Policy) == nil,
		strings.HasPrefix(text, "{") && json.Unmarshal([]byte(text), &printed, json.MatchCaseInsensitiveNames(true)) == nil:
		if policy := cmp.Or(printed.Policy, printed.Data.Policy); policy != "" && printed.Path == nil {
			return policy
		}
	case strings.Contains(text, "\r") && !strings.Contains(text, "\n"): // as old Macs end lines
		return strings.ReplaceAll(sent, "\r", "\n")
	case strings.Contains(text, `\n`) && !strings.Contains(text, "\n") && !auth.HasRules(text):
		return strings.NewReplacer(`\r\n`, "\n", `\n`, "\n", `\t`, "\t", `\"`, `"`).Replace(text)
	}
	return sent
}
