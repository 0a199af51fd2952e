package audit

import (
	"context"
	"errors"
	"io/fs"
	"slices"
	"strconv"
	"strings"
)

// maxPruned is the number of segments that are announced together.
const maxPruned = 100

// prune deletes the segments that are due, oldest first, until it reaches one that must stay.
func (a *archiver) prune(ctx context.Context) error {
	for ctx.Err() == nil {
		v := a.log.view()
		disk, _ := a.dir.space() // an unknown disk counts as one with room
		urgent := disk.free < shortSpace

		due := a.due(&v, disk)
		a.dueTo = 0
		if len(due) > 0 {
			a.dueTo = due[len(due)-1].seqs.To
		}

		held := slices.IndexFunc(due, func(s dueSegment) bool { return a.heldBy(s) != "" })
		if held >= 0 && !urgent {
			due = due[:held]
		}
		if len(due) == 0 {
			return nil
		}

		if a.changedOnDisk(due) {
			a.wake()
			return nil
		}

		a.makeWorkingSpace(due)
		if !a.announce(Span{due[0].first, due[len(due)-1].seqs.To}, urgent) {
			return nil
		}

		for _, s := range due {
			if err := a.remove(s); err != nil {
				return err
			}
		}
	}
	return nil
}

// changedOnDisk reports whether another program has changed any of the segments, and updates the list if so. The log
// must not claim to have pruned what someone else deleted.
func (a *archiver) changedOnDisk(due []dueSegment) (changed bool) {
	for _, s := range due {
		if statSegment(a.dir.FS(), s.first).files != s.files {
			a.segments.changed(s.first)
			changed = true
		}
	}
	return changed
}

// heldBy returns the names of the sinks that still need a segment.
func (a *archiver) heldBy(s dueSegment) string {
	if a.o.HeldBy == nil {
		return ""
	}
	return strings.Join(a.o.HeldBy(s.seqs.To), ",")
}

// makeWorkingSpace deletes indexes if the disk is too full to unseal the node or to announce pruning. Unlike records,
// indexes can be rebuilt, so even a sealed node may delete them.
func (a *archiver) makeWorkingSpace(due []dueSegment) {
	for _, s := range due {
		if disk, _ := a.dir.space(); disk.free >= workingSpace {
			return
		}

		if s.files.index && a.dir.Remove(segmentName(s.first, indexSuffix)) == nil {
			a.segments.changed(s.first)
		}
	}
}

// announce reports whether the records may be deleted without looking like tampering (invariant 1).
func (a *archiver) announce(seqs Span, urgent bool) bool {
	announce := a.announcer.Load()
	if announce == nil {
		return !a.log.HasTree() // nobody would announce it, as in an offline command
	}
	return (*announce)(seqs, urgent)
}

// remove writes an audit record saying that s is pruned, then deletes s. If the disk is full, the
// record is written after the deletion has freed some space.
func (a *archiver) remove(s dueSegment) error {
	pruned := s.seqs.String()
	record := &Record{
		Type: TypeNode, Operation: opPrune, Outcome: OutcomeOK,
		Fields: map[string]string{"pruned": pruned, "rule": s.rule, "bytes": strconv.FormatInt(s.size, 10)},
	}
	if sinks := a.heldBy(s); sinks != "" {
		record.Fields["held_by"] = sinks
		a.o.Logger.Error("pruning audit records that a sink hasn't received, because less than 1 GiB is free", "seqs", pruned, "sinks", sinks)
	}

	if err := a.log.appendOwn(record); err != nil && (!errors.Is(err, errFull) || !a.log.AppendLate(record)) {
		return err
	}
	a.log.journal.flush()
	a.pruned.advance(s.seqs.To, 0)

	var failed error
	for _, name := range s.names() {
		if err := a.dir.Remove(name); !errors.Is(err, fs.ErrNotExist) {
			failed = errors.Join(failed, err)
		}
	}
	a.segments.changed(s.first)
	if failed != nil {
		return failed
	}

	delete(a.checked, s.first)
	delete(a.damaged, s.first)
	a.events.pruned.Add(1)
	a.o.Logger.Info("pruned a segment of the audit log", "seqs", pruned, "rule", s.rule)
	return nil
}
