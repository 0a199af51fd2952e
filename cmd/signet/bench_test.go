//go:build linux || darwin

package main

import (
	"bufio"
	"bytes"
	"os"
	"os/exec"
	"strings"
	"syscall"
	"testing"

	"github.com/go-json-experiment/json"

	"github.com/signet-kms/signet/test/harness/apitest"
	"github.com/signet-kms/signet/test/harness/testtier"
)

// Ctrl-C ends a run early and prints the results so far.
func TestBenchIsInterrupted(t *testing.T) {
	t.Parallel()
	testtier.SkipIfQuick(t, "starts a daemon")
	dir := t.TempDir()
	address, stop, err := startDaemon(dir, "--dev", "--dev-root-token", "root", "--listen", "127.0.0.1:0")
	defer stop()
	if err != nil {
		t.Fatal(err)
	}
	path, err := exec.LookPath("signet")
	if err != nil {
		t.Fatal(err)
	}
	cmd := exec.Command(path, "bench", "token-lookup", "--duration", "1h", "-o", "json")
	cmd.Env = append(os.Environ(), "HOME="+dir, "NO_PROXY=*", "SIGNET_ADDR="+address, "SIGNET_TOKEN=root")
	apitest.EndWithTest(cmd, syscall.SIGKILL)
	var stdout bytes.Buffer
	cmd.Stdout = &stdout
	stderr, err := cmd.StderrPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	lines := bufio.NewScanner(stderr)
	for lines.Scan() {
		if strings.HasSuffix(lines.Text(), " errors") { // progress lines end in an error count, and appear once the measurement has begun
			if err := cmd.Process.Signal(syscall.SIGINT); err != nil {
				t.Fatal(err)
			}
		}
	}
	if err := cmd.Wait(); err != nil {
		t.Fatal(err)
	}
	var got struct {
		Interrupted bool    `json:"interrupted"`
		Operations  uint64  `json:"operations"`
		ErrorCount  uint64  `json:"error_count"`
		Seconds     float64 `json:"seconds"`
	}
	if err := json.Unmarshal(stdout.Bytes(), &got); err != nil {
		t.Fatal(err)
	}
	if !got.Interrupted || got.Operations == 0 || got.ErrorCount != 0 || got.Seconds > 600 {
		t.Errorf("%+v", got)
	}
}
