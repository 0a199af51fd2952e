//go:build slow

package sealing_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/signet-kms/signet/kms/state/logentry"
	"github.com/signet-kms/signet/raftstore/testhook"
	"github.com/signet-kms/signet/test/harness/apitest"
	"github.com/signet-kms/signet/test/harness/fixture"
)

// crashPoint is a step of a rekey. Without who it lies between two requests, else inside the server.
type crashPoint struct {
	name testhook.Point
	who  string // the node that reaches the point: "host" of the ceremony, "leader" or "any"
}

func rekeyCrashPoints() []crashPoint {
	return []crashPoint{
		{testhook.RekeyIntentRecorded, "host"},
		{testhook.RootKeyReceived, "any"},
		{testhook.RootKeyDistributed, "leader"},
		{testhook.RekeyEntryBuilt, "leader"},
		{testhook.EntryStored, "any"},
		{testhook.RekeyEntryCommitted, "any"},
		{testhook.RekeyEntryApplied, "host"},
		{testhook.KeysReencrypted, "leader"},
		{testhook.SnapshotWritten, "any"},
		{testhook.SnapshotsRemoved, "any"},
		{testhook.LogCopied, "any"},
		{testhook.LogReplaced, "any"},
	}
}

// Each round kills a node at one step of a rekey, and then kills all nodes. Exactly one set of
// shares must open every node afterwards. With SIGNET_TEST_LONG=1 there are 108 rounds, which
// include the crash points inside the server.
func TestKillAtEachStepOfRekey(t *testing.T) {
	t.Parallel()
	steps := []crashPoint{{name: "all old shares"}, {name: "last request"}, {name: "finished"}}
	opts, passes := []apitest.Option{apitest.Shares(3, 2)}, 1
	if apitest.Long() {
		steps = slices.Concat(steps, []crashPoint{{name: "started"}, {name: "one old share"}, {name: "one new share"}}, rekeyCrashPoints())
		opts, passes = append(opts, apitest.Hooked()), 6
	}
	for pass := range passes {
		t.Run(fmt.Sprint(pass), func(t *testing.T) {
			t.Parallel()
			c := apitest.NewCluster(t, 3, opts...)
			c.Leader().Must("transit/keys/web", object{"type": "ed25519"})
			for i, step := range steps {
				r := &killRound{t: t, c: c, step: step, number: i, variant: pass + i}
				r.run()
			}
		})
	}
}

// killRound is one interrupted rekey.
type killRound struct {
	t               *testing.T
	c               *apitest.Cluster
	step            crashPoint
	number, variant int // variant selects the host, the victim and the way of recovery
	host, victim    *apitest.Node
}

func (r *killRound) run() {
	t, c := r.t, r.c
	roles := append([]*apitest.Node{c.Leader()}, c.Followers()...)
	r.host, r.victim = roles[r.variant%2], roles[r.variant%3]
	switch r.step.who {
	case "host":
		r.victim = r.host
	case "leader":
		r.victim = roles[0]
	}
	old := fixture.NewShareHolder(t, r.host)
	k := fixture.StartRekey(t, r.host)
	stop := writeKeys(t, roles[2], fmt.Sprint("round", r.number))
	acknowledged := r.interrupt(k)
	written, _ := stop()
	if r.variant%4 < 2 { // let the survivors elect a leader and write on
		c.Leader().Must("transit/keys/web/rotate", nil)
	}
	for _, n := range c.Nodes {
		if n.Running() {
			n.Kill()
		}
	}
	for _, n := range c.Nodes {
		n.Start()
	}
	switched := r.checkShares(old.Shares, k.Shares)
	t.Logf("%-17s host leads %-5v victim leads %-5v acknowledged %-5v new shares %v", r.step.name, r.host == roles[0], r.victim == roles[0], acknowledged, switched)
	if acknowledged && !switched {
		t.Fatal("an acknowledged rekey is lost")
	}
	for i, name := range append(written, "web", "web", "web") {
		c.Nodes[i%3].Must("transit/sign/"+name, object{"input": fixture.Base64("hi")})
	}
	if switched {
		fixture.AwaitRekeyCleanup(t, c.Leader())
		old.WantNothing(t, c.Nodes...)
	}
	fixture.SameOnAll(t, c)
}

