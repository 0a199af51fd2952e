package auditquery

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/signet-kms/signet/audit/search"
	"github.com/signet-kms/signet/client/wire"
)

// maxLineage is the most tokens in a search with descendants. Their accessors must fit into one peer message.
const maxLineage = 10_000

// lineage finds the descendants of a token in the records of their creation, one generation at a time.
type lineage struct {
	id string // identifies the search, all of whose pages share the lineage

	mu       sync.Mutex
	found    map[string]bool // accessors, including that of the token itself
	parents  []string        // the generation whose children are being searched; empty at the end
	children []string        // the part of the next generation that has been found
	overflow bool
	coverage wire.AuditCoverage // Next continues the search for the current generation
}

// lineageOf returns the lineage of a search. If this node didn't handle the earlier pages, it starts a new one.
func (s *Service) lineageOf(f *fanout) *lineage {
	token := f.query.DescendantsOf
	id := fmt.Sprintf("%q %d %t", token, f.cursor.Began.UnixNano(), f.query.skipRemoved)

	s.mu.Lock()
	defer s.mu.Unlock()
	l := &lineage{id: id, found: map[string]bool{token: true}, parents: []string{token}}
	if i := slices.IndexFunc(s.lineages, func(other *lineage) bool { return other.id == id }); i >= 0 {
		l = s.lineages[i]
		s.lineages = slices.Delete(s.lineages, i, i+1)
	}
	if len(s.lineages) == maxRequests {
		s.lineages = slices.Delete(s.lineages, 0, 1)
	}
	s.lineages = append(s.lineages, l)
	return l
}

// resolveDescendants widens the filter to the token's descendants, if the query asks for them. If finding them has
// used up this page's time, it describes an empty page in out, and returns false.
func (f *fanout) resolveDescendants(ctx context.Context, out *wire.AuditCoverage) bool {
	if f.query.DescendantsOf == "" {
		return true
	}
	l := f.service.lineageOf(f)
	l.mu.Lock()
	defer l.mu.Unlock()

	deadline := time.Now().Add(f.service.scanTime / 3)
	for len(l.parents) > 0 {
		progress := l.readPage(ctx, f)
		if ctx.Err() != nil || time.Now().After(deadline) {
			*out = wire.AuditCoverage{Next: f.cursor.String(), Incomplete: f.cursor.Lost, Progress: progress}
			return false
		}
	}

	f.filter.Accessor = ""
	f.filter.Accessors = slices.Sorted(maps.Keys(l.found))
	l.explain(f)
	return true
}

// readPage reads one page of the tokens that the current generation created. It ignores the search's own times and
// nodes, because a token can be created long before its use, and on another node.
func (l *lineage) readPage(ctx context.Context, outer *fanout) wire.AuditProgress {
	filter := search.Filter{
		Accessors:  l.parents,
		Operations: map[string]string{"auth/token/create": "", "sys/console/session/open": ""},
	}
	f, err := outer.service.newFanout(outer.call, &query{
		terms:       terms{Mode: oldestFirst, Filter: filter, DescendantsOf: outer.query.DescendantsOf},
		after:       l.coverage.Next,
		limit:       maxLimit,
		skipRemoved: outer.query.skipRemoved,
	})
	if err != nil {
		l.parents = nil
		l.coverage.Caveats = append(l.coverage.Caveats, "can't search for the token's descendants: "+err.Error())
		return wire.AuditProgress{}
	}

	f.round(ctx)
	if ctx.Err() != nil { // the nodes aren't at fault, so let a retry read this page again
		return wire.AuditProgress{}
	}
	for _, hit := range merge(f.parts, oldestFirst, maxLimit) {
		l.add(parseRecord(hit.Line).Fields["new_accessor"])
	}
	l.coverage.Extend(f.advance())

	switch {
	case l.overflow:
		l.parents = nil
	case l.coverage.Next == "":
		l.parents = l.children
		l.children = nil
	}
	return f.progress(wire.AuditStepDescendants)
}

func (l *lineage) add(accessor string) {
	switch {
	case accessor == "" || l.found[accessor]:
	case len(l.found) == maxLineage:
		l.overflow = true
	default:
		l.found[accessor] = true
		l.children = append(l.children, accessor)
	}
}

// explain tells the caller why descendants may be missing.
func (l *lineage) explain(f *fanout) {
	f.lacks = append(f.lacks, l.coverage.Caveats...)
	if l.overflow {
		f.lacks = append(f.lacks, fmt.Sprintf("the token has too many descendants, so the search covers only %d "+
			"tokens; search separately for each new_accessor in its auth/token/create records", maxLineage))
	}

	for _, n := range l.coverage.Nodes {
		if !n.Answered || len(n.Gaps) > 0 {
			f.lacks = append(f.lacks, fmt.Sprintf("some of node %s's log couldn't be searched, "+
				"so descendants that were created there may be missing", n.Node))
		}
		if n.FirstSeq > 1 {
			f.call.Warnf("node %s has pruned its records before %s, so the search misses any descendants that "+
				"were created there earlier", n.Node, n.Oldest.Format(time.RFC3339))
		}
	}
}
