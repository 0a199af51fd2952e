package machine

import (
	"bytes"
	"crypto/sha256"
	"errors"
	"fmt"
	"slices"

	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/state"
	"github.com/signet-kms/signet/kms/state/logentry"
	"github.com/signet-kms/signet/raftstore"
	"github.com/signet-kms/signet/raftstore/testhook"
)

// unconfirmedMembership is a membership record from a raft log entry that was buffered while
// sealed. A sealed state machine cannot tell whether the entry's command succeeded.
type unconfirmedMembership struct {
	index uint64
	sum   [sha256.Size]byte
	body  []byte
}

// initMembership adopts the machine's first membership record. Later records are left to
// position.apply, because each takes effect only if the command in the same log entry succeeds.
func (m *Machine) initMembership(c ClearRecord) error {
	if m.membership.Body != nil {
		if m.opened != nil {
			return nil
		}
		return raftstore.CheckLevel(c.Body, BuildLevel())
	}
	if err := raftstore.CheckLevel(c.Body, BuildLevel()); err != nil {
		return err
	}
	parsed, err := raftstore.ParseMemberList(c.Body)
	if err != nil {
		return err
	}
	m.membership = c
	m.notifyMembership(parsed)
	return nil
}

// noteUnconfirmed remembers the membership records in a log entry that a sealed node buffers. They
// have no effect until ConfirmMembership is called, because the entry's command may have been
// refused. After a refusal, a different membership can reuse the same version number.
func (m *Machine) noteUnconfirmed(index uint64, parts []logentry.Part) error {
	if !slices.ContainsFunc(parts, func(p logentry.Part) bool { return p.Kind == logentry.PartCommand }) {
		return nil // a membership record takes effect only with a command, and this entry has none
	}
	for _, p := range parts {
		if p.Kind != logentry.PartMembership {
			continue
		}
		c, err := parseClear(p.Data)
		if err != nil {
			return err
		}
		if bytes.Equal(c.Body, m.membership.Body) {
			continue // this is the initial membership, which is already active
		}
		m.unconfirmed = append(m.unconfirmed, unconfirmedMembership{index, sha256.Sum256(c.Body), c.Body})
		m.UnconfirmedIndex.Store(index)
	}
	return nil
}

// errMembershipAhead means that a peer reported a membership that is not in this node's log. Either
// this node is behind or the report is forged.
var errMembershipAhead = errors.New("this node hasn't received the current list of cluster nodes yet")

// ConfirmMembership tells a sealed state machine which membership is active at the given log index.
// The membership is identified by its SHA-256 hash, as reported by an unsealed member.
//
// The membership is adopted only if this node's raft log contains its record, so a peer cannot
// inject members. Unconfirmed records up to and including the index are then dropped.
//
// An unknown hash yields errMembershipAhead. All unconfirmed records are then kept, since one of
// them may be the predecessor of the reported membership.
func (m *Machine) ConfirmMembership(sum [sha256.Size]byte, upTo uint64) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.opened != nil {
		return nil // an unsealed machine applies membership commands itself, so it needs no confirmation of their outcome
	}
	at := slices.IndexFunc(m.unconfirmed, func(r unconfirmedMembership) bool { return r.sum == sum })
	if at < 0 && sum != m.confirmed && sum != sha256.Sum256(m.membership.Body) {
		return errMembershipAhead
	}
	if at >= 0 {
		parsed, err := raftstore.ParseMemberList(m.unconfirmed[at].body)
		if err != nil {
			return fmt.Errorf("log entry %d: %w", m.unconfirmed[at].index, err)
		}
		m.notifyMembership(parsed)
		m.confirmed = sum
	}
	m.setUnconfirmed(slices.DeleteFunc(m.unconfirmed, func(r unconfirmedMembership) bool { return r.index <= upTo }))
	return nil
}

func (m *Machine) setUnconfirmed(waiting []unconfirmedMembership) {
	m.unconfirmed = waiting
	if len(waiting) == 0 {
		m.UnconfirmedIndex.Store(0)
	} else {
		m.UnconfirmedIndex.Store(waiting[len(waiting)-1].index)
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
	return sha256.Sum256(m.membership.Body), m.state.Index, nil
}

func (m *Machine) notifyMembership(r *raftstore.MemberList) {
	if m.onMembership != nil {
		m.onMembership(r)
	}
}

// Membership returns the active membership. On a sealed node it ignores the buffered entries.
func (m *Machine) Membership() (*raftstore.MemberList, error) {
	m.mu.Lock()
	body := m.membership.Body
	m.mu.Unlock()
	if body == nil {
		return nil, errors.New("this node has no list of cluster nodes yet")
	}
	return raftstore.ParseMemberList(body)
}

// BuildLevel returns state.Level, which a test of upgrades lowers to get an older release.
func BuildLevel() uint64 { return testhook.Limit(testhook.FeatureLevel, state.Level) }
