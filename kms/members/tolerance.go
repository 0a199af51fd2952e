package members

import (
	"context"
	"slices"
	"time"

	"github.com/signet-kms/signet/kms/internal/replica"
)

// sealedProblem is the problem that reports show for a sealed member.
const sealedProblem = "it is sealed, so it votes but can't handle requests"

// failureTolerance returns how many voters can fail, whichever they are, before the cluster stops handling requests.
// The remaining voters must form a quorum, toward which sealed ones count, and one of them must be able to lead.
func failureTolerance(members []memberHealth) int {
	var voters, voting, serving int
	for _, m := range members {
		if !m.Voter {
			continue
		}

		voters++
		if !m.keepsUp() {
			continue
		}

		voting++
		if m.Status.Serving {
			serving++
		}
	}

	quorum := voters/2 + 1
	return max(0, min(voting-quorum, serving-1))
}

// toleranceOf returns the failure tolerance according to a poll that this node made, which needn't be the leader.
func (s *Service) toleranceOf(v *replica.View, polled []MemberInfo) int {
	reference := s.replica.OwnStatus(false)
	for _, m := range polled {
		if m.Leader && m.Status != nil {
			reference = *m.Status
		}
	}
	return failureTolerance(evaluateHealth(nil, polled, reference, v.AutopilotNow(), time.Now()))
}

// correctForSealed amends the report of a leader up to release 0.7.0, which treats sealed members as fully healthy.
func (s *Service) correctForSealed(ctx context.Context, v *replica.View, report *AutopilotState) error {
	polled, err := s.listMembers(ctx, false)
	if err != nil {
		return err
	}

	report.FailureTolerance = min(report.FailureTolerance, s.toleranceOf(v, polled))
	report.markSealed(polled)
	return nil
}

// markSealed reports the members that were sealed in a poll as unhealthy.
func (st *AutopilotState) markSealed(polled []MemberInfo) {
	for i := range st.Members {
		member := &st.Members[i]
		sealed := slices.ContainsFunc(polled, func(m MemberInfo) bool {
			return m.NodeID == member.NodeID && m.Status != nil && m.Status.Sealed
		})
		if !sealed {
			continue
		}

		st.Healthy = false
		member.Healthy = false
		if member.Problem == "" {
			member.Problem = sealedProblem
		}
	}
}
