//go:build linux

package main

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"
	externaljwt "k8s.io/externaljwt/apis/v1"
	kms "k8s.io/kms/apis/v2"

	"github.com/signet-kms/signet/test/harness/daemon"
	"github.com/signet-kms/signet/test/harness/poll"
)

// TestMain lets the test binary stand in for the program, so that tests can run it as a process.
func TestMain(m *testing.M) {
	if filepath.Base(os.Args[0]) == "signet-kube" {
		main()
	}
	m.Run()
}

type object = map[string]any

// A rig is a development node with the keys sa and box, and a plugin that reaches it through a proxy.
type rig struct {
	t    *testing.T
	root *daemon.Client
	dir  string
	env  []string

	fault    atomic.Pointer[func(http.ResponseWriter, *http.Request) bool] // reports whether it has answered in the node's place
	requests atomic.Int64

	monitor string
	log     *daemon.Log
	plugin  *exec.Cmd
	signer  externaljwt.ExternalJWTSignerClient
	kms     kms.KeyManagementServiceClient
}

const allowAll = `path "*" { capabilities = ["read", "update"] }`

func newRig(t *testing.T) *rig {
	t.Helper()
	t.Parallel()
	node, _ := url.Parse("http://" + daemon.StartForTest(t, daemon.DevArgs("root")...).Address())
	dir, err := os.MkdirTemp("/tmp", "kube") // a socket's path must be short
	must(t, err)
	t.Cleanup(func() { _ = os.RemoveAll(dir) })
	r := &rig{t: t, root: daemon.NewClient(node.String(), "root"), dir: dir, monitor: daemon.AddressForTest(t), log: &daemon.Log{}}
	t.Cleanup(func() { r.log.PrintIfFailed(t, "signet-kube") })
	forward := httputil.NewSingleHostReverseProxy(node)
	forward.ErrorHandler = func(w http.ResponseWriter, _ *http.Request, _ error) { w.WriteHeader(http.StatusBadGateway) }
	proxy := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, req *http.Request) {
		r.requests.Add(1)
		if fault := r.fault.Load(); fault == nil || !(*fault)(w, req) {
			forward.ServeHTTP(w, req)
		}
	}))
	t.Cleanup(proxy.Close)
	r.env = []string{"SIGNET_ADDR=" + proxy.URL}

	r.post("transit/keys/sa", object{"type": "ecdsa-p256"})
	r.post("transit/keys/box", nil)
	r.allow(allowAll)
	r.post("auth/approle/role/kube", object{"token_policies": "kube"})
	r.post("auth/approle/role/kube/role-id", object{"role_id": "the-role"})
	r.write("role-id", "the-role\n")
	r.write("secret-id", r.newSecretID())

	connect := func(socket string) *grpc.ClientConn {
		conn, err := grpc.NewClient("unix://"+r.path("run", socket), grpc.WithTransportCredentials(insecure.NewCredentials()), grpc.WithDefaultCallOptions(grpc.WaitForReady(true)))
		must(t, err)
		t.Cleanup(func() { _ = conn.Close() })
		return conn
	}
	r.signer, r.kms = externaljwt.NewExternalJWTSignerClient(connect(signerSocket)), kms.NewKeyManagementServiceClient(connect(secretsSocket))
	return r
}

func (r *rig) path(names ...string) string { return filepath.Join(r.dir, filepath.Join(names...)) }

func (r *rig) write(name, text string) {
	r.t.Helper()
	must(r.t, os.WriteFile(r.path(name+".new"), []byte(text), 0o600))
	must(r.t, os.Rename(r.path(name+".new"), r.path(name)))
}

// post makes a request as root, and returns the response's data.
func (r *rig) post(path string, body object) object {
	r.t.Helper()
	var out struct{ Data object }
	status, text, err := r.root.Do(r.t.Context(), http.MethodPost, path, body)
	if err != nil || status/100 != 2 || len(text) > 0 && json.Unmarshal(text, &out) != nil {
		r.t.Fatalf("%s: %d %s, %v", path, status, text, err)
	}
	return out.Data
}

func (r *rig) allow(policy string) { r.post("sys/policies/acl/kube", object{"policy": policy}) }

func (r *rig) newSecretID() string {
	return r.post("auth/approle/role/kube/secret-id", nil)["secret_id"].(string)
}

// sealFor answers the requests whose path has text as a sealed node does.
func (r *rig) sealFor(text string) {
	fault := func(w http.ResponseWriter, req *http.Request) bool {
		if !strings.Contains(req.URL.Path, text) {
			return false
		}
		http.Error(w, `{"errors":["Vault is sealed"],"code":"sealed"}`, http.StatusServiceUnavailable)
		return true
	}
	r.fault.Store(&fault)
}

// command returns the program with the rig's login and directories. Without a key in flags it gets both.
func (r *rig) command(flags ...string) *exec.Cmd {
	if !strings.Contains(fmt.Sprint(flags), "-key=") {
		flags = append(flags, "--signing-key=sa", "--encryption-key=box")
	}
	self, _ := os.Executable()
	cmd := exec.CommandContext(r.t.Context(), self, append([]string{
		"--role-id-file=role-id", "--secret-id-file=secret-id", "--socket-dir=run", "--state-dir=state", "--listen=" + r.monitor,
	}, flags...)...)
	cmd.Args[0], cmd.Dir, cmd.Env = "signet-kube", r.dir, r.env
	daemon.SignalOnParentExit(cmd, syscall.SIGKILL)
	return cmd
}

// start starts the plugin, after a kill of the one that runs.
func (r *rig) start(flags ...string) {
	r.t.Helper()
	if r.plugin != nil {
		_ = r.plugin.Process.Kill()
		_ = r.plugin.Wait()
	}
	cmd := r.command(flags...)
	cmd.Stderr, r.plugin = r.log, cmd
	must(r.t, cmd.Start())
	r.t.Cleanup(func() { _ = cmd.Wait() })
	r.await("/livez", "200 ok")
}

// wantExit runs the program to its end, and checks the exit code and the output.
func (r *rig) wantExit(code int, text string, flags ...string) string {
	r.t.Helper()
	cmd := r.command(flags...)
	out, _ := cmd.CombinedOutput()
	if cmd.ProcessState.ExitCode() != code || !strings.Contains(string(out), text) {
		r.t.Errorf("%v: exit code %d and %s, want %d and %q", flags, cmd.ProcessState.ExitCode(), out, code, text)
	}
	return string(out)
}

// await waits until the plugin's response, with its status in front, has all the texts.
func (r *rig) await(path string, texts ...string) {
	r.t.Helper()
	r.eventually(func() error {
		resp, err := http.Get("http://" + r.monitor + path)
		if err != nil {
			return err
		}
		defer resp.Body.Close()
		body, _ := io.ReadAll(resp.Body)
		for _, text := range texts {
			if got := fmt.Sprintf("%d %s", resp.StatusCode, body); !strings.Contains(got, text) {
				return fmt.Errorf("%s has no %q: %s", path, text, got)
			}
		}
		return nil
	})
}

func (r *rig) eventually(check func() error) {
	r.t.Helper()
	poll.Succeeds(r.t, check)
}

func (r *rig) ctx() context.Context {
	ctx, cancel := context.WithTimeout(r.t.Context(), time.Minute)
	r.t.Cleanup(cancel)
	return ctx
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func wantError(t *testing.T, err error, text string) {
	t.Helper()
	if err == nil || !strings.Contains(err.Error(), text) {
		t.Errorf("got the error %v, want %q", err, text)
	}
}
