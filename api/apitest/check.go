package apitest

import (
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
		out = n.liveProblems()
	}
	return append(out, n.fileProblems()...)
}

// liveProblems runs the checks that need a running node.
func (n *Node) liveProblems() []string {
	out := n.healthProblems()
	if sealed, _ := n.Get("sys/seal-status", "").At("sealed").(bool); sealed {
		return out
	}
	return append(out, n.lostEffects()...)
}

// lostEffects returns the registered effects whose Still check fails.
func (n *Node) lostEffects() []string {
	n.mu.Lock()
	effects := append([]Effect(nil), n.effects...)
	n.mu.Unlock()
	var out []string
	for _, e := range effects {
		if e.Verify == nil {
			continue
		}
		if err := e.Verify(n); err != nil {
			out = append(out, fmt.Sprintf("%s was acknowledged and is lost: %v", e.Description, err))
		}
	}
	return out
}

// healthProblems checks that sys/health, sys/seal-status and sys/init agree.
func (n *Node) healthProblems() []string {
	health, seal, status := n.Get("sys/health", ""), n.Get("sys/seal-status", ""), n.Get("sys/init", "")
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
	if n.clusterAddr != "" && code == http.StatusOK && (reason == "no_leader" || reason == "no_lease") {
		code = http.StatusServiceUnavailable // the other nodes may have been stopped first
	}
	want(health.Status == code, "health should be %d", code)
	// A standby may give a reason too, to explain why it cannot become leader.
	want(reason == "" || code != http.StatusOK, "health returns 200 with a failure reason")
	want(reason != "" || code == http.StatusOK || code == http.StatusTooManyRequests, "health fails without a reason")
	return out
}

// fileProblems checks the node's output, audit log and data files.
func (n *Node) fileProblems() []string {
	out := n.logProblems()
	if _, err := os.Stat(n.o.dataDir); errors.Is(err, fs.ErrNotExist) && (n.o.dev || len(n.lives) == 0) {
		return out // development nodes and nodes that never started leave no files
	}
	out = append(out, modeProblems(n.o.dataDir, n.o.auditDir)...)
	out = append(out, n.secretProblems()...)
	recs, err := n.Audit()
	if err != nil {
		return append(out, err.Error())
	}
	n.mu.Lock()
	effects, replies := n.effects, n.replies
	n.mu.Unlock()
	out = append(out, missingRecords(recs, effects, replies, strings.Contains(n.Log(), logFailed))...)
	if n.Running() {
		recs = withoutPendingIntents(recs)
	}
	return append(out, openIntents(recs, n.lives)...)
}

// withoutPendingIntents drops recent intents whose outcome may not have been written yet.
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

func (n *Node) killed() bool { return len(n.lives) > 0 && n.lives[len(n.lives)-1] }

// alarms returns the strings that never appear in a healthy node's log.
func alarms() []string {
	return []string{"panic", "internal error", "a request failed", "fatal error", "DATA RACE", "goroutine ", "does not encode", "audit record is lost"}
}

func (n *Node) logProblems() []string {
	var out []string
	for line := range strings.Lines(n.Log()) {
		for _, alarm := range alarms() {
			if strings.Contains(line, alarm) && alarm != n.expected {
				out = append(out, "the log has: "+strings.TrimSpace(line))
				break
			}
		}
	}
	return out
}

func (n *Node) secretProblems() []string {
	s := n.Scanner()
	found, _, err := s.Files(n.o.dataDir, n.o.auditDir)
	if err != nil {
		found = append(found, err.Error())
	}
	for _, label := range s.Find([]byte(n.Log())) {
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
				return nil // a temporary file of a running node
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
const logFailed = "the audit log fails; operations are refused"
