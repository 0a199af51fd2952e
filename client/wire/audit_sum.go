package wire

import (
	"cmp"
	"fmt"
	"slices"
)

// maxAuditGroups bounds the memory of a sum of counts.
const maxAuditGroups = 100_000

// Add adds o to t.
func (t *AuditTally) Add(o AuditTally) {
	t.Requests += o.Requests
	t.Items += o.Items
	if t.First.IsZero() || !o.First.IsZero() && o.First.Before(t.First) {
		t.First = o.First
	}
	if o.Last.After(t.Last) {
		t.Last = o.Last
	}
}

// Add adds the next page to c. Groups beyond 100,000 go to Other, which makes c incomplete.
func (c *AuditCounts) Add(page AuditCounts) {
	c.Total.Add(page.Total)
	c.Other.Add(page.Other)
	c.Unpaired += page.Unpaired
	id := func(g AuditGroup) string { return fmt.Sprintf("%d%q", g.Start.Unix(), g.Values) }
	index := make(map[string]int, len(c.Groups))
	for i, g := range c.Groups {
		index[id(g)] = i
	}
	for _, g := range page.Groups {
		if i, known := index[id(g)]; known {
			c.Groups[i].Add(g.AuditTally)
		} else if len(c.Groups) < maxAuditGroups {
			index[id(g)], c.Groups = len(c.Groups), append(c.Groups, g)
		} else {
			c.Other.Add(g.AuditTally)
		}
	}
	slices.SortFunc(c.Groups, func(a, b AuditGroup) int {
		return cmp.Or(a.Start.Compare(b.Start), cmp.Compare(b.Requests, a.Requests), slices.Compare(a.Values, b.Values))
	})
	c.Extend(page.AuditCoverage)
	c.Incomplete = c.Incomplete || c.Other.Requests > 0 || c.Other.Items > 0 || c.Unpaired > 0
}

// Extend adds the coverage of a later page to c. It keeps all gaps and caveats, and a node that
// failed to answer once remains unanswered.
func (c *AuditCoverage) Extend(page AuditCoverage) {
	c.Next, c.Incomplete = page.Next, c.Incomplete || page.Incomplete
	c.Progress = page.Progress
	for _, text := range page.Caveats {
		if !slices.Contains(c.Caveats, text) {
			c.Caveats = append(c.Caveats, text)
		}
	}
	for _, n := range page.Nodes {
		i := slices.IndexFunc(c.Nodes, func(o AuditNode) bool { return o.Node == n.Node })
		if i < 0 {
			c.Nodes = append(c.Nodes, n)
			continue
		}
		gaps := slices.Concat(c.Nodes[i].Gaps, n.Gaps)
		slices.SortStableFunc(gaps, func(a, b AuditGap) int {
			return cmp.Or(cmp.Compare(a.From, b.From), cmp.Compare(a.To, b.To), cmp.Compare(a.Cause, b.Cause))
		})
		if c.Nodes[i].Answered {
			c.Nodes[i] = n
		}
		c.Nodes[i].Gaps = slices.CompactFunc(gaps, func(a, b AuditGap) bool { return a.From == b.From && a.To == b.To && a.Cause == b.Cause })
	}
}
