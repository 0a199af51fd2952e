//go:build slow

package cluster_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/signet-kms/signet/audit"
	"github.com/signet-kms/signet/raftstore/testhook"
	"github.com/signet-kms/signet/test/harness/apitest"
	"github.com/signet-kms/signet/test/harness/fixture"
)

// An autopilot configuration update keeps omitted fields and rejects invalid values.
func TestTheSettingsOfAutopilot(t *testing.T) {
	t.Parallel()
	n := apitest.New(t, apitest.Durability("os"))
	read := func() any { return apitest.WantStatus(t, n.Get(fixture.AutopilotConfigPath, n.Root()), 200).At("data") }
	same := func(what string, want object) {
		t.Helper()
		if where := fixture.MissingField(apitest.Reply{Body: fixture.JSON(t, want)}.At(), read()); where != "" {
			t.Errorf("%s: %v differs at%s from %v", what, read(), where, want)
		}
	}
	settings := object{
		"cleanup_dead_servers": false, "dead_server_last_contact_threshold": "24h0m0s", "last_contact_threshold": "10s",
		"max_trailing_logs": 1000, "min_quorum": 0, "server_stabilization_time": "2s",
	}
	same("at first", settings)
	for what, body := range map[string]object{
		"too soon":          {"dead_server_last_contact_threshold": "59s"},
		"no quorum":         {"cleanup_dead_servers": true},
		"a quorum of two":   {"cleanup_dead_servers": true, "min_quorum": 2},
		"negative":          {"min_quorum": -1},
		"no contact":        {"last_contact_threshold": 0},
		"nothing behind":    {"max_trailing_logs": 0},
		"no duration":       {"server_stabilization_time": "soon"},
		"more than can be":  {"min_quorum": 8},
		"half of it is bad": {"max_trailing_logs": 7, "min_quorum": 100000},
	} {
		if r := n.Post(fixture.AutopilotConfigPath, n.Root(), body); r.Status != 400 {
			t.Errorf("%s: %s", what, r)
		}
	}
	same("after refusals", settings)
	// Vault clients send numbers as strings, and durations as seconds or strings.
	apitest.WantStatus(t, n.Post(fixture.AutopilotConfigPath, n.Root(), object{
		"cleanup_dead_servers": true, "min_quorum": "3", "dead_server_last_contact_threshold": 90, "server_stabilization_time": "0s",
	}), 204)
	settings["cleanup_dead_servers"], settings["min_quorum"] = true, 3
	settings["dead_server_last_contact_threshold"], settings["server_stabilization_time"] = "1m30s", "0s"
	same("after a change", settings)
	n.Restart()
	n.Unseal()
	same("after a restart", settings)

	reader := n.Allow("reads", "sys/storage/raft/*", "read")
	writer := n.Allow("writes", "sys/storage/raft/*", "update", "create") // this token lacks the sudo capability
	apitest.WantError(t, n.Post(fixture.AutopilotConfigPath, writer, object{"min_quorum": 5}), 403, "permission_denied")
	apitest.WantError(t, n.Get(fixture.AutopilotStatePath, writer), 403, "permission_denied")
	apitest.WantError(t, n.Get(fixture.AutopilotConfigPath, writer), 403, "permission_denied")
	st := apitest.WantStatus(t, n.Get(fixture.AutopilotStatePath, reader), 200)
	if st.At("data", "healthy") != true || apitest.Number(t, st, "data", "failure_tolerance") != 0 || len(apitest.Strings(st, "data", "voters")) != 1 {
		t.Errorf("a node alone: %s", st)
	}
}

