package search

import (
	"testing"

	"github.com/signet-kms/signet/audit"
)

func TestLoginsOfEveryMethodAreLogins(t *testing.T) {
	t.Parallel()
	for r, want := range map[*audit.Record]string{
		{Operation: "auth/approle/login", Path: "auth/ci/login"}:    KindLogin,
		{Operation: "auth/guest/login", Path: "auth/lobby/login"}:   KindLogin,
		{Path: "auth/team/ci/login", Code: "invalid_credentials"}:   KindLogin,
		{Path: "auth/kubernetes/login", Code: "unsupported_path"}:   KindLogin,
		{Path: "auth/ci/role/login", Code: "invalid_token"}:         KindChange,
		{Operation: "auth/guest/role/login", Code: "invalid_token"}: KindChange,
	} {
		if r.Method = "POST"; kindOf(r) != want {
			t.Errorf("%s at %s: %s, want %s", r.Operation, r.Path, kindOf(r), want)
		}
	}
}

// Proving the log changes nothing, although its requests are POSTs.
func TestKindsOfProofs(t *testing.T) {
	t.Parallel()
	for r, want := range map[*audit.Record]string{
		{Type: audit.TypeRequest, Method: "GET", Operation: "sys/audit-log/trees"}:        KindRead,
		{Type: audit.TypeRequest, Method: "POST", Operation: "sys/audit-log/checkpoint"}:  KindRead,
		{Type: audit.TypeRequest, Method: "POST", Operation: "sys/audit-log/verify"}:      KindRead,
		{Type: audit.TypeRequest, Method: "POST", Operation: "sys/audit-log/consistency"}: KindRead,
		{Type: audit.TypeRequest, Method: "POST", Operation: "sys/audit-log/receipt"}:     KindRead,
		{Type: audit.TypeIntent, Method: "POST", Operation: "sys/audit-log/acknowledge"}:  KindChange,
		{Type: audit.TypeNode, Operation: "audit/tree"}:                                   KindNode,
	} {
		if got := kindOf(r); got != want {
			t.Errorf("%s is a %s, want %s", r.Operation, got, want)
		}
	}
}

func TestKindsThatTheMethodDoesNotShow(t *testing.T) {
	t.Parallel()
	for r, want := range map[*audit.Record]string{
		{Operation: "jwt/grants", Path: "jwt/grants/acme"}:                            KindRead,
		{Path: "jwt/grants/acme"}:                                                     KindRead,
		{Path: "sys/policies/check"}:                                                  KindRead,
		{Operation: "auth/cert/explain"}:                                              KindRead,
		{Operation: "auth/token/renew", Path: "auth/token/renew-self", Proposal: "1"}: KindLogin,
		{Path: "auth/token/renew-self"}:                                               KindLogin,
		{Operation: "auth/token/renew", Path: "auth/token/renew", Proposal: "1"}:      KindChange,
		{Operation: "of/a/later/release"}:                                             KindChange,

		// These rejected writes have paths that spell the name of a read.
		{Path: "sys/storage/raft/snapshot"}: KindChange,
		{Path: "auth/approle/role/list"}:    KindChange,
		{Path: "sys/policy/read"}:           KindChange,
	} {
		if r.Method = "POST"; kindOf(r) != want {
			t.Errorf("%s at %s: %s, want %s", r.Operation, r.Path, kindOf(r), want)
		}
	}
}
