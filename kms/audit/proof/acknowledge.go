package proof

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/gate"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/policy"
	"github.com/signet-kms/signet/kms/state"
	"github.com/signet-kms/signet/kms/state/auditstate"
)

// maxAcknowledged is the number of findings in one request.
const maxAcknowledged = 1000

// Acknowledge ends the alarms of findings. They stay on record, with the caller and the reason. It
// requires update and sudo. Errors: errs.BadRequest, and those of a write.
func (s *Service) Acknowledge(ctx context.Context, c *node.Call, req wire.AuditAcknowledgeRequest) error {
	op := node.Operation{Name: "sys/audit-log/acknowledge", Need: policy.Update | policy.Sudo}
	_, err := s.node.Write(ctx, c, op, func(a *gate.Admission) (state.Command, error) {
		reason := gate.Scrub(strings.TrimSpace(req.Reason))
		switch {
		case len(req.Findings) == 0 || len(req.Findings) > maxAcknowledged:
			return nil, errs.Errorf(errs.BadRequest, "give the numbers of 1 to %d findings; list them with 'signet audit verify'", maxAcknowledged)
		case reason == "" || max(len(req.Reason), len(reason)) > auditstate.MaxText:
			return nil, errs.Errorf(errs.BadRequest, "give a reason of at most %d bytes, which will be stored with the finding", auditstate.MaxText)
		}
		v, err := s.latest(ctx)
		if err != nil {
			return nil, err
		}
		findings := map[uint64]auditstate.Finding{}
		for _, t := range v.Trees.All() {
			for _, f := range t.Findings {
				findings[f.Number] = f
			}
		}
		for _, number := range req.Findings {
			if f, ok := findings[number]; !ok {
				return nil, errs.Errorf(errs.BadRequest, "there is no finding %d; 'signet audit verify' shows them", number)
			} else if f.Acknowledged != nil {
				c.Warnf("finding %d was already acknowledged, so its original reason is kept", number)
			}
		}
		a.Note("findings", strings.Trim(fmt.Sprint(req.Findings), "[]"))
		a.Note("reason", reason)
		by := c.Caller.DisplayName
		return &auditstate.Acknowledge{Numbers: slices.Clone(req.Findings), By: by[:min(len(by), auditstate.MaxText)], Reason: reason}, nil
	})
	return err
}
