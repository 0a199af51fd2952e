package daemon

import (
	"cmp"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"syscall"
	"time"
)

// BuildOptions selects the program to build. The zero value is the server in this checkout.
type BuildOptions struct {
	Dir     string   // root directory of the module to build in; default: [ModuleRoot]
	Package string   // main package to build; default: ./cmd/signet
	Flags   []string // additional flags for go build
}

var defaultBinary = sync.OnceValues(func() (string, error) { return Build(BuildOptions{}) })

// Binary returns the path of the server built from this checkout. Only the first call builds it.
func Binary() (string, error) { return defaultBinary() }

// Build compiles a program and returns the binary's path, which is valid until the calling process
// exits. The binary is kept open but unlinked, and the path points into /proc. No cleanup is
// needed, but this works only on Linux. SIGNET_TEST_RACE=1 builds with the race detector.
//
// SIGNET_TEST_LIBCRYPTO=1 builds this checkout's server as in the Debian package, and fails unless
// the result uses libcrypto.
func Build(o BuildOptions) (path string, err error) {
	pkg := cmp.Or(o.Package, "./cmd/signet")
	libcrypto := os.Getenv("SIGNET_TEST_LIBCRYPTO") == "1" && o.Dir == "" && pkg == "./cmd/signet"
	if o.Dir == "" {
		if o.Dir, err = ModuleRoot(); err != nil {
			return "", err
		}
		if err := TrackSources(pkg); err != nil {
			return "", err
		}
	}
	dir, err := os.MkdirTemp("", "signet-build-")
	if err != nil {
		return "", err
	}
	defer func() { _ = os.RemoveAll(dir) }()
	binary := filepath.Join(dir, "program")
	// The linker flags -s -w omit debug information, which halves the link time.
	// Unlike go build, go run keeps the linked program in the build cache, so test packages share it.
	// -exec copies the program instead of running it.
	args := append([]string{"run", "-exec=cp", "-buildvcs=false", "-ldflags=-s -w"}, o.Flags...)
	cgo := "CGO_ENABLED=0"
	if os.Getenv("SIGNET_TEST_RACE") == "1" {
		args, cgo = append(args, "-race"), "CGO_ENABLED=1"
	}
	if libcrypto {
		args, cgo = withTags(args, libcryptoTags), "CGO_ENABLED=1"
	}
	args = append(args, pkg)
	defer lockBuild(args)()
	cmd := exec.Command("go", append(args, binary)...)
	cmd.Dir, cmd.Env = o.Dir, append(os.Environ(), cgo, "GOWORK=off")
	if out, err := cmd.CombinedOutput(); err != nil {
		return "", fmt.Errorf("%s: %w\n%s", cmd, err, out)
	}
	if libcrypto {
		if out, err := exec.Command(binary, "version", "-o", "json").CombinedOutput(); !strings.Contains(string(out), `"rsa": "libcrypto `) {
			return "", errors.Join(fmt.Errorf("SIGNET_TEST_LIBCRYPTO is set, but the server does not use libcrypto: %s", out), err)
		}
	}
	file, err := os.Open(binary)
	if err != nil {
		return "", err
	}
	keepOpen(file)
	return fmt.Sprintf("/proc/%d/fd/%d", os.Getpid(), file.Fd()), nil
}

// lockBuild waits until no other process builds with the same arguments, so that test packages which start
// together compile a program only once. The lock is an abstract Unix socket, which disappears with its process.
// It only saves work, so the build goes ahead without it after an error or after ten minutes.
func lockBuild(args []string) (unlock func()) {
	name := fmt.Sprintf("@signet-build-%x", sha256.Sum256([]byte(strings.Join(args, " "))))
	for deadline := time.Now().Add(10 * time.Minute); ; time.Sleep(50 * time.Millisecond) {
		lock, err := net.Listen("unix", name)
		if err == nil {
			return func() { _ = lock.Close() }
		}
		if !errors.Is(err, syscall.EADDRINUSE) || time.Now().After(deadline) {
			return func() {}
		}
	}
}

// HookTag is the build tag of the server with test hooks.
const HookTag = "signet_testhook"

// libcryptoTags equals libcrypto_tags in scripts/lib.sh, so that both share compiled packages.
const libcryptoTags = "libcrypto,netgo,osusergo"

// withTags adds build tags to the arguments of go build, which reads only the last -tags.
func withTags(args []string, tags string) []string {
	if i := slices.Index(args, "-tags"); i >= 0 {
		tags += "," + args[i+1]
	}
	return append(args, "-tags", tags)
}

// ModuleRoot returns the root of the checkout that contains the working directory.
func ModuleRoot() (string, error) {
	dir, err := os.Getwd()
	if err != nil {
		return "", err
	}
	for ; dir != filepath.Dir(dir); dir = filepath.Dir(dir) {
		if _, err := os.Stat(filepath.Join(dir, "cmd", "signet", "main.go")); err == nil {
			return dir, nil
		}
	}
	return "", errors.New("the working directory is not inside a Signet checkout")
}

// TrackSources makes go test rerun the current test when the sources of the given packages change.
// Package paths are relative to the module root.
//
// The test cache tracks only files that the test process itself accesses, not those that a child
// such as go build reads. TrackSources therefore calls os.Stat on every source file.
func TrackSources(packages ...string) error {
	root, err := ModuleRoot()
	if err != nil {
		return err
	}
	const files = `{{if and .Module .Module.Main}}{{$dir := .Dir}}{{range .GoFiles}}{{$dir}}/{{.}}{{"\n"}}{{end}}{{range .EmbedFiles}}{{$dir}}/{{.}}{{"\n"}}{{end}}` +
		`{{range .IgnoredGoFiles}}{{$dir}}/{{.}}{{"\n"}}{{end}}{{range .IgnoredOtherFiles}}{{$dir}}/{{.}}{{"\n"}}{{end}}{{end}}` // other tags select these
	list := exec.Command("go", append([]string{"list", "-buildvcs=false", "-deps", "-tags", HookTag, "-f", files}, packages...)...)
	list.Dir = root
	out, err := list.Output()
	if err != nil {
		return fmt.Errorf("%s: %w", list, err)
	}
	for file := range strings.FieldsFuncSeq(string(out), func(r rune) bool { return r == '\n' }) {
		if _, err := os.Stat(file); err != nil {
			return err
		}
	}
	return nil
}

var keptOpen sync.Map // its keys are the io.Closers passed to keepOpen

// keepOpen prevents the garbage collector from closing c.
func keepOpen(c io.Closer) { keptOpen.Store(c, nil) }
