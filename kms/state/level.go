package state

import "github.com/signet-kms/signet/kms/state/feature"

// Level is this build's feature level, which determines the commands it supports. A cluster's level is
// at most the lowest level of any member, and members propose only commands that the cluster's level
// supports; see LevelOf. Package feature lists the levels.
const Level = feature.Newest

// LevelOf returns the lowest cluster feature level at which c may be proposed. Below that level, a member might not
// recognize the command or one of its fields, and would stop instead of applying it.
func LevelOf(c Command) uint64 {
	if c, ok := c.(downgrader); ok {
		return max(kinds[KindOf(c)].level, c.MinLevel())
	}
	return kinds[KindOf(c)].level
}

// downgrader is implemented by commands that gained fields after their first release. Those fields
// are omitted until every member supports them, so the command keeps working during an upgrade. See
// At.
type downgrader interface {
	Command
	// MinLevel returns the feature level of the newest field that is set, or 0.
	MinLevel() uint64
	// Downgrade returns the command without the fields newer than level. It does not modify the
	// receiver.
	Downgrade(level uint64) Command
}

// At returns c without the optional fields that were introduced after the given feature level.
func At(c Command, level uint64) Command {
	if c, ok := c.(downgrader); ok && c.MinLevel() > level {
		return c.Downgrade(level)
	}
	return c
}

// formatLevel returns the feature level that introduced a snapshot format.
func formatLevel(format int) uint64 {
	switch {
	case format < 4:
		return 0
	case format == 4:
		return feature.Clusters
	case format == 5:
		return feature.SnapshotFormat5
	case format == 6:
		return feature.OAuth
	case format == 7:
		return feature.Mounts
	case format == 8:
		return feature.AuditTrees
	case format == 9:
		return feature.ExternalAuth
	case format == 10:
		return feature.ForeignIssuers
	}
	return Level // a newer format can only have been introduced by this build
}

// formatAt returns the snapshot format that every member of a cluster at the given level can read.
func formatAt(level uint64) int {
	switch {
	case level < feature.SnapshotFormat5:
		return 4
	case level < feature.OAuth:
		return 5
	case level < feature.Mounts:
		return 6
	case level < feature.AuditTrees:
		return 7
	case level < feature.ExternalAuth:
		return 8
	case level < feature.ForeignIssuers:
		return 9
	}
	return snapshotFormat
}
