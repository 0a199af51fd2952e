package audit

import (
	"errors"
	"io/fs"
	"strconv"
	"strings"
	"time"
)

// prune deletes segments, oldest first, to enforce KeepSize and KeepFor. It returns the remaining
// segments.
func (a *archiver) prune(segments []segment) []segment {
	// An uncompressed segment will soon be compressed, so count it at an eighth of its size.
	// Otherwise older segments would be pruned needlessly. If the disk is nearly full, count the
	// full size.
	free, err := a.dir.free()
	weigh := func(s segment) int64 {
		if s.has(plainSuffix) && (err != nil || free >= lowSpace) {
			return s.size / 8
		}
		return s.size
	}
	var size int64
	for _, s := range segments {
		size += weigh(s)
	}
	for ; len(segments) > 0 && (a.o.KeepSize > 0 || a.o.KeepFor > 0); segments = segments[1:] {
		s, now := segments[0], a.o.Now()
		a.clock.observe(now)
		rule := "keep_size"
		if a.o.KeepSize == 0 || size <= a.o.KeepSize {
			if rule = "keep_for"; a.o.KeepFor == 0 || !a.clock.steady || !a.expired(segments, now) {
				break
			}
		}
		if err := a.remove(s, rule); errors.Is(err, errHeld) {
			break
		} else if err != nil {
			a.failed("a segment of the audit log could not be pruned", err)
			break
		}
		size -= weigh(s)
	}
	return segments
}

// expired reports whether the oldest segment is older than KeepFor. A wrong clock may have dated
// that segment in the future. Its age is then taken from the next segment whose date is in the
// past.
func (a *archiver) expired(segments []segment, now time.Time) bool {
	for _, s := range segments {
		if newest := a.newest(s); !newest.After(now) {
			return !newest.IsZero() && now.Sub(newest) > a.o.KeepFor
		}
	}
	return false
}

// newest returns the time of a segment's newest record, read from the segment's index file. Without
// an index, it returns the file modification time, or zero if that is unknown too.
func (a *archiver) newest(s segment) time.Time {
	if x, err := readIndex(a.dir.FS(), s.first); err == nil {
		return x.newest()
	}
	if info, err := a.dir.Lstat(s.files[len(s.files)-1]); err == nil {
		return info.ModTime()
	}
	return time.Time{}
}

// remove writes an audit record saying that s is pruned, then deletes s. If the disk is full, the
// record is written after the deletion has freed some space. It returns errHeld if s must stay.
func (a *archiver) remove(s segment, rule string) error {
	if a.allow.Load() == nil && a.log.HasTree() {
		return errHeld // nobody would announce it, as in an offline command
	}
	last, err := a.lastSeq(s)
	if err != nil {
		return err
	}
	pruned := Span{s.first, last}.String()
	record := &Record{
		Type: TypeNode, Operation: opPrune, Outcome: OutcomeOK,
		Fields: map[string]string{"pruned": pruned, "rule": rule, "bytes": strconv.FormatInt(s.size, 10)},
	}
	free, err := a.dir.free()
	short := err == nil && free < shortSpace
	if sinks := a.heldBy(last, short); sinks != "" {
		if !short {
			return errHeld
		}
		record.Fields["held_by"] = sinks
		a.o.Logger.Error("pruning audit records that a sink hasn't received, because less than 1 GiB is free", "seqs", pruned, "sinks", sinks)
	}
	if err := a.log.appendOwn(record); err != nil && (!errors.Is(err, errFull) || !a.log.AppendLate(record)) {
		return err
	}
	a.log.journal.flush()
	a.pruned.advance(last, 0)
	for _, name := range s.files {
		if err := a.dir.Remove(name); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
	}
	delete(a.checked, s.first)
	delete(a.damaged, s.first)
	a.events.pruned.Add(1)
	a.o.Logger.Info("pruned a segment of the audit log", "seqs", pruned, "rule", rule)
	return nil
}

var errHeld = errors.New("a sink still needs the segment")

// heldBy returns who still needs a segment. The tree is told last, and only of a segment that would go.
func (a *archiver) heldBy(last uint64, short bool) string {
	var holders []string
	if a.o.HeldBy != nil {
		holders = a.o.HeldBy(last)
	}
	if allow := a.allow.Load(); allow != nil && (short || len(holders) == 0) && !(*allow)(last) {
		holders = append(holders, treeHolder)
	}
	return strings.Join(holders, ",")
}

// lastSeq returns the sequence number of a segment's last record. If the segment has no index file,
// the number is derived from the start of the next segment.
func (a *archiver) lastSeq(s segment) (uint64, error) {
	a.mu.Lock()
	active := a.active
	a.mu.Unlock()
	if x, err := readIndex(a.dir.FS(), s.first); err == nil {
		return min(x.Last, active-1), nil // a forged index must not excuse the loss of future records
	}
	all, err := a.list()
	for _, other := range all {
		if other.first > s.first {
			return other.first - 1, nil
		}
	}
	return active - 1, err
}

// Pruning by age pauses for settleTime after startup, and after the clock jumps by more than
// maxStep. This leaves time to correct a wrong clock before it causes segments to be deleted.
const (
	settleTime = 10 * time.Minute
	maxStep    = time.Minute
)

// steadyClock detects clock steps by comparing wall time with monotonic time. The zero value is
// ready to use.
type steadyClock struct {
	wall   time.Time // wall time of the last call to observe
	seen   time.Time // monotonic time of the last call to observe
	since  time.Time // time of the last clock step
	steady bool
}

// observe records the current time and reports whether the clock has just become steady. The clock
// is steady once it has run for settleTime without a step.
func (c *steadyClock) observe(now time.Time) bool {
	now = now.Round(0)
	if c.seen.IsZero() || (now.Sub(c.wall)-time.Since(c.seen)).Abs() > maxStep {
		c.since = time.Now()
	}
	was := c.steady
	c.wall, c.seen, c.steady = now, time.Now(), time.Since(c.since) >= settleTime
	return c.steady && !was
}
