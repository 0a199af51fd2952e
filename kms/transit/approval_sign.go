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

// checkRuleAllows rejects the operations that a key with an approval rule never performs, because they would use its
// private key without an approval and an audit record for each result (invariant 13).
func checkRuleAllows(st *state.State, k *keystate.Key, action pass.Action, batch bool) error {
	usesCipher := action == pass.Encrypt || action == pass.Decrypt || action == pass.Rewrap

	var what string
	switch {
	case action == pass.Sign && batch:
		what = "sign a batch; send each input in its own request"
	case usesCipher && k.Type.RSA():
		what = "encrypt or decrypt; use a separate key for that"
	default:
		return nil
	}

	if st.Approvals.Rule(k.Mount, k.Name) == nil {
		return nil
	}
	return errs.Errorf(errs.BadRequest, "the key %s has an approval rule, so it can't %s", k.Name, what)
}

// checkApproval must precede every signature with a transit key. It ensures that a key with an approval rule signs
// only what was approved (invariant 13), whoever the caller is. Errors: errs.ApprovalRequired, and those of a write.
func (s *Service) checkApproval(
	c *node.Call, a *gate.Admission, k *keystate.Key, v *keystate.KeyVersion, o keyring.Options, input []byte,
) error {
	if c.View.Approvals.Rule(k.Mount, k.Name) == nil {
		c.SignsUnder(k, nil) // Confirm withholds the signature if the key gets a rule meanwhile
		return nil
	}
	if len(a.Record.Claims) != 0 || a.Record.JTI != "" { // long claims could push the approvers out of the record
		return errs.Invalid("audit_claims", "can't be used with a key that has an approval rule; leave it out")
	}

	wanted, err := wantedSignature(c, v, o, input)
	if err != nil {
		return err
	}
	request, st, err := s.useApproval(c, wanted)
	if err != nil {
		return err
	}

	c.SignsUnder(k, request) // Confirm withholds the signature if the approval expires or is withdrawn meanwhile
	noteApproved(a, st, request)
	a.Note(wire.AuditApprovalDigest, wanted.Digest)
	return nil
}

// wantedSignature says who wants to sign which digest. The digest is computed from the input that will be signed, and
// the identity comes from the caller's login, so the caller can't misstate either.
func wantedSignature(c *node.Call, v *keystate.KeyVersion, o keyring.Options, input []byte) (*approval.Use, error) {
	digest, err := o.NamedDigest(v.Type, input)
	if err != nil {
		return nil, err
	}
	requester, err := access.LoginIdentity(c.View, c.Token)
	if err != nil {
		return nil, errs.Errorf(errs.ApprovalRequired, "the key %s signs only with approval, and %v", v.Name, err)
	}

	return &approval.Use{
		Mount:       v.Mount,
		Key:         v.Name,
		Version:     v.Number,
		Requester:   requester,
		Digest:      digest,
		CountListed: c.View.AtLevel(stored.Release07Level),
	}, nil
}

// useApproval returns the approved request that covers the wanted signature, and the state in which it does.
func (s *Service) useApproval(c *node.Call, wanted *approval.Use) (*approval.Request, *state.State, error) {
	st := c.View.State
	request := st.Approvals.ForSignature(wanted, c.Now())
	if request == nil {
		return nil, nil, errNotApproved(st, wanted)
	}
	if !wanted.Counts(request) {
		return request, st, nil // the request covers the digest, and there is nothing new to count
	}

	// The count goes through Raft, so that two nodes can't both use a request's last signature.
	st, err := s.countSignature(*c, wanted)
	if err != nil {
		return nil, nil, err
	}

	// The state machine may have chosen another request, and the approval may have been withdrawn since.
	request = st.Approvals.ForSignature(wanted, c.Now())
	if !request.Covers(wanted.Digest) {
		return nil, nil, errNotApproved(st, wanted)
	}
	return request, st, nil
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
		a.Record.Key = use.Key
		a.Record.KeyVersion = use.Version
		return use, nil
	})
	if errs.IsStale(err) { // the transport may have dropped the body, so the client has to retry
		err = errs.ChangedMeanwhile("access to the key", use.Key)
	}
	return c.View.State, err
}
