package softhsm

import (
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"github.com/signet-kms/signet/test/harness/daemon"
	"github.com/signet-kms/signet/test/harness/testtier"
)

const headers = "/usr/include/p11-kit-1"

// Programs are the compiled signet-seal-pkcs11 and the module that injects faults. Subtests can share them.
type Programs struct{ server, module string }

// Server returns the path of signet-seal-pkcs11.
func (p Programs) Server() string { return p.server }

// Build compiles the programs, or skips the test if something that they need isn't installed.
func Build(t testing.TB) Programs {
	t.Helper()
	testtier.SkipIfQuick(t, "it needs SoftHSM and a C compiler")
	for _, name := range []string{"softhsm2-util", "pkcs11-tool", "cc"} {
		if _, err := exec.LookPath(name); err != nil {
			t.Skipf("%s is not installed", name)
		}
	}
	for _, path := range []string{Module, headers} {
		if _, err := os.Stat(path); err != nil {
			t.Skipf("%s is not installed", path)
		}
	}

	root, err := daemon.ModuleRoot()
	must(t, err)
	goSource := filepath.Join(root, "cmd/signet-seal-pkcs11")
	cSource := filepath.Join(root, "test/harness/softhsm/testdata")
	for _, source := range []string{goSource, filepath.Join(root, "cmd/internal/deviceserver"), cSource} {
		_, err := os.ReadDir(source) // the test cache then notices changed files
		must(t, err)
	}

	dir := t.TempDir()
	p := Programs{server: filepath.Join(dir, "signet-seal-pkcs11"), module: filepath.Join(dir, "faulty.so")}
	run(t, "env", "CGO_ENABLED=1", "GOWORK=off",
		"go", "build", "-C", goSource, "-buildvcs=false", "-trimpath", "-ldflags=-s -w", "-o", p.server, ".")
	run(t, "cc", "-shared", "-fPIC", "-isystem", headers, "-o", p.module, filepath.Join(cSource, "faulty.c"), "-ldl")
	return p
}

// A Token is a SoftHSM token in its own directory.
type Token struct {
	programs Programs
	t        testing.TB
	store    Store
}

// NewToken creates a token without keys, and a file with its PIN.
func (p Programs) NewToken(t testing.TB) *Token {
	t.Helper()
	store, err := Create(t.TempDir())
	must(t, err)
	return &Token{programs: p, t: t, store: store}
}

// Command returns the command of a device that uses the token.
func (k *Token) Command() []string {
	return k.store.command(k.programs.server, k.programs.module, "FAULT_DIR="+k.store.dir, "REAL_MODULE="+Module)
}

// Block returns the configuration of the device "hsm", whose key prefix is "signet-".
func (k *Token) Block() string {
	return deviceBlock(k.Command(), `timeout = "30s"`)
}

// Tool runs pkcs11-tool as the token's user, without any faults.
func (k *Token) Tool(args ...string) {
	k.t.Helper()
	must(k.t, k.store.Tool(args...))
}

// Generate creates a key pair of a type such as "EC:prime256v1" or "RSA:2048".
func (k *Token) Generate(label, keyType string, flags ...string) {
	k.t.Helper()
	must(k.t, k.store.Generate(label, keyType, flags...))
}

// Delete removes one object of the class "privkey" or "pubkey".
func (k *Token) Delete(label, class string) {
	k.t.Helper()
	k.Tool("--delete-object", "--type", class, "--label", label)
}

// Unmount takes the token's files away until the returned function is called.
func (k *Token) Unmount() (mount func()) {
	must(k.t, os.Rename(k.store.path("tokens"), k.store.path("unmounted")))
	return func() { must(k.t, os.Rename(k.store.path("unmounted"), k.store.path("tokens"))) }
}

// SavePIN replaces the content of the PIN file.
func (k *Token) SavePIN(pin string) { k.write("pin", pin) }

// Inject turns a fault on.
func (k *Token) Inject(fault string) { k.write(fault, "on") }

// Clear turns a fault off, or forgets the occurrences of an event.
func (k *Token) Clear(name string) { must(k.t, os.Remove(k.store.path(name))) }

// Events returns the process ID for each occurrence of "starts", "hangs", or "wrong-pins".
func (k *Token) Events(name string) (pids []int) {
	text, _ := os.ReadFile(k.store.path(name)) // there is no file before the first occurrence
	for line := range strings.FieldsSeq(string(text)) {
		pid, err := strconv.Atoi(line)
		must(k.t, err)
		pids = append(pids, pid)
	}
	return pids
}

func (k *Token) write(name, line string) {
	must(k.t, k.store.write(name, line))
}

func run(t testing.TB, program string, args ...string) {
	t.Helper()
	if out, err := exec.Command(program, args...).CombinedOutput(); err != nil {
		t.Fatalf("%s %q: %v\n%s", program, args, err, out)
	}
}

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
