//go:build slow

package faultrun

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"time"

	"github.com/signet-kms/signet/test/harness/apitest"
)

// collectorScript runs a server whose stderr passes through a named pipe to cat, which acts as the log collector.
// The pipe and the collector's PID are next to the configuration file, which is the third argument.
const collectorScript = `#!/bin/sh
if [ "$1" = server ]; then
	rm -f "$3.pipe"
	mkfifo "$3.pipe"
	cat "$3.pipe" >&2 &
	echo $! >"$3.collector"
	exec 2>"$3.pipe"
fi
exec '%s' "$@"
`

// logCollectors gives each node a log collector that the scenario can stop.
func logCollectors(r *run) []apitest.Option {
	script := filepath.Join(r.t.TempDir(), "signet")
	if err := os.WriteFile(script, fmt.Appendf(nil, collectorScript, apitest.Binary(r.t)), 0o700); err != nil {
		r.t.Fatal(err)
	}
	return []apitest.Option{apitest.Runs(script)}
}

// blockedLog stops the leader's log collector, and then kills a follower, which makes Raft's goroutines log. The
// remaining quorum must keep writing, and the follower must be able to return while the log is still blocked.
func blockedLog(r *run) {
	leader := r.leader()
	follower := r.others(leader)[0]
	reportsStall := func() bool {
		causes, _ := r.get(leader, "sys/health").At("stalled").(string)
		return strings.Contains(causes, "server_log")
	}

	r.signalCollector(leader, syscall.SIGSTOP)
	defer r.signalCollector(leader, syscall.SIGCONT) // also if the scenario fails
	r.fillLogPipe(leader)

	at := time.Now()
	follower.Kill()
	r.checkMajority(at, r.others(follower))
	r.eventually("the leader reports its blocked log", func() bool {
		r.fillLogPipe(leader) // the collector may have read once more before it stopped
		return reportsStall()
	})
	r.awaitWrites()

	r.restart(follower)
	r.settle()

	r.signalCollector(leader, syscall.SIGCONT)
	r.eventually("the leader's log works again", func() bool { return !reportsStall() })
}

func (r *run) signalCollector(n *apitest.Node, signal syscall.Signal) {
	text, err := os.ReadFile(n.ConfigFile() + ".collector")
	if err != nil {
		r.t.Fatal(err)
	}
	pid, err := strconv.Atoi(strings.TrimSpace(string(text)))
	if err != nil {
		r.t.Fatal(err)
	}
	if err := syscall.Kill(pid, signal); err != nil {
		r.t.Fatalf("signal the log collector: %v", err)
	}
}

// fillLogPipe leaves no room in the pipe to a stopped collector.
func (r *run) fillLogPipe(n *apitest.Node) {
	pipe, err := syscall.Open(n.ConfigFile()+".pipe", syscall.O_WRONLY|syscall.O_NONBLOCK|syscall.O_CLOEXEC, 0)
	if err != nil {
		r.t.Fatalf("open the log's pipe: %v", err)
	}
	defer func() { _ = syscall.Close(pipe) }()

	for err == nil {
		_, err = syscall.Write(pipe, []byte(" "))
	}
	if !errors.Is(err, syscall.EAGAIN) {
		r.t.Fatalf("fill the log's pipe: %v", err)
	}
}
