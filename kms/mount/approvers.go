package mount

import (
	"fmt"
	"strconv"
	"strings"

	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/gate"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/policy"
	"github.com/signet-kms/signet/kms/state/approval"
	"github.com/signet-kms/signet/kms/state/mounts"
)

// maxNamedKeys limits the keys that one message names.
const maxNamedKeys = 10

// checkApprovalRules rejects disabling an auth method at which approvers log in, because only the holders of the shares
// could undo that. force exists for the day on which the identity provider is compromised.
func checkApprovalRules(c *node.Call, a *gate.Admission, m *mounts.Mount, force bool) error {
	var ofApprovers, ofRequesters []*approval.KeyRule
	for _, rule := range c.View.Approvals.Rules() {
		switch {
		case rule.AuthMount == m.UUID:
			ofApprovers = append(ofApprovers, rule)
		case rule.Requester != nil && rule.Requester.AuthMount == m.UUID:
			ofRequesters = append(ofRequesters, rule)
		}
	}

	if len(ofApprovers) != 0 {
		keys := nameKeys(c, ofApprovers)
		if !force {
			return errs.Errorf(errs.BadRequest, "can't disable %s because the approvers of %s log in there, and only "+
				"the unseal key shares could restore their access; switch each approval rule to another auth method "+
				"first, or lock the approvers out with: signet auth disable --force %s",
				m.Name(), keys, strings.TrimPrefix(m.Name(), "auth/"))
		}

		a.Note("locked_approval_rules", strconv.Itoa(len(ofApprovers)))
		c.WarnAs(errs.NeedsAction, "nobody can approve requests for "+keys+
			" until you replace each approval rule with: signet approval rule recover")
	}

	if len(ofRequesters) != 0 {
		c.WarnAs(errs.NeedsAction, "no job can ask to sign with "+nameKeys(c, ofRequesters)+
			" until the approvers accept another auth method; ask them with: signet approval rule request")
	}
	return nil
}

// nameKeys lists the keys of the rules. It only counts those that the caller may not read.
func nameKeys(c *node.Call, rules []*approval.KeyRule) string {
	var names []string
	for _, rule := range rules {
		m := c.View.Mounts().Find(rule.Mount)
		if m != nil && len(names) < maxNamedKeys && c.Caller.Allow(m.Path+"keys/"+rule.Key, policy.Read) {
			names = append(names, m.Path+rule.Key)
		}
	}

	switch unnamed := len(rules) - len(names); {
	case unnamed == 1:
		names = append(names, "1 unlisted key")
	case unnamed > 1:
		names = append(names, fmt.Sprintf("%d unlisted keys", unnamed))
	}
	return strings.Join(names, ", ")
}
