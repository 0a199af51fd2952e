//go:build slow

package faultrun

import (
	"fmt"
	"net/http"
	"time"

	"github.com/signet-kms/signet/raftstore/testhook"
	"github.com/signet-kms/signet/test/harness/apitest"
)

func hooked(*run) []apitest.Option { return []apitest.Option{apitest.Hooked()} }

// returningLeader checks that a former leader does not mistake its unreplicated entries for
// committed ones. It kills a leader that has such entries, and stalls the new leader's disk until
// the old leader is back. The new leader then commits different entries at the same indexes. The
// old leader learns the new commit index while its log still holds the outdated entries.
func returningLeader(r *run) {
	stopped := 0
	for range *kills {
		old := r.leader()
		others := r.others(old)
		old.CrashAt(testhook.EntryStored) // before it can replicate the entry
		r.eventually("the leader dies with its next entry", old.Exited)
		at := time.Now()
		for _, n := range others {
			n.HoldAt(testhook.StoringEntries)
		}
		old.Kill()
		var next *apitest.Node
		r.eventually("another node leads, and waits for its disk", func() bool {
			for _, n := range others {
				if n.Held(testhook.StoringEntries) {
					next = n
				}
			}
			return next != nil
		})
		for _, n := range others {
			if n != next {
				n.Release(testhook.StoringEntries)
			}
		}
		time.Sleep(1300 * time.Millisecond) // keep the old leader down, so that the new one backs off and is slow to replicate to it
		old.Start()
		next.Release(testhook.StoringEntries)
		r.measureRecovery(at, others)
		r.eventually("the old leader serves, or stops", func() bool { return old.Exited() || r.serves(old) })
		if old.Exited() {
			stopped++
			r.h.violated("the old leader %s stopped: %s", old.ID(), lastLine(old.Log()))
			old.Kill()
			r.restart(old)
		}
		r.settle()
		r.awaitWrites()
	}
	r.res.notes = fmt.Sprintf("%d of %d old leaders stopped", stopped, *kills)
}

// awaitWrites waits until 20 more writes are acknowledged.
func (r *run) awaitWrites() {
	r.t.Helper()
	acked := func() int {
		r.h.mu.Lock()
		defer r.h.mu.Unlock()
		return len(r.h.acked)
	}
	before := acked()
	r.eventually("the clients go on", func() bool { return acked() >= before+20 })
}

// serves reports whether a node is serving requests. If the node is sealed, serves submits the
// unseal shares. The test does not fail if the node exits meanwhile.
func (r *run) serves(n *apitest.Node) bool {
	health, err := n.Send("GET", "sys/health?standbyok=true", "", nil)
	if err == nil && health.At("sealed") == true {
		for _, share := range n.Shares() {
			_, _ = n.Send("PUT", "sys/unseal", "", object{"key": share})
		}
	}
	return err == nil && health.Status == http.StatusOK
}
