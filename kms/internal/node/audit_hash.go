package node

import (
	"github.com/signet-kms/signet/audit"
)

// Hash returns a keyed hash of the sensitive value b, for the audit log. Hashes are comparable only
// if they have the same kind and key arguments. The key argument names the transit key, issuer or
// policy that the value belongs to. Hash returns "" if b is nil or kind is empty.
func (n *Node) Hash(kind, key string, b []byte) string {
	if b == nil || kind == "" {
		return ""
	}
	return n.Gate.Hash(audit.Domain{Kind: kind, Key: key}, b)
}
