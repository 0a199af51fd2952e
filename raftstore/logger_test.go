package raftstore

import (
	"bytes"
	"errors"
	"fmt"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"
)

// A normal start logs only the leader at Info level or above.
func TestRaftIsQuiet(t *testing.T) {
	t.Parallel()
	var out bytes.Buffer
	log := hclog.New(&hclog.LoggerOptions{Name: "signet", Output: &out, Level: hclog.Info})
	s, err := Open(Options{Dir: t.TempDir(), Dev: true, Logger: log}, newRecorder())
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close()
	waitReady(t, s)
	propose(t, s, "a")
	if err := s.Snapshot(testContext(t)); err != nil {
		t.Fatal(err)
	}
	closeStore(t, s)
	if strings.Count(out.String(), "\n") != 1 || !strings.Contains(out.String(), "new leader") {
		t.Errorf("logged:\n%s", out.String())
	}

	log.SetLevel(hclog.Debug)
	q := newRaftLogger(log)
	q.Debug("one")
	q.With("a", 1).Info("two")
	q.Named("sub").Warn("three")
	q.ResetNamed("other").Warn(startingElection)
	q.Log(hclog.Info, "four")
	q.Log(hclog.Error, "five")
	q.Log(hclog.Debug, "six")
	q.Log(hclog.Warn, "seven")
	got := out.String()
	for _, want := range []string{"[DEBUG] signet: two: a=1", "[WARN]  signet.sub: three", "[DEBUG] other: " + startingElection, "[DEBUG] signet: four", "[ERROR] signet: five", "[WARN]  signet: seven"} {
		if !strings.Contains(got, want) {
			t.Errorf("no %q in\n%s", want, got)
		}
	}
	for _, hidden := range []string{"one", "six"} {
		if strings.Contains(got, hidden) {
			t.Errorf("%s is shown", hidden)
		}
	}
	if q.IsDebug() || !q.IsInfo() {
		t.Error("levels are not moved")
	}
}

func TestRaftErrorsAreLoggedAtTheLevelTheyDeserve(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		msg  string
		err  error
		want string
	}{
		{"failed to heartbeat to", fmt.Errorf("dial: %w", syscall.ECONNREFUSED), ""},
		{"failed to appendEntries to", errHandshake, ""},
		{"peer has newer term, stopping replication", nil, ""},
		{"failed to get log", raft.ErrLogNotFound, ""},
		{"failed to appendEntries to", ErrDiverged, "[WARN]"},
		{"failed to get log", syscall.EIO, "[ERROR]"},
		{"a message of a later version of raft", errors.New("unknown"), "[ERROR]"},
	} {
		var out bytes.Buffer
		log := newRaftLogger(hclog.New(&hclog.LoggerOptions{Output: &out, DisableTime: true}))
		for term := range 3 {
			log.Named("raft").Error(c.msg, "peer", "n1", "error", c.err, "term", term)
		}

		if level, _, _ := strings.Cut(out.String(), " "); level != c.want {
			t.Errorf("%s (%v) has the level %q, want %q", c.msg, c.err, level, c.want)
		}
		if strings.Count(out.String(), "\n") > 1 {
			t.Errorf("a line was repeated:\n%s", &out)
		}
	}
}

func TestLogLimiterAllowsOneLineAMinuteForEachNode(t *testing.T) {
	t.Parallel()
	var limiter LogLimiter
	start := time.Now()
	for _, c := range []struct {
		after time.Duration
		node  string
		want  hclog.Level
	}{
		{0, "n1", hclog.Warn},
		{0, "n2", hclog.Warn},
		{59 * time.Second, "n1", hclog.Debug},
		{time.Minute, "n1", hclog.Warn},
	} {
		if got := limiter.level(start.Add(c.after), hclog.Warn, "down", []any{"node", c.node}); got != c.want {
			t.Errorf("%s after %v: level %v, want %v", c.node, c.after, got, c.want)
		}
	}
	if len(limiter.last) != 1 {
		t.Errorf("expired entries were kept: %v", limiter.last)
	}
}

func TestMemberChangesAreLoggedOnce(t *testing.T) {
	t.Parallel()
	var before *MemberList
	for _, step := range []struct {
		member Member
		want   string
	}{
		{Member{}, "node added to the cluster"},
		{Member{}, ""},
		{Member{Suffrage: Replica}, "node role changed"},
		{Member{Suffrage: Replica, Address: "n2:8201"}, "node address changed"},
		{Member{Incarnation: "new"}, "node added to the cluster"},
		{Member{Removed: true}, "node removed from the cluster"},
		{Member{Removed: true}, ""},
		{Member{}, "node added to the cluster"},
	} {
		step.member.NodeID = "n2"
		after := &MemberList{Members: []Member{{NodeID: "n1"}, step.member}}
		var out bytes.Buffer
		logMemberChanges(hclog.New(&hclog.LoggerOptions{Output: &out, DisableTime: true}), "n2", before, after)
		before = after

		if got, _, _ := strings.Cut(strings.TrimPrefix(out.String(), "[INFO]  "), ": node=n2"); got != step.want {
			t.Errorf("%+v logged %q, want %q", step.member, &out, step.want)
		}
	}
}
