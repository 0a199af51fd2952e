package operation

import (
	"slices"
	"strings"
)

// routine lists the only changes that "signet audit history all" leaves out. They happen in everyday use, and change
// no key or setting. The manual has the same list, in docs/security/audit-reference.md.
var routine = []string{
	"auth/token/create", "auth/token/renew", "auth/token/revoke",
	"auth/*/secret-id/create", "auth/*/secret-id/destroy", "auth/approle/tidy",
	"jwt/revoke", "jwt/revocation",
	"sys/wrapping/wrap", "sys/wrapping/unwrap", "sys/wrapping/rewrap", "sys/wrapping/drop",
	"transit/approvals/request", "transit/approvals/approve", "transit/approvals/deny", "transit/approvals/cancel",
	"sys/unseal", "sys/unseal-reset", "sys/audit-rotate", "sys/rekey/re-encrypt",
}

// InHistory reports whether the history of all changes lists the operation. That includes every new Change, and the
// events in which a node changes the cluster by itself.
func (op Op) InHistory() bool {
	isRecovery := op.Name == "node/restore" || op.Name == "node/recover"
	isChange := op.Kind == Change || isRecovery || strings.HasPrefix(op.Name, "cluster/")
	return isChange && !slices.Contains(routine, op.Name)
}

// irregular maps the verbs of changes to their past tense, if that doesn't just end in "ed".
var irregular = map[string]string{
	"admit": "admitted", "begin": "began", "reset": "reset", "set": "set", "stop": "stopped", "write": "wrote",
}

// PastWords returns the Words of an operation that is [Op.InHistory], in the past tense.
func (op Op) PastWords() string {
	verb, rest, found := strings.Cut(op.Words, " ")
	if !found {
		return op.Words
	}
	if past, ok := irregular[verb]; ok {
		return past + " " + rest
	}
	return strings.TrimSuffix(verb, "e") + "ed " + rest
}
