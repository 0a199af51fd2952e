package proof

import (
	"context"
	"errors"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/signet-kms/signet/audit"
	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/audit/checkpoint"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/gate"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/internal/random"
	"github.com/signet-kms/signet/kms/policy"
)

const (
	maxRunning   = 4               // verifications that one node runs at once
	maxKept      = 256             // running and finished ones
	maxIDLength  = 64              // bytes
	verifyWait   = 2 * time.Second // how long a request waits for the end
	abandonAfter = time.Minute     // a verification that nobody asks for is stopped and forgotten
)

// Verify starts a verification on all nodes, or goes on with one, and returns its state after at most
// two seconds. A node that does not know the id starts anew. It requires update and sudo. Errors:
// errs.BadRequest, errs.ClusterLevel.
func (s *Service) Verify(ctx context.Context, c *node.Call, req wire.AuditVerifyRequest) (out wire.AuditVerification, err error) {
	err = s.read(ctx, c, node.Operation{Name: "sys/audit-log/verify", Need: policy.Update | policy.Sudo}, func(a *gate.Admission) error {
		if len(req.ID) > maxIDLength {
			return errs.Errorf(errs.BadRequest, "id is longer than %d bytes; leave it out to start a verification", maxIDLength)
		}
		if req.ID == "" {
			req.ID = random.UUID()
		}
		answers, err := s.askVerdicts.AskAll(ctx, req)
		if err != nil {
			return err
		}
		out.ID, out.Done = req.ID, true
		for _, answer := range answers {
			if answer.Why == "" && (len(answer.Value) == 0 || slices.ContainsFunc(answer.Value, running)) {
				out.Done = false
			}
		}
		out.Logs, out.Without, err = collect(ctx, s, answers, func(v *wire.AuditVerdict) *wire.AuditLog { return &v.AuditLog })
		return err
	})
	return out, err
}

func running(v wire.AuditVerdict) bool { return !v.Done && v.Error == "" }

// verification is one node's part of a verification.
type verification struct {
	abandon  *time.Timer
	done     chan struct{}
	progress atomic.Uint64

	mu       sync.Mutex
	verdicts []wire.AuditVerdict // empty until the checkpoint is made
	err      error               // why there are none
}

// ownVerdicts is one node's side of Verify.
func (s *Service) ownVerdicts(ctx context.Context, req wire.AuditVerifyRequest) ([]wire.AuditVerdict, error) {
	// A verification needs both disks, and the caller would keep asking for as long as one of them hangs.
	if errors.Is(s.node.Audit.Err(), audit.ErrStalled) || s.node.Store.LogFault() != nil {
		return nil, errs.AuditUnavailable
	}

	job, err := s.verification(req.ID)
	if err != nil {
		return nil, err
	}
	select {
	case <-job.done:
	case <-ctx.Done():
	case <-time.After(verifyWait):
	}
	job.mu.Lock()
	defer job.mu.Unlock()
	verdicts := slices.Clone(job.verdicts)
	if i := slices.IndexFunc(verdicts, running); i >= 0 {
		verdicts[i].Progress = job.progress.Load()
	}
	return verdicts, job.err
}

// verification finds or starts a verification.
func (s *Service) verification(id string) (*verification, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if job := s.verifications[id]; job != nil {
		job.abandon.Reset(abandonAfter)
		return job, nil
	}
	busy := 0
	for _, job := range s.verifications {
		select {
		case <-job.done:
		default:
			busy++
		}
	}
	if busy >= maxRunning || len(s.verifications) >= maxKept {
		return nil, errs.Errorf(errs.Busy, "too many audit log verifications: a node runs at most %d at a time and %d per minute; try again later", maxRunning, maxKept)
	}
	ctx, cancel := context.WithCancel(s.node.Running)
	job := &verification{done: make(chan struct{})}
	job.abandon = time.AfterFunc(abandonAfter, func() {
		cancel()
		s.mu.Lock()
		defer s.mu.Unlock()
		if s.verifications[id] == job {
			delete(s.verifications, id)
		}
	})
	s.verifications[id] = job
	go func() {
		defer close(job.done)
		err := s.verify(ctx, job)
		job.update(func() { job.err = err })
	}()
	return job, nil
}

func (job *verification) update(change func()) {
	job.mu.Lock()
	defer job.mu.Unlock()
	change()
}

// verify makes a checkpoint, and compares the files with each local tree.
func (s *Service) verify(ctx context.Context, job *verification) error {
	for want := s.node.Audit.Committed(); ; {
		t, err := s.checkpoints.Checkpoint(ctx)
		if err != nil {
			return err
		}
		if t.Last() >= want {
			break
		}
	}
	v, err := s.view()
	if err != nil {
		return err
	}
	on := s.node.Audit.Extent()
	trees := s.checkpoints.Local(v)
	verdicts := make([]wire.AuditVerdict, len(trees))
	covered := on.From - 1
	for i, c := range s.cosign.Await(ctx, trees...) {
		t := c.Tree
		trees[i] = t
		if verdicts[i].AuditLog, err = s.ownLog(v, c); err != nil {
			return err
		}
		if covered+1 < t.First {
			verdicts[i].Uncovered = []wire.AuditSeqs{{From: covered + 1, To: t.First - 1}}
		}
		covered = max(on.From-1, checkpoint.InPlace(t).Last())
	}
	job.update(func() { job.verdicts = verdicts })
	for i, t := range trees {
		c, err := s.checkpoints.Check(ctx, t, checkpoint.Options{Paced: true, Visit: func(seq uint64, _ []byte) { job.progress.Store(seq) }})
		job.update(func() { finish(&verdicts[i], c, err) })
	}
	return nil
}

func finish(v *wire.AuditVerdict, c *checkpoint.Check, err error) {
	if c == nil {
		v.Error = err.Error()
		return
	}
	v.Done, v.Checked, v.Problems, v.Unhashed = true, c.Time.UTC(), c.Problems, c.Unhashed
	if c.Seqs.From <= c.Seqs.To {
		v.Compared = &c.Seqs
	}
}
