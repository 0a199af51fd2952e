package audit

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"sync"
	"syscall"
	"time"
)

const (
	maxWidth   = 4  // most members that are read at once
	maxRetries = 20 // attempts without progress while files change; about four seconds
)

// walk visits a range of seqs in pieces, without gap or overlap, while segments come and go.
type walk struct {
	log      *Log
	view     view
	left     Span // seqs still to visit
	backward bool
	lenient  bool // a file that the system refuses to read is a hole, not an error

	wants func(*segmentReader, *member) bool // whether to read the member's lines
	pause func() (width int, err error)      // called between units of work
	visit func(*piece) bool                  // false ends the walk

	// outside, if set, reports whether a segment with these times can be skipped without opening it.
	outside func(oldest, newest time.Time) bool

	buffers [maxWidth]memberBuffer
}

func (w *walk) done() bool { return w.left.From > w.left.To }

// run returns errors without paths, because clients see them.
func (w *walk) run(ctx context.Context) error {
	for tries := 0; !w.done(); {
		before, s := w.left, w.view.around(w.left.From)
		if w.backward {
			s = w.view.around(w.left.To)
		}
		err := w.segment(ctx, s)
		if w.left != before {
			tries = 0
		}
		if errors.Is(err, errStale) && tries < maxRetries {
			if err = sleep(ctx, time.Duration(tries)*20*time.Millisecond); err == nil {
				w.view = w.log.view()
			}
			tries++
		} else if w.lenient && isFileError(err) && (errors.Is(err, fs.ErrPermission) || errors.Is(err, syscall.EIO) || errors.Is(err, syscall.EISDIR)) {
			w.emit(&piece{Span: s, cause: HoleDamaged})
			continue
		}
		if err != nil {
			return readError(err)
		}
	}
	return nil
}

func readError(err error) error {
	if e, ok := errors.AsType[*fs.PathError](err); ok {
		return fmt.Errorf("the audit log cannot be read: %w", e.Err)
	}
	return err
}

// segment visits the remaining seqs of one segment.
func (w *walk) segment(ctx context.Context, s Span) error {
	if s.From == 0 {
		return w.beforeOldest(ctx, s)
	}
	if w.skipOutside(s) {
		return nil
	}

	r, err := w.log.openReader(&w.view, s, func() error { _, err := w.pause(); return err })
	if err != nil {
		return err
	}
	defer r.close()
	pieces := slices.DeleteFunc(r.pieces(), func(p piece) bool { return p.To < w.left.From || p.From > w.left.To })
	if w.backward {
		slices.Reverse(pieces)
	}
	for len(pieces) > 0 && !w.done() {
		n, err := w.load(r, pieces)
		if err != nil {
			return err
		}
		for i := 0; i < n && !w.done(); i++ {
			w.emit(&pieces[i])
			pieces[i].lines = nil
		}
		pieces = pieces[n:]
	}
	return nil
}

// skipOutside passes segment s and those beyond it in one piece, as far as the list shows that they are complete and
// outside the walk's period. It reports whether there were any.
func (w *walk) skipOutside(s Span) bool {
	if w.outside == nil {
		return false
	}

	step := 1
	if w.backward {
		step = -1
	}

	var reached *segment
	for i, _ := findSegment(w.view.closed, s.From); 0 <= i && i < len(w.view.closed); i += step {
		next := &w.view.closed[i]
		complete := next.last+1 == w.view.first(i+1)
		remaining := next.first <= w.left.To && next.last >= w.left.From
		if !complete || !remaining || !w.outside(next.oldest, next.newest) {
			break
		}
		reached = next
	}
	if reached == nil {
		return false
	}

	w.emit(&piece{
		Span:   Span{min(s.From, reached.first), max(s.To, reached.last)},
		member: &member{Oldest: reached.oldest, Newest: reached.newest},
	})
	return true
}

// load reads the next few wanted members in parallel, and returns how many pieces are ready.
func (w *walk) load(r *segmentReader, pieces []piece) (n int, err error) {
	width, err := w.pause()
	if err != nil {
		return 0, err
	}
	var wg sync.WaitGroup
	var errs [maxWidth]error
	for used := 0; n < len(pieces) && used < width; n++ {
		p, i := &pieces[n], used
		if p.member == nil || !w.wants(r, p.member) {
			continue
		}
		if used++; used == width {
			errs[i] = r.load(p, &w.buffers[i])
		} else {
			wg.Go(func() { errs[i] = r.load(p, &w.buffers[i]) })
		}
	}
	wg.Wait()
	return n, errors.Join(errs[:]...)
}

func (w *walk) emit(p *piece) {
	p.From, p.To = max(p.From, w.left.From), min(p.To, w.left.To)
	switch {
	case !w.visit(p):
		w.left = Span{From: 1}
	case w.backward:
		w.left.To = p.From - 1
	default:
		w.left.From = p.To + 1
	}
}

func sleep(ctx context.Context, d time.Duration) error {
	if d > 0 {
		select {
		case <-ctx.Done():
		case <-time.After(d):
		}
	}
	return ctx.Err()
}
