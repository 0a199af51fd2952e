//go:build linux || darwin

package main

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io"
	"log"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"github.com/rogpeppe/go-internal/testscript"

	"github.com/signet-kms/signet/test/harness/apitest"
	"github.com/signet-kms/signet/test/harness/daemon"
	"github.com/signet-kms/signet/test/harness/testtier"
)

func TestMain(m *testing.M) {
	testscript.Main(m, map[string]func(){"signet": main, "signet-gpg": main, "browser": browserMain})
}

// These scripts run the binary without a real server. They cover usage, help, and the messages
// for network errors and error responses.
func TestScript(t *testing.T) {
	testscript.Run(t, testscript.Params{
		Dir:       "testdata/script",
		Condition: tierCondition,
		Setup:     bareEnvironment,
		Cmds: map[string]func(*testscript.TestScript, bool, []string){
			"answer": answerCommand, "scheme": schemeCommand, "code": codeCommand,
		},
	})
}

// These scripts run the binary against real daemons.
func TestDaemonScript(t *testing.T) {
	testtier.SkipIfQuick(t, "starts daemons")
	testscript.Run(t, testscript.Params{
		Dir:   "testdata/daemon",
		Setup: bareEnvironment,
		Cmds: map[string]func(*testscript.TestScript, bool, []string){
			"daemon": daemonCommand, "node": nodeCommand, "reserve": reserveCommand, "until": untilCommand, "trim": trimCommand,
			"code": codeCommand,
		},
	})
}

// tierCondition provides the condition [quick], which is true in the quick tier.
func tierCondition(name string) (bool, error) {
	if name != "quick" {
		return false, fmt.Errorf("unknown condition %q", name)
	}
	return testtier.Quick(), nil
}

// bareEnvironment isolates a script from the developer's settings and gives it its own home
// directory. $DOWN is an address that refuses connections.
func bareEnvironment(env *testscript.Env) error {
	env.Setenv("HOME", env.WorkDir)
	env.Setenv("NO_PROXY", "*")
	down, err := daemon.ReserveAddress()
	env.Setenv("DOWN", down)
	return err
}

// answerCommand starts a server that sends the same response to every request, and sets
// SIGNET_ADDR and SIGNET_TOKEN:
//
//	answer [tls] STATUS FILE
func answerCommand(ts *testscript.TestScript, neg bool, args []string) {
	if neg {
		ts.Fatalf("answer cannot be negated")
	}
	secure := len(args) > 0 && args[0] == "tls"
	if secure {
		args = args[1:]
	}
	if len(args) != 2 {
		ts.Fatalf("usage: answer [tls] STATUS FILE")
	}
	status, err := strconv.Atoi(args[0])
	ts.Check(err)
	body := ts.ReadFile(args[1])
	server := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		_, _ = io.Copy(io.Discard, r.Body)
		w.Header().Set("Content-Type", "application/json")
		w.WriteHeader(status)
		_, _ = io.WriteString(w, body)
	}))
	server.Config.ErrorLog = log.New(io.Discard, "", 0)
	if secure {
		server.StartTLS()
	} else {
		server.Start()
	}
	ts.Defer(server.Close)
	ts.Setenv("SIGNET_ADDR", server.URL)
	ts.Setenv("SIGNET_TOKEN", "sgt.recorded")
}

// schemeCommand replaces the scheme of SIGNET_ADDR.
func schemeCommand(ts *testscript.TestScript, neg bool, args []string) {
	_, host, ok := strings.Cut(ts.Getenv("SIGNET_ADDR"), "://")
	if neg || len(args) != 1 || !ok {
		ts.Fatalf("usage: scheme http|https, after answer")
	}
	ts.Setenv("SIGNET_ADDR", args[0]+"://"+host)
}

