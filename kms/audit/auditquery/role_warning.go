package auditquery

import (
	"context"
	"slices"
	"strconv"
	"time"

	"github.com/signet-kms/signet/audit/search"
	"github.com/signet-kms/signet/kms/state/feature"
)

const recordsLackRoles = "records from before release 0.7.0 name a role only in logins, " +
	"so its tokens' other requests aren't attributed to it"

// warnOfMissingRoles warns if the query uses roles, and may reach back to records that don't name the caller's role.
func (f *fanout) warnOfMissingRoles(ctx context.Context) {
	hasRole := func(filter search.Filter) bool { return filter.Role != "" }
	filtersByRole := hasRole(f.filter) || slices.ContainsFunc(f.filter.Exclude, hasRole)
	usesRoles := filtersByRole || slices.Contains(f.query.By, "role")
	if !usesRoles || f.query.Mode == following {
		return
	}

	if f.call.View.Membership.Level < feature.AuditRolesAndTraces {
		f.call.Warnf("the upgrade isn't finished, and %s; search by accessor instead", recordsLackRoles)
		return
	}

	upgraded, certain := f.findUpgrade(ctx)
	switch {
	case !upgraded.IsZero():
		f.call.Warnf("%s; for the time before %s, search by accessor instead",
			recordsLackRoles, roundedUp(upgraded.UnixNano()))
	case !certain:
		f.call.Warnf("%s; if this period has such records, search by accessor too", recordsLackRoles)
	}
}

// findUpgrade returns when the cluster reached the feature level of release 0.7.0, or zero if that was before the
// query's period. The state doesn't store that time, so it comes from the record of the node that was the leader.
func (f *fanout) findUpgrade(ctx context.Context) (upgraded time.Time, certain bool) {
	levels, err := f.service.newFanout(f.call, &query{
		terms: terms{
			Mode:   counting,
			Filter: search.Filter{Operation: "cluster/level", From: f.filter.From},
			By:     []string{"fields.feature_level"},
		},
	})
	if err != nil {
		return time.Time{}, false
	}
	levels.round(ctx)

	for _, p := range levels.parts {
		if p.answer == nil {
			continue
		}

		for _, group := range p.answer.Counts.Groups {
			level, _ := strconv.ParseUint(group.Values[0], 10, 64) // a record without a level counts as 0
			isEarliest := upgraded.IsZero() || group.Last.Before(upgraded)
			if level >= feature.AuditRolesAndTraces && isEarliest {
				upgraded = group.Last
			}
		}
	}

	coverage := levels.advance()
	return upgraded, !coverage.Incomplete && coverage.Next == ""
}
