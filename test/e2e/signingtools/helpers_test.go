//go:build slow

package signingtools_test

import (
	"bytes"
	"context"
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/signet-kms/signet/test/harness/apitest"
	"github.com/signet-kms/signet/test/harness/daemon"
	"github.com/signet-kms/signet/test/harness/poll"
)

// A host is a directory and an environment in which a test runs programs. Its token is the root token.
type host struct {
	*testing.T
	dir string
	env []string
}

func newHost(t *testing.T, nodes ...*apitest.Node) *host {
	dir, err := os.MkdirTemp("/tmp", "signet") // t.TempDir can be too long for a socket, and other users can't enter it
	apitest.NoError(t, err, os.Chmod(dir, 0o755), os.Symlink(apitest.Binary(t), dir+"/signet"))
	t.Cleanup(func() { _ = os.RemoveAll(dir) })
	var addresses []string
	for _, n := range nodes {
		addresses = append(addresses, n.URL())
	}
	return &host{t, dir, []string{
		"PATH=" + dir + ":" + os.Getenv("PATH"), "HOME=" + dir,
		"SIGNET_ADDR=" + strings.Join(addresses, ","), "SIGNET_TOKEN=" + nodes[0].Root(),
		"SSH_AUTH_SOCK=" + dir + "/run/ssh.sock", "SIGNET_AGENT_SOCK=" + dir + "/run/pkcs11.sock",
	}}
}

func (h *host) command(script string) *exec.Cmd {
	ctx, cancel := context.WithTimeout(context.Background(), 10*time.Minute)
	h.Cleanup(cancel)
	cmd := exec.CommandContext(ctx, "bash", "-euo", "pipefail", "-c", script)
	cmd.Dir, cmd.Env, cmd.WaitDelay = h.dir, h.env, time.Minute
	apitest.EndWithTest(cmd, syscall.SIGTERM)
	return cmd
}

// run runs a script that must succeed, and returns its stdout.
func (h *host) run(script string) string {
	h.Helper()
	var stderr bytes.Buffer
	cmd := h.command(script)
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	if err != nil {
		h.Fatalf("%s\n%v\n%s%s", script, err, out, &stderr)
	}
	return strings.TrimSpace(string(out))
}

// fails runs a script that must fail and print the text.
func (h *host) fails(text, script string) {
	h.Helper()
	if out, err := h.command(script).CombinedOutput(); err == nil || !strings.Contains(string(out), text) {
		h.Errorf("%s\ngot %v, want a failure with %q\n%s", script, err, text, out)
	}
}

func (h *host) write(name, text string) {
	apitest.NoError(h.T, os.WriteFile(filepath.Join(h.dir, name), []byte(text), 0o644))
}

type process struct {
	*exec.Cmd
	log daemon.Log
}

// start runs a program until the test ends, and waits until it has printed the text ready.
func (h *host) start(ready, command string) *process {
	h.Helper()
	p := &process{Cmd: h.command("exec " + command)}
	p.Stdout, p.Stderr = &p.log, &p.log
	apitest.NoError(h.T, p.Start())
	p.log.PrintIfFailed(h.T, command)
	h.Cleanup(func() { p.stop(syscall.SIGTERM) })
	h.await(p, ready)
	return p
}

func (h *host) agent(flags string) *process {
	h.Helper()
	return h.start("pkcs11.sock", "signet agent --socket-dir run "+flags)
}

func (h *host) await(p *process, text string) {
	h.Helper()
	poll.Eventually(h.T, "the program prints "+text, func() bool { return strings.Contains(p.log.String(), text) })
}

// stop returns the exit code.
func (p *process) stop(signal syscall.Signal) int {
	_ = p.Process.Signal(signal)
	_ = p.Wait()
	return p.ProcessState.ExitCode()
}

// appRole creates the role and the policy "agent" for one key, and returns the flags that log in with them.
func (h *host) appRole(key, roleFlags string) string {
	h.write("agent.hcl", `path "transit/keys/`+key+`" { capabilities = ["read"] }
path "transit/sign/`+key+`" { capabilities = ["update"] }`)
	h.run(`umask 077
signet policy write agent agent.hcl
signet approle write agent --policy agent ` + roleFlags + `
signet approle role-id agent > role-id
signet approle secret-id create agent > secret-id`)
	return "--key " + key + " --role-id-file role-id --secret-id-file secret-id"
}

// successes counts an operation's successes in the audit log, including each item of a batch.
func (h *host) successes(operation string) int {
	var result struct{ Total struct{ Items int } }
	apitest.NoError(h.T, json.Unmarshal([]byte(h.run("signet audit count -o json --outcome ok --operation "+operation)), &result))
	return result.Total.Items
}
