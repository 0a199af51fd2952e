package members

import (
	"testing"
	"time"

	"github.com/signet-kms/signet/kms/internal/replica"
)

func TestHandoversDoNotCirculate(t *testing.T) {
	t.Parallel()
	var p handoverPacer
	now, handovers := time.Now(), 0
	for range 360 { // leadership returns every ten seconds, for an hour
		if now = now.Add(10 * time.Second); p.allow(now) {
			handovers++
		}
	}
	if handovers < 12 || handovers > 20 {
		t.Errorf("%d handovers in an hour", handovers)
	}
	for range 5 { // separate faults are not delayed
		if now = now.Add(p.pause + handoverRound); !p.allow(now) || p.pause != minHandoverPause {
			t.Fatalf("the pause is still %v", p.pause)
		}
	}
}

func TestLeadershipAvoidsANodeThatHandedOver(t *testing.T) {
	t.Parallel()
	broken, other := &replica.MemberStatus{Healthy: true, HandedOver: true, LastIndex: 9}, &replica.MemberStatus{Healthy: true, LastIndex: 8}
	if betterSuccessor(broken, other) || !betterSuccessor(other, broken) {
		t.Error("a step-down prefers the node that handed over")
	}
	if slow := (transferPlan{slow: true}); slow.accepts(broken) || !slow.accepts(other) {
		t.Error("a slow disk sends leadership back to the node that handed over")
	}
	if !(transferPlan{}).accepts(broken) {
		t.Error("a leader that cannot write has no last resort")
	}
}
