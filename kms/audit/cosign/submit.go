package cosign

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"filippo.io/torchwood"

	"github.com/signet-kms/signet/audit/merkle"
	"github.com/signet-kms/signet/audit/witness"
	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/audit/checkpoint"
	"github.com/signet-kms/signet/kms/clock"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/state/auditstate"
)

// maxRequests bounds an exchange. It takes a second request to start from the witness's size, and a
// third if somebody else has given it a checkpoint meanwhile.
const maxRequests = 3

// exchange has witness i cosign h, and notes the result. The link is marked busy.
func (s *Service) exchange(ctx context.Context, l *log, h *head, i int) {
	t, k := h.tree, l.links[i]
	c, err := s.submit(ctx, l, h, i)
	if errors.Is(err, witness.ErrUnregistered) {
		err = s.withRegistration(t, err)
	}

	s.mu.Lock()
	before, behind := k.err, l.latest.tree.Head.Size != t.Head.Size
	if k.err, k.inStep = err, err == nil; err == nil {
		h.lines[i] = c.Line
		k.kept = kept{Checkpoint: string(h.signed), Cosignature: string(c.Line), Held: t.Head.Size}
		k.size, k.time, k.reported, k.pause, k.retry, k.waiting = t.Head.Size, c.Time, false, 0, time.Time{}, time.Time{}
		if behind {
			k.waiting = clock.Now().UTC()
		}
	} else {
		k.pause = min(max(2*k.pause, minPause), maxPause)
		k.retry = time.Now().Add(k.pause)
	}
	k.busy = false
	byAll := !slices.ContainsFunc(h.lines, func(line []byte) bool { return line == nil })
	s.mu.Unlock()

	switch name := s.witnesses[i].Name; {
	case err == nil && before != nil:
		s.say.Info("a witness has resumed cosigning the audit log", "witness", name, "tree", t.ID)
	case err != nil && ctx.Err() == nil && (before == nil || errors.Is(before, witness.ErrUnregistered) != errors.Is(err, witness.ErrUnregistered)):
		s.say.Warn("could not get a witness to cosign the audit log; retrying", "witness", name, "tree", t.ID, "error", err)
	}
	if err == nil {
		if err := errors.Join(s.writeKept(t.ID, l), s.writeCheckpoint(t.ID, l)); err != nil {
			s.say.Warn("a cosignature could not be written to the audit directory", "tree", t.ID, "error", err)
		}
	}
	if byAll {
		_ = s.checkpoints.ReportCosigned(ctx, t) // if that fails, the next checkpoint tries again
	}
}

// withRegistration adds what the witness's operator needs.
func (s *Service) withRegistration(t *auditstate.Tree, err error) error {
	v := s.node.Replica.View()
	if v == nil {
		return err
	}
	signed, failed := checkpoint.Sign(v.State, t, nil)
	if failed != nil {
		return err
	}
	return fmt.Errorf("%w; check its url, and have its operator register the origin %s with the key %s", err, checkpoint.Describe(v.State, t).Origin, signed.Key)
}

func (s *Service) submit(ctx context.Context, l *log, h *head, i int) (c witness.Cosignature, err error) {
	t, k := h.tree, l.links[i]
	var old int64
	s.mu.Lock()
	if k.inStep {
		old = k.Held
	}
	s.mu.Unlock()
	for range maxRequests {
		proof, _, failed := s.node.Audit.Tree(t.ID).ProveTree(t.Head.Tree(), old)
		if errors.Is(failed, merkle.ErrTiles) {
			return c, fmt.Errorf("can't prove that the log extends the witness's checkpoint of size %d, "+
				"because the stored hashes are damaged or pruned; "+
				"run 'signet audit verify', and if that doesn't help, ask the witness's operator to register the log again", old)
		} else if failed != nil {
			return c, failed
		}
		s.noteOffer(t, l, k, old)
		c, err = s.witnesses[i].AddCheckpoint(ctx, old, proof, h.signed)
		conflict, ok := errors.AsType[*witness.Conflict](err)
		switch {
		case errors.Is(err, witness.ErrInconsistent), ok && conflict.Size == old && old == t.Head.Size: // the latter is an older way to say it
			return c, s.forked(ctx, t, k, i, old, fmt.Sprintf("holds a checkpoint of size %d that this log does not continue", old))
		case !ok:
			return c, err
		case conflict.Size > t.Head.Size:
			return c, s.beyond(ctx, t, k, i, conflict.Size)
		}
		old = conflict.Size
		s.mu.Lock()
		k.Held = old
		s.mu.Unlock()
	}
	return c, fmt.Errorf("the witness reports a different checkpoint size in each response: %w", err)
}

// noteOffer writes down the size that the witness will hold if it takes the checkpoint, since its
// answer may get lost. A witness that holds any size refuses an offer from size 0.
func (s *Service) noteOffer(t *auditstate.Tree, l *log, k *link, old int64) {
	s.mu.Lock()
	changed := k.Held == old && k.Sent != t.Head.Size
	if changed {
		k.Sent = t.Head.Size
	}
	s.mu.Unlock()
	if changed {
		_ = s.writeKept(t.ID, l) // a full disk must not keep the checkpoint from the witness
	}
}

// beyond judges a witness that holds more than was offered. The head may have moved on, and after a
// rebuild the tree has yet to take in the records on disk.
func (s *Service) beyond(ctx context.Context, t *auditstate.Tree, k *link, i int, size int64) error {
	want := s.node.Audit.Committed()
	current, err := s.checkpoints.Checkpoint(ctx)
	if err == nil {
		err = s.node.Replica.AwaitFresh(ctx, 0, true)
	}
	if v := s.node.Replica.View(); v != nil && v.Trees.ByID(t.ID) != nil {
		t = v.Trees.ByID(t.ID)
	} else if err == nil {
		err = errs.Sealed
	}
	if err != nil || current.Last() < want || size <= t.Head.Size {
		return fmt.Errorf("the witness has a checkpoint of size %d, and this node hasn't finished hashing that many records", size)
	}
	return s.forked(ctx, t, k, i, size, fmt.Sprintf("holds a checkpoint of size %d, and this log was shorter", size))
}

// forked reports the finding against a tree whose witness holds size, and returns the witness's error.
// The fork lies after the last checkpoint that the witness cosigned, if that is one of this tree's.
func (s *Service) forked(ctx context.Context, t *auditstate.Tree, k *link, i int, size int64, what string) error {
	s.mu.Lock()
	reported, cosigned := k.reported, k.Checkpoint
	s.mu.Unlock()
	if !reported {
		seqs := auditstate.Seqs{From: t.First, To: t.First + uint64(size) - 1}
		if c, err := parse(cosigned); err == nil && c.N < size && c.N <= t.Head.Size {
			if _, root, err := s.node.Audit.Tree(t.ID).ProveTree(t.Head.Tree(), c.N); err == nil && root == c.Hash {
				seqs.From += uint64(c.N)
			}
		}
		err := s.checkpoints.Report(ctx, t, auditstate.Problem{Kind: wire.AuditForked, Seqs: seqs, Detail: "witness " + s.witnesses[i].Name + " " + what})
		s.mu.Lock()
		k.reported = err == nil
		s.mu.Unlock()
	}
	return fmt.Errorf("the witness %s; this node was rolled back to an earlier state, or a copy of it is running elsewhere", what)
}

// parse reads a signed checkpoint without verifying it.
func parse(signed string) (torchwood.Checkpoint, error) {
	text, _, _ := strings.Cut(signed, "\n\n")
	return torchwood.ParseCheckpoint(text + "\n")
}
