package machine

import (
	"errors"

	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/state"
	"github.com/signet-kms/signet/seal"
)

// AttachClear puts what stood beside a command back to it.
func AttachClear(n *state.Numbered, beside []state.Part) error {
	if len(beside) == 0 {
		return nil
	}
	c, err := parseClear(beside[0].Data)
	if err != nil {
		return err
	}
	switch cmd := n.Command.(type) {
	case *state.RotateTerm, *state.MigrateSeal:
		n.Command = &WithSealRecord{cmd, c}
	case *state.SetRoster, *state.SetClusterLevel:
		n.Command = &WithMembership{cmd, c}
	default:
		return errors.New("nothing stands beside such a command")
	}
	return nil
}

// WithMembership is a command that puts a roster in force, SetRoster or SetClusterLevel,
// with the roster that goes into the same entry.
type WithMembership struct {
	state.Command
	Record ClearRecord
}

// Opened returns what is open. errs.Sealed.
func (m *Machine) Opened() (*seal.Opened, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.opened == nil {
		return nil, errs.Sealed
	}
	return m.opened, nil
}

// NextSeal makes the successor of the seal record with other wrappings, and the
// command that goes with it. errs.Sealed.
func (m *Machine) NextSeal(wrappings []seal.Wrapping) (*WithSealRecord, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.opened == nil {
		return nil, errs.Sealed
	}
	next, err := m.opened.NextSeal(wrappings)
	if err != nil {
		return nil, err
	}
	return m.beside(next, &state.MigrateSeal{Revision: next.Revision, Term: m.state.Term})
}

// WithSealRecord is a command with the seal record that goes into the same entry.
type WithSealRecord struct {
	state.Command
	record ClearRecord
}

// NextBarrierKey makes the successor of the seal record with one more term, whose number
// it returns, and the command that goes with it. errs.Sealed.
func (m *Machine) NextBarrierKey(now int64) (cmd *WithSealRecord, term uint64, err error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.opened == nil {
		return nil, 0, errs.Sealed
	}
	next, err := m.opened.NextTerm(now)
	if err != nil {
		return nil, 0, err
	}
	term = m.state.Term + 1
	cmd, err = m.beside(next, &state.RotateTerm{Term: term, Seal: m.state.SealRevision})
	return cmd, term, err
}

// beside joins a command and the record that it puts in force. The MAC is of the
// present term: nobody has the next one before the record is in force. The caller
// holds mu.
func (m *Machine) beside(next *seal.Record, cmd state.Command) (*WithSealRecord, error) {
	body, err := next.Marshal()
	if err != nil {
		return nil, err
	}
	mac, err := next.MAC(m.opened.Barrier())
	if err != nil {
		return nil, err
	}
	return &WithSealRecord{cmd, ClearRecord{body, mac}}, nil
}

// SplitClear takes a command apart into what is sealed and what stands beside it in
// clear.
func SplitClear(cmd state.Command) (state.Command, []state.Part) {
	switch w := cmd.(type) {
	case *WithSealRecord:
		return w.Command, []state.Part{{Kind: state.PartSeal, Data: w.record.Encode()}}
	case *WithMembership:
		return w.Command, []state.Part{{Kind: state.PartRoster, Data: w.Record.Encode()}}
	}
	return cmd, nil
}
