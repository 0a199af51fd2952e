//go:build slow

package sealing_test

import (
	"bytes"
	"crypto/ed25519"
	"crypto/x509"
	"encoding/pem"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/test/harness/apitest"
	"github.com/signet-kms/signet/test/harness/fixture"
	"github.com/signet-kms/signet/test/harness/poll"
)

const restartedLine = "node restarted to clear its memory"

func TestSealRemovesSecretsFromMemory(t *testing.T) {
	t.Parallel()
	n := apitest.New(t, apitest.Shares(1, 1))
	memory, err := os.Open(processFile(n, "mem"))
	if err != nil {
		t.Skipf("only root with CAP_SYS_PTRACE can read a node's memory: %v", err)
	}
	apitest.NoError(t, memory.Close())

	_, key, err := ed25519.GenerateKey(nil)
	apitest.NoError(t, err)
	der, err := x509.MarshalPKCS8PrivateKey(key)
	apitest.NoError(t, err)
	file := filepath.Join(t.TempDir(), "key.pem")
	apitest.NoError(t, os.WriteFile(file, pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: der}), 0o600))

	n.WrappingKey(t)
	runAsRoot(t, n, "key", "import", "k", file, "--type", "ed25519")
	n.Must("transit/sign/k", object{"input": "aGk="})

	secrets := map[string][]byte{"key": key.Seed(), "token": []byte(n.Root()), "share": []byte(n.Shares()[0])}
	if !slices.Contains(findInMemory(t, n, secrets), "key") {
		t.Fatal("the scan doesn't find the key in the unsealed node")
	}

	runAsRoot(t, n, "operator", "seal")
	if found := findInMemory(t, n, secrets); found != nil {
		t.Errorf("the sealed node's memory contains: %v", found)
	}
}

func TestSealThenImmediateUnseal(t *testing.T) {
	t.Parallel()
	n := apitest.New(t, apitest.Shares(1, 1), apitest.TLS(fixture.Certificate(t)))

	for _, http2 := range []bool{false, true} {
		sealer := keptAliveClient(t, n, http2)
		for _, sameConnection := range []bool{true, false} {
			unsealer := sealer
			if !sameConnection {
				unsealer = keptAliveClient(t, n, http2)
			}

			sealer("sys/seal", "", http.StatusNoContent)
			unsealer("sys/unseal", `{"key": "`+n.Shares()[0]+`"}`, http.StatusOK)
			apitest.WantStatus(t, n.Get("auth/token/lookup-self", n.Root()), http.StatusOK)
		}
	}

	n.Stop()
	want := map[string]int{
		"signet ready":            1,
		"node starting: version=": 1,
		"cluster initialized":     1,
		"node unsealed":           5,
		"node sealed":             4,
		restartedLine:             4,
		"node stopped":            1,
		"[ERROR]":                 0,
	}
	got := map[string]int{}
	for line := range want {
		got[line] = strings.Count(n.Log(), line)
	}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("lines in the server log (-want +got):\n%s", diff)
	}
}

func TestSealIgnoresChangedFiles(t *testing.T) {
	t.Parallel()
	program := copyProgram(t)
	cert, key := fixture.Certificate(t)
	n := apitest.New(t, apitest.Runs(program), apitest.TLS(cert, key))

	for _, file := range []string{program, key, n.ConfigFile()} {
		apitest.NoError(t, os.Remove(file), os.WriteFile(file, []byte("unfinished edit"), 0o600))
	}
	for range 2 {
		if warning := n.Must("sys/seal", nil).Header.Get(wire.HeaderWarning); warning != "" {
			t.Fatalf("the node didn't restart: %s", warning)
		}
		n.Unseal()
	}

	name, err := os.ReadFile(processFile(n, "comm"))
	apitest.NoError(t, err)
	if string(name) != "signet\n" {
		t.Errorf("the process is now called %q", name)
	}
}

func TestSealWarnsIfTheNodeCannotRestart(t *testing.T) {
	t.Parallel()
	program := copyProgram(t)
	_, wrap, unwrap := fixture.FakeHSM(t)
	block := fixture.ExecSeal([]string{wrap, "to wrap"}, []string{unwrap})
	n := apitest.New(t, apitest.Runs(program), apitest.SealedBy(block))

	for file, cause := range map[string]string{program: "permission denied", unwrap: "not an executable"} {
		apitest.NoError(t, os.Chmod(file, 0o600))
		output := runAsRoot(t, n, "operator", "seal")
		for _, want := range []string{"may remain in its memory", cause} {
			if !strings.Contains(output, want) {
				t.Errorf("the output lacks %q: %s", want, output)
			}
		}

		apitest.WantError(t, n.Get("sys/key-status", n.Root()), http.StatusServiceUnavailable, "sealed")
		apitest.NoError(t, os.Chmod(file, 0o700))
		n.Unseal()
	}
}

