package auth

import (
	"fmt"
	"slices"
	"strconv"

	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/gate"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/policy"
)

// warnOfPolicies tells who gets a token, or hands policies out, which of them are not there:
// a token then has less than was meant, and nothing else says so. It is called once the
// caller may hand them out. Such a caller learns nothing that a token with the
// policy would not tell it: what the policy grants, or that it grants nothing.
//
// It is added to the call's Warnings, or to its Asides for a role: those are often written
// before their policies, and some of Vault's clients then want an answer without a body.
func warnOfPolicies(c *node.Call, to *[]string, names []string) {
	var missing []string
	for _, name := range names {
		if name != policy.RootName && c.View.Policy(name) == nil {
			missing = append(missing, strconv.QuoteToASCII(name)) // no secret: such names were refused
		}
	}
	errs.WarnMissing(to, "policy", missing, "grants nothing until it is written")
}

// WarnOfRules tells who writes the text of a policy which of its rules are for paths that no
// request has: such a rule does nothing, and nothing else says so. served is asked about the
// path of each rule, which may have wildcards. to is the call's Warnings, or its Asides where the
// answer has no body.
func WarnOfRules(c *node.Call, to *[]string, text string, served func(path string) bool) {
	p, err := policy.Parse("policy", text)
	if err != nil {
		return // it was refused
	}
	paths := slices.DeleteFunc(p.Paths(), served)
	for _, path := range paths[:min(len(paths), errs.MaxNamed)] {
		*to = append(*to, fmt.Sprintf("nothing is served at %q, so the rule for this path does nothing", gate.Scrub(path)))
	}
	if more := len(paths) - errs.MaxNamed; more > 0 {
		*to = append(*to, fmt.Sprintf("%d more rules are for paths at which nothing is served", more))
	}
}
