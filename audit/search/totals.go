package search

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/signet-kms/signet/audit"
)

// maxBuilds is the number of segments that are read before their totals become available to counts.
const maxBuilds = 32

// Totals keeps hourly and daily totals of a log's compressed segments. They are derived data: a count
// reads the records wherever they are missing, damaged, or outdated. Counts may use them concurrently.
type Totals struct {
	log      *audit.Log
	files    audit.TotalsFiles
	free     func() int64                // returns the free disk space
	trees    atomic.Pointer[[]blockTree] // what counts may use, in the order of seqs
	outdated atomic.Bool                 // an update is due although the segments are the same

	// Only Run uses these.
	blocks map[string]*block       // file name → its block
	read   map[audit.Archived]bool // segments whose seqs without a block are holes
}

// blockTree is a block with the smaller blocks that it adds up: a day consists of hours, and an hour of
// its parts in each segment.
type blockTree struct {
	*block
	parts []blockTree
}

// NewTotals returns the totals of log. They are empty until Run has loaded them.
func NewTotals(log *audit.Log) *Totals {
	t := &Totals{log: log, files: log.TotalsFiles(), free: log.TotalsFiles().Free, read: map[audit.Archived]bool{}}
	t.trees.Store(new([]blockTree))
	return t
}

// Run keeps the totals up to date until ctx ends. It builds none while the log has no hash key. It passes
// errors to failed, and tries again within a minute.
func (t *Totals) Run(ctx context.Context, failed func(error)) {
	tick := time.NewTicker(time.Second)
	defer tick.Stop()
	var seen uint64
	for {
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
		}
		if rounds := t.log.ArchiveRounds(); t.outdated.Swap(false) || rounds != seen {
			seen = rounds
			if err := t.update(ctx); errors.Is(err, errSealed) {
				t.outdated.Store(true)
			} else if err != nil && ctx.Err() == nil {
				failed(err)
			}
		}
	}
}

// update removes the blocks that are of no use anymore, and writes those that are missing.
func (t *Totals) update(ctx context.Context) error {
	for {
		if t.free() < audit.TotalsKeepSpace {
			return t.removeAll()
		}
		if t.mac(nil) == "" {
			return errSealed
		}
		segments := t.log.Archived()
		if err := t.load(segments); err != nil {
			return err
		}
		if err := t.publish(ctx); err != nil {
			return err
		}
		if built, err := t.buildMissing(ctx, segments); err != nil || built == 0 {
			return err
		}
	}
}

// removeAll frees the disk space of all totals. It doesn't need the audit key.
func (t *Totals) removeAll() error {
	t.trees.Store(new([]blockTree))
	clear(t.blocks)
	clear(t.read)
	names, err := t.files.Names()
	for _, name := range names {
		if strings.HasSuffix(name, blockSuffix) {
			err = cmp.Or(err, t.files.Remove(name))
		}
	}
	return err
}

// load makes t.blocks the files that are authentic and current, and removes the others.
func (t *Totals) load(segments []audit.Archived) error {
	names, err := t.files.Names()
	if err != nil {
		return err
	}
	stamps := map[uint64]audit.Stamp{}
	for _, s := range segments {
		stamps[s.From] = s.Stamp
	}
	blocks := map[string]*block{}
	for _, name := range names {
		if !strings.HasSuffix(name, blockSuffix) {
			continue
		}
		b := t.blocks[name]
		if b == nil {
			if b, err = t.readBlock(name); errors.Is(err, errSealed) {
				return err
			}
		}
		if b != nil && b.current(func(first uint64) audit.Stamp { return stamps[first] }) {
			blocks[name] = b
		} else {
			_ = t.files.Remove(name) // a file that remains is not used
		}
	}
	for name := range t.blocks {
		if blocks[name] == nil {
			clear(t.read)
		}
	}
	t.blocks = blocks
	return nil
}

// leaves returns the blocks that were built from records, in the order of seqs.
func (t *Totals) leaves() (all []blockTree) {
	for _, b := range t.blocks {
		if !b.Merged {
			all = append(all, blockTree{block: b})
		}
	}
	slices.SortFunc(all, func(a, b blockTree) int { return cmp.Compare(a.Seqs.From, b.Seqs.From) })
	return all
}

// buildMissing reads the seqs that are in no block, newest first. It returns how many segments it read.
func (t *Totals) buildMissing(ctx context.Context, segments []audit.Archived) (built int, _ error) {
	covered := map[uint64][]audit.Span{} // first seq of a segment → seqs of its blocks
	for _, leaf := range t.leaves() {
		for first := range leaf.Sources {
			covered[first] = append(covered[first], leaf.Seqs)
		}
	}
	for _, s := range slices.Backward(segments) {
		missing := gaps(s.Span, covered[s.From])
		if len(missing) == 0 || t.read[s] {
			continue
		}
		if built == maxBuilds || t.free() < audit.TotalsBuildSpace {
			break
		}
		for _, seqs := range missing {
			if err := t.build(ctx, s, seqs); err != nil {
				return built, err
			}
		}
		built, t.read[s] = built+1, true
	}
	return built, nil
}

// gaps returns the parts of all that are not in covered, which is sorted.
func gaps(all audit.Span, covered []audit.Span) (missing []audit.Span) {
	for _, s := range covered {
		if s.From > all.From {
			missing = append(missing, audit.Span{From: all.From, To: s.From - 1})
		}
		all.From = max(all.From, s.To+1)
	}
	if all.From <= all.To {
		missing = append(missing, all)
	}
	return missing
}

// publish adds up the leaves by hour and by day, hands the result to counts, and removes earlier sums.
func (t *Totals) publish(ctx context.Context) (failed error) {
	trees, used := t.leaves(), map[*block]bool{}
	for _, period := range []time.Duration{time.Hour, 24 * time.Hour} {
		runs := runsOf(trees, period)
		trees = nil
		for _, parts := range runs {
			name := blockName(audit.Span{From: parts[0].Seqs.From, To: parts[len(parts)-1].Seqs.To})
			if t.blocks[name] == nil && ctx.Err() == nil && t.free() >= audit.TotalsBuildSpace {
				failed = cmp.Or(failed, t.merge(ctx, parts))
			}
			if b := t.blocks[name]; b != nil && len(parts) > 1 {
				parts, used[b] = []blockTree{{b, parts}}, true
			}
			trees = append(trees, parts...)
		}
	}
	t.trees.Store(&trees)
	for name, b := range t.blocks {
		if b.Merged && !used[b] {
			delete(t.blocks, name)
			_ = t.files.Remove(name) // the next update tries again
		}
	}
	return failed
}

// runsOf divides trees into runs of consecutive seqs that end in the same period.
func runsOf(trees []blockTree, period time.Duration) (runs [][]blockTree) {
	start := 0
	for i, b := range trees {
		next := i + 1
		if next == len(trees) || trees[next].Seqs.From != b.Seqs.To+1 || !samePeriod(b.Newest, trees[next].Newest, period) {
			runs, start = append(runs, trees[start:next]), next
		}
	}
	return runs
}

func samePeriod(a, b time.Time, period time.Duration) bool {
	return a.Truncate(period).Equal(b.Truncate(period))
}
