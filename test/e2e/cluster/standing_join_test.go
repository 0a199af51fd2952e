//go:build slow

package cluster_test

import (
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/signet-kms/signet/audit"
	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/raftstore/testhook"
	"github.com/signet-kms/signet/test/harness/apitest"
	"github.com/signet-kms/signet/test/harness/fixture"
	"github.com/signet-kms/signet/test/harness/poll"
)

const (
	joinTokensPath    = "sys/storage/raft/join-token"
	standingTokenPath = "sys/storage/raft/standing-join-token"
)

// secretVolume is a directory that changes as a Kubernetes Secret volume does: its file is a link
// through "..data", which is swapped for each new content.
type secretVolume string

func (v secretVolume) file() string { return filepath.Join(string(v), "token") }

func (v secretVolume) put(t *testing.T, content string) {
	t.Helper()
	dir, err := os.MkdirTemp(string(v), "..version")
	apitest.NoError(t, err)
	link := filepath.Join(string(v), "..data")
	apitest.NoError(t, os.WriteFile(filepath.Join(dir, "token"), []byte(content), 0o400), os.Symlink(filepath.Base(dir), link+"_tmp"), os.Rename(link+"_tmp", link))
	if _, err := os.Lstat(v.file()); err != nil {
		apitest.NoError(t, os.Symlink("..data/token", v.file()))
	}
}

// awaitWaiting waits until a node that has not joined gives a reason.
func awaitWaiting(c *apitest.Cluster, n *apitest.Node, why string) {
	c.Eventually(n.ID()+" waits, because: "+why, func() bool {
		h := n.Get("sys/health", "")
		return h.Status == http.StatusNotImplemented && strings.Contains(h.Text("why"), why)
	})
}

// awaitBack waits until the nodes have joined by themselves, unseals them, and waits for their votes.
func awaitBack(c *apitest.Cluster, nodes ...*apitest.Node) {
	for _, n := range nodes {
		c.Eventually(n.ID()+" joins", func() bool { return n.Get("sys/init", "").At("initialized") == true })
		c.Unseal(n)
	}
	c.Settle()
}

// standingToken creates a standing join token, and returns its text and id.
func standingToken(c *apitest.Cluster, ids ...string) (token, id string) {
	r := c.Leader().Must(standingTokenPath, object{"node_ids": ids})
	for _, n := range c.Nodes {
		n.TrackSecret("a standing join token", r.Text("data", "join_token"))
	}
	return r.Text("data", "join_token"), r.Text("data", "id")
}

// listedBy returns the nodes that a standing join token admits, with blanks between them.
func listedBy(n *apitest.Node, id string) string {
	r := n.DoRetrying("LIST", joinTokensPath, n.Root(), nil, "X-Signet-Consistency", "strict")
	return strings.Join(apitest.Strings(r, "data", "key_info", id, "node_ids"), " ")
}

