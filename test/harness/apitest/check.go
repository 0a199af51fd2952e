package apitest

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/signet-kms/signet/audit"
)

// CheckAll reports each of [Node.Problems] as a test error. Every node is checked when its test
// ends; call CheckAll earlier if a later step could hide a problem.
func (n *Node) CheckAll(t testing.TB) {
	t.Helper()
	for _, p := range n.Problems() {
		t.Error(p)
	}
}

// Problems compares the node's responses with its state, files and log, and returns the violations.
// The package documentation lists the checks.
func (n *Node) Problems() []string {
	var out []string
	if n.Running() {
		out = checker{n}.liveProblems()
	}
	return append(out, checker{n}.fileProblems()...)
}

// Audit verifies and returns the audit log, including files rotated by logrotate. Every line must
// be a record, with no gaps in the sequence. A partial last line is allowed only if the node is
// running or was killed.
func (n *Node) Audit() ([]audit.Parsed, error) {
	copies, _ := filepath.Glob(n.AuditLog() + ".[0-9]*")
	var recs []audit.Parsed
	report, err := audit.Verify(n.AuditDir(), copies, func(line []byte, rec audit.Parsed) error {
		if !json.Valid(line) {
			return fmt.Errorf("audit record %d is not valid JSON", rec.Seq)
		}
		recs = append(recs, rec)
		return nil
	})
	if err != nil {
		return nil, err
	}
	if report.Torn && !n.Running() && !n.killed() {
		return recs, audit.ErrTorn
	}
	return recs, report.Err()
}

// checker compares the responses that the harness recorded for a node with that node's state, files
// and log. Each method returns the violations that it finds.
type checker struct{ node *Node }

// liveProblems runs the checks that need a running node.
func (c checker) liveProblems() []string {
	out := c.healthProblems()
	if sealed, _ := c.node.Get("sys/seal-status", "").At("sealed").(bool); sealed {
		return out
	}
	return append(out, c.lostEffects()...)
}

// lostEffects reports acknowledged operations whose result is gone, according to [Effect.Verify].
func (c checker) lostEffects() []string {
	c.node.mu.Lock()
	effects := append([]Effect(nil), c.node.effects...)
	c.node.mu.Unlock()
	var out []string
	for _, e := range effects {
		if e.Verify == nil {
			continue
		}
		if err := e.Verify(c.node); err != nil {
			out = append(out, fmt.Sprintf("%s was acknowledged and is lost: %v", e.Description, err))
		}
	}
	return out
}

// healthProblems checks that sys/health, sys/seal-status and sys/init agree.
func (c checker) healthProblems() []string {
	health, seal, status := c.node.Get("sys/health", ""), c.node.Get("sys/seal-status", ""), c.node.Get("sys/init", "")
	var out []string
	want := func(ok bool, format string, args ...any) {
		if !ok {
			out = append(out, fmt.Sprintf(format, args...)+fmt.Sprintf(" (health %s; seal-status %s; init %s)", health, seal, status))
		}
	}
	initialized, sealed := health.At("initialized") == true, health.At("sealed") == true
	want(seal.Status == 200 && status.Status == 200, "seal-status and init always answer")
	want(seal.At("sealed") == sealed, "health and seal-status disagree on sealed")
	want(seal.At("initialized") == initialized && status.At("initialized") == initialized, "health, seal-status and init disagree on initialized")
	code := http.StatusOK
	switch {
	case !initialized:
		code = http.StatusNotImplemented
	case sealed:
		code = http.StatusServiceUnavailable
	case health.At("standby") == true:
		code = http.StatusTooManyRequests
	}
	reason, _ := health.At("reason").(string)
	if c.node.clusterAddr != "" && code == http.StatusOK && (reason == "no_leader" || reason == "no_lease") {
		// This is not a fault: the test may already have stopped the rest of the cluster.
		code = http.StatusServiceUnavailable
	}
	want(health.Status == code, "health should be %d", code)
	// A health response must give a reason on failure and omit it on status 200. For a standby
	// (429) the reason is optional, and explains why the node cannot become leader.
	want(reason == "" || code != http.StatusOK, "health returns 200 with a failure reason")
	want(reason != "" || code == http.StatusOK || code == http.StatusTooManyRequests, "health fails without a reason")
	return out
}

