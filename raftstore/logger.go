package raftstore

import (
	"context"
	"errors"
	"io"
	"net"
	"slices"
	"syscall"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"
)

// raftLogger adapts raft's log levels for operators. It lowers Info and Debug by one level, hides the warnings and
// errors that a healthy cluster produces, and allows each of the others once a minute for each node.
type raftLogger struct {
	hclog.Logger
	repeats *LogLimiter
}

func newRaftLogger(log hclog.Logger) raftLogger { return raftLogger{log, &LogLimiter{}} }

const startingElection = "heartbeat timeout reached, starting election"

// operatorLevel returns the level that one of raft's warnings or errors deserves. An unknown message keeps its level.
func operatorLevel(level hclog.Level, msg string, args []any) hclog.Level {
	switch msg {
	// These are the ordinary steps of an election. Its result is logged, and so is a lasting lack of a leader.
	case startingElection,
		"Election timeout reached, restarting election",
		"heartbeat timeout reached, not part of a stable configuration or a non-voter, " +
			"not triggering a leader election",
		"no known peers, aborting election",
		"not part of stable configuration, aborting election",
		"rejecting pre-vote request since we have a leader",
		"rejecting pre-vote request since our last term is greater",
		"rejecting pre-vote request since our last index is greater",
		"rejecting vote request since we have a leader",
		"rejecting vote request since our last term is greater",
		"rejecting vote request since our last index is greater",
		"duplicate requestVote from",
		"new leader elected, stepping down",
		"peer has newer term, stopping replication":
		return hclog.Debug

	// A follower is briefly away, or is catching up.
	case "failed to contact",
		"failed to get previous log",
		"previous log term mis-match",
		"appendEntries rejected, sending older logs":
		return hclog.Debug

	// The leader sends a snapshot in place of an entry that it has compacted.
	case "failed to get log":
		if err, _ := logField(args, "error").(error); errors.Is(err, raft.ErrLogNotFound) {
			return hclog.Debug
		}

	// The node is stopping, and has closed its cluster port.
	case "failed to accept connection":
		if err, _ := logField(args, "error").(error); errors.Is(err, net.ErrClosed) {
			return hclog.Debug
		}

	// Raft retries these requests. If a node stays unreachable, peers.noteResult logs that.
	case "failed to heartbeat to",
		"failed to appendEntries to",
		"failed to make requestVote RPC",
		"failed to install snapshot",
		"failed to send snapshot to",
		"failed to decode incoming command",
		"failed to flush response":
		if err, _ := logField(args, "error").(error); expectedDuringRestart(err) {
			return hclog.Debug
		}
		return hclog.Warn
	}
	return level
}

// expectedDuringRestart reports whether requests fail with err while either node is joining, starting, or stopping.
func expectedDuringRestart(err error) bool {
	expected := []error{
		syscall.ECONNREFUSED, syscall.ECONNRESET, syscall.EPIPE, io.EOF, io.ErrUnexpectedEOF, net.ErrClosed,
		context.Canceled, raft.ErrTransportShutdown, errHandshake, errTermOver,
	}
	return slices.ContainsFunc(expected, func(target error) bool { return errors.Is(err, target) })
}

func (q raftLogger) Debug(msg string, args ...any) { q.Logger.Trace(msg, args...) }
func (q raftLogger) Info(msg string, args ...any)  { q.Logger.Debug(msg, args...) }
func (q raftLogger) IsDebug() bool                 { return q.Logger.IsTrace() }
func (q raftLogger) IsInfo() bool                  { return q.Logger.IsDebug() }

func (q raftLogger) Warn(msg string, args ...any)  { q.problem(hclog.Warn, msg, args) }
func (q raftLogger) Error(msg string, args ...any) { q.problem(hclog.Error, msg, args) }

func (q raftLogger) problem(level hclog.Level, msg string, args []any) {
	level = operatorLevel(level, msg, args)
	if level >= hclog.Warn {
		level = q.repeats.level(time.Now(), level, msg, args)
	}
	q.Logger.Log(level, msg, args...)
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
	return raftLogger{q.Logger.With(args...), q.repeats}
}
func (q raftLogger) Named(name string) hclog.Logger {
	return raftLogger{q.Logger.Named(name), q.repeats}
}
func (q raftLogger) ResetNamed(name string) hclog.Logger {
	return raftLogger{q.Logger.ResetNamed(name), q.repeats}
}
