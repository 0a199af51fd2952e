package node

import (
	"github.com/signet-kms/signet/audit"
)

// Hash returns a keyed hash of the sensitive value b, for the audit log. key is not the hashing
// key: it names the transit key, issuer or policy that b belongs to. Two hashes are comparable only
// if they were made with the same kind and key. Hash returns "" if b is nil or kind is empty.
func (n *Node) Hash(kind, key string, b []byte) string {
	if b == nil || kind == "" {
		return ""
	}
	return n.Gate.Hash(audit.Domain{Kind: kind, Key: key}, b)
}
