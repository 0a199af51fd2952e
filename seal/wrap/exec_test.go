//go:build unix

package wrap

import (
	"context"
	"io"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"
)

func wantError(t *testing.T, err error, text string) {
	t.Helper()
	if (err == nil) != (text == "") || err != nil && !strings.Contains(err.Error(), text) {
		t.Errorf("want %q: %v", text, err)
	}
}

// linkedCommand creates a script behind two symbolic links: a/cmd → b/cmd → c/cmd.
func linkedCommand(t *testing.T) (string, ExecConfig) {
	dir := t.TempDir()
	must(t, os.Chmod(dir, 0o700))
	for _, sub := range []string{"/a", "/b", "/c"} {
		must(t, os.Mkdir(dir+sub, 0o755))
	}
	must(t, os.WriteFile(dir+"/c/cmd", []byte("#!/bin/sh\necho x\n"), 0o755))
	must(t, os.Symlink("../c/cmd", dir+"/b/cmd"))
	must(t, os.Symlink(dir+"/b/cmd", dir+"/a/cmd"))
	return dir, ExecConfig{Wrap: []string{dir + "/a/cmd"}, Unwrap: []string{"/bin/cat"}}
}

func TestExecRefusesWritableDirectories(t *testing.T) {
	t.Parallel()
	for _, sub := range []string{"", "/a", "/b", "/c"} {
		dir, config := linkedCommand(t)
		running, err := NewExec(config)
		must(t, err)
		for mode, text := range map[os.FileMode]string{0o775: "the group of", 0o757: "any user can", 0o777 | os.ModeSticky: ""} {
			must(t, os.Chmod(dir+sub, mode))
			_, err := NewExec(config)
			if wantError(t, err, text); text != "" {
				_, err = running.Wrap(t.Context(), nil, nil)
				wantError(t, err, text)
			}
		}
	}
}

func TestExecRefusesOtherOwners(t *testing.T) {
	t.Parallel()
	wantError(t, checkCommand([]string{"/bin/cat"}, []int{4321}), "belongs to user")
	if os.Geteuid() != 0 {
		return // the rest of the test changes file owners, which requires root
	}
	for _, sub := range []string{"", "/a", "/b/cmd", "/c", "/c/cmd"} {
		dir, config := linkedCommand(t)
		must(t, os.Lchown(dir+sub, 4321, -1))
		_, err := NewExec(config)
		wantError(t, err, "belongs to user 4321")

		// If user 4321 also owns the data directory, a process running as root accepts the
		// configuration but still refuses to run the command.
		config.DataDir = t.TempDir()
		must(t, os.Chown(config.DataDir, 4321, -1))
		e, err := NewExec(config)
		must(t, err)
		_, err = e.Wrap(t.Context(), nil, nil)
		wantError(t, err, "was not run")
	}
}

func shell(t *testing.T, script ...string) *Exec {
	t.Helper()
	command := append([]string{"/bin/sh", "-c"}, script...)
	e, err := NewExec(ExecConfig{Wrap: command, Unwrap: command, Timeout: time.Minute})
	must(t, err)
	return e
}

func TestExecReportsLeftoverProcess(t *testing.T) {
	t.Parallel()
	_, err := shell(t, "sleep 30 & echo x").Wrap(t.Context(), nil, nil)
	wantError(t, err, "left a process behind that keeps its output")
}

func TestExecKillsTheChildrenOfAFailedCommand(t *testing.T) {
	t.Parallel()
	fifo := filepath.Join(t.TempDir(), "fifo")
	must(t, syscall.Mkfifo(fifo, 0o600))
	written := make(chan []byte, 1)
	go func() {
		defer close(written)
		if f, err := os.Open(fifo); err == nil {
			defer f.Close()
			b, _ := io.ReadAll(f) // blocks until the child process exits, which closes its end of the FIFO
			written <- b
		}
	}()
	_, err := shell(t, `exec >"$0" 2>&1; (sleep 20; echo survived) & exit 3`, fifo).Wrap(t.Context(), nil, nil)
	if err == nil || !strings.Contains(err.Error(), "status 3") {
		t.Fatal(err)
	}
	if b := <-written; len(b) > 0 {
		t.Errorf("the child %s", b)
	}
}

func TestCanceledRequestIsNotReportedAsTimeout(t *testing.T) {
	t.Parallel()
	ctx, cancel := context.WithTimeout(t.Context(), 20*time.Millisecond)
	defer cancel()
	_, err := shell(t, "sleep 30").Wrap(ctx, nil, nil)
	wantError(t, err, "because the request was canceled")
	_, err = vault(t, false, false).Wrap(ctx, nil, nil)
	wantError(t, err, "because the request was canceled")
}
