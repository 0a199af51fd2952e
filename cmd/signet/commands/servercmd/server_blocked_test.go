//go:build linux || darwin

package servercmd

import (
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/signet-kms/signet/test/harness/poll"
	"github.com/signet-kms/signet/test/harness/testtier"
)

// waitsForSeconds marks a test that waits for one of the server's timeouts.
func waitsForSeconds(t *testing.T) {
	testtier.SkipIfQuick(t, "waits for the server to give up on a blocked call")
	t.Parallel()
}

// fullPipe returns a pipe that is filled with line breaks, so that the next write blocks.
func fullPipe(t *testing.T) (reader, writer *os.File) {
	reader, writer, err := os.Pipe()
	noErrors(t, err)
	t.Cleanup(func() {
		_ = reader.Close()
		_ = writer.Close()
	})

	fd := int(writer.Fd())
	noErrors(t, syscall.SetNonblock(fd, true))
	for err == nil {
		_, err = syscall.Write(fd, []byte("\n"))
	}
	if !errors.Is(err, syscall.EAGAIN) {
		t.Fatal(err)
	}
	noErrors(t, syscall.SetNonblock(fd, false))
	return reader, writer
}

// startWatched starts the server, and kills it after two minutes, so that a test fails instead of hanging.
func (p *serverProcess) startWatched() {
	noErrors(p.t, p.Start())
	watchdog := time.AfterFunc(2*time.Minute, func() { _ = p.Process.Kill() })
	p.t.Cleanup(func() { watchdog.Stop() })
}

// respond returns the body of a successful response.
func respond(t *testing.T, method, url, body string) string {
	t.Helper()
	request, err := http.NewRequestWithContext(t.Context(), method, url, strings.NewReader(body))
	noErrors(t, err)
	response, err := http.DefaultClient.Do(request)
	noErrors(t, err)

	text, err := io.ReadAll(response.Body)
	noErrors(t, err, response.Body.Close())
	if response.StatusCode != http.StatusOK {
		t.Fatalf("%s returned %d: %s", url, response.StatusCode, text)
	}
	return string(text)
}

func TestANodeStartsAndStopsWhileAllOutputIsBlocked(t *testing.T) {
	waitsForSeconds(t)
	p := newDevProcess(t, t.TempDir(), "root")
	_, p.Stdout = fullPipe(t)
	p.Stderr = p.Stdout
	p.startWatched()
	p.awaitAuditRecord("sys/unseal")

	// Handling SIGHUP is the last thing that startup arranges.
	noErrors(t, p.Process.Signal(syscall.SIGHUP))
	p.awaitAuditRecord("audit/segment")
	p.stop()
}

func TestHealthNamesABlockedLogUntilItIsRead(t *testing.T) {
	waitsForSeconds(t)
	p := newDevProcess(t, t.TempDir(), "root")
	reader, writer := fullPipe(t)
	p.Stderr = writer
	p.startWatched()

	health := p.ready() + "/v1/sys/health"
	stalled := func() bool { return strings.Contains(respond(t, "GET", health, ""), "server_log") }
	poll.Eventually(t, "health names the stall", stalled)

	go func() { _, _ = io.Copy(io.Discard, reader) }()
	poll.Eventually(t, "the stall is over", func() bool { return !stalled() })
	p.stop()
}

func TestAFatalErrorExitsWhileStderrIsBlocked(t *testing.T) {
	waitsForSeconds(t)
	p := newServerProcess(t, t.TempDir(), "--config", "missing.hcl")
	_, p.Stderr = fullPipe(t)
	p.startWatched()

	err := p.Wait()
	if p.ProcessState.ExitCode() != 1 {
		t.Errorf("the server ended with %v, want exit status 1", err)
	}
}

func TestAFatalErrorReachesStderr(t *testing.T) {
	t.Parallel()
	p := newServerProcess(t, t.TempDir(), "--config", "missing.hcl")
	if err := p.Run(); err == nil {
		t.Fatal("the server started without its configuration")
	}
	if log := p.log.String(); !strings.Contains(log, "missing.hcl") {
		t.Errorf("stderr doesn't name the file: %q", log)
	}
}

func TestANodeStopsWhileABackupIsBlocked(t *testing.T) {
	waitsForSeconds(t)
	const config = `
		data_dir = "data"
		listener "tcp" { address = "127.0.0.1:0" }
		snapshots { every = "1s" }`
	p := newServerProcess(t, t.TempDir(), "--config", "signet.hcl")
	noErrors(t, os.WriteFile(filepath.Join(p.Dir, "signet.hcl"), []byte(config), 0o600))
	p.startWatched()

	url := p.ready()
	var secrets struct{ Keys []string }
	initialized := respond(t, "PUT", url+"/v1/sys/init", `{"secret_shares":1,"secret_threshold":1}`)
	noErrors(t, json.Unmarshal([]byte(initialized), &secrets))
	respond(t, "PUT", url+"/v1/sys/unseal", `{"key":"`+secrets.Keys[0]+`"}`)

	// The schedule reads the newest tombstones to see whether it needs another backup. A silent pipe blocks that read.
	pipe := filepath.Join(p.Dir, "pipe")
	noErrors(t, syscall.Mkfifo(pipe, 0o600))
	replaced := map[string]bool{}
	var writer *os.File
	poll.Eventually(t, "the schedule reads the pipe", func() bool {
		files, err := filepath.Glob(filepath.Join(p.Dir, "data/snapshots/*.tombstones"))
		noErrors(t, err)
		for _, file := range files {
			if !replaced[file] {
				replaced[file] = true
				noErrors(t, os.Symlink(pipe, file+".new"), os.Rename(file+".new", file))
			}
		}

		writer, err = os.OpenFile(pipe, os.O_WRONLY|syscall.O_NONBLOCK, 0) // fails until there is a reader
		return err == nil
	})

	p.stop()
	p.awaitAuditRecord("node/stop")
	noErrors(t, writer.Close())
}
