package members

import (
	"testing"

	"github.com/signet-kms/signet/raftstore"
)

// A leader that must step down tries its possible successors in the order that its transferPlan
// requires.
func TestOrderOfTransferTargets(t *testing.T) {
	t.Parallel()
	var servers []raftstore.Server
	for _, id := range []string{"a", "b", "c", "d"} {
		servers = append(servers, raftstore.Server{NodeID: id, Voter: true})
	}
	for _, c := range []struct {
		plan       transferPlan
		last, want string
	}{
		{transferPlan{}, "", "abcd"}, {transferPlan{preferred: []string{"c", "b"}}, "b", "bcad"}, {transferPlan{preferred: []string{"d"}, onlyPreferred: true}, "", "d"},
		{transferPlan{preferred: []string{}, onlyPreferred: true}, "", ""}, {transferPlan{roundRobin: true}, "", "abcd"}, {transferPlan{roundRobin: true}, "b", "cdab"},
		{transferPlan{roundRobin: true}, "d", "abcd"}, {transferPlan{roundRobin: true}, "bb", "cdab"},
	} {
		got := ""
		for _, o := range c.plan.order(servers, c.last) {
			got += o.NodeID
		}
		if got != c.want {
			t.Errorf("%+v after %q: %q, want %q", c.plan, c.last, got, c.want)
		}
	}
}
