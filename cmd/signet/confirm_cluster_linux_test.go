package main

import (
	"io"
	"os/exec"
	"strings"
	"syscall"
	"testing"

	"github.com/signet-kms/signet/cmd/signet/internal/ptytest"
	"github.com/signet-kms/signet/test/harness/testtier"
)

func TestClusterCommandsAtATerminal(t *testing.T) {
	testtier.SkipIfQuick(t, "starts a daemon")
	t.Parallel()
	dir := t.TempDir()
	address, stop, err := startDaemon(dir, "--dev", "--dev-root-token", "root", "--listen", "127.0.0.1:0")
	t.Cleanup(stop)
	if err != nil {
		t.Fatal(err)
	}

	for _, c := range []struct {
		args, typed, want string
		code              int
	}{
		{"raft remove n9", "no", "permanently removes node n9", 2},
		{"raft remove n9", "n9", `no node "n9"`, 1}, // the request reached the server
		{"raft remove n9 --yes", "no", `no node "n9"`, 1},
		{"raft revoke-join-token abcdefghijkl", "no", "permanently revokes", 2},
		{"raft revoke-join-token abcdefghijkl", "yes", "no join token", 0},
		{"raft autopilot config set --max-trailing-logs 500", "", "updated the autopilot settings", 0},
		{"rotate", "", "rotated the barrier key", 0},
		{"snapshot save b.snapshot", "", "saved the backup to b.snapshot", 0},
	} {
		person, terminal := ptytest.Open(t)
		if _, err := person.WriteString(c.typed + "\n"); err != nil {
			t.Fatal(err)
		}

		cmd := exec.CommandContext(t.Context(), "signet", strings.Fields("operator "+c.args)...)
		cmd.Dir = dir
		cmd.Env = []string{"SIGNET_ADDR=" + address, "SIGNET_TOKEN=root", "HOME=" + dir}
		cmd.Stdin, cmd.Stdout, cmd.Stderr = terminal, terminal, terminal
		cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true, Setctty: true}
		if err := cmd.Start(); err != nil {
			t.Fatal(err)
		}
		_ = terminal.Close()
		screen, _ := io.ReadAll(person) // ends when the command does
		_ = cmd.Wait()

		if got := cmd.ProcessState.ExitCode(); got != c.code {
			t.Errorf("%s exited with %d, want %d:\n%s", c.args, got, c.code, screen)
		}
		if !strings.Contains(string(screen), c.want) {
			t.Errorf("%s didn't print %q:\n%s", c.args, c.want, screen)
		}
	}
}
