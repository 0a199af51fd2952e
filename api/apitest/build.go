package apitest

import (
	"sync"
	"testing"

	"github.com/signet-kms/signet/api/apitest/daemon"
)

// Server variants with test hooks. Each takes seconds to build, so it is built at most once.
var (
	hookedBinary = buildOnce("signet_testhook")
	clockBinary  = buildOnce("signet_testclock")
)

func buildOnce(tag string) func() (string, error) {
	return sync.OnceValues(func() (string, error) { return daemon.Build(daemon.BuildOptions{Flags: []string{"-tags", tag}}) })
}

// Binary returns the path of the signet binary. The path is valid until the test process exits.
func Binary(t testing.TB) string {
	t.Helper()
	return executable(t, daemon.Binary)
}

func executable(t testing.TB, build func() (string, error)) string {
	t.Helper()
	path, err := build()
	if err != nil {
		t.Fatal(err)
	}
	return path
}
