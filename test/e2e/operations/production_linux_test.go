//go:build slow

package operations_test

import (
	"context"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"github.com/signet-kms/signet/test/harness/apitest"
	"github.com/signet-kms/signet/test/harness/daemon"
	"github.com/signet-kms/signet/test/harness/mockissuer"
	"github.com/signet-kms/signet/test/harness/poll"
)

// This test follows docs/production.md on three real nodes. Each machine is a directory and a pair of loopback ports,
// and the test itself plays apt, systemd, the editor, and the browser.
func TestGoToProduction(t *testing.T) {
	t.Parallel()
	page, err := os.ReadFile("../../../docs/production.md")
	apitest.NoError(t, err)

	commands := productionCommands(string(page))
	if len(commands) > 25 {
		t.Errorf("the page has %d commands, but should have at most 25", len(commands))
	}

	site := newProductionSite(t, string(page))
	for _, command := range commands {
		site.follow(command)
	}

	site.wantRejected("SIGNET_TOKEN="+site.rootToken+" signet token lookup", "revoked")
	site.wantRejected("signet token lookup", "no token")
	site.wantRejected(asService+"signet key list", "permission denied")
	site.wantRejected(asService+"signet jwt sign acme access --sub admin", "pattern")
	site.must("SIGNET_TOKEN=$(cat signet.token) signet api GET sys/metrics")
	site.must("SIGNET_TOKEN=$(cat signet.token) signet token renew")

	site.killLeader()
	poll.Succeeds(t, func() error {
		_, err := site.run(asService + "signet jwt sign acme access --sub user:1")
		return err
	})
}

const asService = "SIGNET_ROLE_ID_FILE=role-id SIGNET_SECRET_ID_FILE=secret-id "

var (
	productionNodes = []string{"n1", "n2", "n3"}

	productionStep = regexp.MustCompile("(?s)(<!-- for each node -->\\s*)?```console\n(.*?)\n```|`(editor \\S+)`")
	productionFile = regexp.MustCompile("(?s)```hcl\n(.*?)```")
	installCommand = regexp.MustCompile(`^ssh -t (n\d)\.signet\.example sudo (n\d/install\.sh)$`)
	rootTokenLine  = regexp.MustCompile(`root token: (\S+)`)
	leaderRole     = regexp.MustCompile(`(?m)^role +leader$`)
	loginURL       = regexp.MustCompile(`(https://\S+state=\S+)\n`)
)

// productionCommands returns every command that the reader types, including those that they repeat for each node.
func productionCommands(page string) (commands []string) {
	for _, step := range productionStep.FindAllStringSubmatch(strings.ReplaceAll(page, "\\\n", ""), -1) {
		nodes := productionNodes[:1]
		if step[1] != "" {
			nodes = productionNodes
		}
		for _, node := range nodes {
			commands = append(commands, strings.Split(strings.ReplaceAll(step[2]+step[3], "n1", node), "\n")...)
		}
	}
	return commands
}

type productionMachine struct {
	root    string // stands for "/"
	address string // of the API
	process *daemon.Process
}

type productionSite struct {
	t           *testing.T
	page        string
	dir         string
	machines    map[string]*productionMachine
	provider    *mockissuer.Issuer
	loginPort   string
	shellState  string // the commands so far that change the workstation's shell
	rootToken   string
	workstation string
}

// remoteCommands run in the machine's home directory. SIGNET_ADDR has the port that stands for the default one.
const remoteCommands = `
scp() { local host=${!#}; cp "${@:1:$#-1}" "$SITE/${host%%.*}/home/"; }
ssh() (
	cd "$SITE/${2%%.*}/home"
	env -i PATH="$PATH" HOME="$PWD" SIGNET_ADDR="$(cat ../address)" bash -c "${*:3}"
)
`

// unprivileged lets install.sh run as the test's user.
const unprivileged = `
id() { echo 0; }
runuser() { shift 3; "$@"; }
systemctl() { echo "systemctl $*"; }
`

