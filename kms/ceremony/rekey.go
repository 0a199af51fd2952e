package ceremony

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/gate"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/policy"
	"github.com/signet-kms/signet/kms/sealing"
	"github.com/signet-kms/signet/seal"
	"github.com/signet-kms/signet/seal/pgp"
)

// rekeyPlan holds the parameters of a rekey and, once the old shares are in, the new root key.
type rekeyPlan struct {
	shares, threshold int
	keys              []*pgp.Key
	verification      string // one of the wire.Verify* values

	draft   *seal.Draft // nil until the new shares are handed out
	proofs  *tally      // the new shares sent back so far; set together with draft
	inDoubt bool        // a switch ended with an unknown outcome, and may still take effect
}

func (p *rekeyPlan) wipe() { p.draft.Wipe() }

func (p *rekeyPlan) tookEffect(current *seal.Record) bool {
	return p != nil && p.draft != nil && p.draft.InEffect(current)
}

func (p *rekeyPlan) fingerprints() (out []string) {
	for _, k := range p.keys {
		out = append(out, k.Fingerprint())
	}
	return out
}

func (p *rekeyPlan) note(a *gate.Admission) {
	a.Note("shares", fmt.Sprint(p.shares))
	a.Note("threshold", fmt.Sprint(p.threshold))
	a.Note("verification", p.verification)
	if len(p.keys) > 0 {
		a.Note("pgp_fingerprints", strings.Join(p.fingerprints(), ","))
	}
}

// newRekeyPlan validates a request. Errors: errs.BadRequest, errs.Unsupported.
func newRekeyPlan(req wire.RekeyRequest) (*rekeyPlan, error) {
	p := &rekeyPlan{shares: int(req.SecretShares.Value), threshold: int(req.SecretThreshold.Value), verification: req.Verification}
	allowed := []string{wire.VerifyNone, wire.VerifyReceipt, wire.VerifyThreshold, wire.VerifyAll}
	if req.RequireVerification.Value {
		allowed = []string{wire.VerifyThreshold, wire.VerifyAll}
	}
	if p.verification = cmp.Or(p.verification, allowed[0]); !slices.Contains(allowed, p.verification) {
		return nil, errs.Errorf(errs.BadRequest, "verification must be one of %s", strings.Join(allowed, ", "))
	}
	if req.Backup.Value || req.BackupAsVault.Value || req.StoredShares.Value != 0 {
		return nil, errs.Errorf(errs.Unsupported, "the server never stores shares: omit backup and stored_shares, and use require_verification so that no share gets lost")
	}
	err := sealing.CheckSplit("secret", p.shares, p.threshold)
	if err != nil {
		return nil, err
	}
	if p.keys, err = pgp.ParseList(req.PGPKeys, p.shares); err != nil {
		return nil, errs.Errorf(errs.BadRequest, "%v", err)
	}
	return p, nil
}

func (s *Service) rekeyStatus() *wire.RekeyStatus {
	out := &wire.RekeyStatus{CeremonyStatus: s.rekey.status(s.rekey.shares)}
	if p := s.rekey.plan; out.Started {
		out.T, out.N, out.PGPFingerprints = p.threshold, p.shares, p.fingerprints()
		out.Verification, out.VerificationRequired = p.verification, p.verification != wire.VerifyNone || p.inDoubt
		out.Complete, out.VerificationNonce = p.draft != nil, s.verificationStatus().Nonce
	}
	return out
}

// RekeyStatus describes this node's rekey.
func (s *Service) RekeyStatus(_ context.Context, c *node.Call) (*wire.RekeyStatus, error) {
	defer s.rekey.lock().Unlock()
	return s.rekeyStatus(), s.rekey.read(c, "status", policy.Read)
}

// StartRekey starts a rekey. Errors: errs.CeremonyRunning, errs.BadRequest, errs.Unsupported,
// errs.ClusterLevel, errs.RateLimited.
func (s *Service) StartRekey(ctx context.Context, c *node.Call, req wire.RekeyRequest) (*wire.RekeyStatus, error) {
	defer s.rekey.lock().Unlock()
	err := s.rekey.start(c, func(a *gate.Admission, current *seal.Record) (*rekeyPlan, error) {
		if err := s.limitAnonymous(c); err != nil {
			return nil, err
		}
		p, err := newRekeyPlan(req)
		if err != nil {
			return nil, err
		}
		p.note(a)
		_, err = s.sealing.ProvidersOf(current)
		return p, cmp.Or(err, s.rootKey.Supported(ctx))
	})
	return s.rekeyStatus(), err
}

