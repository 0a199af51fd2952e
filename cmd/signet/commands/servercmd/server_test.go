//go:build linux || darwin

package servercmd

import (
	"bufio"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/signet-kms/signet/test/harness/poll"
	"github.com/signet-kms/signet/test/harness/testca"
)

func noErrors(t *testing.T, errs ...error) {
	t.Helper()
	if err := errors.Join(errs...); err != nil {
		t.Fatal(err)
	}
}

// serverProcess is a running signet server whose data directory is "data" under Dir.
type serverProcess struct {
	*exec.Cmd
	t      *testing.T
	stdout io.ReadCloser
	log    strings.Builder // the server's log output; do not read it until stop has returned
}

func newServerProcess(t *testing.T, dir string, args ...string) *serverProcess {
	p := &serverProcess{Cmd: exec.CommandContext(t.Context(), "signet", append([]string{"server"}, args...)...), t: t}
	stdout, err := p.StdoutPipe()
	noErrors(t, err)
	p.Dir, p.Stderr, p.stdout = dir, &p.log, stdout
	t.Cleanup(func() { _ = p.Wait() })
	return p
}

func newDevProcess(t *testing.T, dir, token string) *serverProcess {
	return newServerProcess(t, dir, "--dev", "--listen", "127.0.0.1:0", "--data-dir", "data", "--dev-root-token", token)
}

// ready waits for the ready line and returns the URL in it.
func (p *serverProcess) ready() (url string) {
	p.t.Helper()
	if _, err := fmt.Fscanf(bufio.NewReader(p.stdout), "signet ready addr=%s", &url); err != nil {
		p.t.Fatalf("not ready: %v\n%s", p.Wait(), &p.log)
	}
	return url
}

func (p *serverProcess) awaitAuditRecord(text string) {
	p.t.Helper()
	poll.Eventually(p.t, "the audit log has "+text, func() bool {
		records, _ := os.ReadFile(filepath.Join(p.Dir, "data/audit/audit.log"))
		return strings.Contains(string(records), text)
	})
}

// stop sends SIGTERM, requires exit status 0 and returns the log.
func (p *serverProcess) stop() string {
	p.t.Helper()
	noErrors(p.t, p.Process.Signal(syscall.SIGTERM), p.Wait())
	return p.log.String()
}

func TestNodeSurvivesClosedOutputPipe(t *testing.T) {
	t.Parallel()
	p := newDevProcess(t, t.TempDir(), "root")
	p.Stderr = p.Stdout
	noErrors(t, p.stdout.Close(), p.Start())
	p.awaitAuditRecord("sys/unseal")
	noErrors(t, p.Process.Signal(syscall.SIGHUP))
	p.awaitAuditRecord("audit/segment")
	p.stop()
}

// A SIGHUP during startup is handled once the node is ready. To hold the node in startup, the test
// makes its configuration file a named pipe. The pipe is then removed, so reloading the
// configuration fails. The audit log must rotate anyway.
func TestSIGHUPDuringStartup(t *testing.T) {
	t.Parallel()
	p := newServerProcess(t, t.TempDir(), "--config", "signet.hcl")
	file := filepath.Join(p.Dir, "signet.hcl")
	noErrors(t, syscall.Mkfifo(file, 0o600), p.Start())
	pipe, err := os.OpenFile(file, os.O_WRONLY, 0)
	noErrors(t, err)
	_, err = pipe.WriteString(testca.WriteSelfSigned(t, 0, time.Hour).Listener() + `data_dir = "data"`)
	noErrors(t, err, p.Process.Signal(syscall.SIGHUP), os.Remove(file), pipe.Close())
	p.ready()
	p.awaitAuditRecord("audit/segment")
	p.stop()
}

func TestSIGHUPDuringShutdown(t *testing.T) {
	t.Parallel()
	p := newDevProcess(t, t.TempDir(), "root")
	noErrors(t, p.Start())
	p.ready()
	go func() {
		for p.Process.Signal(syscall.SIGHUP) == nil {
			time.Sleep(200 * time.Microsecond)
		}
	}()
	if log := p.stop(); strings.Contains(log, "ERROR") {
		t.Error(log)
	}
}

func TestAStartWithAnExpiredCertificate(t *testing.T) {
	t.Parallel()
	pair := testca.WriteSelfSigned(t, -2*time.Hour, -time.Hour)
	p := newServerProcess(t, t.TempDir(), "--config", "signet.hcl")
	noErrors(t, os.WriteFile(filepath.Join(p.Dir, "signet.hcl"), []byte(pair.Listener()+`data_dir = "data"`), 0o600), p.Start())
	web := http.Client{Transport: &http.Transport{TLSClientConfig: &tls.Config{InsecureSkipVerify: true}, DisableKeepAlives: true}}
	resp, err := web.Get(p.ready() + "/metrics")
	noErrors(t, err)
	metrics, err := io.ReadAll(resp.Body)
	noErrors(t, err, resp.Body.Close())
	if want := fmt.Sprintf("signet_tls_certificate_expiry_timestamp_seconds %g\n", float64(pair.Chain[0].NotAfter.Unix())); !strings.Contains(string(metrics), want) {
		t.Errorf("the metrics lack %s", want)
	}
	if log := p.stop(); !strings.Contains(log, "certificate has expired") {
		t.Errorf("the log does not name it: %s", log)
	}
}

func TestSIGHUPOnDevNodeIsHarmless(t *testing.T) {
	t.Parallel()
	p := newDevProcess(t, t.TempDir(), "root")
	noErrors(t, p.Start())
	p.ready()
	noErrors(t, p.Process.Signal(syscall.SIGHUP))
	p.awaitAuditRecord("audit/segment")
	if log := p.stop(); strings.Contains(log, "ERROR") {
		t.Error(log)
	}
}

func TestIgnoredDevRootTokenIsReported(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	for _, token := range []string{"token-one", "token-one", "token-two"} {
		p := newDevProcess(t, dir, token)
		noErrors(t, p.Start())
		p.ready()
		if log := p.stop(); strings.Contains(log, "--dev-root-token is ignored") != (token == "token-two") || strings.Contains(log, token) {
			t.Errorf("%s: %s", token, log)
		}
	}
}