// codeCommand runs a command that must fail with the given exit code:
//
//	code N COMMAND ARG...
//
// A panic fails the test, even though it has the same exit code (2) as a usage error.
func codeCommand(ts *testscript.TestScript, neg bool, args []string) {
	if neg || len(args) < 2 {
		ts.Fatalf("usage: code N COMMAND ARG...")
	}
	want, err := strconv.Atoi(args[0])
	ts.Check(err)
	err = ts.Exec(args[1], args[2:]...)
	failed := (*exec.ExitError)(nil)
	if !errors.As(err, &failed) || failed.ExitCode() != want {
		ts.Fatalf("got %v, want exit code %d", err, want)
	}
	if strings.Contains(ts.ReadFile("stderr"), "goroutine ") {
		ts.Fatalf("it panicked")
	}
}

// daemonCommand runs `signet server` with args in the background, waits for its
// ready line, sets SIGNET_ADDR from it, and stops it at the end of the script.
func daemonCommand(ts *testscript.TestScript, neg bool, args []string) {
	if neg {
		ts.Fatalf("daemon cannot be negated")
	}
	address, stop, err := startDaemon(ts.Getenv("WORK"), args...)
	ts.Defer(stop)
	ts.Check(err)
	ts.Setenv("SIGNET_ADDR", address)
}

var devTemplate = daemon.Template{DevRootToken: "root"}

// withPreparedData gives the usual development node a data directory below dir that already has a wrapping key, so
// that no import waits for one. It leaves the arguments of any other server unchanged.
func withPreparedData(binary, dir string, args []string) ([]string, error) {
	if !slices.Equal(args, daemon.DevArgs(devTemplate.DevRootToken)) {
		return args, nil
	}

	nodeDir, err := os.MkdirTemp(dir, "signet-dev-")
	if err != nil {
		return nil, err
	}
	prepared, err := devTemplate.Copy(binary, nodeDir)
	return append(args, "--data-dir", prepared.DataDir), err
}

// startDaemon runs `signet server` with args in dir until stop is called. It returns the address
// that the server prints when it is ready.
func startDaemon(dir string, args ...string) (address string, stop func(), err error) {
	path, err := exec.LookPath("signet") // TestMain puts signet on the PATH
	if err != nil {
		return "", func() {}, err
	}
	args, err = withPreparedData(path, dir, append([]string{"server"}, args...))
	if err != nil {
		return "", func() {}, err
	}
	cmd := exec.Command(path, args...)
	cmd.Dir = dir
	cmd.Env = append(os.Environ(), "HOME="+dir, "TMPDIR="+dir)
	apitest.EndWithTest(cmd, syscall.SIGKILL)
	var logs bytes.Buffer // exec writes to this without a lock, so read it only after the process has exited
	cmd.Stderr = &logs
	stdout, err := cmd.StdoutPipe()
	if err != nil {
		return "", func() {}, err
	}
	if err := cmd.Start(); err != nil {
		return "", func() {}, err
	}
	stop = func() {
		_ = cmd.Process.Signal(syscall.SIGTERM)
		_ = cmd.Wait()
	}
	ready, err := bufio.NewReader(stdout).ReadString('\n')
	if err != nil {
		_ = cmd.Wait()
		return "", func() {}, fmt.Errorf("the daemon did not get ready: %w\n%s", err, logs.String())
	}
	if _, err := fmt.Sscanf(ready, "signet ready addr=%s", &address); err != nil {
		return "", stop, fmt.Errorf("unexpected ready line %q: %w", ready, err)
	}
	return address, stop, nil
}

// trimCommand extracts a value from a table. It finds the line of FILE that starts with PREFIX
// and writes the rest of it to OUT:
//
//	trim FILE PREFIX OUT
//
// If OUT has the form env:NAME, it sets that environment variable instead.
func trimCommand(ts *testscript.TestScript, neg bool, args []string) {
	if neg || len(args) != 3 {
		ts.Fatalf("usage: trim FILE PREFIX OUT")
	}
	for line := range strings.Lines(ts.ReadFile(args[0])) {
		value, ok := strings.CutPrefix(line, args[1])
		if !ok {
			continue
		}
		value = strings.TrimSpace(value)
		if name, isVar := strings.CutPrefix(args[2], "env:"); isVar {
			ts.Setenv(name, value)
			return
		}
		ts.Check(os.WriteFile(ts.MkAbs(args[2]), []byte(value+"\n"), 0o600))
		return
	}
	ts.Fatalf("no line of %s begins with %q", args[0], args[1])
}
