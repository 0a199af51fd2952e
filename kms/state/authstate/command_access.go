package authstate

import (
	"github.com/signet-kms/signet/kms/state/btree"
	"github.com/signet-kms/signet/kms/state/feature"
	"github.com/signet-kms/signet/kms/state/mounts"
	"github.com/signet-kms/signet/kms/state/stateerr"
	"github.com/signet-kms/signet/kms/state/stored"
)

// PutPolicy writes a policy. Result: bool, whether it existed.
type PutPolicy struct {
	Policy Policy `codec:"p"`
}

func (c *PutPolicy) Apply(tx *Txn) error {
	p := c.Policy
	p.Updated = tx.Time
	_, tx.Result = tx.policies.Get([]byte(p.Name))
	tx.putPolicy(&p)
	return nil
}

// DeletePolicy removes a policy. As in Vault, a missing policy is not an error. Result: bool,
// whether it existed.
type DeletePolicy struct {
	Name string `codec:"n"`
}

func (c *DeletePolicy) Apply(tx *Txn) error {
	_, existed := tx.policies.Delete([]byte(c.Name))
	tx.Result = existed
	return nil
}

// PutTokenRole writes a token role. The Basis field is a hash of the role being replaced. Result: nil.
type PutTokenRole struct {
	Role TokenRole `codec:"r"`
	stored.Basis
}

func (c *PutTokenRole) Apply(tx *Txn) error {
	r := c.Role
	if r.Name == "" {
		return stateerr.Corruptf("token role has no name")
	}
	old, _ := tx.roles.Get([]byte(r.Name))
	if err := stored.CheckBasis(c.Basis, old); err != nil {
		return err
	}
	tx.roles.Insert([]byte(r.Name), &r)
	return nil
}

func (c *PutTokenRole) MinLevel() uint64 {
	shared := TokenSettings{TokenType: c.Role.TokenType, AliasMetadata: c.Role.AliasMetadata}
	return max(c.Basis.MinLevel(), shared.minLevel())
}

func (c *PutTokenRole) Downgrade(uint64) stored.Command {
	if NamesBatch(c.Role.TokenType) {
		return c // without its type the role would mean something else, so the command is refused
	}
	d := *c
	d.Basis, d.Role.TokenType = stored.Basis{}, ""
	return &d
}

// DeleteTokenRole removes a token role. Tokens created with the role stay valid but can no longer
// be renewed. A missing role is not an error. Result: bool, whether the role existed.
type DeleteTokenRole struct {
	Name string `codec:"n"`
}

func (c *DeleteTokenRole) Apply(tx *Txn) error {
	_, existed := tx.roles.Delete([]byte(c.Name))
	tx.Result = existed
	if existed && tx.AtLevel(feature.RoleDeletionStopsRenewals) {
		tx.endRenewals(namedGroup(byTokenRole, c.Name), func(t *Token) bool { return t.Role == c.Name })
	}
	return nil
}

// PutQuota writes a rate limit. Result: nil.
type PutQuota struct {
	Quota Quota `codec:"q"`
}

func (c *PutQuota) MinLevel() uint64 { return stored.LevelIf(c.Quota.Items, feature.ItemQuotas) }

// Downgrade keeps Items, so that the write is refused: without it the limit would allow more.
func (c *PutQuota) Downgrade(uint64) stored.Command { return c }

func (c *PutQuota) Apply(tx *Txn) error {
	q := c.Quota
	if q.Name == "" || q.Interval <= 0 || q.Rate <= 0 {
		return stateerr.Corruptf("quota lacks a name, rate or interval")
	}
	tx.quotas.Insert([]byte(q.Name), &q)
	return nil
}

// DeleteQuota removes a rate limit. A missing one is not an error. Result: bool, whether it
// existed.
type DeleteQuota struct {
	Name string `codec:"n"`
}

func (c *DeleteQuota) Apply(tx *Txn) error {
	_, existed := tx.quotas.Delete([]byte(c.Name))
	tx.Result = existed
	return nil
}

// putPolicy stores p and, from feature level 2, records the log index of the write.
func (tx *Txn) putPolicy(p *Policy) {
	if p.Index = 0; tx.AtLevel(feature.PolicyIndex) {
		p.Index = tx.Index
	}
	tx.policies.Insert([]byte(p.Name), p)
}

// MoveQuotas gives each rate limit that names a mount by its path in before that mount's current path.
func (tx *Txn) MoveQuotas(before mounts.Table) {
	for _, old := range btree.Values(tx.QuotaTree, nil) {
		if q := old.moved(before, *tx.Mounts); q != old {
			tx.quotas.Insert([]byte(q.Name), q)
		}
	}
}

// moved returns a copy of q that follows its mount from before to after, or q if that did not move.
func (q *Quota) moved(before, after mounts.Table) *Quota {
	if was := before.Covering(q.Path + "/"); was != nil {
		if m := after.Live(was.UUID); m != nil && m.Path != was.Path {
			next := *q
			next.Path = m.Name() + q.Path[len(was.Name()):]
			return &next
		}
	}
	return q
}
