package audit

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime"
	"slices"
	"strings"
	"testing"

	"github.com/signet-kms/signet/test/harness/testtier"
)

// crashEnv is the environment variable that makes the test binary run crashChild. The child keeps
// its log in the working directory.
const crashEnv = "SIGNET_AUDIT_TEST_CRASH"

// crashChild goes through one rotation and one compression, and prints the seq of each
// record that is acknowledged. It stays on one thread, since strace counts calls by thread.
func crashChild(scenario string) {
	runtime.LockOSThread()
	l, err := Open(Options{Dir: "."})
	if err != nil {
		return
	}
	l.archive.stop()
	l.housekeeper.stop()
	l.journal.inline = true
	record := func() {
		if r := (Record{Operation: "acknowledged"}); l.Append(&r) == nil {
			fmt.Println(r.Seq)
		}
	}
	record()
	content, _ := os.ReadFile(fileName)
	switch scenario {
	case "command":
		_, _ = l.Rotate(ReasonCommand)
	case "moved":
		_ = os.Rename(fileName, fileName+".1")
	case "cut":
		_, _ = os.WriteFile(fileName+".1", content, 0o600), os.Truncate(fileName, 0)
	}
	record()
	l.journal.recover()
	record()
	l.archive.round(context.Background(), false, false)
}

// traceChild runs crashChild under strace.
func traceChild(t *testing.T, dir, scenario string, args ...string) (acknowledged []string, trace string) {
	t.Helper()
	if err := exec.Command("strace", "-o", os.DevNull, "true").Run(); err != nil {
		t.Skipf("needs strace and permission to trace: %v", err)
	}
	self, err := os.Executable()
	must(t, err)
	cmd := exec.Command("strace", append(args, "-f", "-qq", "-e", "signal=none", self)...)
	var calls strings.Builder
	cmd.Dir, cmd.Env, cmd.Stderr = dir, append(os.Environ(), crashEnv+"="+scenario, "GORACE=atexit_sleep_ms=0"), &calls
	out, _ := cmd.Output() // an error is expected when strace kills the child
	return strings.Fields(string(out)), calls.String()
}

// A kill or an error at any step of a rotation or compression loses no records, and the log
// reopens.
func TestEveryStepOfARotationIsInterrupted(t *testing.T) {
	testtier.SkipIfQuick(t, "runs a child under strace for every step")
	for _, scenario := range []string{"command", "moved", "cut"} {
		for _, fault := range []string{"fsync:signal=KILL", "fsync:error=EIO", "/^renameat:error=ENOSPC"} {
			t.Run(scenario+" "+fault, func(t *testing.T) {
				t.Parallel()
				call, _, _ := strings.Cut(fault, ":")
				for step := 1; ; step++ {
					dir := t.TempDir()
					acknowledged, trace := traceChild(t, dir, scenario, "-e", "trace="+call, "-e", fmt.Sprintf("inject=%s:when=%d", fault, step))
					l := mustOpen(t, Options{Dir: dir})
					archiveNow(t, l)
					must(t, l.Close())
					copies, _ := filepath.Glob(filepath.Join(dir, "*.1"))
					recs := find(readDir(t, dir, copies...), "acknowledged")
					withGaps(t, dir)
					for _, seq := range acknowledged {
						if !slices.ContainsFunc(recs, func(r Parsed) bool { return fmt.Sprint(r.Seq) == seq }) {
							t.Fatalf("step %d: seq %s is lost\n%s", step, seq, trace)
						}
					}
					if s := l.Stats(); s.Foreign != 0 || s.Damaged != 0 || s.Failures != 0 {
						t.Errorf("step %d: %+v\n%s", step, s, trace)
					}
					if !strings.Contains(trace, "INJECTED") && !strings.Contains(trace, "= ?") {
						if step < 5 || len(acknowledged) != 3 {
							t.Errorf("%d steps, acknowledged %v\n%s", step, acknowledged, trace)
						}
						return
					}
				}
			})
		}
	}
}

// The test checks the order of system calls. Open must drop the page cache before it reads the log.
// Each file must be synced before it is renamed. The directory must be synced after each rename,
// before the log continues.
func TestOrderOfCallsInARotation(t *testing.T) {
	dir := t.TempDir()
	must(t, mustOpen(t, Options{Dir: dir}).Close())
	_, trace := traceChild(t, dir, "moved", "-y", "-e", "trace=fsync,fdatasync,/^renameat,unlinkat,write,pread64,/^fadvise")
	names := `fsync\(\d+<[^>]*/` + filepath.Base(dir) + `>`
	rest := trace
	for _, step := range []string{
		`fdatasync.*audit\.log`, `fadvise.*audit\.log.*DONTNEED`, `pread64.*audit\.log`,
		`fsync.*audit-closing`, `fsync.*audit\.log\.next`, `rename.*audit-closing`, names, `rename.*audit\.log\.next`, names, `write\(1.*"4\\n"`,
		`fsync.*audit-archiving`, `rename.*\.log\.gz`, names, `unlinkat.*1\.log"`,
	} {
		at := regexp.MustCompile(step).FindStringIndex(rest)
		if at == nil {
			t.Fatalf("%s is not in its place:\n%s", step, trace)
		}
		rest = rest[at[1]:]
	}
}