// interrupt runs the rekey for as long as its host lives, and kills the victim at the round's step.
// It reports whether the host acknowledged the switch.
func (r *killRound) interrupt(k *fixture.RekeyRun) (acknowledged bool) {
	for _, s := range []struct {
		name testhook.Point
		do   func()
	}{
		{"started", func() {}},
		{"one old share", func() { k.GiveOld(r.host.Shares()[0]) }},
		{"all old shares", func() { k.GiveOld(r.host.Shares()[1]) }},
		{"one new share", func() { r.host.Must(fixture.RekeyPath+"verify", k.Proof(0)) }},
		{"finished", func() { acknowledged = r.sendLast(k) }},
	} {
		if r.host.Running() {
			s.do()
		}
		if s.name == r.step.name {
			r.victim.Kill()
			r.c.Settle()
		}
	}
	return acknowledged
}

func (r *killRound) sendLast(k *fixture.RekeyRun) bool {
	switch {
	case r.step.name == testhook.EntryStored: // every write passes this point, so wait for the rekey's entry
		r.victim.CrashAt(r.step.name, logentry.EncodeEntry(logentry.Part{Kind: logentry.PartRekey})[:2]...)
	case r.step.who != "":
		r.victim.CrashAt(r.step.name)
	}
	status := make(chan int, 1)
	go func() {
		// A request that is refused for lack of a lease reaches no crash point, so it is repeated.
		for end := time.Now().Add(30 * time.Second); ; time.Sleep(50 * time.Millisecond) {
			reply, err := r.host.Send("POST", fixture.RekeyPath+"verify", r.host.Root(), k.Proof(1))
			if err != nil || reply.Status != 503 || reply.Code() != "no_lease" && reply.Code() != "no_leader" || time.Now().After(end) {
				status <- reply.Status
				return
			}
		}
	}()
	switch {
	case r.step.who != "":
		r.c.Eventually(r.victim.ID()+" reaches "+string(r.step.name), r.victim.Exited)
		r.victim.Exit()
	case r.step.name == "last request":
		time.Sleep(time.Duration(r.variant) * 2 * time.Millisecond)
		r.victim.Kill()
	}
	return <-status == 200
}

// checkShares unseals the restarted nodes with the one valid set of shares, and reports whether
// that is the new set.
func (r *killRound) checkShares(old, fresh []string) (switched bool) {
	t, c := r.t, r.c
	c.Eventually("the sealed nodes have applied the whole log", func() bool {
		indexes := map[int64]bool{}
		for _, n := range c.Nodes {
			l := n.Get("sys/leader", "")
			indexes[apitest.Number(t, l, "raft_committed_index")], indexes[apitest.Number(t, l, "raft_applied_index")] = true, true
		}
		return len(indexes) == 1 && !indexes[0]
	})
	valid := func(n *apitest.Node, shares []string) bool {
		return shares != nil && n.Post("sys/verify-share", "", object{"key": shares[0]}).Status == 200
	}
	c.Eventually("all nodes accept the same one set of shares", func() bool {
		switched = valid(c.Nodes[0], fresh)
		return !slices.ContainsFunc(c.Nodes, func(n *apitest.Node) bool { return valid(n, fresh) != switched || valid(n, old) == switched })
	})
	refused := fresh
	if switched {
		refused = old
		apitest.ReplaceShares(fresh, 2, c.Nodes...)
	}
	for _, n := range c.Nodes {
		for _, share := range refused {
			if reply := n.Share(share); reply.Status == 200 {
				t.Fatalf("%s counts a share of the other set: %s", n.ID(), reply)
			}
		}
		c.Unseal(n)
	}
	c.Settle()
	return switched
}