// fileProblems checks the node's output, audit log and data files.
func (c checker) fileProblems() []string {
	out := c.logProblems()
	if _, err := os.Stat(c.node.o.dataDir); errors.Is(err, fs.ErrNotExist) && (c.node.o.temporary || len(c.node.lives) == 0) {
		return out // temporary nodes and nodes that never started leave no files
	}
	out = append(out, modeProblems(c.node.o.dataDir, c.node.o.auditDir)...)
	out = append(out, c.secretProblems()...)
	recs, err := c.node.Audit()
	if err != nil {
		return append(out, err.Error())
	}
	if pruned := len(recs) > 0 && recs[0].Seq > 1; pruned {
		return out // the remaining checks need every record
	}

	c.node.mu.Lock()
	effects, replies := c.node.effects, c.node.replies
	c.node.mu.Unlock()
	auditFailed := strings.Contains(c.node.Log(), logFailed)
	out = append(out, missingRecords(recs, effects, replies, auditFailed)...)
	if c.node.Running() {
		recs = withoutPendingIntents(recs)
	}
	return append(out, openIntents(recs, c.node.lives, auditFailed)...)
}

// withoutPendingIntents drops the audit records of writes that may still be in progress. A write
// logs an intent record first and an outcome record when it finishes. An intent counts as pending
// if it is less than a minute old and has no outcome.
func withoutPendingIntents(recs []audit.Parsed) []audit.Parsed {
	outcomes := map[string]bool{}
	for _, r := range recs {
		if r.Type == audit.TypeOutcome {
			outcomes[r.RequestID+" "+r.Proposal] = true
		}
	}
	var out []audit.Parsed
	for _, r := range recs {
		if r.Type != audit.TypeIntent || outcomes[r.RequestID+" "+r.Proposal] || time.Since(r.Time) > time.Minute {
			out = append(out, r)
		}
	}
	return out
}

// alarms returns the strings that never appear in a healthy node's server log.
func alarms() []string {
	return []string{"panic", "internal error", "a request failed", "fatal error", "DATA RACE", "goroutine ", "does not encode", "audit record is lost", logContradicts}
}

// logContradicts is the message that a node logs for each new finding against its audit log.
const logContradicts = "the audit log contradicts its checkpoint"

// Tampers makes CheckAll tolerate findings against the node's audit log. Without it, every finding is
// a false alarm. The other checks of the log still apply.
func (n *Node) Tampers() { n.tampers = true }

// compareWithTrees has all nodes of the cluster compare their audit logs with their trees, so that a
// test that ends before the background check still shows its findings to logProblems. It is best
// effort: the test may have left the node sealed, without a quorum or without its root token.
func (n *Node) compareWithTrees() {
	if n.root == "" || n.Get("sys/health?standbyok=true", "").Status != http.StatusOK {
		return
	}
	ctx, cancel := context.WithTimeout(context.Background(), 5*time.Second)
	defer cancel()
	unchecked := n.httpClient
	unchecked.observe = func(string, string, Reply) {}
	for id := ""; ; {
		r, err := unchecked.SendContext(ctx, "POST", "sys/audit-log/verify", n.root, map[string]string{"id": id})
		if id = r.Text("data", "id"); err != nil || r.At("data", "done") != false {
			return
		}
	}
}

func (c checker) logProblems() []string {
	var out []string
	for line := range strings.Lines(c.node.Log()) {
		for _, alarm := range alarms() {
			if strings.Contains(line, alarm) && alarm != c.node.expected && !(alarm == logContradicts && c.node.tampers) {
				out = append(out, "the log has: "+strings.TrimSpace(line))
				break
			}
		}
	}
	return out
}

func (c checker) secretProblems() []string {
	s := c.node.Scanner()
	found, _, err := s.Files(c.node.o.dataDir, c.node.o.auditDir)
	if err != nil {
		found = append(found, err.Error())
	}
	for _, label := range s.Find([]byte(c.node.Log())) {
		found = append(found, label+" in the log")
	}
	for i := range found {
		found[i] = "leaked: " + found[i]
	}
	return found
}

// modeProblems finds files that other users could read.
func modeProblems(dirs ...string) []string {
	var out []string
	for _, dir := range dirs {
		err := filepath.WalkDir(dir, func(path string, d fs.DirEntry, err error) error {
			if errors.Is(err, fs.ErrNotExist) {
				return nil // a running node removed a temporary file during the walk
			}
			if err != nil {
				return err
			}
			info, err := d.Info()
			if errors.Is(err, fs.ErrNotExist) {
				return nil
			}
			if err != nil {
				return err
			}
			want := fs.FileMode(0o600)
			if d.IsDir() {
				want = 0o700
			}
			if got := info.Mode().Perm(); got != want {
				out = append(out, fmt.Sprintf("%s has mode %04o, want %04o", path, got, want))
			}
			return nil
		})
		if err != nil {
			out = append(out, err.Error())
		}
	}
	return out
}

// logFailed is the message that a node logs when it cannot write its audit log.
const logFailed = "the audit log is unwritable; rejecting requests"
