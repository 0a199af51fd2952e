package auditquery

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/signet-kms/signet/audit/search"
	"github.com/signet-kms/signet/client/keyusage"
	"github.com/signet-kms/signet/client/wire"
)

// maxLineage is the most tokens in a search with descendants. Their accessors must fit into one peer message.
const maxLineage = 10_000

// operationGenerateRoot creates a token that has no parent.
const operationGenerateRoot = "sys/generate-root/finish"

// lineage finds the descendants of a token in the records of their creation, one generation at a time.
type lineage struct {
	id string // identifies the search, all of whose pages share the lineage

	mu       sync.Mutex
	created  time.Time       // when the token was created, or the earliest it can have been; zero until that is known
	found    map[string]bool // accessors, including that of the token itself
	parents  []string        // the generation whose children are being searched; empty at the end
	children []string        // the part of the next generation that has been found
	overflow bool
	next     string // continues the search for the token's creation, or for the current generation
	coverage wire.AuditCoverage
}

// lineageOf returns the lineage of a search. If this node didn't handle the earlier pages, it starts a new one.
func (s *Service) lineageOf(f *fanout) *lineage {
	token := f.query.DescendantsOf
	id := fmt.Sprintf("%q %d %t", token, f.cursor.Began.UnixNano(), f.query.skipRemoved)

	s.mu.Lock()
	defer s.mu.Unlock()
	l := &lineage{id: id, found: map[string]bool{token: true}, parents: []string{token}}
	sameClock := f.call.View.Ahead == 0 // otherwise, the state's times are later than those of the records
	if t := f.call.View.TokenByAccessor(token); t != nil && sameClock {
		l.created = timeOf(t.Created)
	}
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
	f.query.period.from = l.created // not a filter, which would hide the records of a node whose clock is slow
	l.explain(f)
	return true
}

// creations returns the operations in which one token creates another, for a filter.
func creations() map[string]string {
	return map[string]string{"auth/token/create": "", "sys/console/session/open": ""}
}

// filter selects the record of the token's own creation until that time is known, and then those of the tokens that
// the current generation created.
func (l *lineage) filter(token string) search.Filter {
	if !l.created.IsZero() {
		return search.Filter{Accessors: l.parents, Operations: creations()}
	}

	operations := creations()
	operations[operationGenerateRoot] = ""
	for _, login := range forEachAuthType("auth/*/login") { // the token's auth method may have been disabled
		operations[login] = ""
	}
	return search.Filter{Operations: operations, Texts: []string{token}, Exclude: []search.Filter{{Accessor: token}}}
}

// readPage reads one page of the records that filter selects. It ignores the search's own start and nodes, because a
// token can be created long before its use, and on another node. The logs must cover the token's whole life.
func (l *lineage) readPage(ctx context.Context, outer *fanout) wire.AuditProgress {
	token := outer.query.DescendantsOf
	filter := l.filter(token)
	f, err := outer.service.newFanout(outer.call, &query{
		terms:       terms{Mode: oldestFirst, Filter: filter, DescendantsOf: token},
		after:       l.next,
		limit:       maxLimit,
		skipRemoved: outer.query.skipRemoved,
		period:      period{from: l.created, to: outer.filter.To},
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
	records := merge(f.parts, oldestFirst, maxLimit)
	page := f.advance()
	l.next = page.Next

	if l.created.IsZero() {
		l.findCreation(token, records)
	} else {
		l.coverage.Extend(page)
		l.addChildren(records)
	}
	return f.progress(wire.AuditStepDescendants)
}

// findCreation dates a token that is no longer in the state. Without a record, it can have any age.
func (l *lineage) findCreation(token string, records []wire.AuditRecord) {
	for _, hit := range records {
		r := parseRecord(hit.Line)
		generated := r.Operation == operationGenerateRoot && r.Fields["accessor"] == token
		if generated || r.Fields["new_accessor"] == token {
			l.created = hit.Time
			l.next = ""
			return
		}
	}
	if l.next == "" {
		l.created = time.Unix(0, 0)
	}
}

func (l *lineage) addChildren(records []wire.AuditRecord) {
	for _, hit := range records {
		l.add(parseRecord(hit.Line).Fields["new_accessor"])
	}

	switch {
	case l.overflow:
		l.parents = nil
	case l.next == "":
		l.parents = l.children
		l.children = nil
	}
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

	const consequence = ", so descendants that were created there may be missing"
	for _, n := range l.coverage.Nodes {
		if !n.Answered {
			f.lacks = append(f.lacks, "the audit log of node "+n.Node+" couldn't be read"+consequence)
		}
		for _, gap := range n.Gaps {
			f.lacks = append(f.lacks, keyusage.DescribeGap(n.Node, gap)+consequence)
		}
	}
	f.lacks = slices.Compact(f.lacks)
}
