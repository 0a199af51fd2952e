package issuerstate

import (
	"slices"

	"github.com/signet-kms/signet/kms/state/feature"
	"github.com/signet-kms/signet/kms/state/grant"
	"github.com/signet-kms/signet/kms/state/revocation"
	"github.com/signet-kms/signet/kms/state/stateerr"
	"github.com/signet-kms/signet/kms/state/stored"
)

// RevokeIssued revokes individual JWTs of an issuer, or all JWTs issued to a subject or application
// before a given time, along with their refresh tokens. Each entry is kept for as long as a matching token could be accepted.
// Result: []Kept, one per entry.
type RevokeIssued struct {
	Issuer  string       `codec:"i"`
	UUID    string       `codec:"u"`           // the issuer's UUID
	Entries []Revocation `codec:"e"`           // at least one entry, and at most MaxRevocations
	Dated   int64        `codec:"d,omitempty"` // latest iat that an existing JWT can have; see state.Dating
}

// Revocation is one entry of RevokeIssued.
type Revocation struct {
	ID     []byte `codec:"d"`           // 16-byte ID of the token, subject or application; see revocation.Key
	CutOff bool   `codec:"c,omitempty"` // true if ID identifies a subject or application, false for a single token
	Before int64  `codec:"b,omitempty"` // if CutOff is set, JWTs issued before this Unix second are revoked; 0 means now
	Exp    int64  `codec:"x,omitempty"` // if CutOff is not set, the token's expiry in Unix seconds; 0 if unknown
	Grant  []byte `codec:"g,omitempty"` // if ID identifies a subject at one application, their grant's key; the grant is removed
	Family []byte `codec:"f,omitempty"` // with Grant, the hash of a family; only that family ends
}

// MaxRevocations is the maximum number of entries in a RevokeIssued.
const MaxRevocations = 1000

// Kept is the result for one entry of a RevokeIssued.
type Kept struct {
	CutOff int64 // JWTs issued before this Unix second are revoked; 0 if the entry is for a single token
	Until  int64 // when the entry expires, in Unix nanoseconds
}

// MaxCutOff is the largest timestamp allowed in Revocation and SpendIssued. JSON numbers are exact
// up to this value.
const MaxCutOff = 1 << 53

func (c *RevokeIssued) Apply(tx *Txn) error {
	if f := tx.foreignWithUUID(c.Issuer, c.UUID); f != nil {
		return c.revokeForeign(tx, f)
	}
	i, err := tx.IssuerWithUUID(c.Issuer, c.UUID)
	if err != nil {
		return err
	}
	ends, err := c.store(tx, tx.IssuedBefore(c.Dated), tx.RetentionForRevocation(i))
	if err == nil {
		tx.GrantsOf(i).Revoke(ends)
		tx.Result = c.ReplayResult(tx)
	}
	return err
}

// store adds the entries to the revocation table, and returns those that may end grants. now is the latest
// revoked-before time, and longest the expiry of an entry without an exp.
func (c *RevokeIssued) store(tx *Txn, now int64, longest uint32) (ends []grant.Revocation, err error) {
	ahead := tx.AheadSeconds() // the entries' times are by the wall clock
	for n := range c.Entries {
		if c.Entries[n].Before+ahead > now {
			return nil, stateerr.ErrCutOffAhead
		}
	}
	for n := range c.Entries {
		e := &c.Entries[n]
		id, until := revocation.ID(e.ID), longest
		mark := revocation.MarkRevoked
		switch {
		case e.CutOff:
			before := e.Before + ahead
			if e.Before == 0 {
				before = now
			}
			mark = revocation.MarkRevokedBefore | revocation.Mark(before)
			ends = append(ends, grant.Revocation{ID: id, Before: before, Grant: e.Grant, Family: e.Family})
		case e.Exp != 0:
			until = retentionForToken(e.Exp + ahead)
		}
		tx.Revocations.Put(&id, until, mark)
	}
	return ends, nil
}

func (c *RevokeIssued) ReplayResult(tx *Txn) any {
	out := make([]Kept, len(c.Entries))
	for n := range c.Entries {
		id := revocation.ID(c.Entries[n].ID)
		until, mark, _ := tx.Revocations.Table().Get(&id)
		out[n] = Kept{CutOff: mark.RevokedBefore(), Until: revocation.NanosOf(until)}
	}
	return out
}

