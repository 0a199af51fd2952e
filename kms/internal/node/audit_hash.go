package node

import (
	"github.com/signet-kms/signet/audit"
)

// Hash is the keyed hash of a sensitive value of a key, issuer or policy for the log;
// "" for nil, which stands for absent, and for a value without a kind, which nobody
// compares.
func (n *Node) Hash(kind, key string, b []byte) string {
	if b == nil || kind == "" {
		return ""
	}
	return n.Gate.Hash(audit.Domain{Kind: kind, Key: key}, b)
}
