package audit

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/signet-kms/signet/test/harness/testtier"
)

// Top-level tests that start a process must not call t.Parallel. Between fork and exec the child
// shares every open log's flock, so a test that closes and reopens its log would get ErrLocked.

// childEnv names the environment variable that makes the test binary run the child function instead
// of the tests. Its value is "<log directory> <durability>".
const childEnv = "SIGNET_AUDIT_TEST_CHILD"

// child appends two records, prints "ready" and waits for a line of input. It then continues while
// strace injects faults, and prints the results.
func child() {
	dir, durability, _ := strings.Cut(os.Getenv(childEnv), " ")
	l, err := Open(Options{Dir: dir, Durability: Durability(durability)})
	fmt.Println("open", err)
	fmt.Println("append", l.Append(&Record{RequestID: "before"}, &Record{RequestID: "before"}))
	fmt.Println("ready")
	fmt.Scanln()
	fmt.Println("append", l.Append(&Record{RequestID: "injected"}))
	l.journal.flush()
	var after error
	select {
	case err := <-l.Fatal():
		fmt.Println("fatal", err)
		time.Sleep(4 * probePeriod) // long enough for a recovery, which must not happen after a fatal error
		after = l.Append(&Record{RequestID: "after"})
	default:
		// Keep retrying: strace injects the error once per thread, so several appends may fail.
		for end := time.Now().Add(20 * time.Second); time.Now().Before(end); time.Sleep(10 * time.Millisecond) {
			if after = l.Append(&Record{RequestID: "after"}); after == nil {
				break
			}
		}
	}
	fmt.Println("append", after)
	fmt.Println("err", l.Err())
	fmt.Println("close", l.Close())
}

// inject runs child and attaches strace once it prints "ready". It returns the child's remaining
// output and the trace.
func inject(t *testing.T, dir string, d Durability, args ...string) (output []string, trace string) {
	t.Helper()
	testtier.SkipIfQuick(t, "attaches strace and waits for recovery attempts")
	if _, err := exec.LookPath("strace"); err != nil {
		t.Skip("needs strace")
	}
	cmd := exec.Command(os.Args[0])
	// Turn off Go's asynchronous preemption, because its signals would split a system call across
	// lines of strace's output.
	cmd.Env = append(os.Environ(), childEnv+"="+dir+" "+string(d), "GODEBUG=asyncpreemptoff=1")
	cmd.Stderr = os.Stderr
	in, err := cmd.StdinPipe()
	if err != nil {
		t.Fatal(err)
	}
	out, err := cmd.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	defer cmd.Wait()
	defer in.Close()
	lines := bufio.NewScanner(out)
	for _, want := range []string{"open <nil>", "append <nil>", "ready"} {
		if !lines.Scan() || lines.Text() != want {
			t.Fatalf("the child printed %q, want %q", lines.Text(), want)
		}
	}
	path := filepath.Join(dir, fileName)
	traceFile := filepath.Join(t.TempDir(), "trace")
	strace := exec.Command("strace", append(args, "-f", "-o", traceFile, "-P", path, "-p", fmt.Sprint(cmd.Process.Pid))...)
	attached, err := strace.StderrPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := strace.Start(); err != nil {
		t.Fatal(err)
	}
	if s := bufio.NewScanner(attached); !s.Scan() || !strings.Contains(s.Text(), "attached") {
		in.Close()
		cmd.Process.Kill()
		strace.Wait()
		t.Skipf("needs permission to trace: %s", s.Text())
	}
	go io.Copy(io.Discard, attached)
	io.WriteString(in, "go\n")
	for lines.Scan() {
		output = append(output, lines.Text())
	}
	strace.Wait()
	b, err := os.ReadFile(traceFile)
	if err != nil {
		t.Fatal(err)
	}
	return output, string(b)
}

