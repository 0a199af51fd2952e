package grant

import "github.com/signet-kms/signet/kms/state/btree"

// ResetTime replaces the times that are later than now, in Unix nanoseconds. It ends every family, because a lower
// EndedBefore would otherwise bring revoked ones back.
func (x Txn) ResetTime(now int64) {
	second := Seconds(now)
	for _, path := range x.pathsUnder(nil) {
		p, _ := x.grants.Get(path)
		g := p.unpack()
		g.Families = nil
		g.Created = min(g.Created, second)
		g.Used = min(g.Used, second)
		x.save(path, g, second)
	}

	for _, old := range btree.Values(x.table.clients, nil) {
		c := *old
		c.EndedBefore = min(c.EndedBefore, int64(second))
		x.clients.Insert(pathOf(c.Issuer, c.Name), &c)
	}
}
