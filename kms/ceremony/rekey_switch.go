package ceremony

import (
	"context"
	"encoding/hex"
	"errors"
	"fmt"

	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/internal/random"
	"github.com/signet-kms/signet/kms/internal/rootkey"
	"github.com/signet-kms/signet/kms/internal/translate"
	"github.com/signet-kms/signet/kms/policy"
	"github.com/signet-kms/signet/kms/state/clusterstate"
	"github.com/signet-kms/signet/raftstore/testhook"
	"github.com/signet-kms/signet/seal"
)

// switchUnverified switches to shares that nobody has yet. An unknown outcome is not an error,
// because the response must carry the shares in any case. The rekey then continues as one with
// verification, which settles the outcome.
func (s *Service) switchUnverified(ctx context.Context, c *node.Call, d *seal.Draft, share int) (switched bool, err error) {
	err = s.switchTo(ctx, c, d, s.rekey.shares, share)
	if err != nil && !errors.Is(err, errs.OutcomeUnknown) {
		return false, err
	}
	s.rekey.count(s.rekey.shares, share)
	if err != nil {
		c.Warn(err.Error())
	}
	return err == nil, nil
}

var errSwitchUnknown = errs.Errorf(errs.OutcomeUnknown, "it is not known yet whether the new shares took effect: keep the old and the new shares, and repeat the verification once the cluster has a leader")

// switchTo audits and commits the rekey. share is the number of the share that completes t, or 0.
func (s *Service) switchTo(ctx context.Context, c *node.Call, d *seal.Draft, t *tally, share int) error {
	a, err := s.node.Admit(c, node.Operation{Name: s.rekey.operation("finish"), Need: policy.Update | policy.Sudo})
	if err != nil {
		return err
	}
	current := s.node.Machine.SharesRecord()
	s.rekey.plan.note(a)
	a.Note("nonce", s.rekey.shares.nonce)
	a.Note("generation", fmt.Sprint(d.Record().Generation))
	if share != 0 {
		t.note(a, share)
	}
	if err := s.sealing.WrapDraft(ctx, a.Record, current, d); err != nil {
		return s.node.Finish(c, a, err)
	}
	if err := a.Intent(hex.EncodeToString(random.ProposalID())); err != nil {
		return translate.Error(err)
	}
	testhook.At(testhook.RekeyIntentRecorded)
	err = s.rootKey.Switch(ctx, d, rootkey.Conditions{Caller: c.Authority(), Rights: c.Rights(), Revision: current.Revision})
	testhook.At(testhook.RekeyEntryApplied)
	if recordErr := s.node.Record(a, err); recordErr != nil && err == nil {
		err = c.WarnUnrecorded("the rekey", recordErr)
	}
	if errors.Is(err, errs.OutcomeUnknown) {
		s.rekey.plan.inDoubt = true
		return errSwitchUnknown
	}
	s.node.Refresh(c)
	return err
}

// ruleOutSwitch returns nil once it is certain that an earlier switch had no effect. It commits an
// empty command, which the leader orders after any rekey in flight.
func (s *Service) ruleOutSwitch(ctx context.Context) error {
	if _, err := s.node.Proposer.Propose(ctx, random.ProposalID(), &clusterstate.Tick{}); err != nil {
		return errSwitchUnknown
	}
	if s.rekey.plan.tookEffect(s.node.Machine.SharesRecord()) {
		return errs.Errorf(errs.CeremonyNonce, "the rekey has already taken effect: keep the new shares")
	}
	s.rekey.plan.inDoubt = false
	return nil
}