func (c *RevokeIssued) Validate() error {
	if err := CheckDated(c.Dated); err != nil {
		return err
	}
	if len(c.Entries) == 0 || len(c.Entries) > MaxRevocations {
		return stateerr.Corruptf("invalid number of revocations: %d", len(c.Entries))
	}
	for i := range c.Entries {
		e := &c.Entries[i]
		if len(e.ID) != len(revocation.ID{}) || e.Before < 0 || e.Before > MaxCutOff || e.Exp < 0 || e.Exp > MaxCutOff {
			return stateerr.Corruptf("revocation has an invalid ID or time")
		}
		if e.CutOff && e.Exp != 0 || !e.CutOff && e.Before != 0 {
			return stateerr.Corruptf("revocation mixes token and revoked-before fields")
		}
		if e.CutOff != (revocation.KindOf(e.ID[0]) != revocation.KindToken) {
			return stateerr.Corruptf("revocation ID is of the wrong kind")
		}
		if len(e.Grant)+len(e.Family) != 0 && (!e.CutOff || !grant.ValidTarget(e.Grant, e.Family)) {
			return stateerr.Corruptf("revocation has an invalid grant or family")
		}
	}
	return nil
}

// DatedUntil implements state.Dating.
func (c *RevokeIssued) DatedUntil(seconds int64) stored.Command {
	next := *c
	next.Dated = seconds
	return &next
}

func (c *RevokeIssued) MinLevel() uint64 {
	grants := slices.ContainsFunc(c.Entries, func(e Revocation) bool { return len(e.Grant) != 0 })
	return max(stored.LevelIf(c.Dated != 0, feature.DatedRevocations), stored.LevelIf(grants, feature.OAuth))
}

// Downgrade keeps the entries for grants, so that the command is refused instead of revoking less.
func (c *RevokeIssued) Downgrade(uint64) stored.Command { return c.DatedUntil(0) }

// SpendIssued consumes a single-use JWT. A second use is refused with ErrIssuedSpent, and an
// expired token with ErrIssuedOver. Result: true.
type SpendIssued struct {
	Issuer string `codec:"i"`
	UUID   string `codec:"u"` // the issuer's UUID
	ID     []byte `codec:"d"` // 16-byte ID of the token; see revocation.Key
	Exp    int64  `codec:"x"` // the token's expiry in Unix seconds
}

func (c *SpendIssued) Apply(tx *Txn) error {
	if _, err := tx.IssuerWithUUID(c.Issuer, c.UUID); err != nil && tx.foreignWithUUID(c.Issuer, c.UUID) == nil {
		return err
	}
	if tx.WallTime() >= secondsToNanos(c.Exp+IssuedLeeway) {
		return stateerr.ErrIssuedOver // the record of a use is dropped once the token expires, so a replay could go unnoticed
	}
	id := revocation.ID(c.ID)
	switch _, mark, _ := tx.Revocations.Table().Get(&id); {
	case mark&revocation.MarkRevoked != 0:
		return stateerr.ErrIssuedRevoked
	case mark&revocation.MarkUsed != 0:
		return stateerr.ErrIssuedSpent
	}
	tx.Revocations.Put(&id, retentionForToken(c.Exp+tx.AheadSeconds()), revocation.MarkUsed)
	tx.Result = true
	return nil
}

// ReplayResult makes a duplicate command succeed like the original, because a retry is not a second use of the token.
func (*SpendIssued) ReplayResult(*Txn) any { return true }

func (c *SpendIssued) Validate() error {
	if len(c.ID) != len(revocation.ID{}) || revocation.KindOf(c.ID[0]) != revocation.KindToken || c.Exp <= 0 || c.Exp > MaxCutOff {
		return stateerr.Corruptf("single-use token has an invalid ID or expiry")
	}
	return nil
}

// CheckDated validates the time that state.Dating gives a command.
func CheckDated(seconds int64) error {
	if seconds < 0 || seconds > MaxCutOff {
		return stateerr.Corruptf("latest iat %d is out of range", seconds)
	}
	return nil
}
