package machine

import (
	"errors"
	"fmt"
	"slices"

	"github.com/signet-kms/signet/kms/state"
	"github.com/signet-kms/signet/kms/state/logentry"
	"github.com/signet-kms/signet/kms/state/stateerr"
	"github.com/signet-kms/signet/raftstore"
	"github.com/signet-kms/signet/seal"
	"github.com/signet-kms/signet/seal/barrier"
)

// position is the state, seal record and membership at one index of the raft log. An unsealed
// Machine advances its position as entries arrive. A sealed Machine buffers the entries and applies
// them at unseal, which leads to the same position.
type position struct {
	applier    applier
	record     ClearRecord
	parsed     *seal.Record // parsed form of the record field
	membership ClearRecord

	unreported *raftstore.MemberList // new membership that has not yet been passed to Machine.onMembership, or nil
}

// applier is always a [state.Applier]. The interface hides its transactions from the packages that import this one,
// which would otherwise compile the generic code of every table again. See "Compile time" in kms/state/DESIGN.md.
type applier interface {
	Apply(index uint64, n *state.Numbered) (any, error)
	Rekey(index uint64, now int64)
	State() *state.State
	Level() uint64
	MembershipVersion() uint64
	SealRevision() uint64
	Term() uint64
}

// position returns the position of an unsealed machine.
func (m *Machine) position() position {
	return position{applier: state.NewApplier(m.state), record: m.record, membership: m.membership, parsed: m.SealRecord()}
}

// setSealRecord publishes r as the active seal record, with no later record pending.
func (m *Machine) setSealRecord(r *seal.Record) {
	m.shares.Store(r) // first, because readers of the other two assume that it is set
	m.parsed.Store(r)
	m.newest.Store(r)
}

func (m *Machine) moveTo(at position) {
	m.state, m.record, m.membership = at.applier.State(), at.record, at.membership
	m.setSealRecord(at.parsed)
	if at.unreported != nil {
		m.notifyMembership(at.unreported)
	}
}

// apply applies the commands of one raft log entry.
//
// A command that rotates the barrier key, migrates the seal or changes the membership comes with a
// new seal or membership record in the same entry. The record takes effect atomically with the
// command, and is ignored if the command is refused or is a duplicate.
//
// An error of type stateerr.Refusal only means that a command was refused. After any other error
// the node must stop.
func (at *position) apply(opened *seal.Opened, index uint64, parts []logentry.Part, commands []*state.Numbered) (any, error) {
	if isRekey(parts) {
		return nil, at.rekey(opened, index, parts)
	}
	keyVersion, revision, members := at.applier.Term(), at.applier.SealRevision(), at.applier.MembershipVersion()
	var result any
	var err error
	for _, n := range commands {
		if result, err = at.applier.Apply(index, n); err != nil {
			break
		}
	}
	if refusal := stateerr.Refusal(""); err != nil && !errors.As(err, &refusal) {
		return nil, err
	}
	rotated, migrated := at.applier.Term() != keyVersion, at.applier.SealRevision() != revision
	if rotated && migrated {
		return nil, &stateerr.Corruption{Err: errors.New("invalid Raft log entry: it both rotates the barrier key " +
			"and migrates the seal")}
	}
	if rotated {
		if err := at.adoptSealRecord(opened.Adopt, opened.Barrier(), parts); err != nil {
			return nil, &stateerr.Corruption{Err: fmt.Errorf("barrier key version %d: %w", at.applier.Term(), err)}
		}
	}
	if migrated {
		if err := at.adoptSealRecord(opened.AdoptSeal, opened.Barrier(), parts); err != nil {
			return nil, &stateerr.Corruption{Err: fmt.Errorf("revision %d of the seal: %w", at.applier.SealRevision(), err)}
		}
	}
	if v := at.applier.MembershipVersion(); v != members {
		if err := at.adoptMembership(opened.Barrier(), v, parts); err != nil {
			return nil, &stateerr.Corruption{Err: fmt.Errorf("membership version %d: %w", v, err)}
		}
	}
	return result, err
}

// adoptMembership verifies and activates the membership record in a log entry. The record must have
// the given version.
func (at *position) adoptMembership(bar *barrier.Barrier, version uint64, parts []logentry.Part) error {
	i := slices.IndexFunc(parts, func(p logentry.Part) bool { return p.Kind == logentry.PartMembership })
	if i < 0 || slices.IndexFunc(parts[i+1:], func(p logentry.Part) bool { return p.Kind == logentry.PartMembership }) >= 0 {
		return errors.New("invalid Raft log entry: it must contain exactly one member list")
	}
	c, err := parseClear(parts[i].Data)
	if err != nil {
		return err
	}
	if err := raftstore.CheckLevel(c.Body, BuildLevel()); err != nil {
		return err
	}
	parsed, err := raftstore.ParseMemberList(c.Body)
	if err != nil {
		return err
	}
	if err := bar.VerifyMAC(MACMembership, c.Body, c.MAC); err != nil {
		return fmt.Errorf("the member list was changed outside of the cluster: %w", err)
	}
	if parsed.Version != version {
		return fmt.Errorf("the member list in the Raft log entry has the unexpected version %d", parsed.Version)
	}
	if parsed.Level != at.applier.Level() {
		return fmt.Errorf("the member list has feature level %d, but the cluster is at level %d",
			parsed.Level, at.applier.Level())
	}
	at.membership, at.unreported = c, parsed
	return nil
}

// openCommands decrypts and decodes the commands of one entry.
func openCommands(bar *barrier.Barrier, parts []logentry.Part) ([]*state.Numbered, error) {
	commands := make([]*state.Numbered, 0, 1)
	for _, p := range parts {
		if p.Kind != logentry.PartCommand {
			continue
		}
		opened, err := bar.Open(CommandName, p.Data)
		if err != nil {
			return nil, &stateerr.Corruption{Err: err}
		}
		n, err := state.Decode(opened)
		if err != nil {
			return nil, err
		}
		commands = append(commands, n)
	}
	return commands, nil
}

// adoptSealRecord verifies and activates the seal record in a log entry. The record must match the
// state. The install callback is the Adopt or AdoptSeal method of seal.Opened.
func (at *position) adoptSealRecord(install func(*seal.Record) error, bar *barrier.Barrier, parts []logentry.Part) error {
	var record ClearRecord
	for _, p := range parts {
		if p.Kind != logentry.PartSeal {
			continue
		}
		if record.Body != nil {
			return errors.New("the Raft log entry has two seal records")
		}
		var err error
		if record, err = parseClear(p.Data); err != nil {
			return err
		}
	}
	if record.Body == nil {
		return errors.New("the Raft log entry has no seal record")
	}
	parsed, err := seal.ParseRecord(record.Body)
	if err != nil {
		return err
	}
	if err := bar.VerifyMAC(MACSeal, record.Body, record.MAC); err != nil {
		return fmt.Errorf("the seal record was changed outside of the cluster: %w", err)
	}
	if err := install(parsed); err != nil {
		return err
	}
	if keyVersion := bar.KeyVersion(); keyVersion != at.applier.Term() {
		return fmt.Errorf("the seal record activates barrier key version %d, which doesn't match the cluster's state",
			keyVersion)
	}
	if parsed.Revision != at.applier.SealRevision() {
		return fmt.Errorf("the seal record has revision %d, which doesn't match the cluster's state", parsed.Revision)
	}
	at.record, at.parsed = record, parsed
	return nil
}
