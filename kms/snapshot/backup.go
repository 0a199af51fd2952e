package snapshot

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"time"

	"github.com/signet-kms/signet/kms/backup"
	"github.com/signet-kms/signet/kms/clock"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/gate"
	"github.com/signet-kms/signet/kms/internal/machine"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/policy"
	"github.com/signet-kms/signet/kms/state"
	"github.com/signet-kms/signet/raftstore"
	"github.com/signet-kms/signet/seal/barrier"
)

// Names of what a backup seals. They differ from those of raft's snapshots, so that
// neither is ever taken for the other.
const (
	backupState = "backup state"
	backupSums  = "backup checksums"
)

// Backup is the whole state at one index, ready to be written down, once. What it
// writes is sealed: it is as secret as the data directory, and opens with the same
// shares.
type Backup struct {
	s    *Service
	c    *node.Call // nil: of the node itself
	meta backup.Meta
	at   *machine.Snapshot
	size int64 // of the state in clear, once it was counted
}

// Backup prepares a backup of what the cluster has now, that is all that was
// acknowledged before. Its record is durable when this returns. It needs read on
// sys/storage/raft/snapshot.
func (s *Service) Backup(ctx context.Context, c *node.Call) (*Backup, error) {
	c.Streams = true
	if err := s.node.Fence(ctx, c); err != nil {
		s.node.Reject(c.Origin, c, err)
		return nil, err
	}
	var b *Backup
	err := s.node.Read(c, node.Operation{Name: "sys/storage/raft/snapshot", Need: policy.Read}, func(a *gate.Admission) (err error) {
		if b, err = s.newBackup(); err == nil {
			b.c = c
			a.Note("index", fmt.Sprint(b.meta.Index))
		}
		return err
	})
	if err != nil {
		return nil, err
	}
	return b, nil
}

// newBackup takes the state as it is; it costs no more than a few pointers.
func (s *Service) newBackup() (*Backup, error) {
	taken, err := s.machine.Snapshot()
	if err != nil {
		return nil, err
	}
	at := taken.(*machine.Snapshot)
	if at.State == nil {
		return nil, errs.Sealed
	}
	roster, err := raftstore.ParseMemberList(at.Membership.Body)
	if err != nil {
		return nil, err
	}
	st := at.State
	return &Backup{s: s, at: at, meta: backup.Meta{
		ClusterID: st.Cluster.ID, ClusterEpoch: roster.Epoch, RosterVersion: roster.Version, Generation: st.Generation,
		Index: st.Index, CommandEpoch: st.Epoch, CommandSeq: st.Seq, Term: at.KeyVersion, Time: time.Unix(0, st.Time).UTC(),
		Made: clock.Now().UTC().Truncate(time.Second), Node: s.store.Identity().NodeID, Software: s.cfg.Version,
	}}, nil
}

// Name is a file name for the backup, by the time of what is in it.
func (b *Backup) Name() string {
	return fmt.Sprintf("signet-%s-%d"+backupSuffix, b.meta.Time.Format("20060102T150405Z"), b.meta.Index)
}

// Write writes the backup as a stream. The state is encoded twice, first to learn
// its length, and never kept. If the node seals meanwhile, or the caller may not have it
// any more, Write fails; what was written then is no backup. That it failed is recorded.
func (b *Backup) Write(w io.Writer) error { return b.s.node.Stream(b.c, w, b.write) }

func (b *Backup) write(w io.Writer) error {
	size, err := b.length()
	if err != nil {
		return err
	}
	content := &backup.Content{
		Meta: b.meta, Seal: b.at.Record.Body, Roster: b.at.Membership.Body,
		State: func(w io.Writer) error {
			return b.sealed(w, stateName(&b.meta), b.at.State.Write)
		},
		Sign: func(sums []byte) ([]byte, error) {
			var out bytes.Buffer
			err := b.sealed(&out, barrier.Name{Kind: backupSums}, func(w io.Writer) error {
				_, err := w.Write(sums)
				return err
			})
			return out.Bytes(), err
		},
	}
	content.Meta.StateSize = barrier.StreamSize(size)
	return backup.Write(w, content)
}

// sealed seals what write writes, under the term that the backup's own seal record
// makes the active one.
func (b *Backup) sealed(w io.Writer, name barrier.Name, write func(io.Writer) error) error {
	stream, err := b.at.Barrier.SealStreamUnder(b.at.KeyVersion, w, name)
	if err != nil {
		return err
	}
	if err := write(stream); err != nil {
		return err
	}
	return stream.Close()
}

func stateName(m *backup.Meta) barrier.Name {
	return barrier.Name{Kind: backupState, Name: fmt.Sprintf("%d.%d", m.CommandEpoch, m.CommandSeq), Version: m.Index}
}

// length is how long the state is in clear.
func (b *Backup) length() (int64, error) {
	if b.size == 0 {
		var clear counter
		if err := b.at.State.Write(&clear); err != nil {
			return 0, err
		}
		b.size = int64(clear)
	}
	return b.size, nil
}

// Warning says of a backup that is too long to be restored into the cluster as it runs
// what can be done with it; "" of any other.
func (b *Backup) Warning() string {
	size, err := b.length()
	if err != nil {
		return "" // writing it says so
	}
	return tooLong(b.at.State, size, b.at.State.Membership.Level)
}

// tooLong is Warning for a state whose length is at most size, and a cluster at a feature
// level. To count what a restore uses of it takes as long as to write it, so only a long
// one is counted.
func tooLong(st *state.State, size int64, level uint64) string {
	limit := state.MaxRestorable(level)
	if size <= limit {
		return ""
	}
	var used counter
	if err := st.Restorable(&used); err != nil || int64(used) <= limit {
		return ""
	}
	return fmt.Sprintf("its state is %d bytes long, and a running cluster takes back %d at the most; restored into an empty data directory it may have any length: see 'signet operator snapshot restore --config'", used, limit)
}

// counter is a writer that only counts.
type counter int64

func (c *counter) Write(p []byte) (int, error) {
	*c += counter(len(p))
	return len(p), nil
}
