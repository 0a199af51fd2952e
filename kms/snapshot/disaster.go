package snapshot

import (
	"bytes"
	"context"
	"crypto/sha256"
	"errors"
	"io"
	"time"

	"github.com/signet-kms/signet/kms/backup"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/clusterca"
	"github.com/signet-kms/signet/kms/internal/config"
	"github.com/signet-kms/signet/kms/internal/credential"
	"github.com/signet-kms/signet/kms/internal/machine"
	"github.com/signet-kms/signet/kms/internal/random"
	"github.com/signet-kms/signet/kms/internal/translate"
	"github.com/signet-kms/signet/kms/state"
	"github.com/signet-kms/signet/kms/state/stateerr"
	"github.com/signet-kms/signet/kms/state/stored"
	"github.com/signet-kms/signet/raftstore"
	"github.com/signet-kms/signet/seal"
)

// DisasterRestore is a backup on its way into an empty data directory, of which a new
// cluster is to begin: with the same keys and the same shares, another CA, a later
// epoch, this node alone, and nothing in use. The calls come in this order: Inspect,
// ReadTombstones if there are some, Share or Unwrap until it is open, Prepare, Commit.
// One goroutine uses it. The caller wipes it.
type DisasterRestore struct {
	cfg   config.Config
	now   time.Time
	file  io.ReadSeeker
	size  int64
	tell  func(step string, done, of int64) // progress; done and of are bytes
	facts BackupFile
	meta  *backup.Meta

	record     *seal.Record
	roster     *raftstore.MemberList
	tombstones *readTombstones // nil for none
	unsealing  *seal.Unsealing
	opened     *seal.Opened // nil until there were enough shares

	state *state.State // as it is in the backup; nil before Prepare
}

// BackupFile is what a backup says of itself, and of what opens it.
type BackupFile struct {
	SHA256 []byte
	Meta   backup.Meta
	Record *seal.Record
}

// NewDisasterRestore reads a backup to its end and compares its files with the checksums
// in it. cfg is that of the node; nothing of it is opened. tell is told how far long
// work is, and may be nil. Errors: errs.BadSnapshot, those of file.
func NewDisasterRestore(cfg config.Config, file io.ReadSeeker, tell func(step string, done, of int64)) (*DisasterRestore, error) {
	if tell == nil {
		tell = func(string, int64, int64) {}
	}
	r := &DisasterRestore{cfg: cfg, now: time.Now(), file: file, tell: tell}
	var err error
	if r.size, err = file.Seek(0, io.SeekEnd); err != nil {
		return nil, err
	}
	in, err := r.rewind("reading the backup")
	if err != nil {
		return nil, err
	}
	from := &watched{r: in}
	if err := from.judge(r.inspect(from)); err != nil {
		return nil, err
	}
	return r, nil
}

// rewind is the file from its beginning.
func (r *DisasterRestore) rewind(step string) (io.Reader, error) {
	if _, err := r.file.Seek(0, io.SeekStart); err != nil {
		return nil, err
	}
	return &progress{r: r.file, of: r.size, tell: func(done, of int64) { r.tell(step, done, of) }}, nil
}

// progress tells how much of a reader was read.
type progress struct {
	r        io.Reader
	done, of int64
	tell     func(done, of int64)
}

func (p *progress) Read(b []byte) (int, error) {
	n, err := p.r.Read(b)
	p.done += int64(n)
	p.tell(p.done, p.of)
	return n, err
}

func (r *DisasterRestore) inspect(from io.Reader) error {
	sum := sha256.New()
	b, err := backup.NewReader(io.TeeReader(from, sum))
	if err != nil {
		return err
	}
	if _, err := b.Close(); err != nil {
		return err
	}
	if r.record, err = seal.ParseRecord(b.Seal); err != nil {
		return errs.Errorf(errs.BadSnapshot, "its seal record is damaged")
	}
	if r.record.ClusterID != b.Meta.ClusterID {
		return errs.Errorf(errs.BadSnapshot, "its seal record is of another cluster")
	}
	if r.roster, err = raftstore.ParseMemberList(b.Roster); err != nil {
		return errs.Errorf(errs.BadSnapshot, "its list of members is damaged")
	}
	r.meta = b.Meta
	r.facts = BackupFile{SHA256: sum.Sum(nil), Meta: *b.Meta, Record: r.record}
	r.unsealing = seal.NewUnsealing(r.record)
	return nil
}

// Backup is what the backup says of itself. It is not to be changed.
func (r *DisasterRestore) Backup() BackupFile { return r.facts }

