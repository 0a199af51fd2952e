package raftstore

import (
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/hashicorp/go-hclog"
)

// raftLogger lowers raft's Info and Debug messages by one level, so that Info is left for events
// that an operator acts on. Warnings and errors keep their level, with two exceptions: the election
// warning that a single voter logs at every start, and repeated failures of elections and RPCs (see failureLogLimiter).
type raftLogger struct {
	hclog.Logger
	failures *failureLogLimiter
}

func newRaftLogger(log hclog.Logger) raftLogger { return raftLogger{log, &failureLogLimiter{}} }

const (
	startingElection  = "heartbeat timeout reached, starting election"
	electionTimedOut  = "Election timeout reached, restarting election"
	voteRequestFailed = "failed to make requestVote RPC"
)

// repeats reports whether raft logs msg for each attempt, as long as a node is unreachable.
func repeats(msg string) bool {
	switch msg {
	case voteRequestFailed, electionTimedOut, "failed to heartbeat to", "failed to appendEntries to",
		"rejecting pre-vote request since we have a leader":
		return true
	}
	return false
}

// failureLogLimiter allows a message once per node per minute. Without the limit, an unreachable node or a day
// without a leader would flood the server log.
type failureLogLimiter struct {
	mu   sync.Mutex
	last map[string]time.Time // message and node → when it was last logged
}

func (r *failureLogLimiter) allow(now time.Time, msg string, args []any) bool {
	key := msg
	if at := slices.IndexFunc(args, func(a any) bool { return a == "target" || a == "peer" || a == "from" }); at >= 0 && at+1 < len(args) {
		key += fmt.Sprint(args[at+1])
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if last, ok := r.last[key]; ok && now.Sub(last) < time.Minute {
		return false
	}
	if r.last == nil {
		r.last = map[string]time.Time{}
	}
	r.last[key] = now
	return true
}

func (q raftLogger) Debug(msg string, args ...any) { q.Logger.Trace(msg, args...) }
func (q raftLogger) Info(msg string, args ...any)  { q.Logger.Debug(msg, args...) }
func (q raftLogger) IsDebug() bool                 { return q.Logger.IsTrace() }
func (q raftLogger) IsInfo() bool                  { return q.Logger.IsDebug() }

func (q raftLogger) Warn(msg string, args ...any) {
	if msg == startingElection || repeats(msg) && !q.failures.allow(time.Now(), msg, args) {
		q.Logger.Debug(msg, args...)
		return
	}
	q.Logger.Warn(msg, args...)
}

func (q raftLogger) Error(msg string, args ...any) {
	if repeats(msg) && !q.failures.allow(time.Now(), msg, args) {
		q.Logger.Debug(msg, args...)
		return
	}
	q.Logger.Error(msg, args...)
}

func (q raftLogger) Log(level hclog.Level, msg string, args ...any) {
	switch level {
	case hclog.Debug:
		q.Debug(msg, args...)
	case hclog.Info:
		q.Info(msg, args...)
	case hclog.Warn:
		q.Warn(msg, args...)
	case hclog.Error:
		q.Error(msg, args...)
	default:
		q.Logger.Log(level, msg, args...)
	}
}

func (q raftLogger) With(args ...any) hclog.Logger {
	return raftLogger{q.Logger.With(args...), q.failures}
}
func (q raftLogger) Named(name string) hclog.Logger {
	return raftLogger{q.Logger.Named(name), q.failures}
}
func (q raftLogger) ResetNamed(name string) hclog.Logger {
	return raftLogger{q.Logger.ResetNamed(name), q.failures}
}