// Every node reports the leader's view of node health. With cleanup enabled, the leader removes a
// dead node exactly once, but never goes below min_quorum.
func TestDeadNodesAreCleanedUp(t *testing.T) {
	t.Parallel()
	c := apitest.NewCluster(t, 4, apitest.Limit(testhook.MinDeadAfter, int64(time.Second)))
	root := c.Nodes[0].Root()
	c.Eventually("all nodes are healthy, as each of them says", func() bool {
		for _, n := range c.Nodes {
			st := n.Get(fixture.AutopilotStatePath, root)
			if st.At("data", "healthy") != true || fmt.Sprint(st.At("data", "failure_tolerance")) != "1" || len(apitest.Strings(st, "data", "voters")) != 4 || st.Text("data", "leader") != c.Leader().ID() {
				return false
			}
		}
		return true
	})
	server := apitest.WantStatus(t, c.Followers()[0].Get(fixture.AutopilotStatePath, root), 200).At("data", "servers", c.Leader().ID()).(map[string]any)
	if server["status"] != "leader" || server["node_status"] != "alive" || server["node_type"] != "voter" || server["healthy"] != true || server["last_contact"] != "0s" || server["version"] == "" {
		t.Errorf("the leader: %v", server)
	}
	if at, err := time.Parse(time.RFC3339, server["stable_since"].(string)); err != nil || time.Since(at) < 0 {
		t.Errorf("stable since %v (%v)", server["stable_since"], err)
	}

	// cleanup_dead_servers is off by default, so a node that is killed remains a member.
	f := c.Followers()
	asker, dead, second := f[0], f[1], f[2]
	dead.Kill()
	c.Eventually("a dead node shows", func() bool {
		st := asker.Get(fixture.AutopilotStatePath, root)
		return st.At("data", "healthy") == false && st.At("data", "servers", dead.ID(), "node_status") == "failed"
	})
	if m := member(t, asker, dead.ID()); m == nil {
		t.Fatal("a dead node was removed, and nobody asked for it")
	}
	// Removing the dead node would leave three voters, so min_quorum 4 forbids it and min_quorum 3
	// allows it.
	set := func(body object) { apitest.WantStatus(t, asker.Post(fixture.AutopilotConfigPath, root, body), 204) }
	set(object{"cleanup_dead_servers": true, "min_quorum": 4, "dead_server_last_contact_threshold": 1})
	for range 3 {
		before := len(removals(t, c.Leader()))
		time.Sleep(700 * time.Millisecond) // let autopilot run a few times
		if m := member(t, asker, dead.ID()); m == nil || before != 0 {
			t.Fatal("a removal left fewer voters than must stay")
		}
	}
	set(object{"min_quorum": 3})
	c.Eventually("the dead node is removed", func() bool { return member(t, asker, dead.ID()) == nil })
	leader := c.Leader()
	c.Eventually("it is recorded", func() bool { return len(removals(t, leader)) > 0 })
	got := removals(t, leader)
	if len(got) != 1 || got[0].Outcome != audit.OutcomeOK || got[0].Fields["node_id"] != dead.ID() || !strings.Contains(got[0].Fields["reason"], "did not answer for") || got[0].DisplayName != "autopilot" {
		t.Errorf("records of the removal: %+v", got)
	}
	apitest.WantStatus(t, asker.Post("transit/keys/after", root, object{"type": "ed25519"}), 200)

	// Only three voters are left, so autopilot must not remove a second node that dies and later
	// restarts.
	second.Kill()
	c.Eventually("the second dead node shows", func() bool {
		return asker.Get(fixture.AutopilotStatePath, root).At("data", "servers", second.ID(), "node_status") == "failed"
	})
	time.Sleep(2 * time.Second) // wait longer than dead_server_last_contact_threshold, which is 1 s
	if m := member(t, asker, second.ID()); m == nil {
		t.Fatal("a removal left two voters")
	}
	second.Start()
	c.Unseal(second)
	c.Eventually("all three are healthy", func() bool { return asker.Get(fixture.AutopilotStatePath, root).At("data", "healthy") == true })
	if got := removals(t, leader); len(got) != 1 {
		t.Errorf("%d removals", len(got))
	}
	dead.Start() // this node does not know that it was removed, and no peer contacts it
	if r := dead.Get("sys/health", ""); r.Status != 503 {
		t.Errorf("a removed node says %s", r)
	}
	dead.Stop()
}

// removals returns the records in a node's audit log that give the outcome of a peer removal.
func removals(t *testing.T, n *apitest.Node) []audit.Parsed {
	t.Helper()
	recs, err := n.Audit()
	apitest.NoError(t, err)
	return slices.DeleteFunc(recs, func(r audit.Parsed) bool {
		return r.Operation != "sys/storage/raft/remove-peer" || r.Type != audit.TypeOutcome
	})
}
