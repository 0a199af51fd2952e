package state

import (
	"math"
	"slices"
)

// How long an entry is kept beyond the end of what it refuses, in seconds: the
// longest leeway that any issuer can be set to, and time for clocks that differ.
const (
	issuedLeeway = 60
	issuedMargin = 5 * 60
)

// issuerOf is an issuer that is in use, if it is the one with that UUID.
func (tx *txn) issuerOf(name, uuid string) (*Issuer, error) {
	i, err := tx.issuer(name)
	if err == nil && i.UUID != uuid {
		return nil, ErrIssuerMissing
	}
	return i, err
}

// lastAccepted is until when some token that was issued until now can be accepted,
// unix nanoseconds: under the version that signs, one that is retired, or one that a
// former signer may use until today.
func (tx *txn) lastAccepted(i *Issuer) int64 {
	last := later(tx.next.Time, tx.next.Lifetime(i, &KeyVersion{}))
	for _, v := range tx.versionsOf(i.Mount, i.Name) {
		last = max(last, v.RemoveAt)
		if v.Imported && v.State != Compromised && v.State != Destroyed {
			last = max(last, later(tx.next.Time, tx.next.Lifetime(i, v)))
		}
	}
	return last
}

// later is a time and a duration, or the end of time.
func later(at, by int64) int64 {
	if at > math.MaxInt64-by {
		return math.MaxInt64
	}
	return at + by
}

func secondsToNanos(seconds int64) int64 {
	return min(seconds, math.MaxInt64/1_000_000_000) * 1_000_000_000
}

// keptForToken is the until of an entry about a token that expires at exp.
func keptForToken(exp int64) uint32 {
	return minutesUp(secondsToNanos(exp + issuedLeeway + issuedMargin))
}

// keptForAll is the until of an entry about all tokens of an issuer that exist.
func (tx *txn) keptForAll(i *Issuer) uint32 {
	return minutesUp(later(tx.lastAccepted(i), (issuedLeeway+issuedMargin)*1e9))
}

// keptForRevoked is keptForAll for a new revocation. An imported version accepts tokens that
// outlive its FormerTTL too, and only its retirement puts an end to that.
func (tx *txn) keptForRevoked(i *Issuer) uint32 {
	until := tx.keptForAll(i)
	for _, v := range tx.versionsOf(i.Mount, i.Name) {
		if v.Imported && tx.knows(3) && (v.State == Pending || v.State == Active || v.State == Suspended) {
			return max(until, tx.keptLongest())
		}
	}
	return until
}

// keptLongest is the until of an entry about tokens of which nobody knows how long they live.
func (tx *txn) keptLongest() uint32 { return minutesUp(later(tx.next.Time, nanos(MaxFormerTTL))) }

// keepCutOffs is for when an issuer gets a key under which others issued tokens: those
// from before a cut-off may live for longer than all that was known when it was made.
// Nobody can tell from an entry whose issuer's it is, so those of all are kept.
func (tx *txn) keepCutOffs(i *Issuer) {
	tx.issued.keepCutOffs(tx.keptForAll(i))
}

// keepCutOffsForImports is keepCutOffs for the keys that were imported below feature level 2,
// where entries did not outlive the tokens of the profiles.
func (tx *txn) keepCutOffsForImports() {
	tx.issuers.Root().Walk(func(_ []byte, i *Issuer) bool {
		if slices.ContainsFunc(tx.versionsOf(i.Mount, i.Name), func(v *KeyVersion) bool { return v.Imported }) {
			tx.keepCutOffs(i)
		}
		return false
	})
}

func (c *RevokeIssued) apply(tx *txn) error {
	i, err := tx.issuerOf(c.Issuer, c.UUID)
	if err != nil {
		return err
	}
	now := tx.issuedBefore(c.Dated)
	for n := range c.Entries {
		if c.Entries[n].Before > now {
			return ErrCutOffAhead
		}
	}
	longest := tx.keptForRevoked(i)
	for n := range c.Entries {
		e := &c.Entries[n]
		id, until := IssuedID(e.ID), longest
		mark := markRevoked
		switch {
		case e.CutOff:
			before := e.Before
			if before == 0 {
				before = now
			}
			mark = markCutOff | issuedMark(before)
		case e.Exp != 0:
			until = keptForToken(e.Exp)
		}
		tx.issued.put(&id, until, mark)
	}
	tx.result = c.recall(tx)
	return nil
}

func (c *RevokeIssued) recall(tx *txn) any {
	out := make([]Kept, len(c.Entries))
	for n := range c.Entries {
		id := IssuedID(c.Entries[n].ID)
		until, mark, _ := tx.issued.t.get(&id)
		out[n] = Kept{CutOff: mark.cutOff(), Until: nanosOf(until)}
	}
	return out
}

func (c *SpendIssued) apply(tx *txn) error {
	if _, err := tx.issuerOf(c.Issuer, c.UUID); err != nil {
		return err
	}
	if tx.next.Time >= secondsToNanos(c.Exp+issuedLeeway) {
		return ErrIssuedOver // what is remembered of it may be gone
	}
	id := IssuedID(c.ID)
	switch _, mark, _ := tx.issued.t.get(&id); {
	case mark&markRevoked != 0:
		return ErrIssuedRevoked
	case mark&markSpent != 0:
		return ErrIssuedSpent
	}
	tx.issued.put(&id, keptForToken(c.Exp), markSpent)
	tx.result = true
	return nil
}

// A proposal that comes again and took effect before was the first.
func (*SpendIssued) recall(*txn) any { return true }
