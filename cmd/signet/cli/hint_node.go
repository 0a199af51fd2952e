package cli

import (
	"strings"

	"github.com/signet-kms/signet/client"
	"github.com/signet-kms/signet/client/wire"
)

// firstNodeHints explains that a request did not fail over. It returns nil if there is only one
// address, or if the client tries every address for this API path.
func firstNodeHints(path string) []string {
	nodes := client.FromEnvironment().Addresses
	if len(nodes) < 2 || !ConcernsOneNode(path) {
		return nil
	}
	return []string{
		"this command uses only the first address in SIGNET_ADDR: " + nodes[0],
		"to use another node, set SIGNET_ADDR to its address: " + strings.Join(nodes[1:], " or "),
	}
}

// ConcernsOneNode reports whether the client sends requests for path to its first address only.
func ConcernsOneNode(path string) bool {
	switch path {
	case "sys/init", "sys/seal", "sys/unseal", "sys/seal-status", "sys/verify-share", "sys/migrate-seal",
		"sys/audit-rotate", "sys/health", "sys/leader", "sys/metrics", "sys/storage/raft/join":
		return true
	}
	return ceremonyCommand(path) != ""
}

// nodeStateHints returns firstNodeHints for a refusal that another node might not have given.
func nodeStateHints(err *client.Error) []string {
	switch err.Code {
	case wire.Sealed, wire.NotInitialized, wire.AlreadyInitialized, wire.NoLeader, wire.NoLease, wire.CeremonyNonce:
		return firstNodeHints(err.Path)
	}
	return nil
}
