//go:build slow

package deployment_test

import (
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/signet-kms/signet/test/harness/apitest"
	"github.com/signet-kms/signet/test/harness/daemon"
	"github.com/signet-kms/signet/test/harness/poll"
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func need(t *testing.T, programs ...string) {
	t.Helper()
	for _, p := range programs {
		if _, err := exec.LookPath(p); err != nil {
			t.Skipf("%s is not installed", p)
		}
	}
}

// build compiles a nested module in cmd. Its flags are those of scripts/release, so that both share
// the compiled SDKs.
func build(t *testing.T, name, cgo string) string {
	t.Helper()
	root, err := daemon.ModuleRoot()
	must(t, err)
	source, dir := filepath.Join(root, "cmd", name), t.TempDir()
	for _, input := range []string{source, filepath.Join(root, "cmd/internal/deviceserver")} {
		_, err = os.ReadDir(input) // the test cache then notices changed files
		must(t, err)
	}
	cmd := exec.Command("go", "build", "-C", source, "-buildvcs=false", "-trimpath", "-ldflags=-s -w", "-o", dir, ".")
	cmd.Env = append(os.Environ(), "CGO_ENABLED="+cgo, "GOWORK=off")
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("%s: %v\n%s", cmd, err, out)
	}
	program := filepath.Join(dir, name)
	must(t, os.Chmod(dir, 0o700)) // whatever the umask is
	must(t, os.Chmod(program, 0o700))
	return program
}

// sealBlock returns a seal that runs program with args after wrap and unwrap.
func sealBlock(timeout, program string, args ...string) string {
	command := func(verb string) []byte {
		list, _ := json.Marshal(append([]string{program, verb}, args...))
		return list
	}
	return fmt.Sprintf("seal \"exec\" {\n  name = \"main\"\n  wrap = %s\n  unwrap = %s\n  timeout = %q\n}\n", command("wrap"), command("unwrap"), timeout)
}

// unsealingCluster returns a cluster that has unsealed itself after all its nodes were stopped.
func unsealingCluster(t *testing.T, block string) *apitest.Cluster {
	t.Helper()
	c := apitest.NewCluster(t, 3, apitest.SealedBy(block), apitest.Shares(3, 2))
	c.Leader().Must("transit/keys/k", map[string]any{"type": "ed25519"})
	for _, n := range c.Nodes {
		n.Stop()
	}
	for _, n := range c.Nodes {
		n.Start()
	}
	for _, n := range c.Nodes {
		c.Unseal(n) // only waits
	}
	for _, n := range c.Nodes {
		n.Must("transit/sign/k", map[string]any{"input": "aGk="})
	}
	return c
}

// wantFailure restarts n, and waits until its status has the one text and its log the other. The
// shares must then unseal it.
func wantFailure(t *testing.T, n *apitest.Node, status, logged string) {
	t.Helper()
	n.Stop()
	before := len(n.Log())
	n.Start()
	poll.Eventually(t, fmt.Sprintf("the status has %q and the log %q", status, logged), func() bool {
		waiting := n.Get("sys/seal-status", "").Text("waiting")
		return strings.Contains(waiting, "the exec seal main: its unwrap command") && strings.Contains(waiting, status) && strings.Contains(n.Log()[before:], logged)
	})
	n.Unseal()
	n.Must("transit/sign/k", map[string]any{"input": "aGk="})
}
