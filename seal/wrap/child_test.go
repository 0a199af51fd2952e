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

	summary := child.Outcome()
	if !strings.Contains(summary, "status 64 (its arguments") {
		t.Errorf("the summary %q doesn't explain the exit status", summary)
	}
	if stderr := child.Messages(); stderr != "wrong …" {
		t.Errorf("got the stderr %q, want the number masked", stderr)
	}
}

func TestLongStderrKeepsItsFirstAndLastLines(t *testing.T) {
	t.Parallel()
	var log messageLog
	noise := strings.Repeat("noise\n", 1000)
	for _, part := range []string{"the fir", "st\n\n", noise, strings.Repeat("x", 1<<20) + "\nthe last"} {
		_, _ = log.Write([]byte(part))
	}

	want := "the first" + strings.Repeat(" / noise", 9) + " / …" + strings.Repeat(" / noise", 8) + " / … / the last"
	if got := log.take(); got != want {
		t.Errorf("got %q, want %q", got, want)
	}
	if got := log.take(); got != "" {
		t.Errorf("got %q again", got)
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
