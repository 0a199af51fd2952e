package search

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"math"
	"slices"

	"github.com/signet-kms/signet/audit"
)

const maxIntents = 2000 // most intents that wait for their outcomes

// intents holds the intents whose outcome has not been seen. A write is counted at its outcome, and
// at its intent only if the log has no outcome, as after a crash.
type intents map[writeID]*audit.Record

type writeID struct{ request, proposal string }

// add reports whether there was room for r.
func (open intents) add(r *audit.Record) bool {
	if len(open) == maxIntents {
		return false
	}
	open[writeID{r.RequestID, r.Proposal}] = new(*r)
	return true
}

func (open intents) close(r *audit.Record) {
	if r.Type == audit.TypeOutcome {
		delete(open, writeID{r.RequestID, r.Proposal})
	}
}

func (open intents) sorted() []*audit.Record {
	return slices.SortedFunc(maps.Values(open), func(a, b *audit.Record) int { return cmp.Compare(a.Seq, b.Seq) })
}

// closeAll looks for the outcomes that the count skipped or did not reach. If some are not found,
// it returns the holes that may have them.
func (open intents) closeAll(ctx context.Context, log *audit.Log) (holes []audit.Hole, _ error) {
	if len(open) == 0 {
		return nil, nil
	}
	ctx, cancel := withGrace(ctx)
	defer cancel()
	terms := [][]audit.Term{{{Field: "type", Value: audit.TypeOutcome}}}
	var ids []audit.Term
	for id := range open {
		if id.request != "" {
			ids = append(ids, audit.Term{Field: "request_id", Value: id.request})
		}
	}
	if len(ids) == len(open) {
		terms = append(terms, ids)
	}
	var pruned error
	err := log.Scan(ctx, audit.Scan{
		Seqs: audit.Span{From: open.sorted()[0].Seq, To: math.MaxUint64}, Terms: terms, HeadStart: graceStart,
		Visit: func(batch []audit.Entry) bool {
			if h := batch[0].Hole; h != nil && h.Cause == audit.HolePruned {
				pruned = errors.New("the outcomes may have been pruned meanwhile")
			} else if h != nil && len(holes) < MaxHoles {
				holes = audit.AddHole(holes, *h)
			}
			open.close(&batch[0].Record.Record)
			return len(open) > 0
		},
	})
	if len(open) == 0 {
		holes = nil
	}
	return holes, cmp.Or(err, pruned)
}
