package kms

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/signet-kms/signet/kms/internal/gate"
	"github.com/signet-kms/signet/kms/policy"
	"github.com/signet-kms/signet/kms/state"
)

// warnOfPolicies tells who gets a token, or hands policies out, which of them are not there:
// a token then has less than was meant, and nothing else says so. It is called once the
// caller may hand them out. Such a caller learns nothing that a token with the
// policy would not tell it: what the policy grants, or that it grants nothing.
//
// It is added to the call's Warnings, or to its Asides for a role: those are often written
// before their policies, and some of Vault's clients then want an answer without a body.
func (c *Call) warnOfPolicies(to *[]string, names []string) {
	var missing []string
	for _, name := range names {
		if name != policy.RootName && c.view.Policy(name) == nil {
			missing = append(missing, strconv.QuoteToASCII(name)) // no secret: such names were refused
		}
	}
	warnMissing(to, "policy", missing, "grants nothing until it is written")
}

// warnOfClients tells who revokes the tokens of an application that there is none of
// the name. Who may revoke need not know the applications, so it is told only to
// those who may read the one in question. A client that is no application has a name
// with a colon, which no application has.
func (c *Call) warnOfClients(ids []string) {
	var missing []string
	for _, id := range ids {
		if !strings.Contains(id, ":") && c.view.Application(id) == nil && c.Caller.Allow("identity/applications/"+id, policy.Read) {
			missing = append(missing, state.Quote(id))
		}
	}
	warnMissing(&c.Warnings, "application", missing, "is revoked all the same, if it was ever the client_id of a token")
}

// WarnOfRules tells who writes the text of a policy which of its rules are for paths that no
// request has: such a rule does nothing, and nothing else says so. served is asked about the
// path of each rule, which may have wildcards. to is the call's Warnings, or its Asides where the
// answer has no body.
func (c *Call) WarnOfRules(to *[]string, text string, served func(path string) bool) {
	p, err := policy.Parse("policy", text)
	if err != nil {
		return // it was refused
	}
	paths := slices.DeleteFunc(p.Paths(), served)
	for _, path := range paths[:min(len(paths), mostNamed)] {
		*to = append(*to, fmt.Sprintf("nothing is served at %q, so the rule for this path does nothing", gate.Scrub(path)))
	}
	if more := len(paths) - mostNamed; more > 0 {
		*to = append(*to, fmt.Sprintf("%d more rules are for paths at which nothing is served", more))
	}
}

// mostNamed is how many names a warning lists, or how many rules have one.
const mostNamed = 8

// warnMissing adds one warning, of at most a few names.
func warnMissing(to *[]string, what string, names []string, so string) {
	if len(names) == 0 {
		return
	}
	more := ""
	if len(names) > mostNamed {
		more, names = fmt.Sprintf(" and %d more", len(names)-mostNamed), names[:mostNamed]
	}
	*to = append(*to, fmt.Sprintf("there is no %s of the name %s%s; it %s", what, strings.Join(names, ", "), more, so))
}
