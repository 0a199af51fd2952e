//go:build slow

package demotest

import (
	"bufio"
	"bytes"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"github.com/signet-kms/signet/test/harness/daemon"
)

// cluster returns a command that runs scripts/cluster with the given TMPDIR.
func cluster(temporary string, args ...string) *exec.Cmd {
	cmd := exec.Command(filepath.Join("..", "..", "..", "scripts", "cluster"), args...)
	// The script must ignore settings meant for another server.
	cmd.Env = append(os.Environ(), "TMPDIR="+temporary, "SIGNET_TOKEN=sgt.other", "SIGNET_ADDR=ftp://")
	daemon.SignalOnParentExit(cmd, syscall.SIGTERM) // SIGTERM lets the script clean up
	return cmd
}

// The subtests run one after the other, on the same reserved ports.
func TestCluster(t *testing.T) {
	t.Parallel()
	trackSources(t, filepath.Join("..", "..", ".."))
	port := strconv.Itoa(daemon.PortsForTest(t, 6))

	t.Run("once", func(t *testing.T) {
		temporary := t.TempDir()
		out, err := cluster(temporary, "--once", "--port", port).CombinedOutput()
		if err != nil {
			t.Fatalf("%v\n%s", err, out)
		}
		wantInOrder(t, string(out),
			`(?m)(^n[123] +(leader|voter) +no +yes .*\n){3}`,
			`(?m)^vault:v1:M.*\nvalid$`,
			`(?m)^Kill n[123], the leader.*\nvault:v\d+:M`,
			`(?m)(^n[123] +(leader|voter) +no +yes .*\n){3}`,
		)
		wantEmpty(t, temporary)
	})

	t.Run("a port is taken", func(t *testing.T) {
		taken, err := net.Listen("tcp", "127.0.0.1:"+port)
		if err != nil {
			t.Fatal(err)
		}
		defer func() { _ = taken.Close() }()
		temporary := t.TempDir()
		out, err := cluster(temporary, "--once", "--port", port).CombinedOutput()
		if err == nil || !bytes.Contains(out, []byte("n1 did not start")) {
			t.Errorf("%v\n%s", err, out)
		}
		wantEmpty(t, temporary)
	})

	// The printed lines reach the cluster, and a second run has the keys of the first.
	t.Run("dir", func(t *testing.T) {
		temporary, kept := t.TempDir(), filepath.Join(t.TempDir(), "kept here")
		for _, try := range []string{"signet key create mine --type ed25519", "signet key read mine"} {
			cmd := cluster(temporary, "--dir", kept, "--port", port)
			pipe, err := cmd.StdoutPipe()
			if err != nil {
				t.Fatal(err)
			}
			cmd.Stderr = cmd.Stdout
			if err := cmd.Start(); err != nil {
				t.Fatal(err)
			}
			var printed string
			for lines := bufio.NewScanner(pipe); !strings.Contains(printed, "export SIGNET_ADDR=") && lines.Scan(); {
				printed += lines.Text() + "\n"
			}
			_, paste, running := strings.Cut(printed, "another terminal:\n")
			if !running {
				t.Fatalf("it ended: %v\n%s", cmd.Wait(), printed)
			}
			if out, err := exec.Command("bash", "-ec", paste+try).CombinedOutput(); err != nil {
				t.Errorf("%s: %v\n%s", try, err, out)
			}
			_ = cmd.Process.Signal(syscall.SIGTERM)
			_ = cmd.Wait() // an error is expected, because a signal ended the script
		}
		wantEmpty(t, temporary)
	})
}

// Invalid arguments exit with status 2 and a hint.
func TestClusterUsage(t *testing.T) {
	t.Parallel()
	for _, args := range [][]string{{"--bogus"}, {"--port", "80"}, {"--port", "x"}, {"--port", "65531"}, {"--dir"}, {"elsewhere"}, {"--once", "--dir", "x"}} {
		out, err := cluster(t.TempDir(), args...).CombinedOutput()
		failed, ok := err.(*exec.ExitError)
		if !ok || failed.ExitCode() != 2 || !bytes.Contains(out, []byte("\nhint: see ")) {
			t.Errorf("scripts/cluster %q: %v\n%s", args, err, out)
		}
	}
}