// Three nodes with the same retry_join and auto-unseal need one init and one token file. After that,
// wiped nodes come back by themselves, and nobody else gets in.
func TestClusterFormsAndHealsItself(t *testing.T) {
	t.Parallel()
	external, volume := fixture.NewExternalKMS(t), secretVolume(t.TempDir())
	c := apitest.NewPeers(t, 3, volume.file(), apitest.SealedBy(external.HCL()))
	n1, n2, n3 := c.Nodes[0], c.Nodes[1], c.Nodes[2]
	refusesInit := func(n *apitest.Node, body object, why string, headers ...string) {
		t.Helper()
		apitest.WantText(t, apitest.WantError(t, n.Do(http.MethodPut, "sys/init", "", body, headers...), 400, "bad_request"), why)
	}
	n1.Start()
	n2.Start()
	refusesInit(n1, object{}, "can't check whether")
	n3.Start()
	refusesInit(n1, object{}, "only a caller on the node itself", "X-Forwarded-For", "192.0.2.1")
	refusesInit(n1, object{"join_nodes": "n2,n3"}, "its node_id is n1")
	refusesInit(n1, object{"join_nodes": []string{"n1", "n 2"}}, "join_nodes must list one or more node IDs")

	// A second init arrives while the first has asked its peers, and has written nothing yet.
	second := make(chan apitest.Reply, 1)
	external.Intercept(func(_ http.ResponseWriter, wrap *http.Request) bool {
		if strings.Contains(wrap.URL.Path, "/encrypt/") {
			external.Intercept(nil)
			r, _ := n2.Send(http.MethodPut, "sys/init", "", object{}) // after an error, r fails the check below
			second <- r
		}
		return false
	})
	token := c.Found()
	id := strings.Split(token, ".")[1]
	apitest.WantText(t, apitest.WantError(t, <-second, 400, "bad_request"), "has already begun at "+n1.URL())
	refusesInit(n2, object{}, n1.URL()+" is already initialized")

	// The others have the auto-unseal key, which alone admits nobody.
	n1.AwaitUnsealed()
	awaitWaiting(c, n2, "no such file")
	volume.put(t, "")
	awaitWaiting(c, n2, "is empty")
	volume.put(t, token)
	awaitBack(c, n2, n3)
	if got := listedBy(n3, id); got != "n1 n2 n3" {
		t.Errorf("the token lists %q", got)
	}
	n1.Must(fixture.AutopilotConfigPath, object{"last_contact_threshold": "4s"})
	load := fixture.NewSDKLoad(t, c, 2)
	load.AwaitCalls(30)

	twin := c.Add("n2")
	twin.Start()
	apitest.WantText(t, apitest.WantError(t, fixture.RequestJoin(twin, n3, token), 400, "bad_request"), "only after it has been unreachable for 4s")
	twin.Stop()
	c.Nodes = c.Nodes[:3]

	// A follower loses its data and keeps its audit log. Then the first node, which leads, loses both.
	for _, n := range []*apitest.Node{n2, n1} {
		c.TransferTo(n1)
		apitest.WantStatus(t, n.DoRetrying("POST", "sys/audit-log/checkpoint", n.Root(), nil), 200)
		n.Wipe(n == n1)
		n.Start()
		refusesInit(n, object{}, "is already initialized")
		awaitBack(c, n)
		load.AwaitCalls(30)
		if m := member(t, n3, n.ID()); m["voter"] != true {
			t.Errorf("after the replacement: %v", m)
		}
		fixture.AwaitAlarm(t, "raised node_replaced "+n.ID(), c.Nodes...)
	}
	load.Finish()
	fixture.SameDigest(t, c)
	replacement := func(r audit.Parsed) bool {
		return r.Type == audit.TypeOutcome && r.Outcome == audit.OutcomeOK && r.DisplayName == "join-token-"+id && r.Fields["node_id"] == "n1"
	}
	if got := slices.Concat(fixture.Records(t, n2, replacement), fixture.Records(t, n3, replacement)); len(got) != 2 || got[0].Operation != "sys/storage/raft/remove-peer" || got[1].Fields["replaces"] == "" {
		t.Errorf("want the records of a removal and a join: %v", got)
	}
	checkLogsAfterReplacements(t, n3)

	// A node that an operator removed stays out, and a revoked token does not help it.
	n1.Must("sys/storage/raft/remove-peer", fixture.ServerID("n3"))
	n3.Wipe(false)
	n3.Start()
	awaitWaiting(c, n3, "an operator has since removed the node")
	if got := listedBy(n1, id); got != "n1 n2" {
		t.Errorf("after the removal, the token lists %q", got)
	}
	revoked, revokedID := standingToken(c, "n1", "n2", "n3")
	apitest.WantStatus(t, n1.DoRetrying("DELETE", joinTokensPath+"/"+revokedID, n1.Root(), nil), 204)
	volume.put(t, revoked)
	awaitWaiting(c, n3, "the join token is not valid")
	token, _ = standingToken(c, "n1", "n2", "n3")
	volume.put(t, token)
	awaitBack(c, n3)
}

// checkLogsAfterReplacements expects the logs of the former n1 and n2 to be listed as removed, and no
// finding against any log.
func checkLogsAfterReplacements(t *testing.T, n *apitest.Node) {
	t.Helper()
	var logs []any
	id := ""
	poll.Eventually(t, "every node has a tree, and has compared its log", func() bool {
		r := n.Must("sys/audit-log/verify", object{"id": id})
		if id = r.Text("data", "id"); r.At("data", "done") != true {
			return false
		}
		id = ""
		logs, _ = r.At("data", "logs").([]any)
		return r.At("data", "without") == nil
	})
	var states []string
	for _, one := range logs {
		log, _ := one.(map[string]any)
		states = append(states, fmt.Sprint(log["node_id"], " ", log["state"]))
		if findings, _ := log["findings"].([]any); len(findings) > 0 || log["problems"] != nil {
			t.Errorf("a replacement is taken for tampering: %v", log)
		}
	}
	slices.Sort(states)
	active, removed := wire.AuditTreeActive, wire.AuditTreeRemoved
	if want := []string{"n1 " + active, "n1 " + removed, "n2 " + active, "n2 " + removed, "n3 " + active}; !slices.Equal(states, want) {
		t.Errorf("the logs are %q, want %q", states, want)
	}
}

