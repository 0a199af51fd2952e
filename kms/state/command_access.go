package state

import (
	"github.com/signet-kms/signet/kms/state/stateerr"
	"github.com/signet-kms/signet/kms/state/stored"
)

// PutPolicy writes a policy. Result: nil.
type PutPolicy struct {
	Policy stored.Policy `codec:"p"`
}

func (c *PutPolicy) apply(tx *txn) error {
	p := c.Policy
	p.Updated = tx.next.Time
	tx.putPolicy(&p)
	return nil
}

// DeletePolicy removes a policy. As in Vault, a missing policy is not an error. Result: bool,
// whether it existed.
type DeletePolicy struct {
	Name string `codec:"n"`
}

func (c *DeletePolicy) apply(tx *txn) error {
	_, existed := tx.policies.Delete([]byte(c.Name))
	tx.result = existed
	return nil
}

// PutTokenRole writes a token role. The Basis field is a hash of the role being replaced. Result: nil.
type PutTokenRole struct {
	Role stored.TokenRole `codec:"r"`
	Basis
}

func (c *PutTokenRole) apply(tx *txn) error {
	r := c.Role
	if r.Name == "" {
		return stateerr.Corruptf("token role has no name")
	}
	old, _ := tx.roles.Get([]byte(r.Name))
	if err := checkBasis(c.Basis, old); err != nil {
		return err
	}
	tx.roles.Insert([]byte(r.Name), &r)
	return nil
}

// TokenType was introduced at the same feature level as Basis, so setting it needs basisLevel.

func (c *PutTokenRole) minLevel() uint64 {
	return max(c.Basis.minLevel(), levelIf(c.Role.TokenType != "", basisLevel), levelIf(stored.NamesBatch(c.Role.TokenType), VaultLevel))
}

func (c *PutTokenRole) downgrade(uint64) Command {
	if stored.NamesBatch(c.Role.TokenType) {
		return c // without its type the role would mean something else, so the command is refused
	}
	d := *c
	d.Basis, d.Role.TokenType = Basis{}, ""
	return &d
}

// DeleteTokenRole removes a token role. Tokens created with the role stay valid but can no longer
// be renewed. A missing role is not an error. Result: bool, whether the role existed.
type DeleteTokenRole struct {
	Name string `codec:"n"`
}

func (c *DeleteTokenRole) apply(tx *txn) error {
	_, existed := tx.roles.Delete([]byte(c.Name))
	tx.result = existed
	if existed && tx.atLevel(2) {
		tx.tokens.EndRenewals(func(t *stored.Token) bool { return t.Role == c.Name })
	}
	return nil
}

// PutQuota writes a rate limit. Result: nil.
type PutQuota struct {
	Quota stored.Quota `codec:"q"`
}

// itemQuotaLevel is the feature level that introduced stored.Quota.Items.
const itemQuotaLevel = 7

func (c *PutQuota) minLevel() uint64 { return levelIf(c.Quota.Items, itemQuotaLevel) }

// downgrade keeps Items, so that the write is refused: without it the limit would allow more.
func (c *PutQuota) downgrade(uint64) Command { return c }

func (c *PutQuota) apply(tx *txn) error {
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

func (c *DeleteQuota) apply(tx *txn) error {
	_, existed := tx.quotas.Delete([]byte(c.Name))
	tx.result = existed
	return nil
}

// putPolicy stores p and, from feature level 2, records the log index of the write.
func (tx *txn) putPolicy(p *stored.Policy) {
	if p.Index = 0; tx.atLevel(2) {
		p.Index = tx.next.Index
	}
	tx.policies.Insert([]byte(p.Name), p)
}
