//go:build linux || darwin

package wrap

import (
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestChildGetsNoTokensAndItsStderrIsFiltered(t *testing.T) {
	t.Setenv("SIGNET_TOKEN", "secret")
	const script = `echo noise; echo "token=$SIGNET_TOKEN" >&3; echo wrong 123456 >&2; exit 64`
	child, err := StartChild([]string{"/bin/sh", "-c", script})
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = child.Close() }()

	sent, err := io.ReadAll(child)
	if err != nil {
		t.Fatal(err)
	}
	if string(sent) != "token=\n" {
		t.Errorf("the child sent %q, want an empty token", sent)
	}

	summary, stderr := child.Outcome()
	if !strings.Contains(summary, "status 64 (its arguments") {
		t.Errorf("the summary %q doesn't explain the exit status", summary)
	}
	if stderr != "wrong …" {
		t.Errorf("got the stderr %q, want the number masked", stderr)
	}
}

func TestChildThatOthersCanReplaceIsNotStarted(t *testing.T) {
	t.Parallel()
	path := filepath.Join(t.TempDir(), "program")
	if err := os.WriteFile(path, []byte("#!/bin/sh\n"), 0o700); err != nil {
		t.Fatal(err)
	}
	if err := os.Chmod(path, 0o777); err != nil {
		t.Fatal(err)
	}

	_, err := StartChild([]string{path})
	wantError(t, err, "run chmod")
}
