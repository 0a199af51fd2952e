package search

import (
	"strings"

	"github.com/signet-kms/signet/audit"
	"github.com/signet-kms/signet/client/mountpath"
)

// Values of Filter.Kind. They do not depend on a record's outcome.
const (
	KindUse    = "use"    // a cryptographic operation with a key
	KindLogin  = "login"  // getting, renewing or using up the caller's own credential
	KindRead   = "read"   // a request that changes nothing and uses no key
	KindChange = "change" // any other request
	KindNode   = "node"   // an event of the node, such as a start or an alarm
)

// Kinds returns the values of Filter.Kind.
func Kinds() []string { return []string{KindUse, KindChange, KindLogin, KindRead, KindNode} }

// hasKind reports whether r is of the given kind. A revocation that had to decrypt its JWT is both a
// change and a use. Any other record has one kind.
func hasKind(r *audit.Record, kind string) bool {
	return kind == kindOf(r) || kind == KindUse && r.Fields["encrypted_key"] != ""
}

// kindOf classifies a record. An operation that it does not know is a change unless its method only
// reads, so that a new write is never hidden among the reads.
func kindOf(r *audit.Record) string {
	switch operation := r.OperationName(); operation {
	case "transit/sign", "transit/verify", "transit/hmac", "transit/encrypt", "transit/decrypt", "transit/rewrap", "transit/datakey",
		"transit/keys/csr", "jwt/sign", "jwt/token", "jwt/grant", "jwt/grant/replace", "jwt/verify", "jwt/decrypt", "jwt/authorize", "jwt/introspect",
		"jwt/userinfo", "jwt/spend", "transit/reserve-encryptions":
		return KindUse
	case "auth/approle/use", "auth/token/renew-self", "auth/token/use",
		"sys/console/session/open", operationRenewSession, "sys/console/session/close":
		return KindLogin
	case "audit/question", "audit/public-reads", "sys/audit-hash", "sys/policy/check", "sys/wrapping/lookup", "sys/verify-share",
		"auth/approle/secret-id/lookup", "sys/storage/raft/snapshot-verify", "transit/hash", "transit/random",
		"sys/audit-log/checkpoint", "sys/audit-log/verify", "sys/audit-log/consistency", "sys/audit-log/receipt", "jwt/status":
		return KindRead
	default:
		atMethod := strings.HasPrefix(operation, "auth/") && r.Type == audit.TypeRequest
		if mountpath.IsLogin(operation) || atMethod && (strings.HasSuffix(operation, "/oidc/auth_url") || strings.HasSuffix(operation, "/oidc/callback")) {
			return KindLogin
		}
		if atMethod && strings.Count(operation, "/") == 2 && strings.HasSuffix(operation, "/explain") || strings.HasPrefix(operation, "sys/capabilities") || strings.HasPrefix(operation, "auth/token/lookup") || r.Fields["dry_run"] == "true" {
			return KindRead
		}
	}
	switch {
	case r.Type == audit.TypeIntent || r.Proposal != "":
		return KindChange
	case r.Method == "GET" || r.Method == "HEAD" || r.Method == "LIST":
		return KindRead
	case r.Method == "" && r.Type != audit.TypeOutcome:
		return KindNode
	}
	return KindChange
}

const operationRenewSession = "sys/console/session/renew"

// isRoutine reports whether Filter.SkipReads leaves r out. A backup is a read, but it holds every key.
// An intent has no outcome.
func isRoutine(r *audit.Record) bool {
	if r.Outcome != audit.OutcomeOK && r.Type != audit.TypeIntent {
		return false
	}
	return r.Operation == operationRenewSession || kindOf(r) == KindRead && r.Operation != "sys/storage/raft/snapshot"
}
