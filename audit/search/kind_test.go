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
