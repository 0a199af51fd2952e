package machine

import (
	"encoding/binary"
	"errors"

	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/state"
	"github.com/signet-kms/signet/kms/state/clusterstate"
	"github.com/signet-kms/signet/kms/state/logentry"
	"github.com/signet-kms/signet/seal"
	"github.com/signet-kms/signet/seal/barrier"
)

// CommandName is the associated data with which the barrier encrypts each command in the raft log.
var CommandName = barrier.Name{Kind: "command"}

// Purpose strings for Barrier.MAC, one for each kind of ClearRecord.
const (
	MACSeal       = "seal record"
	MACMembership = "roster"
)

// ClearRecord is a record that is stored unencrypted, because a sealed node must read it. Its MAC
// is made with a barrier key and verified at unseal.
type ClearRecord struct {
	Body []byte
	MAC  []byte
}

// Encode returns the stored form: the body's length as an unsigned varint, the body, the MAC.
func (c ClearRecord) Encode() []byte {
	out := binary.AppendUvarint(nil, uint64(len(c.Body)))
	return append(append(out, c.Body...), c.MAC...)
}

func parseClear(b []byte) (ClearRecord, error) {
	n, width := binary.Uvarint(b)
	if width <= 0 || n == 0 || n > uint64(len(b)-width) {
		return ClearRecord{}, errors.New("the unencrypted record in the Raft log entry is truncated")
	}
	body := b[width : width+int(n)]
	return ClearRecord{Body: body, MAC: b[width+int(n):]}, nil
}

// WithSealRecord is a command together with the seal record that it activates. Both go into one log
// entry.
type WithSealRecord struct {
	state.Command
	record ClearRecord
}

// WithMembership is a command that changes the members or the feature level, together with the new
// membership record. Both go into one log entry.
type WithMembership struct {
	state.Command
	Record ClearRecord
}

// Unwrap returns the command without its record, for state.KindOf.
func (w *WithSealRecord) Unwrap() state.Command { return w.Command }

// Unwrap returns the command without its record, for state.KindOf.
func (w *WithMembership) Unwrap() state.Command { return w.Command }

// SplitClear separates a command from its attached seal or membership record, if any. The command
// is later encrypted, but the record is not.
func SplitClear(cmd state.Command) (state.Command, []logentry.Part) {
	switch w := cmd.(type) {
	case *WithSealRecord:
		return w.Command, []logentry.Part{{Kind: logentry.PartSeal, Data: w.record.Encode()}}
	case *WithMembership:
		return w.Command, []logentry.Part{{Kind: logentry.PartMembership, Data: w.Record.Encode()}}
	}
	return cmd, nil
}

// AttachClear is the inverse of SplitClear: it attaches an entry's clear record to its command.
func AttachClear(n *state.Numbered, clearParts []logentry.Part) error {
	if len(clearParts) == 0 {
		return nil
	}
	c, err := parseClear(clearParts[0].Data)
	if err != nil {
		return err
	}
	switch cmd := n.Command.(type) {
	case *clusterstate.RotateTerm, *clusterstate.MigrateSeal:
		n.Command = &WithSealRecord{cmd, c}
	case *clusterstate.SetMembership, *state.SetClusterLevel:
		n.Command = &WithMembership{cmd, c}
	default:
		return errors.New("the Raft log entry contains an unencrypted record that its command doesn't allow")
	}
	return nil
}

// NextSeal prepares a seal migration. It returns a command with a new seal record, in which the
// given wrappings (encrypted copies of the root key) replace the current ones. Error: errs.Sealed.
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
	return m.attachSealRecord(next, &clusterstate.MigrateSeal{Revision: next.Revision, Term: m.state.Term})
}

// NextBarrierKey prepares a rotation of the barrier key. It returns a command with the new seal
// record, and the number of the new key version. Error: errs.Sealed.
func (m *Machine) NextBarrierKey(now int64) (cmd *WithSealRecord, keyVersion uint64, err error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.opened == nil {
		return nil, 0, errs.Sealed
	}
	next, err := m.opened.NextKeyVersion(now)
	if err != nil {
		return nil, 0, err
	}
	keyVersion = m.state.Term + 1
	cmd, err = m.attachSealRecord(next, &clusterstate.RotateTerm{Term: keyVersion, Seal: m.state.SealRevision})
	return cmd, keyVersion, err
}

// attachSealRecord pairs cmd with the seal record that it activates. The MAC uses the current
// barrier key version, because no node has the next one until the record is active. The caller
// holds mu.
func (m *Machine) attachSealRecord(next *seal.Record, cmd state.Command) (*WithSealRecord, error) {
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
