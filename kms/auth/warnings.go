package auth

import (
	"fmt"
	"regexp"
	"strconv"

	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/gate"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/policy"
)

// warnOfPolicies warns about named policies that do not exist. Such a policy leaves a token with
// less access than intended.
//
// Call it only after checking that the caller may grant the policies. The warning then reveals
// nothing that the caller could not learn by using the token.
//
// Pass &c.Warnings as the destination, or &c.MinorWarnings when writing a role. Roles are often
// written before their policies, and some Vault clients expect no response body from a role write.
func warnOfPolicies(c *node.Call, to *[]string, names []string) {
	var missing []string
	for _, name := range names {
		if name != policy.RootName && c.View.Policy(name) == nil {
			missing = append(missing, strconv.QuoteToASCII(name)) // safe to echo: a policy name that looks like a pasted secret was rejected earlier
		}
	}
	errs.WarnMissing(to, "policy", missing, "grants nothing until it is written")
}

// longWord matches what may be a share that has lost a character, which Scrub does not recognize.
var longWord = regexp.MustCompile(`[A-Za-z0-9+]{48,}`)

// WarnOfRules warns about policy rules that would silently do nothing. The callback returns the warning
// for such a rule, with %q in place of its path, and otherwise "". Pass &c.Warnings as the
// destination, or &c.MinorWarnings if the response has no body.
func WarnOfRules(to *[]string, text string, flaw func(path string, granted policy.Capability) string) {
	p, err := policy.Parse("policy", text)
	if err != nil {
		return // the parse error is reported elsewhere
	}
	var warnings []string
	for _, path := range p.Paths() {
		if why := flaw(path, p.Granted(path)); why != "" {
			warnings = append(warnings, fmt.Sprintf(why, longWord.ReplaceAllString(gate.Scrub(path), "[redacted]")))
		}
	}
	*to = append(*to, warnings[:min(len(warnings), errs.MaxNamed)]...)
	if more := len(warnings) - errs.MaxNamed; more > 0 {
		*to = append(*to, fmt.Sprintf("%d more rules do nothing", more))
	}
}
