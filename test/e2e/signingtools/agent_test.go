//go:build slow

package signingtools_test

import (
	"crypto/ed25519"
	"encoding/binary"
	"errors"
	"io"
	"net"
	"os"
	"os/signal"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"golang.org/x/crypto/ssh"
	"golang.org/x/crypto/ssh/agent"

	"github.com/signet-kms/signet/test/harness/apitest"
)

func (h *host) dial(socket string) net.Conn {
	conn, err := net.Dial("unix", h.dir+"/run/"+socket)
	apitest.NoError(h.T, err)
	h.Cleanup(func() { _ = conn.Close() })
	return conn
}

func (h *host) publicKey(name string) ssh.PublicKey {
	key, _, _, _, err := ssh.ParseAuthorizedKey([]byte(h.run("signet key read --ssh " + name)))
	apitest.NoError(h.T, err)
	return key
}

// signs reports whether the agent returns a signature, which must then be valid.
func (h *host) signs(key ssh.PublicKey, flags agent.SignatureFlags) bool {
	h.Helper()
	conn := h.dial("ssh.sock")
	defer conn.Close()
	signature, err := agent.NewClient(conn).SignWithFlags(key, []byte("hello"), flags)
	if err == nil {
		apitest.NoError(h.T, key.Verify([]byte("hello"), signature))
	}
	return err == nil
}

func (h *host) wantOffered(want ...ssh.PublicKey) {
	h.Helper()
	got, err := agent.NewClient(h.dial("ssh.sock")).List()
	same := func(a *agent.Key, b ssh.PublicKey) bool { return slices.Equal(a.Blob, b.Marshal()) }
	if err != nil || !slices.EqualFunc(got, want, same) {
		h.Errorf("the agent offers other keys: %v, %v", got, err)
	}
}

func TestSSHProtocol(t *testing.T) {
	t.Parallel()
	h := newHost(t, apitest.New(t))
	h.run(`for type in ed25519 ecdsa-p521 rsa-2048 ecdsa-p256; do signet key create $type --type $type; done`)
	ed, ec, rsa := h.publicKey("ed25519"), h.publicKey("ecdsa-p521"), h.publicKey("rsa-2048")
	p := h.agent("--key ed25519,ecdsa-p521 --key rsa-2048")
	h.wantOffered(ed, ec, rsa)
	if !h.signs(ed, 0) || !h.signs(ec, 0) || !h.signs(rsa, agent.SignatureFlagRsaSha256) || !h.signs(rsa, agent.SignatureFlagRsaSha512) {
		t.Error("a key doesn't sign")
	}
	if h.signs(rsa, 0) || h.signs(h.publicKey("ecdsa-p256"), 0) {
		t.Error("the agent signs with SHA-1, or with a key that wasn't named")
	}
	h.await(p, "SHA-1")

	client := agent.NewClient(h.dial("ssh.sock"))
	_, private, _ := ed25519.GenerateKey(nil)
	_, oversized := client.Sign(ed, make([]byte, 2<<20))
	_, extension := client.Extension("session-bind@openssh.com", nil)
	failures := []error{oversized, extension, client.Add(agent.AddedKey{PrivateKey: private}), client.RemoveAll(), client.Lock(nil)}
	if slices.Contains(failures, nil) {
		t.Errorf("an unsupported request succeeded: %v", failures)
	}
	_, err := client.Sign(ed, nil)
	apitest.NoError(t, err)
	if n := h.successes("transit/sign"); n != 5 {
		t.Errorf("the audit log has %d signatures, want 5", n)
	}
}

func TestMalformedRequestsAndTooManyConnections(t *testing.T) {
	t.Parallel()
	h := newHost(t, apitest.New(t))
	h.run("signet key create k --type ed25519")
	h.agent("--key k")
	request := func(protocol uint32, operation uint64, data string) string {
		header := binary.NativeEndian.AppendUint64(binary.NativeEndian.AppendUint32(nil, protocol), operation)
		return string(header) + strings.Repeat("\x00", 48) + data
	}
	result := func(rv uint32) string { return string(binary.NativeEndian.AppendUint32(nil, rv)) }
	for _, c := range []struct{ socket, request, want string }{
		{"ssh.sock", "", "\x05"},
		{"ssh.sock", "\x0d\xff\xff\xff\xff", "\x05"},
		{"pkcs11.sock", "\x0b", result(0x30)},
		{"pkcs11.sock", request(2, 1, ""), result(0x30)},
		{"pkcs11.sock", request(1, 99, ""), result(0x54)},
		{"pkcs11.sock", request(1, 5, "short"), result(7)},
		{"pkcs11.sock", request(1, 5, strings.Repeat("\xff", 16)), result(7)},
	} {
		conn, got := h.dial(c.socket), make([]byte, 4+len(c.want))
		_, _ = conn.Write(append(binary.BigEndian.AppendUint32(nil, uint32(len(c.request))), c.request...))
		if _, err := io.ReadFull(conn, got); err != nil || string(got[4:]) != c.want {
			t.Errorf("%s %q: got %q, %v", c.socket, c.request, got, err)
		}
	}
	for range 512 - 2 { // two are still open
		// Waiting for a response keeps the socket's backlog from filling up.
		if _, err := agent.NewClient(h.dial("ssh.sock")).Extension("x", nil); !errors.Is(err, agent.ErrExtensionUnsupported) {
			t.Fatal(err)
		}
	}
	if h.signs(h.publicKey("k"), 0) {
		t.Error("the agent accepted one connection too many")
	}
}

