package ceremony

import (
	"context"
	"crypto/subtle"
	"encoding/base64"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/credential"
	"github.com/signet-kms/signet/kms/internal/gate"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/internal/random"
	"github.com/signet-kms/signet/kms/policy"
	"github.com/signet-kms/signet/kms/sealing"
	"github.com/signet-kms/signet/kms/state"
	"github.com/signet-kms/signet/kms/state/authstate"
	"github.com/signet-kms/signet/seal"
	"github.com/signet-kms/signet/seal/pgp"
)

// rootPlan holds the secret or key that hides a new root token from the holder of the last share,
// who receives the response. Exactly one field is set.
type rootPlan struct {
	otp wire.Secret
	key *pgp.Key
}

func (p *rootPlan) wipe()                      { p.otp = wire.Secret{} }
func (*rootPlan) tookEffect(*seal.Record) bool { return false }

// encode hides a token in the form that Vault's clients decode.
func (p *rootPlan) encode(token credential.Token) (wire.Secret, error) {
	if p.key != nil {
		return sealing.EncryptToken(token, p.key)
	}
	masked := make([]byte, credential.TokenLength)
	subtle.XORBytes(masked, []byte(token.Reveal()), []byte(p.otp.Reveal()))
	return wire.SecretOf(base64.RawStdEncoding.EncodeToString(masked)), nil
}

func newRootPlan(req wire.GenerateRootRequest) (*rootPlan, error) {
	otp := req.OTP.Reveal()
	switch {
	case otp != "" && req.PGPKey != "":
		return nil, errs.Errorf(errs.BadRequest, "give either otp or pgp_key, not both")
	case req.PGPKey != "":
		key, err := pgp.Parse([]byte(req.PGPKey))
		if err != nil {
			return nil, errs.Errorf(errs.BadRequest, "pgp_key: %v", err)
		}
		return &rootPlan{key: key}, nil
	case otp == "":
		otp = random.Text(credential.TokenLength)
	case len(otp) != credential.TokenLength:
		return nil, errs.Errorf(errs.BadRequest, "otp must have %d characters, not %d; omit it, and the server creates one", credential.TokenLength, len(otp))
	}
	return &rootPlan{otp: wire.SecretOf(otp)}, nil
}

func (s *Service) rootStatus() *wire.GenerateRootStatus {
	out := &wire.GenerateRootStatus{CeremonyStatus: s.root.status(s.root.shares), OTPLength: credential.TokenLength}
	if out.Started && s.root.plan.key != nil {
		out.PGPFingerprint = s.root.plan.key.Fingerprint()
	}
	return out
}

// RootStatus describes this node's ceremony for a root token.
func (s *Service) RootStatus(_ context.Context, c *node.Call) (*wire.GenerateRootStatus, error) {
	defer s.root.lock().Unlock()
	return s.rootStatus(), s.root.read(c, "status", policy.Read)
}

// StartRoot starts a ceremony for a root token. Errors: errs.CeremonyRunning, errs.BadRequest,
// errs.RateLimited.
func (s *Service) StartRoot(_ context.Context, c *node.Call, req wire.GenerateRootRequest) (*wire.GenerateRootStatus, error) {
	defer s.root.lock().Unlock()
	err := s.root.start(c, func(a *gate.Admission, _ *seal.Record) (*rootPlan, error) {
		if err := s.limitAnonymous(c); err != nil {
			return nil, err
		}
		p, err := newRootPlan(req)
		if err == nil && p.key != nil {
			a.Note("pgp_fingerprints", p.key.Fingerprint())
		}
		return p, err
	})
	if err != nil {
		return nil, err
	}
	out := s.rootStatus()
	if req.OTP.Reveal() == "" {
		out.OTP = s.root.plan.otp
	}
	return out, nil
}

// CancelRoot cancels the ceremony for a root token. Errors: errs.PermissionDenied,
// errs.CeremonyNonce, the errs.Share* errors.
func (s *Service) CancelRoot(_ context.Context, c *node.Call, req wire.CeremonyCancel) error {
	defer s.root.lock().Unlock()
	return s.root.cancel(c, req, nil)
}

// SubmitRootShare counts one share. The last one creates a root token, which the response holds in
// encoded form. After any error the share is not counted and may be sent again.
// Errors: errs.CeremonyNonce, the errs.Share* errors, and those of a write.
func (s *Service) SubmitRootShare(ctx context.Context, c *node.Call, req wire.CeremonyShare) (*wire.GenerateRootStatus, error) {
	defer s.root.lock().Unlock()
	shares := s.root.shares
	share, err := s.root.checkShare(shares, req)
	if err != nil || !shares.lacksOne() {
		err = s.root.submit(c, "share", shares, share, err)
		return s.rootStatus(), err
	}
	encoded, err := s.createRootToken(ctx, c, share)
	if err != nil {
		return nil, err
	}
	s.root.count(shares, share)
	out := s.rootStatus()
	out.Complete, out.EncodedToken, out.EncodedRootToken = true, encoded, encoded
	s.root.end("completed")
	return out, nil
}

// createRootToken commits a new root token and returns it encoded. share is the number of the last
// share.
func (s *Service) createRootToken(ctx context.Context, c *node.Call, share int) (encoded wire.Secret, err error) {
	shares := s.root.shares
	op := node.Operation{Name: s.root.operation("finish"), Need: policy.Update | policy.Sudo}
	_, err = s.node.Write(ctx, c, op, func(a *gate.Admission) (_ state.Command, err error) {
		token := credential.NewToken(c.View.Cluster.TokenKey)
		record := token.AsRoot(c.Now())
		shares.note(a, share)
		a.Note("nonce", shares.nonce)
		a.Note("accessor", record.Accessor)
		encoded, err = s.root.plan.encode(token)
		return &authstate.CreateToken{Token: record}, err
	})
	if err != nil {
		return wire.Secret{}, err
	}
	if s.node.Machine.SharesRecord().SameShares(shares.record) != nil {
		s.node.Withhold(c, errs.ShareGeneration)
		return wire.Secret{}, errs.Errorf(errs.ShareGeneration, "no root token was returned, because a rekey has just replaced these shares: start again with the new shares")
	}
	return encoded, s.node.ConfirmSecret(c, "root token")
}
