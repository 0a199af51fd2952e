//go:build slow

package faultrun

import (
	"bufio"
	"fmt"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"time"

	"github.com/signet-kms/signet/test/harness/apitest"
)

// strace attaches strace to a node until detach is called. It skips the scenario if strace is
// unavailable.
func (r *run) strace(n *apitest.Node, options ...string) (detach func()) {
	r.t.Helper()
	path, err := exec.LookPath("strace")
	if err != nil {
		r.t.Skip("strace is not installed")
	}
	cmd := exec.Command(path, append(append([]string{"-f", "-o", "/dev/null"}, options...), "-p", strconv.Itoa(n.Pid()))...)
	apitest.EndWithTest(cmd, syscall.SIGKILL)
	stderr, err := cmd.StderrPipe()
	if err != nil {
		r.t.Fatal(err)
	}
	if err := cmd.Start(); err != nil {
		r.t.Skipf("strace does not run here: %v", err)
	}
	attached := make(chan bool, 1)
	go func() { // this goroutine reads strace's stderr until strace exits
		for lines := bufio.NewScanner(stderr); lines.Scan(); {
			if strings.Contains(lines.Text(), "attached") {
				select {
				case attached <- true:
				default:
				}
			}
		}
		close(attached)
	}()
	if !<-attached {
		r.t.Skip("strace cannot attach here")
	}
	return func() {
		_ = cmd.Process.Signal(syscall.SIGINT)
		_ = cmd.Wait()
	}
}

// slowSync makes a node's syncs of one file slow. The first duration is the delay added to each
// sync, and the second is how long the fault lasts.
func (r *run) slowSync(n *apitest.Node, file string, takes, lasts time.Duration) {
	at := time.Now()
	detach := r.strace(n, "-P", file, "-e", "trace=fdatasync,fsync", "-e", fmt.Sprintf("inject=fdatasync,fsync:delay_enter=%d", takes.Microseconds()))
	r.outlast(at, lasts, r.others(n))
	detach()
	r.restartIfExited(n)
	r.settle()
}

// slowLeader slows the leader's disk for long enough that the node should transfer leadership.
func slowLeader(r *run) {
	n := r.leader()
	before := len(n.Log())
	r.slowSync(n, logFile(r, n), 500*time.Millisecond, 10*time.Second)
	r.res.notes = "it remained leader"
	if strings.Contains(n.Log()[before:], "transferred leadership because") {
		r.res.notes = "it transferred leadership"
	}
}

// logFile returns the path of a node's raft log.
func logFile(r *run, n *apitest.Node) string {
	found, _ := filepath.Glob(filepath.Join(n.DataDir(), "*", "raft.db"))
	if len(found) != 1 {
		r.t.Fatalf("%s has %d logs", n.ID(), len(found))
	}
	return found[0]
}

// syncFails makes one fsync of file fail with EIO, which leaves the file's contents unknown. If the
// file is the raft log, the node must exit. If it is the audit log, the node may instead give up
// its serving lease.
func syncFails(r *run, n *apitest.Node, file string) {
	n.Expect("audit record is lost") // requests in flight may make the node log this error
	at := time.Now()
	detach := r.strace(n, "-P", file, "-e", "trace=fdatasync,fsync", "-e", "inject=fdatasync,fsync:error=EIO:when=1")
	r.eventually("the node ends after a sync that failed, or gives up its lease", func() bool {
		return n.Exited() || r.get(n, "sys/health").Status == 503
	})
	detach()
	r.checkMajority(at, r.others(n))
	if !n.Exited() { // the node gave up its lease instead of exiting, and needs a restart to serve again
		n.Kill()
		r.res.notes = "the node gave up its lease"
		r.restart(n)
	} else {
		r.restartIfExited(n)
	}
	r.settle()
}