func TestOfferedVersions(t *testing.T) {
	t.Parallel()
	h := newHost(t, apitest.New(t))
	h.run("signet key create k --type ed25519")
	v1 := h.publicKey("k")
	h.agent("--key k --key k:1")
	h.run("signet key rotate k")
	v2 := h.publicKey("k")
	if !h.signs(v2, 0) { // as sshd does, without listing the keys first
		t.Error("a new version doesn't sign")
	}
	h.wantOffered(v2, v1)

	h.run("signet key self-sign k; signet key rotate k")
	v3 := h.publicKey("k")
	h.wantOffered(v2, v1)
	h.run("signet agent --key k -- true 2>&1 | grep 'version 2'; signet key state k 2 suspended")
	h.wantOffered(v2, v1)
	h.run("signet key state k 2 active; signet key self-sign k")
	h.wantOffered(v3, v1)
	if !h.signs(v2, 0) || !h.signs(v3, 0) {
		t.Error("a version that a tool has loaded doesn't sign")
	}
	h.run("signet key state k 3 suspended")
	h.wantOffered(v3, v1)
}

func TestAnotherKeyWithTheSameNameDoesNotSign(t *testing.T) {
	t.Parallel()
	h := newHost(t, apitest.New(t))
	const create = `signet mount enable team
for type in ed25519 ecdsa-p256 rsa-2048; do signet key create $type --type $type --mount team; done`
	h.run(create)
	var keys []ssh.PublicKey
	for _, name := range []string{"ed25519", "ecdsa-p256", "rsa-2048"} {
		keys = append(keys, h.publicKey(name+" --mount team"))
	}
	p := h.agent("--mount team --key ed25519,ecdsa-p256,rsa-2048")
	h.run("signet mount move team old; " + create)
	for _, key := range slices.Concat(keys, keys) {
		if h.signs(key, agent.SignatureFlagRsaSha256) {
			t.Errorf("the agent signs for the old %s key", key.Type())
		}
	}
	h.await(p, "replaced")
}

func TestLosingAccessStopsTheNextSignature(t *testing.T) {
	t.Parallel()
	h := newHost(t, apitest.New(t))
	h.run("signet key create k --type ed25519")
	key, p := h.publicKey("k"), h.agent(h.appRole("k", ""))
	for _, step := range []struct{ change, printed string }{
		{"key state k 1 suspended", "suspended"},
		{"key state k 1 active", ""},
		{"policy delete agent", "permission denied"},
		{"policy write agent agent.hcl", ""},
		{"approle delete agent; signet token revoke --path auth/approle/login", "token"},
	} {
		h.run("signet " + step.change)
		for range 2 { // the second attempt may log in again
			if got := h.signs(key, 0); got != (step.printed == "") {
				t.Errorf("after %s, the agent signs: %v", step.change, got)
			}
		}
		h.await(p, step.printed)
	}
	h.fails("--role-id-file", "signet agent --key other "+h.appRole("k", "")+" -- true")
	if !h.signs(key, 0) {
		t.Error("the agent didn't log in again with the new IDs")
	}
}

func TestAgentLogsInAgainWhenItsTokenExpires(t *testing.T) {
	t.Parallel()
	h := newHost(t, apitest.New(t))
	h.run("signet key create k --type ed25519")
	key := h.publicKey("k")
	h.agent(h.appRole("k", "--ttl 5s --max-ttl 5s"))
	time.Sleep(6 * time.Second)
	if !h.signs(key, 0) {
		t.Error("the agent doesn't sign after its first token has expired")
	}
}

func TestWrappedCommandReceivesSignals(t *testing.T) {
	t.Parallel()
	h := newHost(t, apitest.New(t))
	h.run("signet key create k --type ed25519")
	p := h.start("started", `signet agent --key k --socket-dir run -- sh -c '
trap "echo terminating" TERM; trap "exit 42" USR1; echo started; while kill -0 $PPID; do sleep 0.05; done'`)
	apitest.NoError(t, p.Process.Signal(syscall.SIGTERM))
	h.await(p, "terminating")
	if !h.signs(h.publicKey("k"), 0) {
		t.Error("the agent stopped before its command")
	}
	if code := p.stop(syscall.SIGUSR1); code != 42 {
		t.Errorf("exit code %d", code)
	}

	// The agent cleans up, and then dies of SIGINT as its command did. A background job can't, because it ignores SIGINT.
	interrupted := h.command(`exec signet agent --key k --socket-dir run -- sh -c 'kill -INT $$'`)
	if err := interrupted.Run(); interrupted.ProcessState.Exited() && !signal.Ignored(os.Interrupt) {
		t.Errorf("after an interrupt: %v", err)
	}
	h.run("test ! -e run/ssh.sock")
}

func needsRoot(t *testing.T) {
	if os.Geteuid() != 0 {
		t.Skip("needs root")
	}
}

func TestOtherUsersCannotConnect(t *testing.T) {
	needsRoot(t)
	apitest.Needs(t, "setpriv", "ssh-add", "pkcs11-tool")
	t.Parallel()
	h := newHost(t, apitest.New(t))
	h.run("signet key create k --type ed25519; mkdir -m 755 open; install " + apitest.Module(t) + " module.so")
	for _, tool := range []string{"ssh-add -L", "pkcs11-tool --module ./module.so -O"} {
		for _, dir := range []string{"", "--socket-dir open", "--socket-dir new$$/run"} {
			run := func(flags string) string {
				return "umask 0; signet agent --key k " + dir + flags + " -- setpriv --reuid 4711 --regid 4711 --clear-groups " + tool
			}
			h.fails("Permission denied", run(""))
			h.fails("Permission denied", run(" --socket-group 4712"))
			h.run(run(" --socket-group 4711"))
		}
	}
	h.fails("belongs to user 4711", "chown 4711 open; signet agent --key k --socket-dir open -- true")
	h.fails("member", "setpriv --bounding-set -chown signet agent --key k --socket-group 4711 -- true")
}
