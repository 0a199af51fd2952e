package snapshot

import (
	"bytes"
	"context"
	"crypto/rand"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"time"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/gate"
	"github.com/signet-kms/signet/kms/internal/machine"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/internal/random"
	"github.com/signet-kms/signet/kms/internal/translate"
	"github.com/signet-kms/signet/kms/policy"
	"github.com/signet-kms/signet/kms/state"
	"github.com/signet-kms/signet/kms/state/stateerr"
)

// Restore says how a backup is to be restored.
type Restore struct {
	DryRun bool // say what would change, and change nothing
	Force  bool // also if it is older than an earlier restore
	// IdempotencyKey is the caller's, or "": see Call.Idempotent. The request is the
	// backup itself.
	IdempotencyKey string
	// Wrong is what is wrong with the request, nil for nothing. Who may not restore is not
	// told.
	Wrong error
}

const restoreOperation = "sys/storage/raft/restore"

// RestoreBackup merges a backup of this cluster into what it has now: see state.Merge
// for what comes back and what does not. It needs update and sudo on the path that
// was asked for, before it reads anything. Until the backup is read and checked to its
// end, and brought to the other nodes, nothing changes; then one command changes all
// of it. It ends when ctx does, while nothing has changed yet. Errors: errs.BadSnapshot,
// errs.Busy while another backup is read or restored, errs.OutcomeUnknown, and others of a
// write.
func (s *Service) RestoreBackup(ctx context.Context, c *node.Call, r io.Reader, o Restore) (*wire.SnapshotRestore, error) {
	c.Streams = true
	if err := s.node.Fence(ctx, c); err != nil {
		s.node.Reject(c.Origin, c, err)
		return nil, err
	}
	a, err := s.node.Admit(c, node.Operation{Name: restoreOperation, Need: policy.Update | policy.Sudo})
	if err != nil {
		return nil, err
	}
	if o.Wrong != nil {
		return nil, errs.First(s.node.Record(a, o.Wrong), o.Wrong)
	}
	// One at a time: a whole state is in memory meanwhile.
	if !s.readingBackup.TryLock() {
		err := errs.Errorf(errs.Busy, "another snapshot is being read on this node; try again when that is done")
		return nil, errs.First(s.node.Record(a, err), err)
	}
	defer s.readingBackup.Unlock()
	job := &restoring{s: s, c: c, a: a, o: o}
	if err = translate.Error(job.read(ctx, r)); err != nil {
		return nil, s.node.Finish(c, a, err)
	}
	if o.DryRun {
		_, changes := state.Merge(c.View.State, job.b.state, job.caller())
		job.out.Changes = describeChanges(changes)
		return job.out, s.node.Finish(c, a, nil)
	}
	if _, again, err := c.Repeated(a); again {
		if err == nil {
			err = s.node.AwaitBarrier(ctx, c)
		}
		job.out.Generation = c.View.Generation
		return job.out, s.node.Finish(c, a, err)
	}
	return job.run(ctx)
}

// describeChanges converts the result of a merge. Nil, which means "not known", stays nil.
func describeChanges(changes []state.Change) []wire.SnapshotChange {
	if changes == nil {
		return nil
	}
	names := func(n state.Names) wire.SnapshotNames { return wire.SnapshotNames{Count: n.Count, Names: n.First} }
	out := make([]wire.SnapshotChange, len(changes))
	for i, c := range changes {
		out[i] = wire.SnapshotChange{
			What: c.RecordType, Restored: names(c.Restored), Changed: names(c.Changed), Revoked: names(c.Revoked), Withheld: names(c.Withheld),
		}
	}
	return out
}

// restoring is one restore at work.
type restoring struct {
	s      *Service
	c      *node.Call
	a      *gate.Admission
	o      Restore
	b      *openedBackup
	pieces [][]byte // of the state, as it is staged
	sum    []byte   // SHA-256 of the pieces together
	out    *wire.SnapshotRestore
}

