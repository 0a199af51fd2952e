package mount

import (
	"fmt"
	"strings"

	"github.com/signet-kms/signet/kms/quota"
	"github.com/signet-kms/signet/kms/state"
	"github.com/signet-kms/signet/kms/state/authstate"
	"github.com/signet-kms/signet/kms/state/mounts"
)

// strandedLimits returns a warning for each rate limit that applies to m at its present path, and
// will not once m is moved or undeleted to the path to, which ends in a slash.
func strandedLimits(s *state.State, m *mounts.Mount, to string) (warnings []string) {
	if to == m.Path {
		return nil
	}
	s.Quotas(func(q *authstate.Quota) {
		owner := s.Mounts().Covering(q.Path + "/")
		switch {
		case owner != nil && owner.UUID == m.UUID: // it moves along
		case quota.Covers(q.Path, to):
		case quota.Covers(q.Path, m.Path), m.Deleted != 0 && strings.HasPrefix(q.Path, m.Path):
			warnings = append(warnings, fmt.Sprintf("the rate limit %s still applies to %s and does not cover %s; "+
				"write one for the new path", q.Name, q.Path, to))
		}
	})
	return warnings
}

// strandedKeys returns a warning if the keys of the undeleted mount m include deleted ones.
func strandedKeys(s *state.State, m *mounts.Mount) []string {
	keys := s.DeletedKeys(m.UUID)
	if len(keys) == 0 {
		return nil
	}
	return []string{fmt.Sprintf("keys that were deleted separately from the engine stay deleted (%d, such as %s); "+
		"list them with 'signet key list --deleted', and restore one with 'signet key undelete'", len(keys), keys[0].Name)}
}