func newProductionSite(t *testing.T, page string) *productionSite {
	s := &productionSite{
		t:         t,
		page:      page,
		dir:       t.TempDir(),
		machines:  map[string]*productionMachine{},
		provider:  mockissuer.Start(t),
		loginPort: strconv.Itoa(daemon.PortsForTest(t, 1)),
	}
	s.provider.SetPerson(mockissuer.Claims{"email": "ana@example.com", "groups": []string{"signet-admins"}}, nil)

	s.workstation = filepath.Join(s.dir, "workstation")
	s.write(filepath.Join(s.workstation, "signet_0_amd64.deb"), "")
	s.write(filepath.Join(s.workstation, "client-secret.txt"), mockissuer.ClientSecret+"\n")
	apitest.NoError(t, os.Symlink(apitest.Binary(t), filepath.Join(s.dir, "signet")))

	for _, name := range productionNodes {
		m := &productionMachine{
			root:    filepath.Join(s.dir, name),
			address: fmt.Sprintf("127.0.0.1:%d", daemon.PortsForTest(t, 2)),
		}
		s.write(filepath.Join(m.root, "address"), "https://"+m.address)
		apitest.NoError(t, os.MkdirAll(filepath.Join(m.root, "home"), 0o700))
		apitest.NoError(t, os.MkdirAll(filepath.Join(m.root, "etc/signet"), 0o700))
		s.machines[name] = m
	}
	return s
}

// follow does what the reader does for one command.
func (s *productionSite) follow(command string) {
	s.t.Log(command)
	switch {
	case strings.Contains(command, "sudo apt install"):

	case strings.HasPrefix(command, ". "), strings.HasPrefix(command, "umask "):
		s.shellState += command + "\n"

	case strings.HasPrefix(command, "signet operator prepare"):
		for name, m := range s.machines {
			command = strings.Replace(command, name+".signet.example", name+"="+m.address, 1)
		}
		s.must(command)

	case installCommand.MatchString(command):
		words := installCommand.FindStringSubmatch(command)
		s.install(s.machines[words[1]], words[2])

	case strings.Contains(command, "signet operator init"):
		s.rootToken = rootTokenLine.FindStringSubmatch(s.must(command))[1]

	case strings.HasPrefix(command, "editor "):
		s.writeSetup(strings.TrimPrefix(command, "editor "))

	case command == "signet login", command == "signet token revoke -":
		s.must(command + " <<< " + s.rootToken)

	case strings.Contains(command, "signet apply"):
		roles, err := filepath.Abs("../../../deploy/roles/roles.hcl")
		apitest.NoError(s.t, err)
		s.must(strings.Replace(command, "/usr/share/signet/roles.hcl", strconv.Quote(roles), 1) + " --yes")

	case command == "signet login --method oidc":
		s.logInWithBrowser(command)

	case command == "signet operator checklist":
		poll.Succeeds(s.t, func() error {
			out, err := s.run(command)
			if err == nil && !strings.Contains(out, "the checklist is complete") {
				return fmt.Errorf("the checklist isn't complete:\n%s", out)
			}
			return err
		})

	default:
		s.must(command)
	}
}

// install runs a node's script with all paths below the machine's root, and then starts the node as systemd would.
func (s *productionSite) install(m *productionMachine, script string) {
	script = filepath.Join(m.root, "home", script)
	relocate := strings.NewReplacer(
		"/etc/signet", m.root+"/etc/signet",
		"/var/", m.root+"/var/",
		"0.0.0.0", "127.0.0.1",
		"-o signet -g signet ", "",
	)
	s.write(script, unprivileged+relocate.Replace(s.read(script)))

	config := filepath.Join(filepath.Dir(script), "signet.hcl")
	s.write(config, relocate.Replace(s.read(config))+"outbound { allow_loopback = true } # for the provider\n")

	if out := s.must("sh " + strconv.Quote(script)); !strings.Contains(out, "systemctl enable --now signet") {
		s.t.Fatalf("the script didn't start the service:\n%s", out)
	}

	process, err := daemon.Start(context.Background(), daemon.Options{
		Binary: apitest.Binary(s.t),
		Args:   []string{"server", "--config", filepath.Join(m.root, "etc/signet/signet.hcl")},
		Dir:    m.root,
	})
	apitest.NoError(s.t, err)
	m.process = process
	s.t.Cleanup(func() {
		process.Kill()
		process.Log.PrintIfFailed(s.t, m.address)
	})

	s.wantRejected("sh "+strconv.Quote(script), "this machine already has a node")
}