// A standing token outlasts a rekey and autopilot's cleanup. It does not outlast a restore of an older
// backup, and does not undo a demotion or a quorum recovery.
func TestStandingJoinTokenThroughOperations(t *testing.T) {
	t.Parallel()
	volume := secretVolume(t.TempDir())
	c := apitest.NewPeers(t, 4, volume.file(), apitest.Limit(testhook.MinDeadAfter, int64(time.Second)))
	for _, n := range c.Nodes {
		n.Start()
	}
	n1, n4 := c.Nodes[0], c.Nodes[3]
	token := c.Found()
	id := strings.Split(token, ".")[1]
	volume.put(t, token)
	awaitWaiting(c, n4, "sealed")
	c.Unseal(n1)
	awaitBack(c, c.Nodes[1:]...)

	for why, body := range map[string]object{
		"node_ids must list":               {},
		"at most 7 voters":                 {"node_ids": "a,b,c,d,e,f,g,h"},
		"between one minute and ten years": {"node_ids": "a", "ttl": "1s"},
	} {
		apitest.WantText(t, apitest.WantError(t, n1.Post(standingTokenPath, n1.Root(), body), 400, "bad_request"), why)
	}
	apitest.WantError(t, n1.Post(standingTokenPath, n1.Allow("invites", joinTokensPath+"*", "update", "sudo"), object{"node_ids": "a"}), 403, "permission_denied")
	apitest.WantText(t, apitest.WantError(t, n1.Do("DELETE", joinTokensPath+"/n2", n1.Root(), nil), 404, "not_found"), "join token is "+id)

	backup := fixture.SaveBackup(t, n1)
	_, later := standingToken(c, "n9")
	if got := fixture.RestoredNames(apitest.WantStatus(t, fixture.RestoreBackup(n1, backup), 200), "join_tokens", "revoked"); got != later {
		t.Errorf("the restore revoked %q, want %s", got, later)
	}
	fixture.PrepareRekey(t, n1).Finish(c.Nodes...)
	fixture.AwaitRekeyCleanup(t, n1)

	n1.Must("sys/storage/raft/demote", fixture.ServerID("n4"))
	cleanUp := func() {
		n4.Wipe(false)
		n1.Must(fixture.AutopilotConfigPath, object{"cleanup_dead_servers": true, "min_quorum": 3, "dead_server_last_contact_threshold": 1})
		c.Eventually("autopilot removes n4", func() bool { return member(t, n1, "n4") == nil })
		n1.Must(fixture.AutopilotConfigPath, object{"cleanup_dead_servers": false})
	}
	cleanUp()
	n4.Start()
	awaitBack(c, n4)
	if m := member(t, n1, "n4"); m == nil || m["will_vote"] != false {
		t.Errorf("a replica came back as %v", m)
	}
	cleanUp()
	n1.Must("sys/storage/raft/remove-peer", fixture.ServerID("n4"))
	apitest.WantError(t, n1.Post("sys/storage/raft/remove-peer", n1.Root(), fixture.ServerID("n4")), 404, "not_found")
	if got := listedBy(n1, id); got != "n1 n2 n3" {
		t.Errorf("after the removal, the token lists %q", got)
	}

	// Two of three voters lose their disks. No token makes up for the lost majority.
	lost := c.Nodes[1:3]
	for _, n := range lost {
		n.Wipe(false)
	}
	for _, n := range lost {
		n.Start()
	}
	awaitWaiting(c, lost[0], "rejected this node's join request")
	n1.Kill()
	if code, out := fixture.RecoverNode(t, n1, "n2 n3\n"); code != 0 {
		t.Fatalf("recover: %d, %s", code, out)
	}
	n1.NoteOfflineCommand()
	n1.Start()
	c.Unseal(n1)
	for _, n := range lost {
		awaitWaiting(c, n, "an operator has since removed the node")
	}
}

// Below feature level 9 there are no standing tokens, since older members could not read one.
func TestStandingJoinTokenNeedsItsLevel(t *testing.T) {
	t.Parallel()
	older := apitest.Limit(testhook.FeatureLevel, 8)
	c := apitest.NewCluster(t, 1, older)
	n, empty := c.Nodes[0], c.Add("n2", older)
	r := n.DoRetrying("POST", standingTokenPath, n.Root(), object{"node_ids": "n1,n2"})
	apitest.WantText(t, apitest.WantError(t, r, 400, "cluster_level"), "feature level 9, but the cluster is at level 8")
	empty.Start()
	apitest.WantError(t, empty.Do(http.MethodPut, "sys/init", "", object{"join_nodes": "n2"}), 400, "cluster_level")
}
