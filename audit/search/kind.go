package search

import (
	"strings"

	"github.com/signet-kms/signet/audit"
	"github.com/signet-kms/signet/audit/operation"
)

// Values of Filter.Kind. They do not depend on a record's outcome.
const (
	KindUse    = string(operation.Use)
	KindLogin  = string(operation.Login)
	KindRead   = string(operation.Read)
	KindChange = string(operation.Change)
	KindNode   = string(operation.Node)
)

const (
	operationBackup       = "sys/storage/raft/snapshot"
	operationRenewSession = "sys/console/session/renew"
)

// Kinds returns the values of Filter.Kind.
func Kinds() []string { return []string{KindUse, KindChange, KindLogin, KindRead, KindNode} }

// hasKind reports whether r is of the given kind. A revocation that had to decrypt its JWT is both a
// change and a use. Any other record has one kind.
func hasKind(r *audit.Record, kind string) bool {
	return kind == kindOf(r) || kind == KindUse && r.Fields["encrypted_key"] != ""
}

// kindOf classifies a record by its operation and, where that is ambiguous, by its method. An unknown
// operation is a change unless its method only reads, so that a new write is never hidden among the reads.
// audit.KindTerms must agree with these rules.
func kindOf(r *audit.Record) string {
	op, _ := operation.Named(r.OperationName())
	switch {
	case op.Kind == operation.Use || op.Kind == operation.Login:
		return string(op.Kind)
	case r.Path == "auth/token/renew-self": // shares its operation with the renewal of another token
		return KindLogin
	case r.Fields["dry_run"] == "true":
		return KindRead
	case r.Type == audit.TypeIntent || r.Proposal != "":
		return KindChange
	case r.Method == "GET" || r.Method == "HEAD" || r.Method == "LIST", op.Kind == operation.Read && !mayBeWritePath(op.Name):
		return KindRead
	case r.Method == "" && r.Type != audit.TypeOutcome:
		return KindNode
	}
	return KindChange
}

// mayBeWritePath reports whether the name of a read is also the path of a write, as for a restore or for a
// role that is named "list". A write that is rejected before it has an operation is named after its path.
func mayBeWritePath(name string) bool {
	return name == operationBackup || strings.HasSuffix(name, "/read") || strings.HasSuffix(name, "/list")
}

// isRoutine reports whether Filter.SkipReads leaves r out. A backup is a read, but it holds every key.
// An intent has no outcome.
func isRoutine(r *audit.Record) bool {
	if r.Outcome != audit.OutcomeOK && r.Type != audit.TypeIntent {
		return false
	}
	return r.Operation == operationRenewSession || kindOf(r) == KindRead && r.Operation != operationBackup
}
