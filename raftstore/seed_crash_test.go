package raftstore

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"testing"

	"github.com/signet-kms/signet/test/harness/testtier"
)

// seedChild runs in a child process and initializes dir with a Seed. It stays on one thread,
// because strace counts system calls per thread when it injects faults.
func seedChild(dir string) int {
	runtime.LockOSThread()
	s, err := OpenSeed(Options{Dir: dir, NodeID: "first"})
	if err == nil {
		err = s.Fill(1000, snapshotOf("one", "two"))
		s.Close()
	}
	if err != nil {
		fmt.Println(err)
		return 1
	}
	return 0
}

// Possible states of a directory after an interrupted Seed.
const (
	seedEmpty      = "empty"
	seedUnfinished = "unfinished"
	seedComplete   = "whole"
)

// seedState classifies a directory, and fails the test if it is in none of the allowed states.
func seedState(t *testing.T, dir string) string {
	t.Helper()
	free := CheckSeed(dir) == nil
	b := newRecorder()
	s, err := Open(Options{Dir: dir, Dev: true}, b)
	if errors.Is(err, ErrUnfinished) {
		if !free {
			t.Error("the directory is incomplete and cannot be seeded again")
		}
		seeded(t, dir, 2000)
		closeStore(t, openLeader(t, dir, newRecorder()))
		return seedUnfinished
	}
	if err != nil {
		t.Errorf("a node does not start on it: %v", err)
		return ""
	}
	defer closeStore(t, s)
	if !s.Bootstrapped() {
		if !free {
			t.Error("it holds no state, and cannot be seeded again")
		}
		return seedEmpty
	}
	waitReady(t, s)
	if got := b.read(); free || !slices.Equal(got, []string{"one", "two"}) {
		t.Errorf("it has %q", got)
	}
	return seedComplete
}

// Interrupted seeding must leave the directory empty, marked as unfinished, or complete. The test
// injects a kill or an I/O error at each system call that changes a file.
func TestSeedIsCrashSafe(t *testing.T) {
	t.Parallel()
	testtier.SkipIfQuick(t, "needs strace")
	strace, err := exec.LookPath("strace")
	if err != nil {
		t.Skip("needs strace")
	}
	const calls = "mkdirat,openat,fchmodat,write,pwrite64,ftruncate,fsync,fdatasync,renameat,renameat2,unlinkat"
	for _, fault := range []string{"signal=KILL", "error=EIO"} {
		t.Run(fault, func(t *testing.T) {
			t.Parallel()
			seen := map[string]int{}
			for n := 1; ; n++ {
				dir := filepath.Join(t.TempDir(), "data")
				cmd := childCommand(dir, strace, "-f", "-qq", "-o", os.DevNull, "-e", "trace="+calls, "-e", fmt.Sprintf("inject=%s:%s:when=%d", calls, fault, n))
				cmd.Env = append(cmd.Env, childEnv+"_SEED=1", "GOMAXPROCS=1")
				out, err := cmd.Output()
				if exit := (*exec.ExitError)(nil); err != nil && !errors.As(err, &exit) {
					t.Skipf("strace does not work here: %v", err)
				}
				found := seedState(t, dir)
				seen[found]++
				if err == nil && found != seedComplete {
					t.Fatalf("%s at call %d: it says that all is well, and the directory is %s: %s", fault, n, found, out)
				}
				if t.Failed() {
					t.Fatalf("%s at call %d: %s", fault, n, out)
				}
				if err == nil && n > 70 || n > 400 {
					break
				}
			}
			t.Logf("%s: %v", fault, seen)
			if seen[seedUnfinished] == 0 || seen[seedComplete] == 0 || seen[seedEmpty] == 0 {
				t.Errorf("%s: not every state was reached: %v", fault, seen)
			}
		})
	}
}
