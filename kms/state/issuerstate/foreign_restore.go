package issuerstate

import (
	"github.com/signet-kms/signet/kms/state/btree"
	"github.com/signet-kms/signet/kms/state/clusterstate"
	"github.com/signet-kms/signet/kms/state/internal/msgpack"
)

// A foreign issuer's tokens need no secret of Signet's, so its rules are a credential, and no restore
// may bring back rules that were narrowed or deleted.

// mergeForeign keeps the cluster's foreign issuers as they are. One that only the backup has comes back
// closed, unless its name, an iss or its subject is taken.
func (m *merger) mergeForeign() {
	for _, o := range btree.Values(m.backup.ForeignTree, nil) {
		switch own := m.Foreign(o.Name); {
		case own == nil && m.checkForeign(o) == nil:
			m.putClosed(*o)
			m.report.ForeignIssuers.Restored.Add(o.Name)
		case own == nil || !msgpack.Equal(&own.Rules, &o.Rules):
			m.report.ForeignIssuers.Withheld.Add(o.Name)
		}
	}
}

// CloseForeign closes every foreign issuer for a disaster-recovery restore. The backup cannot know which
// were narrowed or deleted after it.
func (tx *Txn) CloseForeign(report *clusterstate.DisasterReport) {
	for _, f := range btree.Values(tx.ForeignTree, nil) {
		tx.putClosed(*f)
		report.ForeignIssuers++
	}
}

func (tx *Txn) putClosed(f Foreign) {
	f.Closed = true
	tx.foreign.Insert([]byte(f.Name), &f)
}
