package audit

import (
	"context"
	"slices"
)

// suspectIndex asks the archiver to check a segment's index, and to rebuild it if it is bad.
func (a *archiver) suspectIndex(first uint64) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.badIndex[first], a.woken = true, true
}

// resurvey has the archiver look at a segment again, because its files have changed.
func (a *archiver) resurvey(first uint64) {
	a.segments.changed(first)
	a.wake()
}

// survey adds the seqs, the times, and the stamp of each new or changed segment to the list.
func (a *archiver) survey(ctx context.Context) {
	var surveyed []segment
	for _, s := range a.list() {
		if s.surveyed || s.files.plain || ctx.Err() != nil {
			continue
		}

		s.surveyed = true
		s.stamp = a.dir.stamp(s.first)
		if x, err := readIndex(a.dir.FS(), s.first); err == nil {
			s.last = x.Last
			s.oldest = slices.MinFunc(x.Members, func(a, b member) int { return a.Oldest.Compare(b.Oldest) }).Oldest
			s.newest = slices.MaxFunc(x.Members, func(a, b member) int { return a.Newest.Compare(b.Newest) }).Newest
		} else if s.files.index {
			a.suspectIndex(s.first)
		}
		surveyed = append(surveyed, s)
	}
	a.segments.put(surveyed)
}

// rebuildIndex rebuilds the newest bad index. It does one in a round, so that the work after an
// upgrade yields to load and does not delay pruning.
func (a *archiver) rebuildIndex(ctx context.Context) {
	for _, s := range slices.Backward(a.list()) {
		a.mu.Lock()
		bad := a.badIndex[s.first]
		delete(a.badIndex, s.first)
		a.mu.Unlock()
		if bad && !a.damaged[s.first] && !s.files.plain && s.first > a.dueTo && !a.dir.indexIntact(s.first) {
			a.compress(ctx, s)
			a.wake()
			return
		}
	}
}

// layOut caches the layouts of new segments whose compression is deferred. That takes about 0.5 µs
// a record, which the first search would otherwise spend on the whole backlog.
func (a *archiver) layOut(ctx context.Context) {
	v := a.log.view()
	for _, s := range v.closed {
		if s.files.plain && s.first > a.laidOut {
			a.laidOut = s.first
			if r, err := a.log.openReader(&v, v.around(s.first), ctx.Err); err == nil {
				r.close()
			}
		}
	}
}
