package state

// Level is the feature level of this build: what commands it knows. A cluster runs
// at one too, at most that of its oldest member, and no member proposes what a
// cluster at its level does not know. A build that adds a command, or a field to one,
// is one level above the last release; see LevelOf.
//
//	0  a node alone, up to 0.3.0
//	1  0.4.0: members, join tokens, autopilot, seals that unseal by themselves,
//	   restore
//	2  builds between 0.4.0 and 0.5.0: commands that say what they were made from
//	3  0.5.0: the mount as a basis, fingerprints of shared secrets, longer revocations
//	   under imported keys, pending and dropped versions in a merge
const Level uint64 = 3

// CallerLevel is the level from which on commands carry their caller: see
// Numbered.Caller.
const CallerLevel uint64 = 1

// KindSetClusterLevel is SetClusterLevel.
const KindSetClusterLevel Kind = 60

// SetClusterLevel raises the feature level of the cluster, once every member knows
// it. It stands in the roster too, and so the next version of that is beside it in
// the log entry: a sealed node that does not know the level has to stop as well.
// Result: nil.
type SetClusterLevel struct {
	Level   uint64 `codec:"l"`
	Version uint64 `codec:"v"` // of the roster; must follow the last one
}

// ErrLevelFalls refuses a level that is not above the cluster's.
const ErrLevelFalls Refusal = "the feature level of a cluster only rises"

// Kind implements Command.
func (*SetClusterLevel) Kind() Kind { return KindSetClusterLevel }

func (c *SetClusterLevel) apply(tx *txn) error {
	m := &tx.next.Membership
	switch {
	case c.Version != m.Version+1: // a member may have come that was not asked
		return ErrRosterChanged
	case c.Level <= m.Level:
		return ErrLevelFalls
	case c.Level > Level:
		return corrupt("the cluster goes to feature level %d, and this build knows levels up to %d: start the version that the other nodes run", c.Level, Level)
	}
	m.Version, m.Level = c.Version, c.Level
	tx.barKeys(tx.versions.Root())
	if tx.knows(3) {
		tx.endRenewals(tx.roleDeleted)
		tx.keepCutOffsForImports()
	}
	return nil
}

// LevelOf is the feature level that a cluster must have for a command: below it some
// member may not know the command, or a field of it, and would stop.
func LevelOf(c Command) uint64 {
	if c, ok := c.(grown); ok {
		return max(levelOfKind(c.Kind()), c.needs())
	}
	return levelOfKind(c.Kind())
}

func levelOfKind(k Kind) uint64 {
	switch {
	case k == KindSetClusterLevel: // every build that has peers knows it
		return 0
	case k > KindCommitRestore: // the last one of 0.4.0
		return 2
	case k > KindPutWrappingKey: // the last one of 0.3.0
		return 1
	}
	return 0
}

// grown is a command that got fields after its kind was released. They may be left out
// while a member does not know them, so that everything goes on working during an
// upgrade: see At.
type grown interface {
	Command
	// needs is the feature level of the newest field that is set; 0 if none is.
	needs() uint64
	// at returns the command without the fields that are newer than level. It changes
	// nothing in the command itself.
	at(level uint64) Command
}

// At returns a command as members at a feature level know it: without the fields that
// came later, where it can do without them.
func At(c Command, level uint64) Command {
	if c, ok := c.(grown); ok && c.needs() > level {
		return c.at(level)
	}
	return c
}

// knows reports whether the cluster is at a feature level. What a command does may
// change with the level alone: every member has to end in the same state, today and when
// it reads the log again.
func (tx *txn) knows(level uint64) bool { return tx.next.Membership.Level >= level }

// formatLevel is the feature level from which on every member reads a snapshot of a
// format: that of the build which raised it.
func formatLevel(format int) uint64 {
	switch {
	case format < 4:
		return 0
	case format == 4:
		return 1
	case format == 5:
		return 2
	}
	return Level // of this build, which raised it
}

// formatAt is the format of the snapshots of a cluster at a feature level: every member
// has to read them.
func formatAt(level uint64) int {
	if level < 2 {
		return 4
	}
	return snapshotFormat
}
