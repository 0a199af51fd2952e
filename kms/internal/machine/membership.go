package machine

import (
	"bytes"
	"crypto/sha256"
	"errors"
	"fmt"
	"slices"

	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/state"
	"github.com/signet-kms/signet/raftstore"
)

// unconfirmedMembership is a membership record in a buffered entry. A sealed machine cannot tell
// whether the entry's command succeeded.
type rosterSeen struct {
	index uint64
	sum   [sha256.Size]byte
	body  []byte
}

// initMembership adopts c if it is the first membership record. Later records take effect only if
// their command does; see position.apply and, while sealed, noteUnconfirmed.
func (m *Machine) takeRoster(c ClearRecord) error {
	if m.roster.Body != nil {
		if m.opened != nil {
			return nil
		}
		return raftstore.CheckLevel(c.Body, state.Level)
	}
	if err := raftstore.CheckLevel(c.Body, state.Level); err != nil {
		return err
	}
	parsed, err := raftstore.ParseRoster(c.Body)
	if err != nil {
		return err
	}
	m.roster = c
	m.tellMembers(parsed)
	return nil
}

// noteUnconfirmed remembers the membership records of a buffered entry. They have no effect until
// ConfirmMembership: the entry's command may be refused, and its version number reused for a
// different membership.
func (m *Machine) noteRosters(index uint64, parts []state.Part) error {
	if !slices.ContainsFunc(parts, func(p state.Part) bool { return p.Kind == state.PartCommand }) {
		return nil // without a command the record never takes effect
	}
	for _, p := range parts {
		if p.Kind != state.PartRoster {
			continue
		}
		c, err := parseClear(p.Data)
		if err != nil {
			return err
		}
		if bytes.Equal(c.Body, m.roster.Body) {
			continue // the initial membership, already adopted
		}
		m.rosters = append(m.rosters, rosterSeen{index, sha256.Sum256(c.Body), c.Body})
		m.Unsettled.Store(index)
	}
	return nil
}

// errMembershipAhead means that the reported membership is beyond this node's log, or forged.
var errRosterAhead = errors.New("the active membership is not in this node's log yet")

// ConfirmMembership tells a sealed machine the SHA-256 of the membership that is active at index
// upTo, as reported by an unsealed member. The machine adopts it only if it is in its own log, so a
// peer cannot inject one, and then drops the candidates up to that index.
//
// For an unknown hash it returns errMembershipAhead and keeps all candidates, since one of them may
// be the predecessor of the reported membership.
func (m *Machine) ConfirmMembership(sum [sha256.Size]byte, upTo uint64) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.opened != nil {
		return nil // an unsealed machine needs no confirmation
	}
	at := slices.IndexFunc(m.rosters, func(r rosterSeen) bool { return r.sum == sum })
	if at < 0 && sum != m.settled && sum != sha256.Sum256(m.roster.Body) {
		return errRosterAhead
	}
	if at >= 0 {
		parsed, err := raftstore.ParseRoster(m.rosters[at].body)
		if err != nil {
			return fmt.Errorf("log entry %d: %w", m.rosters[at].index, err)
		}
		m.tellMembers(parsed)
		m.settled = sum
	}
	m.setRosters(slices.DeleteFunc(m.rosters, func(r rosterSeen) bool { return r.index <= upTo }))
	return nil
}

func (m *Machine) setRosters(waiting []rosterSeen) {
	m.rosters = waiting
	if len(waiting) == 0 {
		m.Unsettled.Store(0)
	} else {
		m.Unsettled.Store(waiting[len(waiting)-1].index)
	}
}

// MembershipHash returns the SHA-256 of the active membership and the index of the current state.
// Error: errs.Sealed.
func (m *Machine) MembershipHash() (sum [sha256.Size]byte, index uint64, err error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.state == nil {
		return sum, 0, errs.Sealed
	}
	return sha256.Sum256(m.roster.Body), m.state.Index, nil
}

func (m *Machine) tellMembers(r *raftstore.Roster) {
	if m.members != nil {
		m.members(r)
	}
}

// Membership returns the active membership. On a sealed node it ignores the buffered entries.
func (m *Machine) Membership() (*raftstore.Roster, error) {
	m.mu.Lock()
	body := m.roster.Body
	m.mu.Unlock()
	if body == nil {
		return nil, errors.New("there is no membership yet")
	}
	return raftstore.ParseRoster(body)
}
