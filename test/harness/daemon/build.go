package daemon

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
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

// ExportBinary makes package signettest use the server of this checkout, unless SIGNET_TEST_BINARY already names one.
// Call it in TestMain.
func ExportBinary() error {
	if os.Getenv("SIGNET_TEST_BINARY") != "" {
		return nil
	}

	binary, err := Binary()
	if err != nil {
		return err
	}
	return os.Setenv("SIGNET_TEST_BINARY", binary)
}

// Build compiles a program and returns the binary's path. The file is in Go's build cache, so the caller
// must not change or remove it. SIGNET_TEST_RACE=1 builds with the race detector.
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

	// The linker flags -s -w omit debug information, which halves the link time.
	// Unlike go build, go run keeps the linked program in the build cache, so test packages share it.
	// -exec prints its path instead of running it.
	args := append([]string{"run", "-exec=echo", "-buildvcs=false", "-ldflags=-s -w"}, o.Flags...)
	cgo := "CGO_ENABLED=0"
	if os.Getenv("SIGNET_TEST_RACE") == "1" {
		args, cgo = append(args, "-race"), "CGO_ENABLED=1"
	}
	if libcrypto {
		args, cgo = withTags(args, libcryptoTags), "CGO_ENABLED=1"
	}
	args = append(args, pkg)
	defer lockBuild(args)()

	binary, err := linkIntoCache(o.Dir, cgo, args)
	if err != nil {
		return "", err
	}

	if libcrypto {
		if out, err := exec.Command(binary, "version", "-o", "json").CombinedOutput(); !strings.Contains(string(out), `"rsa": "libcrypto `) {
			return "", errors.Join(fmt.Errorf("SIGNET_TEST_LIBCRYPTO is set, but the server does not use libcrypto: %s", out), err)
		}
	}
	return binary, nil
}

// linkIntoCache runs the go command with args in dir, and returns the path that it prints. If the command has to link
// the program, it prints the path of a temporary copy, so it takes a second call to learn the path in the cache.
func linkIntoCache(dir, cgo string, args []string) (string, error) {
	for range 2 {
		var stderr strings.Builder
		cmd := exec.Command("go", args...)
		cmd.Dir = dir
		cmd.Env = append(os.Environ(), cgo, "GOWORK=off", "GOCACHEPROG=") // an external cache keeps no programs
		cmd.Stderr = &stderr

		out, err := cmd.Output()
		if err != nil {
			return "", fmt.Errorf("%s: %w\n%s", cmd, err, stderr.String())
		}

		path := strings.TrimSuffix(string(out), "\n")
		if _, err := os.Stat(path); err == nil {
			return path, nil
		}
	}
	return "", errors.New("go run didn't keep the program in the build cache; check that GOCACHE is writable")
}

// HookTag is the build tag of the server with test hooks.
const HookTag = "signet_testhook"

// libcryptoTags equals libcrypto_tags in scripts/support/lib.sh, so that both share compiled packages.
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