// If the new process exited, its supervisor would start one that unseals automatically.
func TestSealSurvivesAFailedStart(t *testing.T) {
	t.Parallel()
	_, wrap, unwrap := fixture.FakeHSM(t)
	block := fixture.ExecSeal([]string{wrap, "to wrap"}, []string{unwrap})
	n := apitest.New(t, apitest.SealedBy(block), apitest.TLS(fixture.Certificate(t)))

	holdRestart(t, n, func() { apitest.NoError(t, os.Chmod(unwrap, 0o600)) })
	poll.Eventually(t, "the start fails", func() bool { return strings.Contains(n.Log(), "can't start again") })

	awaitUnsealError(t, n, "not an executable")
	apitest.WantStatus(t, n.Get("sys/seal-status", ""), http.StatusOK)
	apitest.WantError(t, n.Get("sys/key-status", n.Root()), http.StatusServiceUnavailable, "sealed")

	apitest.NoError(t, os.Chmod(unwrap, 0o700))
	awaitUnsealError(t, n, "an operator sealed this node")
	n.Unseal()
}

// After its self-check, the running node doesn't notice this damage, and neither does the rehearsal.
func TestCLINamesTheCauseOfAFailedStart(t *testing.T) {
	t.Parallel()
	n := apitest.New(t)
	poll.Eventually(t, "the self-check ends", func() bool {
		return strings.Contains(n.Log(), "the self-check of the audit log has finished")
	})
	repair := damageEnd(t, n.AuditLog())

	const cause = "can't start again after the seal"
	if output := runAsRoot(t, n, "operator", "seal"); !strings.Contains(output, cause) {
		t.Errorf("the seal doesn't warn of the failed start: %s", output)
	}

	status := exec.CommandContext(t.Context(), apitest.Binary(t), "status")
	status.Env = []string{"SIGNET_ADDR=" + n.URL(), "HOME=" + t.TempDir()}
	output, _ := status.CombinedOutput()
	if !strings.Contains(string(output), cause) {
		t.Errorf("the status lacks the cause: %s", output)
	}
	if code := status.ProcessState.ExitCode(); code != 3 {
		t.Errorf("the status exits with %d, want the 3 of a sealed node", code)
	}

	repair()
	awaitRestarted(t, n)
	n.Unseal()
}

func TestSealSurvivesAFailedExec(t *testing.T) {
	t.Parallel()
	program := copyProgram(t)
	n := apitest.New(t, apitest.Runs(program))

	holdRestart(t, n, func() { apitest.NoError(t, os.Chmod(program, 0o600)) })
	n.Unseal()

	poll.Eventually(t, "the failure is logged", func() bool { return strings.Contains(n.Log(), "may remain") })
	if strings.Contains(n.Log(), restartedLine) {
		t.Error("the log claims that the memory was cleared")
	}
}

func TestSealWithSignals(t *testing.T) {
	t.Parallel()
	n := apitest.New(t)

	keptAliveClient(t, n, false)("sys/seal", "", http.StatusNoContent)
	poll.Eventually(t, "the node restarts despite SIGHUP", func() bool {
		n.Signal(syscall.SIGHUP)
		return strings.Contains(n.Log(), restartedLine)
	})
	n.Unseal()

	holdRestart(t, n, func() { n.Signal(syscall.SIGTERM) })
	n.Exit()
}

func TestSealKeepsTheQuorumWithOneNodeDown(t *testing.T) {
	t.Parallel()
	c := apitest.NewCluster(t, 3)
	leader := c.Leader()
	followers := c.Followers()
	followers[0].Kill()

	for _, pair := range []struct{ sealed, other *apitest.Node }{{followers[1], leader}, {leader, followers[1]}} {
		pair.sealed.Must("sys/seal", nil)
		c.Eventually("a write succeeds with the sealed node's vote", func() bool {
			return pair.other.Post("transit/keys/"+pair.other.ID(), leader.Root(), nil).Status < 300
		})

		c.Unseal(pair.sealed)
		c.Eventually("the node is ready again", func() bool {
			return pair.sealed.Get("transit/keys/"+pair.other.ID(), leader.Root()).Status == http.StatusOK
		})
	}
}

