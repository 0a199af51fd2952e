//go:build slow

package faultrun

import (
	"context"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/signet-kms/signet/test/harness/apitest"
)

// frozenFor is the shortest time for which a disk stays frozen. It exceeds the timeouts of writes and of Raft's RPCs.
const frozenFor = 16 * time.Second

// loopMounts gives each node two file systems that can be frozen, for its data and its audit log. It skips the
// scenario if they can't be mounted.
func loopMounts(r *run) []apitest.Option {
	if _, err := exec.LookPath("fsfreeze"); err != nil {
		r.t.Skip("fsfreeze is not installed")
	}

	const script = `mkdir -p "$1" && truncate -s 192M "$1.img" && mkfs.ext4 -q "$1.img" && mount -o loop "$1.img" "$1"`
	r.disks = r.t.TempDir()
	for _, id := range []string{"n1", "n2", "n3"} {
		for _, kind := range []string{"data", "audit"} {
			dir := filepath.Join(r.disks, id, kind)
			if out, err := exec.Command("sh", "-c", script, "sh", dir).CombinedOutput(); err != nil {
				r.t.Skipf("loop devices can't be mounted here: %v: %s", err, out)
			}
			r.t.Cleanup(func() { r.noError(unmount(dir)) })
		}
	}
	return []apitest.Option{apitest.Under(r.disks)}
}

// freeze blocks all writes to a node's "data" or "audit" disk until thaw is called.
func (r *run) freeze(n *apitest.Node, kind string) (thaw func()) {
	r.t.Helper()

	// The shell thaws the disk when its input ends, so that even a killed test leaves nothing frozen.
	const script = `trap '' HUP INT TERM PIPE
		mountpoint -q "$1" && fsfreeze -f "$1" || exit
		echo frozen; read -r _; fsfreeze -u "$1"`
	cmd := exec.Command("sh", "-c", script, "sh", filepath.Join(r.disks, n.ID(), kind))
	cmd.Stderr = os.Stderr
	input, err := cmd.StdinPipe()
	r.noError(err)
	output, err := cmd.StdoutPipe()
	r.noError(err)
	r.noError(cmd.Start())

	thaw = sync.OnceFunc(func() {
		r.noError(input.Close())
		r.noError(cmd.Wait())
	})
	r.t.Cleanup(thaw)

	if _, err := fmt.Fscanln(output, new(string)); err != nil {
		r.t.Fatalf("freezing the %s disk of %s: %v", kind, n.ID(), err)
	}
	return thaw
}

// awaitStall waits until a node's health names the cause.
func (r *run) awaitStall(n *apitest.Node, cause string) {
	r.t.Helper()
	r.eventually(n.ID()+" reports the stall "+cause, func() bool {
		causes, _ := r.get(n, "sys/health").At("stalled").(string)
		return slices.Contains(strings.Split(causes, ","), cause)
	})
}

// outlastStall checks that the other nodes carry on without a stalled one, and that an operator can see why.
func (r *run) outlastStall(at time.Time, n *apitest.Node, cause string) {
	r.t.Helper()
	r.awaitStall(n, cause)
	r.outlast(at, frozenFor, r.others(n))

	r.eventually("the stalled node isn't ready", func() bool {
		return r.get(n, "sys/health?standbyok=true").Status == http.StatusServiceUnavailable
	})
	r.eventually("autopilot reports the stalled node", func() bool {
		state := r.get(r.leader(), "sys/storage/raft/autopilot/state")
		return state.At("data", "servers", n.ID(), "healthy") == false
	})
	series := fmt.Sprintf("signet_node_stalled{cause=%q,node_id=%q} 1", cause, n.ID())
	r.eventually("the leader has the metric "+series, func() bool {
		return strings.Contains(string(r.get(r.leader(), "sys/metrics").Body), series)
	})
}

// wantUnavailable checks that a node rejects a request by itself, with 503 and the given code.
func (r *run) wantUnavailable(n *apitest.Node, path string, body object, code string) {
	r.t.Helper()
	ctx, cancel := context.WithTimeout(context.Background(), patience)
	defer cancel()

	reply, err := n.SendContext(ctx, "POST", path, r.root, body)
	if err != nil {
		r.t.Fatalf("%s at %s: %v", path, n.ID(), err)
	}
	if string(reply.Code()) != code {
		r.t.Errorf("%s at %s: got %s, want %s", path, n.ID(), reply, code)
	}
}

func frozenData(pick func(*run) *apitest.Node) func(*run) {
	return func(r *run) {
		n := pick(r)
		thaw := r.freeze(n, "data")
		r.outlastStall(time.Now(), n, "raft_log")
		r.wantUnavailable(n, "auth/token/create", object{"policies": "default"}, "no_lease")

		thaw()
		r.settle()
	}
}

func frozenAudit(r *run) {
	n := r.leader()
	thaw := r.freeze(n, "audit")
	at := time.Now()
	r.wantUnavailable(n, "transit/sign/signer", object{"input": "aGk="}, "audit_unavailable")
	r.res.notes = fmt.Sprintf("a signature failed after %.1fs", time.Since(at).Seconds())
	r.outlastStall(at, n, "audit_log")

	thaw()
	r.settle()
}

// frozenEverywhere freezes all data disks. No election could succeed, so the leader must stay and keep granting leases.
func frozenEverywhere(r *run) {
	leader := r.leader()
	var thaws []func()
	for _, n := range append([]*apitest.Node{leader}, r.others(leader)...) {
		thaws = append(thaws, r.freeze(n, "data"))
	}
	at := time.Now()
	for _, n := range r.members() {
		r.awaitStall(n, "raft_log")
	}
	time.Sleep(time.Until(at.Add(frozenFor)))
	r.awaitSteady(r.members())

	for _, thaw := range thaws {
		thaw()
	}
	r.measureRecovery(at, r.members())
	r.settle()
	r.res.notes = fmt.Sprintf("the leader was %s and is %s", leader.ID(), r.leader().ID())
}

// movedLog takes the leader's raft.db away, and later puts it back.
func movedLog(r *run) {
	n := r.leader()
	path := logFile(r, n)
	r.noError(os.Rename(path, path+".moved"))
	r.awaitStall(n, "raft_log_detached")
	r.outlastStall(time.Now(), n, "raft_log_detached")

	r.noError(os.Rename(path+".moved", path))
	r.settle()
}

func (r *run) noError(err error) {
	r.t.Helper()
	if err != nil {
		r.t.Fatal(err)
	}
}
