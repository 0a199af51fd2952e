//go:build slow

package invariants_test

import (
	"bufio"
	"bytes"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/signet-kms/signet/test/harness/apitest"
	"github.com/signet-kms/signet/test/harness/fixture"
)

// The node syncs its data before it writes the response to the socket. The test checks the order of
// system calls, because kill -9 preserves the page cache and cannot reveal a missing sync.
func TestSyncPrecedesResponse(t *testing.T) {
	t.Parallel()
	strace := apitest.Tool(t, "strace")
	for _, durability := range []string{"sync", "os"} {
		t.Run(durability, func(t *testing.T) {
			n := apitest.New(t, apitest.Durability(durability))
			n.Must("transit/keys/web", object{"type": "ecdsa-p256"})
			token := n.NewToken("default")
			tr := startTrace(t, strace, n)
			sign := n.Must("transit/sign/web", object{"input": fixture.Base64("traced")})
			create := n.Must("transit/keys/traced", object{"type": "ecdsa-p256"})
			rotate := n.Must("transit/keys/traced/rotate", nil)
			refused := n.Get("transit/keys/web", token)
			read := n.Get("transit/keys/web", n.Root())
			tr.stop()

			synced := func(steps ...step) []step {
				if durability == "sync" {
					return steps
				}
				return slices.DeleteFunc(steps, func(s step) bool { return s.call == "fdatasync" && s.file == "audit.log" })
			}
			one := func(r apitest.Reply) []step {
				return synced(
					step{"read", "TCP", " HTTP/1.1"},
					step{"write", "audit.log", r.RequestID()},
					step{"fdatasync", "audit.log", ""},
					step{"write", "TCP", r.RequestID()},
				)
			}
			two := func(r apitest.Reply) []step {
				return synced(
					step{"read", "TCP", " HTTP/1.1"},
					step{"write", "audit.log", `\"intent\"&` + r.RequestID()},
					step{"fdatasync", "audit.log", ""},
					step{"pwrite64", "raft.db", ""},
					step{"fdatasync", "raft.db", ""},
					step{"write", "audit.log", `\"outcome\"&` + r.RequestID()},
					step{"fdatasync", "audit.log", ""},
					step{"write", "TCP", r.RequestID()},
				)
			}
			// The patterns omit the HTTP method, because net/http reads a request's first byte in a
			// separate system call.
			tr.want(t, "sign", " /v1/transit/sign/web ", one(sign))
			tr.want(t, "create", " /v1/transit/keys/traced ", two(create))
			tr.want(t, "rotate", " /v1/transit/keys/traced/rotate ", two(rotate))
			tr.want(t, "refused read", " /v1/transit/keys/web ", one(refused))
			tr.want(t, "read", " /v1/transit/keys/web ", one(read))
			if durability == "os" && tr.has("fdatasync", "audit.log", sign.RequestID()) {
				t.Error("durability os syncs each record")
			}
		})
	}
}

// step describes one system call in an expected sequence. Each call must finish before the next one
// begins.
type step struct {
	call, file string
	data       string // substrings that the call's strace line must contain, separated by &
}

// traced is a system call recorded by strace.
type traced struct {
	call, args string
	begin, end int // trace lines on which the call started and finished
	ok         bool
}

type trace struct {
	cmd   *exec.Cmd
	file  string
	calls []traced
}

// startTrace attaches strace to a running node.
func startTrace(t *testing.T, strace string, n *apitest.Node) *trace {
	t.Helper()
	tr := &trace{file: filepath.Join(t.TempDir(), "trace")}
	tr.cmd = exec.Command(strace, "-f", "-yy", "-s", "8192", "-e", "trace=read,write,pwrite64,fdatasync,fsync,openat",
		"-o", tr.file, "-p", strconv.Itoa(n.Pid()))
	apitest.EndWithTest(tr.cmd, syscall.SIGKILL)
	stderr, err := tr.cmd.StderrPipe()
	apitest.NoError(t, err, tr.cmd.Start())
	t.Cleanup(tr.stop)
	lines := bufio.NewScanner(stderr)
	attached := make(chan string, 1)
	go func() {
		var all strings.Builder
		for lines.Scan() {
			all.WriteString(lines.Text() + "\n")
			if strings.Contains(lines.Text(), "attached") {
				attached <- ""
				return
			}
		}
		attached <- "strace: " + all.String()
	}()
	select {
	case why := <-attached:
		if why != "" {
			t.Skipf("strace cannot attach here: %s", why)
		}
	case <-time.After(30 * time.Second):
		t.Skip("strace does not attach here")
	}
	return tr
}

func (tr *trace) stop() {
	if tr.cmd.ProcessState != nil {
		return
	}
	time.Sleep(200 * time.Millisecond)        // the response can arrive before strace logs the end of its write
	_ = tr.cmd.Process.Signal(syscall.SIGINT) // SIGINT makes strace detach from the node
	_ = tr.cmd.Wait()
	tr.read()
}

var (
	callLine    = regexp.MustCompile(`^(\d+) +(\w+)\((.*)$`)
	resumedLine = regexp.MustCompile(`^(\d+) +<\.\.\. (\w+) resumed>(.*)$`)
)

