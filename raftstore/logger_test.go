package raftstore

import (
	"bytes"
	"strings"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/signet-kms/signet/scripts/wording"
)

// A normal start logs nothing at Info level or above.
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
	if out.Len() != 0 {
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

// Failed vote requests are logged once a minute per voter.
func TestFailedVoteRequestsAreLoggedOnceAMinute(t *testing.T) {
	t.Parallel()
	var out bytes.Buffer
	q := newRaftLogger(hclog.New(&hclog.LoggerOptions{Output: &out, Level: hclog.Info}))
	for term := range 10 {
		q.Error(voteRequestFailed, "target", "n1", "error", "refused", "term", term)
		q.Named("raft").Error(voteRequestFailed, "target", "n2", "error", "refused", "term", term)
	}
	for range 10 {
		q.Error("failed to heartbeat to", "peer", "n1", "error", "refused")
		q.Warn(electionTimedOut)
	}
	if got := strings.Count(out.String(), electionTimedOut); got != 1 {
		t.Errorf("failed elections were logged %d times", got)
	}
	if got := strings.Count(out.String(), "failed to heartbeat"); got != 1 {
		t.Errorf("failed heartbeats were logged %d times", got)
	}
	q.Error("something else", "target", "n1")
	if got := strings.Count(out.String(), voteRequestFailed); got != 2 || !wording.Says(t, out.String(), "@something-else") {
		t.Errorf("logged %d times:\n%s", got, out.String())
	}
	var r failureLogLimiter
	now := time.Now()
	if args := []any{"target", "n1"}; !r.allow(now, voteRequestFailed, args) || r.allow(now.Add(59*time.Second), voteRequestFailed, args) || !r.allow(now.Add(time.Minute), voteRequestFailed, args) {
		t.Error("not once a minute")
	}
}
