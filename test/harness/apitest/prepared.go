package apitest

import (
	"testing"

	"github.com/signet-kms/signet/test/harness/daemon"
)

// The tests of a package share these templates. The development node's root token is long, so that CheckAll can
// reliably search for leaked copies.
var (
	productionTemplate daemon.Template
	devTemplate        = daemon.Template{DevRootToken: "dev-root-" + randomHex(24)}
)

// Prepared is like [New], but starts a copy of a node that already has its wrapping key for imports. All such nodes
// have the same keys and credentials, so options that affect the directories or initialization don't apply.
func Prepared(t testing.TB, opts ...Option) *Node {
	t.Helper()
	p, err := productionTemplate.Copy(Binary(t), t.TempDir())
	if err != nil {
		t.Fatal(err)
	}

	n := Adopt(t, ExistingData{
		DataDir:   p.DataDir,
		AuditDir:  p.AuditDir,
		RootToken: p.RootToken,
		Shares:    p.Shares,
		Killed:    []bool{false},
	}, opts...)
	n.Unseal()
	return n
}

// Dev starts `signet server --dev` on a copy of a node that already has its wrapping key for imports. All such nodes
// have the same keys and root token. Use [FreshDev] if that matters.
func Dev(t testing.TB) *Node {
	t.Helper()
	p, err := devTemplate.Copy(Binary(t), t.TempDir())
	if err != nil {
		t.Fatal(err)
	}

	n := newNode(t, []Option{DataDir(p.DataDir), AuditDir(p.AuditDir)})
	n.lives = []bool{false} // the template's process stopped cleanly
	n.startDev(p.RootToken)
	return n
}
