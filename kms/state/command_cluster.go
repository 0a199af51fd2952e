package state

import (
	"github.com/signet-kms/signet/kms/state/authstate"
	"github.com/signet-kms/signet/kms/state/clusterstate"
	"github.com/signet-kms/signet/kms/state/feature"
	"github.com/signet-kms/signet/kms/state/mounts"
	"github.com/signet-kms/signet/kms/state/stateerr"
	"github.com/signet-kms/signet/kms/state/stored"
)

// Genesis initialises the cluster. It is the first command in the log and is applied only once.
type Genesis struct {
	Cluster clusterstate.Cluster `codec:"c"`
	Mount   mounts.Mount         `codec:"m"`
	Default authstate.Policy     `codec:"p"`           // the text of the default policy
	Root    authstate.Token      `codec:"r"`           // the root token
	Level   uint64               `codec:"l,omitempty"` // initial feature level, from the build of the node that initializes the cluster

	// A cluster that begins with a standing join token needs its CA at once, because the token pins it.
	JoinToken *clusterstate.JoinToken `codec:"j,omitempty"`
	CAKey     stored.Secret           `codec:"k,omitempty"`
}

func (c *Genesis) MinLevel() uint64 {
	return stored.LevelIf(c.JoinToken != nil || len(c.CAKey) > 0, feature.StandingJoinTokens)
}

// Downgrade drops nothing: the only member of a new cluster knows what it has written.
func (c *Genesis) Downgrade(uint64) Command { return c }

func (c *Genesis) Apply(tx *txn) error {
	if tx.next.Cluster.ID != "" {
		return stateerr.ErrGenesisTwice
	}
	if c.Cluster.ID == "" || len(c.Cluster.TokenKey) != 32 || len(c.Cluster.AuditKey) != 32 {
		return stateerr.Corruptf("the initialization command lacks a cluster ID or keys")
	}
	tx.next.Cluster = c.Cluster
	tx.next.TermSince = tx.Time
	tx.next.Membership.Level, tx.next.Membership.CAKey = c.Level, c.CAKey
	if c.JoinToken != nil {
		tx.next.Membership.JoinTokens = []clusterstate.JoinToken{*c.JoinToken}
	}
	tx.mounts.Put(new(c.Mount))
	return tx.auth.Genesis(c.Default, c.Root)
}

// SetClusterLevel raises the cluster's feature level once every member supports it. A sealed node cannot read
// commands, so the log entry also carries a plaintext membership record with the new level. A sealed node reads that
// record and shuts down if its build does not support the level. Result: nil.
type SetClusterLevel struct {
	Level   uint64 `codec:"l"`
	Version uint64 `codec:"v"` // the current membership version plus one
}

func (c *SetClusterLevel) Apply(tx *txn) error {
	m := &tx.next.Membership
	switch {
	case c.Version != m.Version+1: // the membership changed after this was proposed; a new member might not support c.Level
		return stateerr.ErrMembershipChanged
	case c.Level <= m.Level:
		return stateerr.ErrLevelFalls
	case c.Level > Level:
		return stateerr.Corruptf("the cluster is moving to feature level %d, "+
			"but this build supports only levels up to %d; upgrade this node to the version that the other nodes run",
			c.Level, Level)
	}
	from := m.Level
	m.Version, m.Level = c.Version, c.Level
	if from < feature.AllCompromisedKeysBanned {
		tx.keys.BanCompromisedKeys(tx.next.VersionTree.Root())
	}
	if tx.AtLevel(feature.RepairsWhenLevelRises) {
		tx.auth.EndRenewalsOfDeletedRoles()
		tx.issuers.ExtendRevokedBeforeForImports()
	}
	return nil
}
