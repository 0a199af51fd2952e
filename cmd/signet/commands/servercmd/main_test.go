//go:build linux || darwin

package servercmd

import (
	"os"
	"testing"

	"github.com/rogpeppe/go-internal/testscript"

	"github.com/signet-kms/signet/cmd/signet/cli"
)

// TestMain puts a "signet" with only the server command on PATH, for tests that need a process.
func TestMain(m *testing.M) {
	testscript.Main(m, map[string]func(){"signet": func() {
		c := &cli.Env{Stdin: os.Stdin, Stdout: os.Stdout, Stderr: os.Stderr}
		os.Exit(c.Execute(cli.Group("signet", "", NewCommand(c)), os.Args[1:]))
	}})
}
