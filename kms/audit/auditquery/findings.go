package auditquery

import (
	"fmt"
	"math"
	"slices"

	"github.com/signet-kms/signet/audit/search"
	"github.com/signet-kms/signet/client/wire"
)

// forgery is a range of a node's files with lines that the node may not have written.
type forgery struct {
	seqs   wire.AuditSeqs
	caveat string
}

// checkFindings accounts for the findings against a node's log. An open one concerns every question that
// reaches back before it, since a record that was changed may no longer match. Once it is acknowledged, it
// concerns only a page that shows one of its lines. Lost records remain a gap; see readLosses.
func (f *fanout) checkFindings(p *part) {
	last := uint64(math.MaxUint64) // later seqs are those of a later tree
	for _, t := range slices.Backward(f.call.View.Trees.OfNode(p.id)) {
		for _, found := range t.Findings {
			kind, seqs := found.Problem.Kind, wire.AuditSeqs(found.Problem.Seqs)
			text := fmt.Sprintf("the log of node %s contradicts its checkpoint (finding %d, %s); do not rely on these records, and see 'signet audit verify'",
				p.id, found.Number, wire.AuditProblem{Kind: kind, AuditSeqs: seqs})
			asked := f.filter.FromSeq <= seqs.To && (f.filter.ToSeq == 0 || seqs.From <= f.filter.ToSeq)
			if found.Acknowledged == nil && asked && kind != wire.AuditMissing { // those are gaps
				f.add(caveat{until: timeOf(found.Time), text: text})
			}
			if kind == wire.AuditInserted { // it stands before this record, so it may repeat the seq of the one before
				seqs.From--
				// For appended lines, the finding names only the first seq. The rest are in the same read-back range.
				for _, r := range t.ReadBack {
					if wire.AuditSeqs(r).Has(seqs.To) {
						seqs.To = r.To
					}
				}
			}
			if kind == wire.AuditChanged || kind == wire.AuditRewritten || kind == wire.AuditInserted {
				p.forged = append(p.forged, forgery{wire.AuditSeqs{From: seqs.From, To: min(seqs.To, last)}, text})
			}
		}
		last = min(last, t.First-1)
	}
}

// addForgeries adds the caveats about the hits that are on the page, unless texts has them.
func (p *part) addForgeries(texts []string) []string {
	for _, forged := range p.forged {
		if !slices.Contains(texts, forged.caveat) && slices.ContainsFunc(p.answer.Hits, func(h search.Hit) bool { return forged.seqs.Has(h.Seq) }) {
			texts = append(texts, forged.caveat)
		}
	}
	return texts
}
