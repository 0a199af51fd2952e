//go:build slow

package deployment_test

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/signet-kms/signet/test/harness/apitest"
	"github.com/signet-kms/signet/test/harness/daemon"
	"github.com/signet-kms/signet/test/harness/poll"
)

const (
	tpmLibrary = "/usr/lib/*/pkcs11/libtpm2_pkcs11.so"
	tpmBroker  = "/usr/sbin/tpm2-abrmd"
	tpmPIN     = "pin-of-the-tpm"

	// busConfig is a private bus that starts no services.
	busConfig = `<busconfig>
	<listen>unix:path=%s</listen>
	<auth>EXTERNAL</auth>
	<policy context="default">
		<allow send_destination="*"/>
		<allow receive_sender="*"/>
		<allow own="*"/>
	</policy>
</busconfig>`
)

// A tpm is a token of tpm2-pkcs11 in a simulated TPM, which it reaches through a broker on a private bus. Unlike
// SoftHSM, that library reads its keys only once, answers searches from memory, and never reconnects.
type tpm struct {
	t          *testing.T
	dir        string
	env        []string
	stopBroker func()
}

func startTPM(t *testing.T) *tpm {
	dir, err := os.MkdirTemp("/tmp", "tpm") // t.TempDir can be too long for a socket
	must(t, err)
	t.Cleanup(func() { _ = os.RemoveAll(dir) })

	// Without these settings, the libraries would look for the machine's own TPM.
	const broker = "tabrmd:bus_type=session"
	p := &tpm{t: t, dir: dir, env: []string{
		"DBUS_SESSION_BUS_ADDRESS=unix:path=" + dir + "/bus",
		"TPM2TOOLS_TCTI=" + broker,
		"TPM2_PKCS11_TCTI=" + broker,
		"TPM2_PKCS11_STORE=" + dir,
		"TPM2_PKCS11_BACKEND=esysdb",
		"TSS2_FAPICONF=" + dir + "/no-fapi.json",
	}}
	must(t, os.WriteFile(dir+"/bus.conf", fmt.Appendf(nil, busConfig, dir+"/bus"), 0o600))
	must(t, os.WriteFile(dir+"/pin", []byte(tpmPIN+"\n"), 0o600))

	p.start("dbus-daemon", "--nofork", "--config-file", dir+"/bus.conf")
	p.start("swtpm", "socket", "--tpm2", "--tpmstate", "dir="+dir, "--flags", "not-need-init,startup-clear",
		"--server", "type=unixio,path="+dir+"/tpm", "--ctrl", "type=unixio,path="+dir+"/tpm.ctrl",
		"--log", "file="+dir+"/tpm.log")
	for _, socket := range []string{"bus", "tpm", "tpm.ctrl"} {
		poll.Succeeds(t, func() error {
			_, err := os.Stat(filepath.Join(dir, socket))
			return err
		})
	}
	p.startBroker()

	must(t, p.run("tpm2_ptool", "init", "--transient-parent", "tpm2-tools-ecc-default"))
	must(t, p.run("tpm2_ptool", "addtoken", "--pid", "1", "--label", "signet",
		"--sopin", "officer", "--userpin", tpmPIN))
	return p
}

func (p *tpm) command(program string, args ...string) *exec.Cmd {
	cmd := exec.Command(program, args...)
	cmd.Env = append([]string{"PATH=/usr/bin:/bin", "HOME=" + p.dir}, p.env...)
	return cmd
}

func (p *tpm) run(program string, args ...string) error {
	if output, err := p.command(program, args...).CombinedOutput(); err != nil {
		return fmt.Errorf("%s %q: %w\n%s", program, args, err, output)
	}
	return nil
}

func (p *tpm) start(program string, args ...string) (stop func()) {
	log := &daemon.Log{}
	cmd := p.command(program, args...)
	cmd.Stdout = log
	cmd.Stderr = log
	daemon.SignalOnParentExit(cmd, syscall.SIGKILL)
	must(p.t, cmd.Start())

	stop = func() {
		_ = cmd.Process.Kill() // it may have been stopped already
		_ = cmd.Wait()
	}
	p.t.Cleanup(func() {
		stop()
		log.PrintIfFailed(p.t, program)
	})
	return stop
}

func (p *tpm) startBroker() {
	p.stopBroker = p.start(tpmBroker, "--session", "--allow-root", "--flush-all", "--tcti", "swtpm:path="+p.dir+"/tpm")
	poll.Succeeds(p.t, func() error { return p.run("tpm2_getrandom", "--hex", "1") })
}

func (p *tpm) createKey(number int) string {
	label := fmt.Sprintf("signet-acme-%d", number)
	must(p.t, p.run("tpm2_ptool", "addkey", "--label", "signet", "--userpin", tpmPIN,
		"--algorithm", "ecc256", "--key-label", label))
	return label
}

func (p *tpm) deviceBlock(program string) string {
	libraries, err := filepath.Glob(tpmLibrary)
	must(p.t, err)

	command := append([]string{"/usr/bin/env"}, p.env...)
	command = append(command, program, "serve", "--module", libraries[0])
	command = append(command, "--token", "signet", "--pin-file", p.dir+"/pin")
	list, err := json.Marshal(command)
	must(p.t, err)
	return fmt.Sprintf("device \"hsm\" {\n command = %s\n key_prefix = \"signet-\"\n timeout = \"30s\"\n}\n", list)
}

func TestIssuerInATPM(t *testing.T) {
	t.Parallel()
	apitest.Needs(t, "swtpm", "dbus-daemon", "tpm2_ptool", "cc")
	apitest.Needs(t, tpmBroker, tpmLibrary, "/usr/lib/*/libtss2-tcti-tabrmd.so.0")
	program := build(t, "signet-seal-pkcs11", "1")
	p := startTPM(t)

	cluster := survivesOutageAndRotation(t, guidedDevice{
		guide:     "keys/hsm-keys.md",
		policy:    "hsm-keys",
		name:      "hsm",
		config:    p.deviceBlock(program),
		secrets:   []string{tpmPIN},
		createKey: p.createKey,
		stop:      func() { p.stopBroker() },
		start:     p.startBroker,
	})
	n := cluster.Leader()
	if !strings.Contains(n.Log(), "stderr=") {
		t.Errorf("the log lacks the library's explanation of the outage:\n%s", n.Log())
	}

	// The library reports a hash that the TPM doesn't support like any other error.
	adoption := map[string]any{"device": "hsm", "device_key": p.createKey(3)}
	poll.Succeeds(t, func() error { // a busy node may not have read the new key within the request's time limit
		if adopted := n.Post("transit/keys/release/import", n.Root(), adoption); adopted.Status != 200 {
			return errors.New(adopted.String())
		}
		return nil
	})
	signed := n.Post("transit/sign/release", n.Root(), map[string]any{"input": "aGk=", "hash_algorithm": "sha2-224"})
	apitest.WantError(t, signed, 400, "key_type_unsupported")
	if devices := n.Get("sys/devices", n.Root()); strings.Contains(string(devices.Body), "degraded") {
		t.Errorf("a caller's options have degraded the device: %s", devices)
	}
}
