package state

import (
	"fmt"
	"testing"

	"github.com/signet-kms/signet/kms/state/authstate"
)

// loggedIn returns a machine with n tokens of AppRole logins.
func loggedIn(tb testing.TB, n int) *machine {
	m := raised(tb)
	for i := range n {
		c := token(fmt.Sprint("login-", i), "", m.now+3600*second)
		c.Token.Path = authstate.LoginPath
		m.ok(c)
	}
	return m
}

func TestARestoreBringsNoTokenOfARevokedPathBack(t *testing.T) {
	t.Parallel()
	m := loggedIn(t, 3)
	m.ok(token("child", "login-0", 0))
	backup := backupOf(t, m.s)
	if removed := m.ok(&RevokePath{Prefix: "auth/approle", ID: "i"}); removed != 4 {
		t.Errorf("%v tokens were removed", removed)
	}
	if restored, _ := Merge(m.s, backup, hash("root")); restored.TokenTree.Len() != 1 {
		t.Errorf("after a restore there are %d tokens besides root", restored.TokenTree.Len()-1)
	}
}
