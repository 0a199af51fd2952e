package audit

import (
	"context"
	"errors"
	"slices"
	"sync"
	"syscall"
	"time"
)

const (
	archivePeriod = time.Minute        // between two rounds, if no rotation asks for one
	recheckPeriod = 7 * 24 * time.Hour // between two checks of one compressed segment

	// Compression waits while more than busyRate records a second are written, so that
	// a peak has the processors to itself: until maxBacklog bytes wait, or less than
	// shortSpace bytes are free.
	busyRate   = 2000
	maxBacklog = 1 << 30
	shortSpace = 1 << 30
)

// archiver is the goroutine that owns the closed segments: it checks, compresses and
// prunes them. No request waits for it, and none of its failures refuses one.
type archiver struct {
	log    *Log
	o      Options
	dir    *directory
	events *events
	cancel context.CancelFunc
	done   chan struct{}

	mu      sync.Mutex
	active  uint64         // first seq of the active segment: all before it are closed
	rotated bool           // since the last round
	fresh   []freshSegment // see restoreCut
	totals  archiveTotals

	working sync.Mutex           // held during a round; guards the rest
	checked map[uint64]time.Time // first seq → when the segment was last read whole
	damaged map[uint64]bool      // by first seq
	clock   steadyClock
	short   bool // of space, as last logged
}

// archiveTotals describe the closed segments as of the last round.
type archiveTotals struct {
	segments, damaged int
	size              int64
	oldest            time.Time // of the first record; zero without segments
}

func newArchiver(l *Log, f *file) *archiver {
	return &archiver{
		log: l, o: f.o, dir: f.dir, events: &f.events, done: make(chan struct{}), active: f.end.segment, rotated: true,
		checked: map[uint64]time.Time{}, damaged: map[uint64]bool{},
	}
}

func (a *archiver) start() {
	ctx, cancel := context.WithCancel(context.Background())
	a.cancel = cancel
	if segments, err := a.list(); err == nil {
		a.count(segments)
	}
	go a.run(ctx)
}

// stop abandons a compression under way; the next start repeats it.
func (a *archiver) stop() {
	a.cancel()
	<-a.done
}

func (a *archiver) run(ctx context.Context) {
	defer close(a.done)
	tick := time.NewTicker(tickPeriod)
	defer tick.Stop()
	var written uint64
	var waits bool // compression, for the end of a peak
	looked, periodic := time.Now(), time.Now()
	for ctx.Err() == nil {
		select {
		case <-ctx.Done():
		case <-tick.C:
		}
		records := a.log.Stats().Records
		busy := float64(records-written) > busyRate*time.Since(looked).Seconds()
		written, looked = records, time.Now()
		a.mu.Lock()
		rotated := a.rotated
		a.rotated = false
		a.mu.Unlock()

		a.working.Lock()
		a.restoreCut()
		settled := a.clock.observe(a.o.Now())
		due := time.Since(periodic) >= archivePeriod
		if due {
			periodic = time.Now()
		}
		if ctx.Err() == nil && (due || rotated || settled || waits && !busy) {
			waits = a.round(ctx, busy, due)
		}
		a.working.Unlock()
	}
}

// round does all that is due, and checks one compressed segment if recheck is set.
// It reports whether compression was put off because the log is busy.
func (a *archiver) round(ctx context.Context, busy, recheck bool) (putOff bool) {
	if !a.dir.inPlace() {
		return false // somebody has put it away
	}
	segments, err := a.list()
	if err != nil {
		a.failed("the audit directory cannot be listed", err)
		return false
	}
	a.count(segments)
	urgent := a.urgent(segments)
	if putOff = busy && !urgent; !putOff {
		for i, s := range segments {
			if a.uncompressed(s) && ctx.Err() == nil {
				segments[i] = a.compress(ctx, s)
			}
		}
	}
	if ctx.Err() != nil {
		return false
	}
	segments = a.prune(slices.DeleteFunc(segments, func(s segment) bool { return s.first == 0 }))
	if recheck && !busy {
		a.recheck(ctx, segments)
	}
	a.count(segments)
	return putOff
}

// list returns the closed segments, without one whose rotation is under way.
func (a *archiver) list() ([]segment, error) {
	a.mu.Lock()
	active := a.active
	a.mu.Unlock()
	segments, err := listSegments(a.dir.FS())
	return slices.DeleteFunc(segments, func(s segment) bool { return s.first >= active }), err
}

