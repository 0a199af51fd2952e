package raftstore

import (
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"testing"
	"time"

	"github.com/signet-kms/signet/test/harness/poll"
	"github.com/signet-kms/signet/test/harness/testtier"
)

func TestRemovalIsInferredOnlyFromPersistentRefusals(t *testing.T) {
	t.Parallel()
	var r refusals
	now := time.Date(2026, 1, 2, 3, 4, 5, 0, time.UTC)
	for _, step := range []struct {
		after   time.Duration
		id      string
		refused bool
		want    bool
	}{
		{0, "n1", true, false}, // a first refusal does not count: n1 may not know this node yet
		{time.Second, "n1", true, false},
		{time.Second, "n1", true, true},
		{time.Second, "n2", false, false}, // n2 accepts the certificate, which outweighs n1's refusal
		{time.Second, "n1", true, false},
		{30 * time.Second, "n1", true, true}, // n2's acceptance is now too old to outweigh n1's refusal
		{time.Second, "n1", false, false},
		{time.Second, "n1", true, false}, // a new refusal must again last minRefusalPeriod to count
		{31 * time.Second, "n1", true, false},
	} {
		now = now.Add(step.after)
		r.record(step.id, step.refused, now)
		if got := r.all(now); got != step.want {
			t.Errorf("%v: refused %v", step, got)
		}
	}
	if r.all(now.Add(time.Hour)) {
		t.Error("an hour-old refusal still counts")
	}
}

func TestCertificateRefusalIsDetectedByTLSAlert(t *testing.T) {
	t.Parallel()
	for _, other := range []error{
		nil, net.ErrClosed, errors.New("remote error: tls: bad certificate"), tls.AlertError(42),
		&net.OpError{Op: "remote error", Err: errors.New("tls: internal error")},
		&net.OpError{Op: "local error", Err: errors.New("tls: bad certificate")},
	} {
		if certificateRefused(other) {
			t.Errorf("%v is taken for a refusal", other)
		}
	}
	if !certificateRefused(fmt.Errorf("x: %w", &net.OpError{Op: "remote error", Err: errors.New("tls: bad certificate")})) {
		t.Error("a refusal is not recognized")
	}
}

// A member that was removed while it was down learns of its removal when it restarts.
func TestANodeRemovedWhileDeadIsRefused(t *testing.T) {
	t.Parallel()
	testtier.SkipIfQuick(t, "waits for seconds of refusals")
	c := newMesh(t, 3)
	propose(t, c.stores[0], "three")
	c.waitApplied("three")
	must(t, c.stores[2].Close())
	must(t, c.stores[0].Remove(testContext(t), "node2"))
	gone := *c.memberList.Member("node2")
	gone.Removed = true
	c.memberList = c.memberList.With(gone)
	must(t, c.stores[0].SetMemberList(c.memberList))
	must(t, c.stores[1].SetMemberList(c.memberList))
	c.options.electionTimeout = productionElectionTimeout // node2 is refused only when it asks for votes
	c.open(2)
	poll.Eventually(t, "it knows that it is refused", c.stores[2].RefusedByPeers)
	if c.stores[0].RefusedByPeers() || c.stores[1].RefusedByPeers() {
		t.Error("a remaining member reports that it was refused")
	}
}