// ReadTombstones reads a tombstones file of the backup's cluster. Errors:
// errs.BadSnapshot, also for one that is older than the backup; those of file.
func (r *DisasterRestore) ReadTombstones(file io.Reader) (*TombstonesFile, error) {
	t, err := parseTombstones(file, r.meta.ClusterID)
	if err != nil {
		return nil, err
	}
	m := t.file.Meta
	if t.older(r.meta) {
		return nil, errs.Errorf(errs.BadSnapshot, "the tombstones are of %s, index %d, and the backup is of %s, index %d: they tell of nothing that happened after it; take later ones",
			m.Time.Format(time.RFC3339), m.Index, r.meta.Time.Format(time.RFC3339), r.meta.Index)
	}
	r.tombstones = t
	return &TombstonesFile{Index: m.Index, Time: m.Time, Node: m.Node, Counts: t.what.Counts()}, nil
}

// Open says whether there were enough shares.
func (r *DisasterRestore) Open() bool { return r.opened != nil }

// Share takes one share. A bad one is named and does not count. Errors: ErrShare….
func (r *DisasterRestore) Share(text string) (seal.Progress, seal.ShareInfo, error) {
	info, _ := r.record.Check(text)
	progress, opened, err := r.unsealing.Submit(text)
	if opened != nil {
		r.opened = opened
	}
	return progress, info, translate.Error(err)
}

// Unwrap opens the backup with what the configured seals unwrap. Error:
// errs.SealUnavailable with the reason of each; the shares open it then.
func (r *DisasterRestore) Unwrap(ctx context.Context) error {
	var why []error
	for _, w := range r.cfg.Seals {
		opened, err := r.record.Unwrap(ctx, w, r.record)
		if err == nil {
			r.opened = opened
			return nil
		}
		why = append(why, errs.SealFailure(w, err))
	}
	return errors.Join(why...)
}

// Unattended says whether Unwrap can do anything.
func (r *DisasterRestore) Unattended() bool { return len(r.cfg.Seals) > 0 && r.record.AutoUnseal() }

// Prepare opens the backup, checks all of it and has the barrier vouch for the
// tombstones, and says what would become of it. It writes nothing. accept is that
// what ended since the backup comes back, where there are no tombstones. Errors:
// errs.BadSnapshot, errs.BadRequest.
func (r *DisasterRestore) Prepare(accept bool) (*Changes, error) {
	switch {
	case r.opened == nil:
		return nil, errs.Sealed
	case accept == (r.tombstones != nil):
		return nil, errs.Errorf(errs.BadRequest, "either there are tombstones, or it is accepted that what ended since the backup comes back")
	}
	in, err := r.rewind("opening the backup")
	if err != nil {
		return nil, err
	}
	sum := sha256.New()
	from := &watched{r: io.TeeReader(in, sum)}
	b, err := readBackup(from, r.opened.Barrier(), r.meta.ClusterID)
	if err := from.judge(err); err != nil {
		return nil, err
	}
	if !bytes.Equal(sum.Sum(nil), r.facts.SHA256) { // the seal record and the roster are those of the first time
		return nil, errs.Errorf(errs.BadSnapshot, "it changed while it was read")
	}
	if level := b.state.Membership.Level; level > state.Level {
		return nil, errs.Errorf(errs.ClusterLevel, "the backup is of a cluster at feature level %d, and this build knows levels up to %d: take a later version", level, state.Level)
	}
	r.state = b.state
	if r.tombstones != nil {
		if err := r.tombstones.vouch(r.opened); err != nil {
			return nil, err
		}
	}
	// A dry run: what depends on the new directory is made up.
	_, report, err := state.DisasterRestore(r.state, r.resurrection(stored.Token{Hash: make([]byte, 32), Accessor: "none"}))
	return report, r.judged(err)
}

func (r *DisasterRestore) judged(err error) error {
	if errors.Is(err, stateerr.ErrOlderTombstones) {
		return errs.Errorf(errs.BadSnapshot, "%v", err)
	}
	return err
}

// resurrection is what the new state is made with, as far as it does not depend on
// the new directory.
func (r *DisasterRestore) resurrection(root stored.Token) *state.DisasterRestoreParams {
	out := &state.DisasterRestoreParams{Now: r.now.UnixNano(), Root: root, DisasterRecovery: stored.DisasterRecovery{Backup: r.facts.SHA256, Epoch: r.epoch()}}
	if r.tombstones != nil {
		out.Tombstones, out.Known = r.tombstones.what, r.tombstones.known()
	}
	return out
}

