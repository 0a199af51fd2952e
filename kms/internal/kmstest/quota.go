package kmstest

import (
	"github.com/signet-kms/signet/kms/quota"
)

func (n *Node) WriteQuota(q quota.Quota) error {
	n.T.Helper()
	return n.Quota.Write(n.T.Context(), n.RootCall("sys/quotas/rate-limit/"+q.Name), q)
}

func (n *Node) WantQuota(q quota.Quota) {
	n.T.Helper()
	if err := n.WriteQuota(q); err != nil {
		n.T.Fatal(err)
	}
}
