package whocan

import (
	"context"
	"regexp"
	"slices"
	"strings"

	"github.com/signet-kms/signet/kms/internal/access"
	"github.com/signet-kms/signet/kms/policy"
	"github.com/signet-kms/signet/kms/state"
	"github.com/signet-kms/signet/kms/state/issuerstate"
)

// anyName stands for the names that only a wildcard matches. It is not a valid name itself.
const anyName = "~"

// addChildren adds the requests that write an issuer's clients, its versions, and optionally new profiles.
func (t *target) addChildren(ctx context.Context, s *state.State, i *issuerstate.Issuer, newProfiles bool) {
	path := "jwt/issuers/" + i.Name
	for _, name := range childNames(ctx, s, i.Name) {
		if i.Outbound {
			t.add("manage", policy.Update, path+"/versions/"+name)
		} else {
			t.add("manage", policy.Update, path+"/clients/"+name)
			t.add("manage", policy.Delete, path+"/clients/"+name)
		}
		if newProfiles && !slices.Contains(t.profiles, name) {
			t.add("manage", policy.Create, path+"/profiles/"+name)
			t.add("manage", policy.Update, path+"/profiles/"+name)
		}
	}
}

// childNames returns a matching name for each rule about the issuer's clients, versions, or profiles. The
// names come from the policies, because a caller can also write an object that doesn't exist yet.
func childNames(ctx context.Context, s *state.State, issuer string) []string {
	child := regexp.MustCompile(`^(?:jwt|\+)/(?:issuers|\+)/(?:` + regexp.QuoteMeta(issuer) + `|\+)/[^/]+/([^/]+)$`)
	names, fill := []string{anyName}, strings.NewReplacer("*", anyName, "+", anyName)
	for _, name := range s.PolicyNames() {
		if ctx.Err() != nil {
			break
		}
		parsed, _, _ := access.ParsePolicies(s, []string{name}) // the evaluator reports the error
		for _, p := range parsed {
			for _, pattern := range p.Paths() {
				if m := child.FindStringSubmatch(pattern); m != nil {
					names = append(names, fill.Replace(m[1]))
				}
			}
		}
	}
	slices.Sort(names)
	return slices.Compact(names)
}
