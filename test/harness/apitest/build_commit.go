package apitest

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"sync"
	"testing"

	"github.com/signet-kms/signet/test/harness/daemon"
)

// PreviousRelease is the commit of the latest release. It is the only earlier server that the slow tests build by
// default. scripts/release-check reads this line too.
const PreviousRelease = "8cdd035e6826a5ea2eeff15478585f5ced59bce8" // 0.8.0

// errNoHistory means that a commit is not available, as in a shallow clone or a source archive.
var errNoHistory = errors.New("the commit is not in the history of this checkout")

// Release is the server of an earlier commit.
type Release struct {
	commit string
	binary func() (string, error)
}

// Path returns the path of the binary, like [Binary]. It skips the test in the quick tier, and if the commit is missing
// from the repository. Releases before [PreviousRelease] also need SIGNET_TEST_OLD_RELEASES=1.
func (r *Release) Path(t testing.TB) string {
	t.Helper()
	skipSecondBuild(t)

	if r.commit != PreviousRelease && os.Getenv("SIGNET_TEST_OLD_RELEASES") != "1" {
		t.Skip("builds an old release; run it with SIGNET_TEST_OLD_RELEASES=1, as scripts/release-check does")
	}

	if _, err := r.binary(); errors.Is(err, errNoHistory) {
		t.Skip(err)
	}
	return executable(t, r.binary)
}

// Commit returns a server binary built from the given git commit. It is built on first use.
func Commit(hash string) *Release {
	return &Release{
		commit: hash,
		binary: sync.OnceValues(func() (string, error) { return buildCommit(hash) }),
	}
}

func buildCommit(hash string) (string, error) {
	root, err := daemon.ModuleRoot()
	if err != nil {
		return "", err
	}
	if exec.Command("git", "-C", root, "cat-file", "-e", hash+"^{commit}").Run() != nil {
		return "", fmt.Errorf("%w: %s", errNoHistory, hash)
	}
	dir, err := os.MkdirTemp("", "signet-apitest-")
	if err != nil {
		return "", err
	}
	defer func() { _ = os.RemoveAll(dir) }()
	sources := filepath.Join(dir, "sources.tar")
	for _, args := range [][]string{
		{"git", "-C", root, "archive", "--output", sources, hash},
		{"tar", "-xf", sources, "-C", dir},
	} {
		cmd := exec.Command(args[0], args[1:]...)
		if out, err := cmd.CombinedOutput(); err != nil {
			return "", fmt.Errorf("%s: %w\n%s", cmd, err, out)
		}
	}
	// Without inlining and debug information, the module compiles in half the time.
	const quickCompile = "-gcflags=github.com/signet-kms/signet/...=-l -dwarf=false"
	// -trimpath lets builds in different temporary directories share the build cache.
	return daemon.Build(daemon.BuildOptions{Dir: dir, Flags: []string{quickCompile, "-trimpath"}})
}
