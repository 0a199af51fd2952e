package tlogjudges

import (
	"crypto/ed25519"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"sync"
	"testing"

	"filippo.io/torchwood"
	"golang.org/x/crypto/ssh"
	"golang.org/x/crypto/ssh/agent"

	"github.com/signet-kms/signet/test/harness/daemon"
	"github.com/signet-kms/signet/test/harness/poll"
)

func tool(name string) func() (string, error) {
	return sync.OnceValues(func() (string, error) {
		return daemon.Build(daemon.BuildOptions{Dir: ".", Package: "filippo.io/torchwood/cmd/" + name})
	})
}

var litewitnessBinary, witnessctlBinary = tool("litewitness"), tool("witnessctl")

// litewitness is torchwood's witness on loopback. Its key is in an ssh-agent in the test's process.
type litewitness struct {
	t                *testing.T
	name, key        string
	address, db      string
	agent, agentsKey string
	log              daemon.Log
	cmd              *exec.Cmd
}

func startWitness(t *testing.T, name string) *litewitness {
	_, private, err := ed25519.GenerateKey(nil)
	check(t, err)
	signer, err := torchwood.NewCosignatureSigner(name, private)
	check(t, err)
	public, err := ssh.NewPublicKey(private.Public())
	check(t, err)
	dir, err := os.MkdirTemp("", "witness") // the path of t.TempDir may be too long for a socket
	check(t, err)
	w := &litewitness{
		t: t, name: name, key: signer.Verifier().String(), address: daemon.AddressForTest(t), db: filepath.Join(dir, "db"),
		agent: filepath.Join(dir, "agent"), agentsKey: ssh.FingerprintSHA256(public),
	}
	keys := agent.NewKeyring()
	check(t, keys.Add(agent.AddedKey{PrivateKey: private}))
	socket, err := net.Listen("unix", w.agent)
	check(t, err)
	go func() {
		for conn, err := socket.Accept(); err == nil; conn, err = socket.Accept() {
			go func() { _, _ = agent.ServeAgent(keys, conn), conn.Close() }()
		}
	}()
	t.Cleanup(func() {
		w.kill()
		_, _ = socket.Close(), os.RemoveAll(dir)
		w.log.PrintIfFailed(t, name)
	})
	w.start()
	return w
}

func (w *litewitness) start() {
	binary, err := litewitnessBinary()
	check(w.t, err)
	cmd := exec.Command(binary, "-name", w.name, "-db", w.db, "-ssh-agent", w.agent, "-key", w.agentsKey, "-listen", w.address, "-obscurity")
	cmd.Stderr = &w.log
	check(w.t, cmd.Start())
	w.cmd = cmd
	poll.Eventually(w.t, "litewitness listens", func() bool {
		conn, err := net.Dial("tcp", w.address)
		return err == nil && conn.Close() == nil
	})
}

func (w *litewitness) kill() {
	if w.cmd != nil {
		_, _ = w.cmd.Process.Kill(), w.cmd.Wait()
		w.cmd = nil
	}
}

// hcl returns its block for a node's configuration.
func (w *litewitness) hcl() string {
	return fmt.Sprintf("witness %q {\n url = %q\n key = %q\n}\n", w.name, "http://"+w.address, w.key)
}

// ctl runs witnessctl on its database.
func (w *litewitness) ctl(command string, args ...string) {
	binary, err := witnessctlBinary()
	check(w.t, err)
	if out, err := exec.Command(binary, append([]string{command, "-db", w.db}, args...)...).CombinedOutput(); err != nil {
		w.t.Fatalf("witnessctl %s: %v\n%s", command, err, out)
	}
}

func (w *litewitness) register(l auditLog) {
	w.ctl("add-log", "-origin", l.Origin)
	w.ctl("add-key", "-origin", l.Origin, "-key", l.Key)
}
