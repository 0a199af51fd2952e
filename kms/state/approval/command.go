package approval

import (
	"slices"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/state/keystate"
	"github.com/signet-kms/signet/kms/state/stateerr"
	"github.com/signet-kms/signet/kms/state/stored"
)

// SetRule adds, replaces, or removes the rule of a key. Its Basis is the old rule. Result: nil.
type SetRule struct {
	Ref           // the ID names the request that allows a weaker rule, and is otherwise empty
	Rule    *Rule `codec:"r,omitempty"` // nil to remove the rule
	Recover bool  `codec:"x,omitempty"` // the holders of the shares stand in for the approvers
	stored.Basis
}

func (c *SetRule) Apply(tx *Txn) error {
	k, err := tx.keys.TransitKey(c.Mount, c.Key)
	if err != nil {
		return err
	}
	old := tx.Rule(c.Mount, c.Key)
	if err := stored.CheckBasis(c.Basis, old); err != nil {
		return err
	}

	request, err := c.authorize(tx, k, old)
	if err != nil {
		return err
	}
	if request != nil {
		tx.close(request, wire.ApprovalApplied, nil)
	}

	if c.Rule == nil {
		if old != nil {
			tx.dropRule(old)
		}
		return nil
	}

	next := KeyRule{Mount: c.Mount, Key: c.Key, Rule: *c.Rule, Changed: tx.keys.Time}
	if old != nil { // a restore orders rules by this time, which stands still while a clock is behind
		next.Changed = max(next.Changed, old.Changed+1)
	}
	tx.PutRule(next)
	return nil
}

// authorize decides whether c may replace old, which is k's rule or nil. Weakening a rule needs an approval, or the
// unseal key shares (invariant 13). The result is the approved request that the change uses up, if it needs one.
func (c *SetRule) authorize(tx *Txn, k *keystate.Key, old *KeyRule) (*Request, error) {
	enforceable := c.Rule != nil && c.Rule.Valid() && Fits(k)
	if c.Rule != nil && !enforceable {
		return nil, stateerr.ErrBadApprovalRule
	}
	if old == nil && tx.hasCopy(k) {
		return nil, stateerr.ErrKeyHasCopy
	}

	weakens := old != nil && c.Rule.Weakens(&old.Rule)
	if !weakens || c.Recover {
		return nil, nil
	}

	request := tx.ForChange(old, c.Rule, tx.keys.Time)
	if request == nil || request.ID != c.ID {
		return nil, stateerr.ErrApprovalRequired
	}
	return request, nil
}

// Fits reports whether k can have a rule. A derived key can't, because a request doesn't name a context.
func Fits(k *keystate.Key) bool { return k.Type.Signs() && !k.Derived && k.Issuer == "" }

// Create stores a pending request. Its Basis is the rule against which the request was validated. Result: nil.
type Create struct {
	Ask
	stored.Basis
}

func (c *Create) Apply(tx *Txn) error {
	rule := tx.Rule(c.Mount, c.Key)
	ruleChanged := rule == nil || stored.CheckBasis(c.Basis, rule) != nil
	idTaken := tx.Request(c.Ref) != nil
	if ruleChanged || idTaken {
		return stateerr.ErrStale
	}

	now := tx.keys.Time
	all := tx.Requests(c.Mount, c.Key)
	if countOpen(all, &c.Requester, now) >= MaxOpenPerCaller {
		return stateerr.ErrRequestsByCaller
	}
	if len(all) >= MaxRequests {
		closed := slices.IndexFunc(all, func(r *Request) bool { return !r.Open(now) })
		if closed < 0 {
			return stateerr.ErrRequestsFull
		}
		tx.requests.Delete(all[closed].path())
	}

	tx.put(Request{Ask: c.Ask, Required: rule.Required, Created: now, Expires: now + stored.Nanos(PendingSeconds)})
	return nil
}

// countOpen counts the open requests that were made with the requester's auth method and name.
func countOpen(requests []*Request, requester *Identity, now int64) (count int) {
	for _, r := range requests {
		sameCaller := r.Requester.AuthMount == requester.AuthMount && r.Requester.Name == requester.Name
		if sameCaller && r.Open(now) {
			count++
		}
	}
	return count
}

// Vote approves or denies a request. Result: nil.
type Vote struct {
	Ref
	Voter   Identity `codec:"w"`
	Deny    bool     `codec:"d,omitempty"`
	Comment string   `codec:"c,omitempty"`
}

// Check decides whether the vote counts at the given time, and returns the error that Apply would return. Only the
// rule's approvers vote, and each account approves once (invariant 13).
func (c *Vote) Check(t *Table, now int64) error {
	r := t.Request(c.Ref)
	if r == nil || !r.Open(now) {
		return stateerr.ErrRequestClosed
	}

	rule := t.Rule(c.Mount, c.Key)
	if err := c.Voter.checkApprover(&rule.Rule); err != nil {
		return err
	}
	if c.Deny {
		return nil // an approver can deny any open request, even after approving it
	}
	return r.checkNewApproval(&c.Voter)
}

func (c *Vote) Apply(tx *Txn) error {
	now := tx.keys.Time
	if err := c.Check(tx.Table, now); err != nil {
		return err
	}
	r := *tx.Request(c.Ref)
	decision := Decision{Name: c.Voter.Name, Time: now, Comment: c.Comment, Account: c.Voter.Account}
	if c.Deny {
		tx.close(&r, wire.ApprovalDenied, &decision)
		return nil
	}

	r.Approvals = append(slices.Clip(r.Approvals), decision) // older states share the slice
	if r.Approved(now) {
		r.Expires = now + stored.Nanos(tx.Rule(c.Mount, c.Key).TTL)
	}
	tx.put(r)
	return nil
}

// Cancel closes a request, unless it is closed already. Result: nil.
type Cancel struct {
	Ref
	By      string `codec:"w"`
	Comment string `codec:"c,omitempty"`
}

func (c *Cancel) Apply(tx *Txn) error {
	if r := tx.Request(c.Ref); r != nil {
		tx.close(r, wire.ApprovalCanceled, &Decision{Name: c.By, Time: tx.keys.Time, Comment: c.Comment})
	}
	return nil
}

// Use counts a digest toward one of the requester's approved requests, before the signature is returned. It changes
// nothing if the digest is already counted. Result: nil.
type Use struct {
	Mount     string   `codec:"m"`
	Key       string   `codec:"n"`
	Version   uint32   `codec:"v"`
	Requester Identity `codec:"w"`
	Digest    string   `codec:"d"`
	// CountListed also counts a digest that the request lists, so that the request can show as completed.
	CountListed bool `codec:"l,omitempty"`
}

// Counts reports whether c would add its digest to the used digests of r.
func (c *Use) Counts(r *Request) bool {
	if c.CountListed {
		return !slices.Contains(r.Used, c.Digest)
	}
	return !r.Covers(c.Digest)
}

func (c *Use) Apply(tx *Txn) error {
	old := tx.ForSignature(c, tx.keys.Time)
	if old == nil {
		return stateerr.ErrApprovalRequired
	}

	if c.Counts(old) {
		r := *old
		r.Used = append(slices.Clip(r.Used), c.Digest)
		tx.put(r)
	}
	return nil
}

// The commands of this subject.

func (*SetRule) IsCommand() {}
func (*Create) IsCommand()  {}
func (*Vote) IsCommand()    {}
func (*Cancel) IsCommand()  {}
func (*Use) IsCommand()     {}