// After an I/O error no record is acknowledged, even though strace fails only the first system call
// on each thread.
func TestDiskError(t *testing.T) {
	for name, c := range map[string]struct {
		durability Durability
		inject     string
		first      string // expected result of the first append
	}{
		"fdatasync":       {DurabilitySync, "fdatasync:error=EIO:when=1", "unavailable"},
		"fdatasync other": {DurabilitySync, "fdatasync:error=EROFS:when=1", "unavailable"},
		"write":           {DurabilitySync, "write:error=EIO:when=1", "unavailable"},
		"write os":        {DurabilityOS, "write:error=EIO:when=1", "unavailable"},
		"flush os":        {DurabilityOS, "fdatasync:error=EIO:when=1", "<nil>"},
		"flush os full":   {DurabilityOS, "fdatasync:error=ENOSPC:when=1", "<nil>"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			dir := t.TempDir()
			output, _ := inject(t, dir, c.durability, "-e", "inject="+c.inject)
			if len(output) != 5 {
				t.Fatalf("the child printed %q", output)
			}
			for i, want := range []string{"append .*" + c.first, "fatal the disk", "append audit log unavailable: the disk", "err audit log unavailable: the disk", "close .*the disk"} {
				if !regexp.MustCompile("^" + want).MatchString(output[i]) {
					t.Errorf("the child printed %q, want %q", output[i], want)
				}
			}
			// Reopening the log recovers it.
			mustOpen(t, Options{Dir: dir}).Close()
			recs := readLog(t, filepath.Join(dir, fileName))
			for _, r := range recs {
				if r.RequestID == "after" {
					t.Error("something was written after the error")
				}
			}
			if len(recs) < 4 || recs[1].RequestID != "before" || recs[2].RequestID != "before" {
				t.Errorf("acknowledged records are gone: %+v", recs)
			}
		})
	}
}

// File systems with delayed allocation may report a full disk only in fdatasync. The record is
// rolled back and the log recovers.
func TestSyncWithoutSpace(t *testing.T) {
	dir := t.TempDir()
	output, _ := inject(t, dir, DurabilitySync, "-e", "inject=fdatasync:error=ENOSPC:when=1")
	got := strings.Join(output, "\n")
	if len(output) != 4 || !strings.Contains(output[0], errFull.Error()) || output[1] != "append <nil>" || output[2] != "err <nil>" || !strings.HasPrefix(output[3], "close ") {
		t.Fatalf("the child printed\n%s", got)
	}
	recs := readLog(t, filepath.Join(dir, fileName))
	last := len(recs) - 1
	if last < 4 || recs[3].Operation != "audit/resumed" || recs[3].Count < 1 || recs[last].RequestID != "after" {
		t.Fatalf("log %+v", recs)
	}
	for _, r := range recs[3:last] {
		if r.Operation != "audit/resumed" {
			t.Errorf("a refused record is in the log: %+v", r)
		}
	}
}

// If the disk fills in the middle of a record, the partial record is truncated.
func TestShortWrite(t *testing.T) {
	t.Parallel()
	mount := tmpfs(t, "1m")
	l := mustOpen(t, Options{Dir: mount})
	free := fill(t, mount)
	size := fileSize(t, l)
	recs := make([]*Record, 40) // enough records to overflow the file's last allocated page
	for i := range recs {
		recs[i] = &Record{RequestID: "refused", Path: strings.Repeat("x", 200)}
	}
	if err := l.Append(recs...); !errors.Is(err, errFull) {
		t.Fatalf("Append: %v", err)
	}
	if now := fileSize(t, l); now != size {
		t.Errorf("the file has %d bytes, had %d", now, size)
	}
	free()
	resumed(t, l, 1)
}

// With DurabilitySync, every write is followed by fdatasync and a look at its path before Append returns.
func TestOrderOfCalls(t *testing.T) {
	for d, want := range map[Durability]string{
		DurabilitySync: `write\(.*injected.*\n.*fdatasync\(.*\n.*statx\(`,
		DurabilityOS:   `write\(.*injected.*\n.*statx\(`,
	} {
		dir := t.TempDir()
		output, trace := inject(t, dir, d, "-s", "1000", "-e", "trace=write,fdatasync,statx,ftruncate")
		if len(output) != 4 || output[0] != "append <nil>" {
			t.Fatalf("the child printed %q", output)
		}
		if !regexp.MustCompile(want).MatchString(trace) {
			t.Errorf("%s: calls on the log:\n%s", d, trace)
		}
		b, err := os.ReadFile(filepath.Join(dir, fileName))
		if err != nil || !bytes.Contains(b, []byte("after")) {
			t.Errorf("%s: %v", d, err)
		}
	}
}