// CancelRekey cancels the rekey. Any new shares that it handed out never take effect. Errors:
// errs.OutcomeUnknown while an earlier switch may still commit, and those of CancelRoot.
func (s *Service) CancelRekey(ctx context.Context, c *node.Call, req wire.CeremonyCancel) error {
	defer s.rekey.lock().Unlock()
	if s.proofs().matches(req.Nonce) {
		req.Nonce = s.rekey.shares.nonce // either nonce identifies the rekey
	}
	return s.rekey.cancel(c, req, func() error {
		if s.proofs() != nil && s.rekey.plan.inDoubt {
			return s.ruleOutSwitch(ctx)
		}
		return nil
	})
}

// SubmitOldShare counts one of the current shares. The response to the last one holds the new
// shares. They take effect at once only with wire.VerifyNone; otherwise SubmitNewShare follows.
//
// After any error the share is not counted and may be sent again.
// Errors: errs.CeremonyNonce, errs.BadRequest, the errs.Share* errors, and those of a write.
func (s *Service) SubmitOldShare(ctx context.Context, c *node.Call, req wire.CeremonyShare) (*wire.RekeyStatus, error) {
	defer s.rekey.lock().Unlock()
	if s.pendingResponse().repeatedBy(req) {
		return s.redeliver(ctx, c)
	}
	old, p := s.rekey.shares, s.rekey.plan
	share, err := s.rekey.checkShare(old, req)
	if s.proofs().matches(req.Nonce) {
		err = errs.Errorf(errs.CeremonyNonce, "this is the verification nonce: send the new shares to the rekey's verify endpoint, with 'signet operator rekey --verify'")
	}
	if s.proofs() != nil && old.matches(req.Nonce) {
		err = errs.Errorf(errs.BadRequest, "the new shares were already handed out: send them back with the verification nonce, or cancel the rekey if they are lost")
	}
	if err != nil || !old.lacksOne() {
		err = s.rekey.submit(c, "share", old, share, err)
		return s.rekeyStatus(), err
	}

	draft, inHex, inBase64, err := p.deal(old.record)
	unverified, switched := p.verification == wire.VerifyNone, false
	if err == nil && unverified {
		switched, err = s.switchUnverified(ctx, c, draft, share)
	} else {
		err = s.rekey.submit(c, "share", old, share, err)
	}
	if err != nil {
		draft.Wipe()
		return nil, err
	}
	p.draft = draft
	p.restartProofs()
	out := s.rekeyStatus()
	out.Keys, out.KeysBase64, out.VerificationNonce = inHex, inBase64, p.proofs.nonce
	if switched { // do not wait for the other nodes: this response has the only copy of the shares
		s.rekey.end("completed")
		out.VerificationNonce, out.Result = "", s.rootKey.QuickReport(ctx)
	}
	if unverified {
		s.keepIfUndelivered(c, &undelivered{out, old, p})
	}
	return out, nil
}

// deal creates the new root key and encodes its shares.
func (p *rekeyPlan) deal(current *seal.Record) (draft *seal.Draft, inHex, inBase64 []wire.Secret, err error) {
	draft, shares, err := seal.NewDraft(current, p.shares, p.threshold)
	if err != nil {
		return nil, nil, nil, err
	}
	inHex, inBase64, err = sealing.EncodeShares(shares, p.keys)
	for _, share := range shares {
		share.Wipe()
	}
	return draft, inHex, inBase64, err
}

// RekeyResult describes the last rekey and the data that earlier shares still open. It needs read
// and sudo on its path, and always a token. Error: errs.NotFound if there was no rekey.
func (s *Service) RekeyResult(ctx context.Context, c *node.Call) (out *wire.RekeyResult, err error) {
	err = s.node.Read(c, node.Operation{Name: s.rekey.operation("result"), Need: policy.Read | policy.Sudo}, func(*gate.Admission) error {
		if out = s.rootKey.Report(ctx, 0); out == nil {
			return errs.Errorf(errs.NotFound, "there is no rekey result, because this cluster still has the shares from its initialization")
		}
		return nil
	})
	return out, err
}