func (a *archiver) uncompressed(s segment) bool {
	return (s.has(plainSuffix) || !s.has(indexSuffix)) && !a.damaged[s.first]
}

// urgent reports whether compression cannot wait, and warns when space gets short.
func (a *archiver) urgent(segments []segment) bool {
	free, err := a.dir.free()
	short := err == nil && free < shortSpace
	if short && !a.short {
		a.o.Logger.Warn("less than 1 GiB is free for the audit log, and without space the node refuses requests; free some, or set keep_size or keep_for in the audit block",
			"path", a.dir.path, "free_bytes", free)
	}
	a.short = short
	var backlog int64
	for _, s := range segments {
		if a.uncompressed(s) {
			backlog += s.size
		}
	}
	return short || backlog > maxBacklog || a.o.KeepSize > 0 && sizeOf(segments) > a.o.KeepSize
}

// compress returns the segment as it is afterwards: zero if others have emptied it.
func (a *archiver) compress(ctx context.Context, s segment) segment {
	need := s.size
	if s.has(plainSuffix) {
		need = s.size/4 + min(s.size/4, shortSpace) // records of batches, mostly hashes, shrink least
	}
	if free, err := a.dir.free(); err == nil && free < need+resumeSpace {
		a.failed("a segment of the audit log stays uncompressed: the space that is left is for new records", syscall.ENOSPC)
		return s
	}
	done, err := a.dir.compress(ctx, s.first)
	if err == nil {
		a.forgetFresh(s.first)
		s = done
	} else if slices.Contains(a.restoreCut(), s.first) || a.dropEmptied(s) {
		return segment{}
	}
	a.judge(ctx, s, err)
	return s
}

// recheck reads the segment whose last check is the oldest, if that is long enough
// ago or found damage, and mends its index.
func (a *archiver) recheck(ctx context.Context, segments []segment) {
	due := slices.DeleteFunc(slices.Clone(segments), func(s segment) bool {
		return a.uncompressed(s) || !a.damaged[s.first] && time.Since(a.checked[s.first]) < recheckPeriod
	})
	if len(due) == 0 {
		return
	}
	s := slices.MinFunc(due, func(x, y segment) int { return a.checked[x.first].Compare(a.checked[y.first]) })
	err := readSegment(a.dir.FS(), s.first, func([]byte, *Parsed) error { return ctx.Err() })
	a.judge(ctx, s, err)
	if _, stale := readIndex(a.dir.FS(), s.first); err == nil && stale != nil {
		segments[slices.IndexFunc(segments, func(o segment) bool { return o.first == s.first })] = a.compress(ctx, s)
	}
}

// judge notes how reading a whole segment ended. A damaged one stays as it is.
func (a *archiver) judge(ctx context.Context, s segment, err error) {
	a.checked[s.first] = time.Now()
	switch {
	case err == nil:
		delete(a.damaged, s.first)
	case ctx.Err() != nil:
	case !errors.Is(err, ErrCorrupt):
		a.failed("a segment of the audit log could not be checked or compressed", err)
	case !a.damaged[s.first]:
		a.damaged[s.first] = true
		a.o.Logger.Error("a closed segment of the audit log is damaged; see signet audit verify", "directory", a.dir.path, "error", err)
		a.log.AppendLate(&Record{Type: TypeNode, Operation: opDamaged, Outcome: OutcomeFailed, Detail: err.Error()})
	}
}

func (a *archiver) failed(message string, err error) {
	a.events.failures.Add(1)
	a.o.Logger.Error(message, "directory", a.dir.path, "error", err)
}

// count publishes the totals.
func (a *archiver) count(segments []segment) {
	t := archiveTotals{segments: len(segments), size: sizeOf(segments)}
	for _, s := range segments {
		if a.damaged[s.first] {
			t.damaged++
		}
		if t.oldest.IsZero() {
			_ = readSegment(a.dir.FS(), s.first, func(_ []byte, rec *Parsed) error {
				t.oldest = rec.Time
				return context.Canceled // one is enough
			})
		}
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	a.totals = t
}

func sizeOf(segments []segment) (size int64) {
	for _, s := range segments {
		size += s.size
	}
	return size
}