// writeSetup saves the page's file, with the test's provider in place of the example's.
func (s *productionSite) writeSetup(name string) {
	s.write(filepath.Join(s.workstation, name), strings.NewReplacer(
		`"https://id.example"`, fmt.Sprintf("%q\n  oidc_discovery_ca_pem = %q", s.provider.URL, s.provider.CA),
		`"signet"`, strconv.Quote(mockissuer.ClientID),
		"localhost:8250", "localhost:"+s.loginPort,
	).Replace(productionFile.FindStringSubmatch(s.page)[1]))
}

func (s *productionSite) logInWithBrowser(command string) {
	var output daemon.Log
	login := s.command("exec " + command + " --no-browser --port " + s.loginPort)
	login.Stdout = &output
	login.Stderr = &output
	apitest.NoError(s.t, login.Start())

	poll.Succeeds(s.t, func() error {
		if !loginURL.MatchString(output.String()) {
			return fmt.Errorf("the command printed no URL:\n%s", output.String())
		}
		return nil
	})
	callback := s.provider.Authorize(loginURL.FindStringSubmatch(output.String())[1])
	response, err := http.Get(callback.String())
	apitest.NoError(s.t, err)
	apitest.NoError(s.t, response.Body.Close())

	if err := login.Wait(); err != nil {
		s.t.Fatalf("%s: %v\n%s", command, err, output.String())
	}
}

func (s *productionSite) killLeader() {
	var leader *productionMachine
	poll.Eventually(s.t, "a node is the leader", func() bool {
		for _, m := range s.machines {
			status, _ := s.run("SIGNET_ADDR=https://" + m.address + " signet status")
			if leaderRole.MatchString(status) {
				leader = m
			}
		}
		return leader != nil
	})
	leader.process.Kill()
}

// command returns a command on the workstation.
func (s *productionSite) command(line string) *exec.Cmd {
	cmd := exec.CommandContext(s.t.Context(), "bash", "-ec", remoteCommands+s.shellState+line)
	cmd.Dir = s.workstation
	cmd.Env = []string{"PATH=" + s.dir + ":" + os.Getenv("PATH"), "HOME=" + s.workstation, "SITE=" + s.dir}
	return cmd
}

func (s *productionSite) run(line string) (string, error) {
	out, err := s.command(line).CombinedOutput()
	if err != nil {
		return string(out), fmt.Errorf("%s: %w\n%s", line, err, out)
	}
	return string(out), nil
}

func (s *productionSite) must(line string) string {
	s.t.Helper()
	out, err := s.run(line)
	apitest.NoError(s.t, err)
	return out
}

func (s *productionSite) wantRejected(line, reason string) {
	s.t.Helper()
	out, err := s.run(line)
	if err == nil {
		s.t.Fatalf("%s succeeded", line)
	}
	if !strings.Contains(out, reason) {
		s.t.Errorf("%s failed without mentioning %q:\n%s", line, reason, out)
	}
}

func (s *productionSite) read(path string) string {
	text, err := os.ReadFile(path)
	apitest.NoError(s.t, err)
	return string(text)
}

func (s *productionSite) write(path, text string) {
	apitest.NoError(s.t, os.MkdirAll(filepath.Dir(path), 0o700))
	apitest.NoError(s.t, os.WriteFile(path, []byte(text), 0o600))
}
