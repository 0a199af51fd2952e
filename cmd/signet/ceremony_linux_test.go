package main

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"os/exec"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/signet-kms/signet/client/savedtext"
	"github.com/signet-kms/signet/cmd/signet/internal/ptytest"
	"github.com/signet-kms/signet/test/harness/testtier"
)

// dialogue is a running "signet operator" command whose output a test reads as it appears.
type dialogue struct {
	t      *testing.T
	cmd    *exec.Cmd
	output *bufio.Reader // stdout and stderr
}

func startOperator(t *testing.T, address string, stdin io.Reader, args string) dialogue {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	t.Cleanup(cancel)
	cmd := exec.CommandContext(ctx, "signet", strings.Fields("operator "+args)...)
	cmd.Env, cmd.Stdin = []string{"SIGNET_ADDR=" + address, "HOME=" + t.TempDir()}, stdin
	output, err := cmd.StdoutPipe()
	cmd.Stderr = cmd.Stdout
	if err := errors.Join(err, cmd.Start()); err != nil {
		t.Fatal(err)
	}
	return dialogue{t, cmd, bufio.NewReader(output)}
}

// expect returns the output up to the next occurrence of text.
func (d dialogue) expect(text string) string {
	d.t.Helper()
	var seen []byte
	for !bytes.HasSuffix(seen, []byte(text)) {
		b, err := d.output.ReadByte()
		if err != nil {
			d.t.Fatalf("%s: no %q in:\n%s", d.cmd.Args, text, seen)
		}
		seen = append(seen, b)
	}
	return string(seen)
}

// finish expects text and an exit code, and returns the shares printed before text.
func (d dialogue) finish(text string, code int) []string {
	d.t.Helper()
	seen := d.expect(text)
	rest, _ := io.ReadAll(d.output)
	if err := d.cmd.Wait(); d.cmd.ProcessState.ExitCode() != code {
		d.t.Fatalf("%s: %v, want exit code %d\n%s%s", d.cmd.Args, err, code, seen, rest)
	}
	return savedtext.Labelled(seen, "share")
}

func piped(shares []string) io.Reader { return strings.NewReader(strings.Join(shares, "\n") + "\n") }

// The scenarios share one daemon. Each returns the shares that are valid after it.
func TestCeremonyDialogues(t *testing.T) {
	testtier.SkipIfQuick(t, "starts a daemon")
	t.Parallel()
	dir := t.TempDir()
	config := "data_dir = \"data\"\nlistener \"tcp\" {\naddress = \"127.0.0.1:0\"\ntls_disable = true\n}\n"
	if err := os.WriteFile(dir+"/signet.hcl", []byte(config), 0o600); err != nil {
		t.Fatal(err)
	}
	address, stop, err := startDaemon(dir, "--config", "signet.hcl")
	t.Cleanup(stop)
	if err != nil {
		t.Fatal(err)
	}
	shares := startOperator(t, address, nil, "init --shares 2 --threshold 2").finish("root token", 0)
	startOperator(t, address, piped(shares), "unseal").finish("unsealed", 0)
	shares = rekeyWithOpenPipe(t, address, shares)
	shares = rekeyWithFailedConfirmation(t, address, shares)
	ceremoniesAtTerminal(t, address, shares)
}

func rekeyWithOpenPipe(t *testing.T, address string, shares []string) []string {
	stdin, program, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _, _ = stdin.Close(), program.Close() }()
	d := startOperator(t, address, stdin, "rekey")
	_, _ = io.Copy(program, piped(shares))
	shares = savedtext.Labelled(d.expect("OLD shares"), "share")
	_, _ = io.Copy(program, piped(shares))
	d.finish("NEW shares are in effect", 0)
	return shares
}

func rekeyWithFailedConfirmation(t *testing.T, address string, shares []string) []string {
	target, _ := url.Parse(address)
	node := &httputil.ReverseProxy{Rewrite: func(r *httputil.ProxyRequest) { r.SetURL(target) }}
	var deliver atomic.Bool
	lossy := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if !strings.HasSuffix(r.URL.Path, "/verify") {
			node.ServeHTTP(w, r)
			return
		}
		if deliver.Load() {
			node.ServeHTTP(httptest.NewRecorder(), r)
		}
		w.WriteHeader(http.StatusBadGateway)
	}))
	defer lossy.Close()

	// The request is lost, and the command in the hint finishes the rekey.
	d := startOperator(t, lossy.URL, piped(shares), "rekey --no-verify")
	shares = savedtext.Labelled(d.expect("KEEP BOTH"), "share")
	d.expect("signet operator ")
	again := d.expect("\n")
	d.finish("verify-share", 1)
	startOperator(t, address, piped(shares), again).finish("NEW shares are in effect", 0)

	// Only the response is lost.
	deliver.Store(true)
	return startOperator(t, lossy.URL, piped(shares), "rekey --no-verify").finish("the node confirms the new shares", 0)
}

func ceremoniesAtTerminal(t *testing.T, address string, shares []string) {
	person, stdin := ptytest.Open(t)
	answer := func(d dialogue, lines ...string) {
		for _, line := range lines {
			d.expect("(not shown): ")
			_, _ = person.WriteString(line + "\n")
		}
	}
	for _, command := range []string{"generate-root", "rekey"} {
		d := startOperator(t, address, stdin, command)
		answer(d, shares[0])
		d.expect("(not shown): ")
		_ = d.cmd.Process.Signal(os.Interrupt)
		d.finish("the ceremony was canceled", 1)
	}
	d := startOperator(t, address, stdin, "rekey")
	answer(d, shares[0], "mistyped", shares[1])
	shares = savedtext.Labelled(d.expect("OLD shares"), "share")
	answer(d, shares[0], "")
	d.finish("rekey --verify", 4)
	d = startOperator(t, address, stdin, "rekey --verify")
	answer(d, shares[1])
	d.finish("NEW shares are in effect", 0)
	d = startOperator(t, address, stdin, "generate-root")
	answer(d, shares...)
	d.finish("root token: sgt.", 0)
}