// epoch is the new cluster's: members of the former one are turned away by it, and
// by the CA.
func (r *DisasterRestore) epoch() uint64 {
	epoch := max(1, r.roster.Epoch)
	if r.tombstones != nil {
		epoch = max(epoch, r.tombstones.file.Meta.ClusterEpoch)
	}
	return epoch + 1
}

// RestoredCluster is a cluster that is ready to begin.
type RestoredCluster struct {
	NodeID     string
	ClusterID  string
	Epoch      uint64 // of the cluster
	Index      uint64
	Generation uint64
	Term       uint64           // of the barrier
	RootToken  credential.Token // shown once: no other token is good
}

// Commit writes the data directory, which is whole when it returns nil. Errors:
// raftstore.ErrNotEmpty, raftstore.ErrLocked, those of the file system; it can then
// be done again from the beginning.
func (r *DisasterRestore) Commit() (*RestoredCluster, error) {
	if r.state == nil {
		return nil, errs.Sealed
	}
	// A term of its own: nothing that is sealed from here on opens in the former
	// cluster, and nothing that was sealed there since its last known term opens here.
	record, err := r.opened.NextKeyVersion(r.now.UnixNano())
	if err != nil {
		return nil, err
	}
	if err := r.opened.Adopt(record); err != nil {
		return nil, err
	}
	seed, err := raftstore.OpenSeed(r.cfg.Store)
	if err != nil {
		return nil, err
	}
	defer seed.Close()
	snapshot, root, err := r.snapshot(record, seed.Identity())
	if err != nil {
		return nil, err
	}
	st := snapshot.State
	r.tell("writing the data directory", 0, 0)
	if err := seed.Fill(st.Index, snapshot); err != nil {
		return nil, err
	}
	return &RestoredCluster{
		NodeID: seed.Identity().NodeID, ClusterID: st.Cluster.ID, Epoch: st.DisasterRecovery.Epoch, Index: st.Index,
		Generation: st.Generation, Term: st.Term, RootToken: root,
	}, nil
}

// snapshot is all that the new cluster begins with.
func (r *DisasterRestore) snapshot(record *seal.Record, id raftstore.Identity) (*machine.Snapshot, credential.Token, error) {
	bar := r.opened.Barrier()
	root := credential.NewToken(r.state.Cluster.TokenKey)
	in := r.resurrection(stored.Token{
		Hash: root.Hash(), Accessor: random.Text(24), Policies: []string{"root"}, DisplayName: "root", Path: "auth/token/root", Created: r.now.UnixNano(),
	})
	cert, key, err := clusterca.New(r.meta.ClusterID)
	if err != nil {
		return nil, credential.Token{}, err
	}
	roster := &raftstore.MemberList{ClusterID: r.meta.ClusterID, Epoch: r.epoch(), Version: r.meta.RosterVersion + 1, Level: r.state.Membership.Level, CA: cert, Members: []raftstore.Member{{
		NodeID: id.NodeID, Incarnation: id.Incarnation, TLSKey: id.Public, Address: r.cfg.Store.Address, APIAddress: r.cfg.APIAddr, Suffrage: raftstore.Voter,
	}}}
	in.CAKey, in.MembershipVersion, in.Term, in.SealRevision = key, roster.Version, bar.KeyVersion(), record.Revision
	st, _, err := state.DisasterRestore(r.state, in)
	if err != nil {
		return nil, credential.Token{}, r.judged(err)
	}
	rosterBody, err := roster.Marshal()
	if err != nil {
		return nil, credential.Token{}, err
	}
	recordBody, err := record.Marshal()
	if err != nil {
		return nil, credential.Token{}, err
	}
	s := &machine.Snapshot{State: st, Barrier: bar, KeyVersion: bar.KeyVersion()}
	if s.Record.MAC, err = bar.MAC(machine.MACSeal, recordBody); err != nil {
		return nil, credential.Token{}, err
	}
	if s.Membership.MAC, err = bar.MAC(machine.MACMembership, rosterBody); err != nil {
		return nil, credential.Token{}, err
	}
	s.Record.Body, s.Membership.Body = recordBody, rosterBody
	return s, root, s.ReadBack(r.opened)
}

// Wipe overwrites the root key and the shares.
func (r *DisasterRestore) Wipe() {
	r.opened.Wipe()
	r.unsealing.Reset()
}

// Changes is what a restore into an empty directory changes.
type Changes = state.DisasterRestoreReport
