package transit

import (
	"context"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/access"
	"github.com/signet-kms/signet/kms/internal/gate"
	"github.com/signet-kms/signet/kms/internal/keyring"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/internal/pass"
	"github.com/signet-kms/signet/kms/internal/replica"
	"github.com/signet-kms/signet/kms/policy"
	"github.com/signet-kms/signet/kms/state"
	"github.com/signet-kms/signet/kms/state/approval"
	"github.com/signet-kms/signet/kms/state/keystate"
	"github.com/signet-kms/signet/kms/state/stored"
)

// NeedsApproval reports whether the key has an approval rule. It doesn't check the caller's policies.
func NeedsApproval(c *node.Call, ref KeyRef) bool {
	m := c.View.Mount(ref.Mount + "/")
	return m != nil && c.View.Approvals.Rule(m.UUID, ref.Name) != nil
}

// checkRuleAllows rejects the operations that a key with an approval rule never performs.
func checkRuleAllows(st *state.State, k *keystate.Key, action pass.Action, batch bool) error {
	var what string
	switch {
	case action == pass.Sign && batch:
		what = "sign a batch; send each input in its own request"
	case k.Type.RSA() && (action == pass.Encrypt || action == pass.Decrypt || action == pass.Rewrap):
		what = "encrypt or decrypt; use a separate key for that"
	}
	if what == "" || st.Approvals.Rule(k.Mount, k.Name) == nil {
		return nil
	}
	return errs.Errorf(errs.BadRequest, "the key %s has an approval rule, so it can't %s", k.Name, what)
}

// checkApproval must precede every signature with a transit key. If the key has a rule, it finds the caller's approval
// for the input, and puts the proof into the audit record. Errors: errs.ApprovalRequired, and those of a write.
func (s *Service) checkApproval(
	c *node.Call, a *gate.Admission, k *keystate.Key, v *keystate.KeyVersion, o keyring.Options, input []byte,
) error {
	if c.View.Approvals.Rule(k.Mount, k.Name) == nil {
		c.SignsUnder(k, nil)
		return nil
	}
	if len(a.Record.Claims) != 0 || a.Record.JTI != "" { // long claims could push the proof out of the record
		return errs.Invalid("audit_claims", "can't be used with a key that has an approval rule; leave it out")
	}
	digest, err := o.NamedDigest(k.Type, input)
	if err != nil {
		return err
	}
	requester, err := access.LoginIdentity(c.View, c.Token)
	if err != nil {
		return errs.Errorf(errs.ApprovalRequired, "the key %s signs only with approval, and %v", k.Name, err)
	}
	use := &approval.Use{Mount: k.Mount, Key: k.Name, Version: v.Number, Requester: requester, Digest: digest}
	st := c.View.State
	use.CountListed = st.AtLevel(stored.Release07Level)
	request := st.Approvals.ForSignature(use, c.Now())
	if request != nil && use.Counts(request) {
		if st, err = s.countSignature(*c, use); err != nil {
			return err
		}
		request = st.Approvals.ForSignature(use, c.Now())
	}
	if !request.Covers(digest) {
		return errNotApproved(st, use)
	}
	c.SignsUnder(k, request)
	noteApproved(a, st, request)
	a.Note(wire.AuditApprovalDigest, digest)
	return nil
}

func errNotApproved(st *state.State, use *approval.Use) error {
	advice := "ask for approval first"
	if rule := st.Approvals.Rule(use.Mount, use.Key); rule != nil && rule.SameToken {
		advice += ", and sign with the token that asked, because the key's rule sets same_token"
	}
	return errs.Errorf(errs.ApprovalRequired,
		"the key %s signs only with approval, and your login has no approved request for version %d that lists "+
			"the digest %s or has a signature left; %s", use.Key, use.Version, use.Digest, advice)
}

// countSignature commits use, and returns the resulting state. It works on a copy of the call, because Confirm must
// still compare the latest state with the one in which the call checked the key.
func (s *Service) countSignature(c node.Call, use *approval.Use) (*state.State, error) {
	ctx, cancel := context.WithTimeout(context.Background(), replica.WriteTimeout)
	defer cancel()
	c.Once = nil // signing ignores idempotency keys
	op := node.Operation{Name: "transit/approvals/use", Need: policy.Update}
	_, err := s.node.Write(ctx, &c, op, func(a *gate.Admission) (state.Command, error) {
		a.Record.Key, a.Record.KeyVersion = use.Key, use.Version
		return use, nil
	})
	if errs.IsStale(err) { // the transport may have dropped the body, so the client has to retry
		err = errs.ChangedMeanwhile("access to the key", use.Key)
	}
	return c.View.State, err
}