// read reads the backup to its end, and finds out all that can be known before
// anything is proposed.
func (j *restoring) read(ctx context.Context, r io.Reader) error {
	file := sha256.New()
	var err error
	if j.b, err = j.s.openBackup(io.TeeReader(r, file), j.c.View.Cluster.ID); err != nil {
		return err
	}
	sum := file.Sum(nil)
	j.out = &wire.SnapshotRestore{DryRun: j.o.DryRun, Snapshot: *j.b.report(j.s.machine.SealRecord()), SHA256: hex.EncodeToString(sum)}
	j.a.Note("index", fmt.Sprint(j.b.meta.Index))
	j.a.Note("generation", fmt.Sprint(j.b.meta.Generation))
	j.a.Note("sha256", j.out.SHA256)
	if j.o.Force {
		j.a.Note("force", "true")
	}
	if j.o.DryRun {
		j.a.Note("dry_run", "true")
	}
	if err := j.refresh(ctx); err != nil {
		return err
	}
	// Every node reads what is staged, in the format of this build.
	if err := j.s.replica.AwaitLevel(ctx, &state.StageRestore{}); err != nil {
		return err
	}
	if j.o.IdempotencyKey != "" && !j.o.DryRun {
		if err := j.c.Idempotent(j.o.IdempotencyKey, []byte(j.c.Path), sum); err != nil {
			return err
		}
		if j.c.EarlierResult() != nil {
			return nil // what was done before is told again, whatever has changed since
		}
	}
	if err := state.MayRestore(j.c.View.State, j.b.state, j.o.Force); err != nil {
		return j.explain(err)
	}
	j.out.Generation = max(j.c.View.Generation, j.b.state.Generation) + 1
	return j.encode(ctx)
}

// refresh decides on what is so now: to read the backup may have taken long. Errors:
// errs.InvalidToken, errs.ApplicationBlocked or errs.PermissionDenied where the caller may not
// any more.
func (j *restoring) refresh(ctx context.Context) error {
	j.c.Fenced = false
	if err := j.s.node.Fence(ctx, j.c); err != nil {
		return err
	}
	if err := j.s.node.Reauthenticate(j.c); err != nil {
		return err
	}
	if !j.c.Caller.Allow(j.c.Path, policy.Update|policy.Sudo) {
		return errs.PermissionDenied
	}
	return nil
}

// explain says of a refusal what can be done.
func (j *restoring) explain(err error) error {
	if errors.Is(err, stateerr.ErrOldGeneration) {
		return errs.Errorf(errs.BadSnapshot, "it is of generation %d, and the cluster is of generation %d: it was restored since; force it if that is what you want",
			j.b.state.Generation, j.c.View.Generation)
	}
	return err
}

// encode makes what is staged, and reads it as every node will: one that could not
// would stop.
func (j *restoring) encode(ctx context.Context) error {
	if w := tooLong(j.b.state, j.b.meta.StateSize, state.Level); w != "" {
		return errs.Errorf(errs.BadSnapshot, "%s", w)
	}
	var buf bytes.Buffer
	if err := j.b.state.Restorable(&buf); err != nil {
		return err
	}
	st, err := state.Read(bytes.NewReader(buf.Bytes()), machine.Parallel)
	if err != nil {
		return err
	}
	j.b.state = st
	j.pieces = state.Pieces(buf.Bytes())
	sum := sha256.Sum256(buf.Bytes())
	j.sum = sum[:]
	return j.s.replica.AwaitLevel(ctx, &state.StageRestore{Of: uint32(len(j.pieces))})
}

// caller is the token that stays: the caller's, or its parent where its last use was
// spent on this request.
func (j *restoring) caller() []byte {
	t := j.c.Token
	if j.c.View.Token(t.Hash) == nil && len(t.Parent) == len(t.Hash) {
		return t.Parent
	}
	return t.Hash
}

