//go:build slow

package operations_test

import (
	"bufio"
	"cmp"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/signet-kms/signet/test/harness/administrator"
	"github.com/signet-kms/signet/test/harness/apitest"
	"github.com/signet-kms/signet/test/harness/daemon"
	"github.com/signet-kms/signet/test/harness/fixture"
	"github.com/signet-kms/signet/test/harness/poll"
)

// guideShell runs commands in a guide's directory, as the administrator of a node.
type guideShell struct {
	t   *testing.T
	dir string
	env []string
}

func newGuideShell(t *testing.T, g guide, node *apitest.Node) guideShell {
	bin := t.TempDir()
	apitest.NoError(t, os.Symlink(apitest.Binary(t), filepath.Join(bin, "signet")))
	apitest.NoError(t, os.Symlink("/usr/bin/python3", filepath.Join(bin, "python3")))
	admin := administrator.LogIn(t, administrator.Server{Address: node.URL(), Root: node.Root()}, t.TempDir())

	return guideShell{t: t, dir: g.dir, env: []string{
		"PATH=" + bin + ":" + os.Getenv("PATH"),
		"HOME=" + g.dir,
		"SIGNET_ADDR=" + node.URL(),
		"SIGNET_TOKEN=" + admin.Token,
	}}
}

func (s guideShell) command(script string, args ...string) *exec.Cmd {
	cmd := exec.Command("bash", append([]string{"-euo", "pipefail", "-c", script, "bash"}, args...)...)
	cmd.Dir = s.dir
	cmd.Env = s.env
	cmd.Stderr = s.t.Output()
	return cmd
}

// run returns what a script prints, and fails the test if the script fails.
func (s guideShell) run(script string, args ...string) string {
	s.t.Helper()
	out, err := s.command(script, args...).Output()
	if err != nil {
		s.t.Fatalf("%s: %v\n%s", script, err, out)
	}
	return strings.TrimSpace(string(out))
}

// importKey follows move-signing-key.md until the service has its key and its credentials.
func (s guideShell) importKey(node *apitest.Node) {
	node.WrappingKey(s.t)
	page := string(fixture.ReadFile(s.t, "../../../docs/jwt/move-signing-key.md"))
	setup, _, _ := strings.Cut(page, "## Step 3")
	s.run(commandsOf(setup))
}

// asService returns a shell that has the service's credentials instead of the administrator's token.
func (s guideShell) asService(address string) guideShell {
	s.env = slices.Concat(s.env, []string{
		"SIGNET_ADDR=" + address,
		"SIGNET_TOKEN=",
		"SIGNET_ROLE_ID_FILE=" + filepath.Join(s.dir, "role-id"),
		"SIGNET_SECRET_ID_FILE=" + filepath.Join(s.dir, "secret-id"),
	})
	return s
}

// start runs a command in the background. When the test ends, it kills the command and its workers.
func (s guideShell) start(cmd *exec.Cmd) {
	apitest.EndWithTest(cmd, syscall.SIGKILL)
	cmd.SysProcAttr = cmp.Or(cmd.SysProcAttr, &syscall.SysProcAttr{})
	cmd.SysProcAttr.Setpgid = true

	apitest.NoError(s.t, cmd.Start())
	s.t.Cleanup(func() {
		_ = syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL)
		_ = cmd.Wait()
	})
}

// startService runs a script with a free port in $PORT, and returns the service's URL once it listens.
func (s guideShell) startService(script string, args ...string) string {
	address := daemon.AddressForTest(s.t)
	_, port, _ := net.SplitHostPort(address)
	s.start(s.command("PORT="+port+"\n"+script, args...))

	poll.Eventually(s.t, "the service listens", func() bool {
		connection, err := net.Dial("tcp", address)
		return err == nil && connection.Close() == nil
	})
	return "http://" + address
}

// lineProgram is a running program that responds to the lines of its input.
type lineProgram struct {
	t      *testing.T
	input  io.Writer
	output *os.File
	lines  *bufio.Reader
}

func (s guideShell) startLineProgram(script string, args ...string) *lineProgram {
	output, programsEnd, err := os.Pipe()
	apitest.NoError(s.t, err)
	s.t.Cleanup(func() { _ = output.Close() })

	cmd := s.command(script, args...)
	cmd.Stdout = programsEnd
	input, err := cmd.StdinPipe()
	apitest.NoError(s.t, err)

	s.start(cmd)
	apitest.NoError(s.t, programsEnd.Close())
	return &lineProgram{t: s.t, input: input, output: output, lines: bufio.NewReader(output)}
}

func (p *lineProgram) write(line string) {
	p.t.Helper()
	_, err := fmt.Fprintln(p.input, line)
	apitest.NoError(p.t, err)
}

func (p *lineProgram) read() string {
	p.t.Helper()
	apitest.NoError(p.t, p.output.SetReadDeadline(time.Now().Add(poll.Timeout)))
	line, err := p.lines.ReadString('\n')
	apitest.NoError(p.t, err)
	return strings.TrimSpace(line)
}

// tokenVerifier is one PyJWKClient with its default settings, which keeps its cache between tokens.
type tokenVerifier struct{ *lineProgram }

func (s guideShell) startVerifier(jwksURL string) tokenVerifier {
	source := string(fixture.ReadFile(s.t, "testdata/languages/token_verifier.py"))
	return tokenVerifier{s.startLineProgram(`exec python3 -c "$@"`, source, jwksURL)}
}

// verify returns "imported" or "rotated" for the key of a valid token, and otherwise "rejected". It asks again if the
// JWKS can't be fetched, because a busy machine can cause an election at any time.
func (v tokenVerifier) verify(token string) string {
	v.t.Helper()
	var result string
	poll.Eventually(v.t, "the verifier can fetch the JWKS", func() bool {
		v.write(token)
		result = v.read()
		return result != "unavailable"
	})
	return result
}
