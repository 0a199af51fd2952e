package keyusage

import (
	"cmp"
	"fmt"
	"maps"
	"path"
	"slices"
	"time"

	"github.com/signet-kms/signet/client/wire"
)

// clockSlack is more than the clocks of a working cluster differ.
const clockSlack = time.Minute

const nameWasShared = "another key has had the same name, so some records could belong to either key"

// Apply sets the usage of the inventory's keys, and of the versions that they list. inventory.Usage must describe
// the finished count, and inventory.Keys must contain the keys of all mounts. Set nodesLeftOut if the count skipped
// the log of any node.
func (c *Counts) Apply(inventory *wire.AuditInventory, nodesLeftOut bool) {
	logs := coverage{
		AuditUsage:       inventory.Usage,
		now:              inventory.Time,
		nodesLeftOut:     nodesLeftOut,
		formerNodesUntil: c.FormerNodesUntil,
		newNodes:         c.NewNodes,
	}
	unclaimed := c.followMoves(inventory.Keys)

	var inDoubt []string
	for i := range inventory.Keys {
		key := &inventory.Keys[i]
		earliest := inSignetSince(key).Add(-clockSlack)
		u := cmp.Or(c.uses[key.Name], &use{})

		doubt := ""
		if key.Reused && u.Last.Before(atPathSince(key)) {
			if u.Last.After(earliest) {
				doubt = nameWasShared
			}
			u = &use{}
		}

		elsewhere := unclaimed[path.Base(key.Name)]
		mayPredateMove := elsewhere.First.Before(key.Moved) && elsewhere.Last.After(earliest)
		if mayPredateMove {
			doubt = nameWasShared
		}

		key.Usage = logs.judge(inSignetSince(key), key.Imported, u.AuditTally, doubt)
		logs.judgeVersions(key, u, doubt)
		if mayPredateMove && key.Usage.Status == wire.UsageUnknown {
			inDoubt = append(inDoubt, key.Name)
		}
	}
	c.applyRejections(inventory.Keys)

	if len(inDoubt) > 0 {
		inventory.Usage.Incomplete = true
		inventory.Usage.Caveats = append(inventory.Usage.Caveats, fmt.Sprintf(
			"%d of the unused keys, such as %s, may have been used before their mount was moved or undeleted, "+
				"because other keys have had the same name; search by their key IDs, or choose a later period",
			len(inDoubt), inDoubt[0]))
	}
}

// atPathSince returns the time from which records with the key's name certainly belong to it.
func atPathSince(key *wire.AuditKey) time.Time { return cmp.Or(key.Moved, inSignetSince(key)) }

// inSignetSince returns the time before which the logs have no records of the key.
func inSignetSince(key *wire.AuditKey) time.Time { return cmp.Or(key.Added, key.Created) }

// followMoves gives each moved key its uses under earlier paths, if no other key can have had them. It returns the
// uses whose key remains in doubt, by the name without a path.
func (c *Counts) followMoves(keys []wire.AuditKey) map[string]wire.AuditTally {
	current := make(map[string]*wire.AuditKey, len(keys))
	movedTo := map[string]string{} // name without a path → full name
	for i := range keys {
		key := &keys[i]
		current[key.Name] = key
		if !key.Moved.IsZero() && !key.Reused {
			movedTo[path.Base(key.Name)] = key.Name
		}
	}

	unclaimed := map[string]wire.AuditTally{}
	for _, name := range slices.Collect(maps.Keys(c.uses)) {
		u := c.uses[name]
		base := path.Base(name)

		switch key := current[name]; {
		case key == nil && movedTo[base] != "":
			c.of(movedTo[base]).merge(u)
			delete(c.uses, name)
		case key == nil, key.Reused && u.First.Before(atPathSince(key)):
			addTo(unclaimed, base, u.AuditTally)
		}
	}
	return unclaimed
}

// coverage describes the logs that were counted.
type coverage struct {
	wire.AuditUsage
	now              time.Time
	nodesLeftOut     bool
	formerNodesUntil time.Time
	newNodes         []string
}

// judge returns the usage of a key or a version that has been in Signet since the time added. imported is zero if it
// had no life outside Signet. doubt is a reason to distrust the tally, or "".
func (c *coverage) judge(added, imported time.Time, tally wire.AuditTally, doubt string) wire.KeyUsage {
	usage := wire.KeyUsage{Reason: cmp.Or(doubt, c.missingSince(added)), AuditTally: tally}
	switch {
	case tally.Requests > 0 || tally.Items > 0:
		usage.Status = wire.UsageUsed
	case usage.Reason != "":
		usage.Status = wire.UsageUnknown
	case imported.After(c.From):
		usage.Status = wire.UsageUnknown
		usage.Reason = "the key was imported on " + imported.UTC().Format(time.DateOnly) +
			", and Signet has no records of its use before that"
	case !imported.IsZero() || added.Before(c.From) || c.To.Before(c.now):
		usage.Status = wire.UsageUnused
	default:
		usage.Status = wire.UsageNever
	}
	return usage
}

func (c *coverage) judgeVersions(key *wire.AuditKey, u *use, doubt string) {
	if HasOneVersion(key) {
		key.Versions[0].Usage = key.Usage
		return
	}

	for i := range key.Versions {
		v := &key.Versions[i]
		reason := doubt
		if u.mayInclude(v.Version) {
			reason = "some records don't say which version of the key was used"
		}
		v.Usage = c.judge(cmp.Or(v.Imported, v.Created), v.Imported, u.versions[v.Version], reason)
	}
}

// HasOneVersion reports whether all uses of a key are those of its only version, so that [ByKey] is enough detail.
func HasOneVersion(key *wire.AuditKey) bool {
	return len(key.Versions) == 1 && key.Versions[0].Version == 1
}

// missingSince says why records of a key that was created at the given time may be missing, or returns "".
func (c *coverage) missingSince(created time.Time) string {
	hasGaps := false
	for _, n := range c.Nodes {
		if !n.Answered {
			return fmt.Sprintf("the audit log of node %s couldn't be read", n.Node)
		}

		for _, gap := range n.Gaps {
			hasGaps = true
			if !endIsKnown(gap) || created.Before(gap.Latest) {
				return DescribeGap(n.Node, gap)
			}
		}

		mayBeReplaced := !slices.Contains(c.newNodes, n.Node)
		if mayBeReplaced && n.Oldest.After(created) && n.Oldest.After(c.From) {
			return fmt.Sprintf("node %s has no audit records before %s", n.Node, n.Oldest.UTC().Format(time.RFC3339))
		}
	}

	switch onlyEarlierGaps := hasGaps && len(c.Caveats) == 0; {
	case c.Incomplete && !onlyEarlierGaps:
		return "some audit records of the period are missing or can't be trusted"
	case created.Before(c.formerNodesUntil):
		return "the audit logs of former nodes may have records from before " +
			c.formerNodesUntil.UTC().Format(time.RFC3339)
	case c.nodesLeftOut:
		return "the audit logs of some nodes were left out"
	}
	return ""
}
