package node

import (
	"github.com/signet-kms/signet/audit"
)

// Hash returns the keyed hash of a sensitive value for the audit log. key names the key, issuer or
// policy that the value belongs to. Hash returns "" if b is nil or kind is empty. Pass an empty
// kind for a value that never needs to be compared.
func (n *Node) Hash(kind, key string, b []byte) string {
	if b == nil || kind == "" {
		return ""
	}
	return n.Gate.Hash(audit.Domain{Kind: kind, Key: key}, b)
}
