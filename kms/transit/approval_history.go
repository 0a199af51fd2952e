package transit

import (
	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/internal/changes"
	"github.com/signet-kms/signet/kms/internal/gate"
	"github.com/signet-kms/signet/kms/settings"
	"github.com/signet-kms/signet/kms/state"
	"github.com/signet-kms/signet/kms/state/approval"
)

// noteRuleChange adds an approval rule's settings to the audit record of a write. old may be nil.
func noteRuleChange(a *gate.Admission, st *state.State, old *approval.KeyRule, cmd *approval.SetRule) {
	var before *approval.Rule
	if old != nil {
		before = &old.Rule
	}

	changes.Note(a, before, cmd.Rule, func(r *approval.Rule) changes.Object {
		rule := describeRule(st, r)
		return changes.Object{
			Declared: settings.For[wire.ApprovalRuleRequest](),
			Data:     rule,
			More: map[string]any{
				"login_fingerprint":     rule.LoginFingerprint,
				"requester_fingerprint": rule.RequesterFingerprint,
			},
			ID: cmd.Mount + "/" + cmd.Key,
		}
	})
}