// read parses the trace and joins calls that strace split around another thread's output.
func (tr *trace) read() {
	content, err := os.ReadFile(tr.file)
	if err != nil {
		return
	}
	open := map[string]int{} // thread → index of its unfinished call
	for i, line := range strings.Split(string(bytes.TrimSpace(content)), "\n") {
		if m := resumedLine.FindStringSubmatch(line); m != nil {
			if at, ok := open[m[1]]; ok {
				c := &tr.calls[at]
				c.args, c.end = c.args+m[3], i
				c.ok = succeeded(m[3])
				delete(open, m[1])
			}
			continue
		}
		m := callLine.FindStringSubmatch(line)
		if m == nil {
			continue
		}
		args, unfinished := strings.CutSuffix(m[3], "<unfinished ...>")
		tr.calls = append(tr.calls, traced{call: m[2], args: args, begin: i, end: i, ok: !unfinished && succeeded(m[3])})
		if unfinished {
			open[m[1]] = len(tr.calls) - 1
		}
	}
}

var result = regexp.MustCompile(`\) += (-?\d+)[^"]*$`)

func succeeded(rest string) bool {
	m := result.FindStringSubmatch(rest)
	return m != nil && m[1][0] != '-'
}

func (c *traced) is(s step) bool {
	for part := range strings.SplitSeq(s.data, "&") {
		if !strings.Contains(c.args, part) {
			return false
		}
	}
	return c.ok && c.call == s.call && strings.Contains(c.args, s.file)
}

// want checks that the steps for a request occurred in order and did not overlap.
func (tr *trace) want(t *testing.T, what, request string, steps []step) {
	t.Helper()
	last := steps[len(steps)-1]
	reply := slices.IndexFunc(tr.calls, func(c traced) bool { return c.is(last) })
	if reply < 0 {
		t.Fatalf("%s: no answer in a trace of %d calls", what, len(tr.calls))
	}
	// Search backwards from the response, taking the latest possible match for each step.
	before, seen := tr.calls[reply].begin, []string{}
	for i := len(steps) - 2; i >= 0; i-- {
		found := -1
		for j, c := range tr.calls {
			if c.is(steps[i]) && c.end < before && (i > 0 || strings.Contains(c.args, request)) {
				found = j
			}
		}
		if found < 0 {
			t.Fatalf("%s: no %s of %s (%s) that ended before: %s", what, steps[i].call, steps[i].file, steps[i].data, strings.Join(seen, " ← "))
		}
		before = tr.calls[found].begin
		seen = append(seen, fmt.Sprintf("%s %s (line %d)", steps[i].call, steps[i].file, before))
	}
	t.Logf("%s: answer ← %s", what, strings.Join(seen, " ← "))
}

// has reports whether a call on file occurred between a request's audit record and its response.
func (tr *trace) has(call, file, request string) bool {
	from, to := -1, -1
	for i, c := range tr.calls {
		if c.is(step{"write", "audit.log", request}) {
			from = i
		}
		if c.is(step{"write", "TCP", request}) {
			to = i
		}
	}
	for i, c := range tr.calls {
		if from >= 0 && i > from && i < to && c.is(step{call, file, ""}) {
			return true
		}
	}
	return false
}

// A follower syncs a raft log entry to disk before acknowledging it. The test watches the system
// calls with strace. Killing the node would prove nothing, because unsynced writes survive in the
// page cache.
func TestAFollowerSyncsBeforeItAcknowledges(t *testing.T) {
	t.Parallel()
	strace := apitest.Tool(t, "strace")
	c := apitest.NewCluster(t, 3)
	leader, follower := c.Leader(), c.Followers()[0]
	tr := startTrace(t, strace, follower)
	for range 5 {
		leader.Must("auth/token/create", object{"policies": "default"})
	}
	time.Sleep(500 * time.Millisecond) // let the last write be synced
	tr.stop()
	entries := 0
	for i, call := range tr.calls {
		if !call.is(step{"pwrite64", "raft.db", ""}) {
			continue
		}
		entries++
		// Every write to the raft log must be followed by a sync.
		later := tr.calls[i+1:]
		synced := slices.IndexFunc(later, func(c traced) bool { return c.is(step{"fdatasync", "raft.db", ""}) })
		if synced < 0 {
			t.Fatalf("the entry that was written in line %d of the trace is never synced", call.begin)
		}
	}
	if entries == 0 {
		t.Fatalf("no entry reached the follower's log in a trace of %d calls", len(tr.calls))
	}
}

// A follower syncs a request's audit record to disk before it responds. For a write, it also syncs
// an "intent" audit record before it forwards the write to the leader.
func TestFollowerAuditsBeforeResponding(t *testing.T) {
	t.Parallel()
	strace := apitest.Tool(t, "strace")
	c := apitest.NewCluster(t, 3)
	follower := c.Followers()[0]
	follower.Must("transit/keys/web", object{"type": "ecdsa-p256"})
	tr := startTrace(t, strace, follower)
	// The audit log must be synced before each response is sent. Sign several times, because one
	// request could show that order by chance.
	var signs []apitest.Reply
	for range 10 {
		signs = append(signs, follower.Must("transit/sign/web", object{"input": fixture.Base64("traced")}))
	}
	create := follower.Must("transit/keys/traced", object{"type": "ecdsa-p256"})
	tr.stop()
	for _, sign := range signs {
		tr.want(t, "sign", " /v1/transit/sign/web ", []step{
			{"read", "TCP", " HTTP/1.1"},
			{"write", "audit.log", sign.RequestID()},
			{"fdatasync", "audit.log", ""},
			{"write", "TCP", sign.RequestID()},
		})
	}
	tr.want(t, "create", " /v1/transit/keys/traced ", []step{
		{"read", "TCP", " HTTP/1.1"},
		{"write", "audit.log", `\"intent\"&` + create.RequestID()},
		{"fdatasync", "audit.log", ""},
		{"pwrite64", "raft.db", ""},
		{"fdatasync", "raft.db", ""},
		{"write", "audit.log", `\"outcome\"&` + create.RequestID()},
		{"fdatasync", "audit.log", ""},
		{"write", "TCP", create.RequestID()},
	})
}
