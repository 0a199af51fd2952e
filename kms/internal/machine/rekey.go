package machine

import (
	"errors"
	"fmt"
	"slices"

	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/state/logentry"
	"github.com/signet-kms/signet/kms/state/stateerr"
	"github.com/signet-kms/signet/raftstore"
	"github.com/signet-kms/signet/raftstore/testhook"
	"github.com/signet-kms/signet/seal"
)

// A rekey is a log entry without a command. Its seal record names the log index that it must
// follow, and the rekey takes effect if no other entry came in between. That rule needs no key, so
// even a sealed node knows which shares are valid.

// RekeyEntry returns the log entry that switches to the draft's shares, if it is the next entry to
// be applied. now is in Unix nanoseconds. Errors: errs.Sealed and those of seal.Opened.NextRoot.
func (m *Machine) RekeyEntry(d *seal.Draft, now int64) ([]byte, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.opened == nil {
		return nil, errs.Sealed
	}
	next, err := m.opened.NextRoot(d, m.state.Index, now)
	if err != nil {
		return nil, err
	}
	signed, err := m.attachSealRecord(next, nil)
	if err != nil {
		return nil, err
	}
	return logentry.EncodeEntry(logentry.Part{Kind: logentry.PartRekey, Data: signed.record.Encode()}), m.opened.Expect(d)
}

func isRekey(parts []logentry.Part) bool { return parts[0].Kind == logentry.PartRekey }

func parseRekey(parts []logentry.Part) (ClearRecord, *seal.Record, error) {
	c, err := parseClear(parts[0].Data)
	if err != nil {
		return c, nil, err
	}
	parsed, err := seal.ParseRecord(c.Body)
	if err == nil && parsed.Rekey == nil {
		err = errors.New("invalid Raft log entry for a rekey: its seal record lacks the rekey's details")
	}
	return c, parsed, err
}

// applyRekey applies a rekey entry and returns its result. A machine without the new root key seals
// itself. Any error is fatal. The caller holds mu.
func (m *Machine) applyRekey(e raftstore.Entry, parts []logentry.Part) (any, error) {
	_, next, err := parseRekey(parts)
	if err != nil {
		return nil, err
	}
	testhook.At(testhook.RekeyEntryCommitted)
	if next.Rekey.After != m.lastIndex() {
		return stateerr.ErrOvertaken, nil
	}
	if err := next.CheckRekey(m.SharesRecord()); err != nil {
		return nil, err
	}
	if m.opened != nil {
		at := m.position()
		err := at.rekey(m.opened, e.Index, parts)
		if err == nil {
			m.moveTo(at)
			m.publish(m.state)
			return Applied{State: m.state}, nil
		}
		if !errors.Is(err, seal.ErrRootUnknown) {
			return nil, err
		}
		if m.base, err = sealState(m.opened.Barrier(), m.state.Term, m.state); err != nil {
			return nil, err
		}
		m.sealItself()
	}
	m.tail = append(m.tail, tailEntry{e.Index, e.Data})
	m.noteRekey(next)
	return deferredEntry{}, nil
}

// lastIndex returns the index of the last entry that was applied or buffered. The caller holds mu.
func (m *Machine) lastIndex() uint64 {
	switch {
	case m.state != nil:
		return m.state.Index
	case len(m.tail) > 0:
		return m.tail[len(m.tail)-1].index
	}
	return m.base.index
}

// rekey switches to the seal record of a rekey entry. After seal.ErrRootUnknown, nothing has
// changed.
func (at *position) rekey(opened *seal.Opened, index uint64, parts []logentry.Part) error {
	c, next, err := parseRekey(parts)
	if err != nil {
		return err
	}
	if err := opened.Barrier().VerifyMAC(MACSeal, c.Body, c.MAC); err != nil {
		return fmt.Errorf("the seal record was changed outside of the cluster: %w", err)
	}
	if err := opened.AdvanceTo(next); err != nil {
		return err
	}
	at.applier.Rekey(index, next.Created)
	if v := at.applier.Term(); v != opened.Barrier().KeyVersion() || v != next.Rekey.KeyVersion || next.Revision != at.applier.SealRevision() {
		return errors.New("the seal record of a rekey does not match the state")
	}
	at.record, at.parsed = c, next
	return nil
}

// noteRekey records that a sealed machine has buffered a rekey.
func (m *Machine) noteRekey(next *seal.Record) {
	m.newest.Store(next)
	m.shares.Store(next)
	m.missedRekey.Store(true)
}

// sealItself drops the keys and the state of a machine that lacks the cluster's new root key. The
// caller holds mu and provides the encrypted state.
func (m *Machine) sealItself() {
	opened := m.opened
	m.opened, m.state = nil, nil
	m.publish(nil)
	opened.Wipe()
	select {
	case m.SealedItself <- struct{}{}:
	default: // a signal is already pending
	}
}

// SharesRecord returns a seal record that checks the current shares, or nil before init. Unlike
// SealRecord, it reflects a rekey that a sealed node has only buffered.
func (m *Machine) SharesRecord() *seal.Record { return m.shares.Load() }

// MissedRekey reports whether the machine is sealed and the shares have changed without it.
func (m *Machine) MissedRekey() bool { return m.missedRekey.Load() }

// isRetired reports whether the shares from before current's rekey open a part of an entry.
func isRetired(current *seal.Record, parts []logentry.Part) bool {
	if current == nil || current.Rekey == nil {
		return false
	}
	return slices.ContainsFunc(parts, func(p logentry.Part) bool {
		if p.Kind != logentry.PartSeal {
			return p.Kind == logentry.PartCommand && current.Retired(p.Data)
		}
		c, _ := parseClear(p.Data)
		other, err := seal.ParseRecord(c.Body)
		return err == nil && other.Generation < current.Generation
	})
}

// Obsolete describes the data on disk that earlier shares can open, in the terms of
// raftstore.Store.Purge. mark is 0 if there was no rekey, or if the node must be unsealed before it
// can write a snapshot under the new shares.
func (m *Machine) Obsolete() (mark uint64, entry func(data []byte) bool) {
	current := m.SealRecord()
	if current == nil || current.Rekey == nil || current.Generation != m.SharesRecord().Generation {
		return 0, nil
	}
	return max(current.Rekey.After, m.lateObsolete.Load()), func(data []byte) bool {
		parts, err := logentry.DecodeEntry(data)
		if err != nil || !isRekey(parts) {
			return isRetired(current, parts)
		}
		// Other rekey entries hold the key store under the root key of other shares.
		_, other, err := parseRekey(parts)
		return err == nil && other.Generation <= current.Generation && other.SameShares(current) != nil
	}
}
