package main

import (
	"bytes"
	"fmt"
	"strings"
	"testing"

	"github.com/signet-kms/signet/test/harness/daemon"
)

const devToken = "dev-root-of-the-interop-tests"

// newDaemon runs a development node until the test ends.
func newDaemon(t *testing.T) *server {
	t.Helper()
	return newServer(daemon.StartForTest(t, daemon.DevArgs(devToken)...).URL, devToken)
}

// runCommand runs one subcommand and returns its output.
func runCommand(t *testing.T, of *server, stdin string, args ...string) (string, error) {
	t.Helper()
	env := map[string]string{}
	if of != nil {
		env = map[string]string{"SIGNET_ADDR": of.URL, "SIGNET_TOKEN": of.Token}
	}
	var out bytes.Buffer
	err := run(t.Context(), args, func(name string) string { return env[name] }, strings.NewReader(stdin), &out)
	if err != nil {
		err = fmt.Errorf("%q: %w", args, err)
	}
	return out.String(), err
}
