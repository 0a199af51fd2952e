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

// warnOfPolicies warns about policies that do not exist, which would otherwise silently leave a
// token with less access than intended. Call it only after checking that the caller may grant them.
// It then reveals nothing that the caller could not learn by using such a token.
//
// The warning is appended to the call's Warnings, or to MinorWarnings for a role. Roles are often
// written before their policies, and some Vault clients expect a response without a body there.
func warnOfPolicies(c *node.Call, to *[]string, names []string) {
	var missing []string
	for _, name := range names {
		if name != policy.RootName && c.View.Policy(name) == nil {
			missing = append(missing, strconv.QuoteToASCII(name)) // safe to show: names that look like secrets were rejected
		}
	}
	errs.WarnMissing(to, "policy", missing, "grants nothing until it is written")
}

// WarnOfRules warns about policy rules that match no route, and so would silently do nothing.
// served is called with each rule's path, which may contain wildcards. Pass the call's Warnings as
// to, or its MinorWarnings if the response has no body.
func WarnOfRules(c *node.Call, to *[]string, text string, served func(path string) bool) {
	p, err := policy.Parse("policy", text)
	if err != nil {
		return // the request has already failed
	}
	paths := slices.DeleteFunc(p.Paths(), served)
	for _, path := range paths[:min(len(paths), errs.MaxNamed)] {
		*to = append(*to, fmt.Sprintf("nothing is served at %q, so the rule for this path does nothing", gate.Scrub(path)))
	}
	if more := len(paths) - errs.MaxNamed; more > 0 {
		*to = append(*to, fmt.Sprintf("%d more rules are for paths at which nothing is served", more))
	}
}
