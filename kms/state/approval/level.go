package approval

import (
	"github.com/signet-kms/signet/kms/state/feature"
	"github.com/signet-kms/signet/kms/state/stored"
)

// The commands of this package gained fields at feature.ApprovalBinding. Below that level, an identity loses its new
// fields, so that approvals keep working during an upgrade. A rule keeps them, so its command is rejected instead of
// silently protecting less.

func (r *Rule) minLevel() uint64 {
	if r == nil {
		return 0
	}
	return stored.LevelIf(r.Requester != nil || r.SameToken, feature.ApprovalBinding)
}

func (i *Identity) minLevel() uint64 {
	return stored.LevelIf(i.Account != "" || i.Token != "", feature.ApprovalBinding)
}

func (i *Identity) downgrade() {
	i.Account = ""
	i.Token = ""
}

// MinLevel returns the feature level of the newest field that is set.
func (c *SetRule) MinLevel() uint64 { return c.Rule.minLevel() }

// Downgrade changes nothing.
func (c *SetRule) Downgrade(uint64) stored.Command { return c }

// MinLevel returns the feature level of the newest field that is set.
func (c *Create) MinLevel() uint64 {
	return max(c.Requester.minLevel(), c.NewRule.minLevel(), stored.LevelIf(c.NextKID != "", feature.DeviceKeys))
}

// Downgrade drops the requester's account and token.
func (c *Create) Downgrade(uint64) stored.Command {
	older := *c
	older.Requester.downgrade()
	return &older
}

// MinLevel returns the feature level of the newest field that is set.
func (c *Vote) MinLevel() uint64 { return c.Voter.minLevel() }

// Downgrade drops the voter's account and token.
func (c *Vote) Downgrade(uint64) stored.Command {
	older := *c
	older.Voter.downgrade()
	return &older
}

// MinLevel returns the feature level of the newest field that is set.
func (c *Use) MinLevel() uint64 {
	return max(c.Requester.minLevel(), stored.LevelIf(c.CountListed, feature.ListedDigestsCount))
}

// Downgrade drops the requester's account and token, and doesn't count a listed digest.
func (c *Use) Downgrade(uint64) stored.Command {
	older := *c
	older.Requester.downgrade()
	older.CountListed = false
	return &older
}