// damageEnd overwrites some bytes in the file's last line.
func damageEnd(t *testing.T, name string) (repair func()) {
	t.Helper()
	content, err := os.ReadFile(name)
	apitest.NoError(t, err)

	offset := len(content) - 60
	overwrite := func(with []byte) {
		file, err := os.OpenFile(name, os.O_WRONLY, 0)
		apitest.NoError(t, err)
		_, err = file.WriteAt(with, int64(offset))
		apitest.NoError(t, err, file.Close())
	}

	overwrite(make([]byte, 20))
	return func() { overwrite(content[offset : offset+20]) }
}

// holdRestart seals the node, and calls meanwhile while an unfinished request delays the restart. That request then
// submits a share, which the old process must reject.
func holdRestart(t *testing.T, n *apitest.Node, meanwhile func()) {
	t.Helper()
	body, writer := io.Pipe()
	request, err := http.NewRequestWithContext(t.Context(), http.MethodPut, n.URL()+"/v1/sys/unseal", body)
	apitest.NoError(t, err)
	request.Header.Set("Expect", "100-continue") // so that the first write waits for the handler

	status := make(chan int, 1)
	transport := n.Transport()
	go func() {
		defer close(status)
		if response, err := transport.RoundTrip(request); err == nil {
			status <- response.StatusCode
			_ = response.Body.Close()
		}
	}()
	_, err = io.WriteString(writer, `{"key": "`+n.Shares()[0]+`"`)
	apitest.NoError(t, err)

	keptAliveClient(t, n, false)("sys/seal", "", http.StatusNoContent)
	meanwhile()

	_, _ = io.WriteString(writer, "}")
	_ = writer.Close()
	if <-status == http.StatusOK {
		t.Error("the old process accepted a share that the restart will lose")
	}
}

// keptAliveClient opens a connection, and returns a function that sends PUT requests without retrying or waiting.
func keptAliveClient(t *testing.T, n *apitest.Node, http2 bool) func(path, body string, wantStatus int) {
	transport := n.Transport()
	transport.Protocols = new(http.Protocols)
	transport.Protocols.SetHTTP1(!http2)
	transport.Protocols.SetHTTP2(http2)
	t.Cleanup(transport.CloseIdleConnections)

	put := func(path, body string, wantStatus int) {
		t.Helper()
		url := n.URL() + "/v1/" + path
		request, err := http.NewRequestWithContext(t.Context(), http.MethodPut, url, strings.NewReader(body))
		apitest.NoError(t, err)
		request.Header.Set("X-Vault-Token", n.Root())

		response, err := transport.RoundTrip(request)
		apitest.NoError(t, err)
		content, err := io.ReadAll(response.Body)
		apitest.NoError(t, err, response.Body.Close())
		if response.StatusCode != wantStatus {
			t.Fatalf("%s over %s: %s: %s", path, response.Proto, response.Status, content)
		}
	}
	put("sys/unseal", `{"reset": true}`, http.StatusOK)
	return put
}

// runAsRoot runs the CLI with the node's root token, and returns its output.
func runAsRoot(t *testing.T, n *apitest.Node, args ...string) string {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), apitest.Binary(t), args...)
	cmd.Env = []string{"SIGNET_ADDR=" + n.URL(), "SIGNET_TOKEN=" + n.Root(), "HOME=" + t.TempDir()}

	output, err := cmd.CombinedOutput()
	if err != nil {
		t.Fatalf("signet %v: %v: %s", args, err, output)
	}
	return string(output)
}

// copyProgram uses cp, because a file that this process has open for writing could be busy in a forked child.
func copyProgram(t *testing.T) string {
	t.Helper()
	program := filepath.Join(t.TempDir(), "signet")
	apitest.NoError(t, exec.CommandContext(t.Context(), "cp", apitest.Binary(t), program).Run())
	return program
}

func processFile(n *apitest.Node, name string) string {
	return fmt.Sprintf("/proc/%d/%s", n.Pid(), name)
}

// findInMemory returns the names of the secrets that are in the node's writable memory.
func findInMemory(t *testing.T, n *apitest.Node, secrets map[string][]byte) (found []string) {
	t.Helper()
	regions, err := os.ReadFile(processFile(n, "maps"))
	apitest.NoError(t, err)
	memory, err := os.Open(processFile(n, "mem"))
	apitest.NoError(t, err)
	defer func() { _ = memory.Close() }()

	for region := range strings.Lines(string(regions)) {
		var start, end int64
		if _, err := fmt.Sscanf(region, "%x-%x rw", &start, &end); err != nil {
			continue
		}

		content := make([]byte, end-start)
		size, _ := memory.ReadAt(content, start) // the region may have shrunk
		for name, secret := range secrets {
			if bytes.Contains(content[:size], secret) {
				found = append(found, name)
			}
		}
	}
	return found
}