// run stages the pieces and commits them.
func (j *restoring) run(ctx context.Context) (*wire.SnapshotRestore, error) {
	s, c, a := j.s, j.c, j.a
	proposal := random.ProposalID()
	if err := translate.Error(a.Intent(hex.EncodeToString(proposal))); err != nil {
		return nil, err
	}
	id := make([]byte, 16)
	_, _ = rand.Read(id) // does not fail: crypto/rand ends the process instead
	err := j.stage(ctx, id)
	if err == nil {
		err = translate.Error(j.refresh(ctx)) // that took its time too
	}
	var done machine.Applied
	if err == nil {
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), commitRestoreTime+time.Duration(len(j.pieces))*commitPieceTime)
		defer cancel()
		done, err = s.proposer.ProposeFor(ctx, &state.Numbered{
			Proposal: proposal, Once: c.Once, Caller: c.Authority(), Rights: c.Rights(),
			Command: &state.CommitRestore{ID: id, Sum: j.sum, Caller: j.caller(), Force: j.o.Force},
		})
		err = j.explain(err)
	}
	if err != nil && !errors.Is(err, errs.OutcomeUnknown) {
		j.abort(ctx, id)
	}
	if err == nil {
		c.Committed(done)
		j.out.Generation = done.State.Generation
		if did, ok := done.Result.(*state.Restored); ok {
			j.out.Generation, j.out.Changes = did.Generation, describeChanges(did.Changes)
		}
	}
	if closeErr := s.node.Record(a, err); closeErr != nil && err == nil {
		err = c.WarnUnrecorded("the restore", closeErr)
	}
	if err != nil {
		return nil, err
	}
	return j.out, nil
}

// How long a restore waits for one piece, and for the command that merges them all,
// which takes each node some time.
const (
	stageTime         = 30 * time.Second
	commitRestoreTime = 2 * time.Minute
	commitPieceTime   = 100 * time.Millisecond // and for each piece
)

// stage brings the pieces into the state, where they do nothing. Its errors say that
// nothing was changed.
func (j *restoring) stage(ctx context.Context, id []byte) error {
	for i, piece := range j.pieces {
		err := j.stageOne(ctx, &state.StageRestore{ID: id, Number: uint32(i), Of: uint32(len(j.pieces)), Data: piece})
		switch {
		case ctx.Err() != nil:
			return errs.Errorf(errs.Busy, "the request ended while the restore was being prepared; nothing was changed")
		case errors.Is(err, errs.OutcomeUnknown):
			return errs.Errorf(errs.NoLeader, "the cluster lost its leader while the restore was being prepared; nothing was changed, try again")
		case err != nil:
			return err
		}
	}
	return nil
}

func (j *restoring) stageOne(ctx context.Context, piece *state.StageRestore) error {
	ctx, cancel := context.WithTimeout(ctx, stageTime)
	defer cancel()
	_, err := j.s.proposer.ProposeFor(ctx, &state.Numbered{Proposal: random.ProposalID(), Caller: j.c.Authority(), Command: piece})
	return err
}

// abort drops what was staged, if it can. What stays is in nobody's way for long.
func (j *restoring) abort(ctx context.Context, id []byte) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), 5*time.Second)
	defer cancel()
	if _, err := j.s.proposer.Propose(ctx, random.ProposalID(), &state.AbortRestore{ID: id}); err != nil {
		j.s.log.Warn("what a restore had prepared could not be dropped yet; it goes by itself", "error", err)
	}
}

// RestoreStatus needs read on sys/storage/raft/snapshot-status.
func (s *Service) RestoreStatus(c *node.Call) (*wire.SnapshotStatus, error) {
	var out *wire.SnapshotStatus
	err := s.node.Read(c, node.Operation{Name: "sys/storage/raft/snapshot-status", Need: policy.Read}, func(*gate.Admission) error {
		out = &wire.SnapshotStatus{Generation: c.View.Generation}
		if g := c.View.Staging(); g != nil {
			out.Restoring = &wire.SnapshotStaging{Pieces: g.Pieces, Of: g.Of, Touched: time.Unix(0, g.Touched).UTC()}
		}
		return nil
	})
	if err != nil {
		return nil, err
	}
	return out, nil
}
