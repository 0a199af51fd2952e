//go:build slow

package backup_test

import (
	"context"
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/signet-kms/signet/test/harness/apitest"
	"github.com/signet-kms/signet/test/harness/fixture"
)

// withoutPort checks that starting a member without cluster_addr is reported as a configuration
// error, not as data corruption.
func withoutPort(t *testing.T, n *apitest.Node) {
	t.Helper()
	text, err := os.ReadFile(n.ConfigFile())
	apitest.NoError(t, err)
	config := filepath.Join(t.TempDir(), "signet.hcl")
	apitest.NoError(t, os.WriteFile(config, regexp.MustCompile(`(?m)^cluster_addr.*$`).ReplaceAll(text, nil), 0o600))
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	out, _ := exec.CommandContext(ctx, apitest.Binary(t), "server", "--config", config).CombinedOutput()
	if !strings.Contains(string(out), "cluster_addr: this node belongs to a cluster but was started without its cluster port") {
		t.Errorf("a member without its port: %s", out)
	}
}

// After the permanent loss of a majority, the recovered survivor keeps its acknowledged writes,
// accepts new members, and refuses the lost nodes if they return.
func TestASurvivorRecoversTheCluster(t *testing.T) {
	t.Parallel()
	c := apitest.NewCluster(t, 3)
	survivor, lost := c.Followers()[0], []*apitest.Node{}
	survivor.Must("transit/keys/web", object{"type": "ed25519"})
	signed := apitest.WantStatus(t, survivor.DoRetrying("POST", "transit/sign/web", survivor.Root(), object{"input": "aGk="}), 200).Text("data", "signature")
	for _, n := range c.Nodes {
		if n != survivor {
			lost = append(lost, n)
		}
	}
	if code, out := fixture.RecoverNode(t, survivor, lost[0].ID()+"\n"); code != 1 || !strings.Contains(out, "still running") {
		t.Errorf("on a node that runs: %d, %s", code, out)
	}
	for _, n := range lost {
		n.Kill()
	}
	c.Eventually("the survivor says what it needs, and what can be done without it", func() bool {
		why := survivor.Get("sys/health", "").String()
		return strings.Contains(why, "2 of its 3 voters must be running") && strings.Contains(why, "operator recover")
	})
	survivor.Kill()
	withoutPort(t, survivor)

	code, out := fixture.RecoverNode(t, survivor, "", "--preview", "-o", "json")
	if code != 0 || !strings.Contains(out, `"cluster_epoch": 1`) || !strings.Contains(out, `"changed": false`) || strings.Count(out, `"voter": true`) != 3 {
		t.Errorf("the preview: %d, %s", code, out)
	}
	for typed, want := range map[string]string{
		"\n":                       "no lost nodes were specified",
		lost[0].ID() + "\n":        "a majority of the voters survives",
		"nobody\n":                 "no such node",
		survivor.ID() + "\n":       "is this node",
		lost[0].ID() + " nobody\n": "no such node",
		lost[0].ID() + "\nn8,n9":   `no such node in the cluster: "n8", "n9" (the members are n`,
	} {
		if code, out := fixture.RecoverNode(t, survivor, typed); code != 1 || !strings.Contains(out, want) || !strings.Contains(out, "nothing was changed") {
			t.Errorf("typed %q: %d, %s", typed, code, out)
		}
	}
	code, out = fixture.RecoverNode(t, survivor, lost[0].ID()+"\n"+lost[1].ID()+"\n")
	if code != 0 || !strings.Contains(out, "cluster epoch  2") || !strings.Contains(out, "after the recovery:") {
		t.Fatalf("recover: %d, %s", code, out)
	}
	survivor.NoteOfflineCommand()
	if code, out := fixture.RecoverNode(t, survivor, lost[0].ID()+"\n"); code != 1 || !strings.Contains(out, "a majority of the voters survives") {
		t.Errorf("once more: %d, %s", code, out)
	}

	survivor.Start()
	c.Unseal(survivor)
	c.Eventually("the survivor serves", func() bool { return survivor.Get("sys/health", "").Status == 200 })
	if r := apitest.WantStatus(t, survivor.DoRetrying("POST", "transit/verify/web", survivor.Root(), object{"input": "aGk=", "signature": signed}), 200); r.At("data", "valid") != true {
		t.Errorf("what was acknowledged is lost: %s", r)
	}
	survivor.Must("transit/keys/after", object{"type": "ed25519"})

	// The lost nodes return with their data. Recovery started a new cluster epoch, and they are
	// still in the old one, so the survivor ignores them.
	for _, n := range lost {
		n.Start()
	}
	time.Sleep(2 * time.Second) // give the lost nodes time to hold elections
	if survivor.Get("sys/health", "").Status != 200 {
		t.Error("the lost nodes disturb the survivor")
	}
	if r := survivor.DoRetrying("GET", "sys/storage/raft/configuration", survivor.Root(), nil); strings.Contains(string(r.Body), lost[0].ID()) {
		t.Errorf("the lost nodes are members still: %s", r)
	}
	for _, n := range lost {
		n.Stop()
	}

	// A new node can join the recovered cluster.
	fresh := c.Add("fresh")
	c.Join(fresh, false)
	c.Eventually("the new node serves", func() bool { return fresh.Get("sys/health?standbyok=true", "").Status == 200 })
	apitest.WantStatus(t, fresh.DoRetrying("POST", "transit/sign/after", survivor.Root(), object{"input": "aGk="}), 200)
	if report := apitest.WantStatus(t, verify(fresh, fixture.SaveBackup(t, survivor)), 200); report.At("data", "cluster_epoch").(interface{ String() string }).String() != "2" {
		t.Errorf("the backup is of another epoch: %s", report)
	}
}

func TestAnEmptyDirectoryIsNotRecovered(t *testing.T) {
	t.Parallel()
	n := apitest.New(t, apitest.Uninitialized())
	n.Stop()
	if code, out := fixture.RecoverNode(t, n, "a\n"); code != 1 || !strings.Contains(out, "has no cluster data") {
		t.Errorf("%d, %s", code, out)
	}
	if left, err := filepath.Glob(filepath.Join(n.DataDir(), "raft", "snapshots", "*")); err != nil || len(left) != 0 {
		t.Errorf("it left %v, %v", left, err)
	}
}

// Three of five nodes are lost permanently, and one survivor has a longer raft log than the other.
// Recovering both with the same list of lost nodes preserves the longer log.
//
// The test then runs a second recovery that keeps only one survivor. The excluded node is refused
// until its data is wiped.
func TestTwoSurvivorsRecoverTheCluster(t *testing.T) {
	t.Parallel()
	c := apitest.NewCluster(t, 5)
	behind := c.Followers()[0]
	behind.Must("transit/keys/web", object{"type": "ed25519"})
	behind.Kill() // this node misses the following writes
	root := behind.Root()
	leader := c.Leader()
	leader.Must("transit/keys/late", object{"type": "ed25519"})
	ahead := c.Followers()[0]
	c.Eventually("the other survivor has it", func() bool { return ahead.Get("transit/keys/late", root).Status == 200 })
	ids := ""
	for _, n := range c.Nodes {
		if n == behind {
			continue
		}
		n.Kill()
		if n != ahead {
			ids += n.ID() + " "
		}
	}
	indexOf := func(n *apitest.Node) (index float64) {
		code, out := fixture.RecoverNode(t, n, "", "--preview", "-o", "json")
		var found struct {
			LastIndex float64 `json:"last_index"`
		}
		if err := json.Unmarshal([]byte(out), &found); code != 0 || err != nil {
			t.Fatalf("preview: %d, %s", code, out)
		}
		return found.LastIndex
	}
	if indexOf(behind) >= indexOf(ahead) {
		t.Fatalf("the logs are of one length: %v and %v", indexOf(behind), indexOf(ahead))
	}
	for _, n := range []*apitest.Node{behind, ahead} {
		if code, out := fixture.RecoverNode(t, n, ids+"\n"); code != 0 {
			t.Fatalf("recover on %s: %d, %s", n.ID(), code, out)
		}
		n.NoteOfflineCommand()
		n.Start()
		c.Unseal(n)
	}
	c.Nodes = []*apitest.Node{ahead, behind}
	c.Settle()
	for _, n := range c.Nodes {
		for _, key := range []string{"web", "late"} {
			if r := n.DoRetrying("GET", "transit/keys/"+key, root, nil); r.Status != 200 {
				t.Errorf("%s has no %s: %s", n.ID(), key, r)
			}
		}
	}
	c.Leader().Must("transit/keys/after", object{"type": "ed25519"})

	// Recover again, keeping only the node that had the longer log.
	for _, n := range c.Nodes {
		n.Kill()
	}
	if code, out := fixture.RecoverNode(t, ahead, behind.ID()+"\n"); code != 0 || !strings.Contains(out, "cluster epoch  3") {
		t.Fatalf("recover alone: %d, %s", code, out)
	}
	ahead.NoteOfflineCommand()
	ahead.Start()
	c.Unseal(ahead)
	c.Nodes = []*apitest.Node{ahead}
	c.Settle()
	behind.Start()
	c.Unseal(behind)
	time.Sleep(2 * time.Second) // give the excluded node time to start an election
	if behind.Get("sys/health?standbyok=true", "").Status == 200 || ahead.Get("sys/health", "").Status != 200 {
		t.Error("the one that was given up serves, or disturbs the other")
	}
	behind.Stop()
	if err := os.RemoveAll(filepath.Join(behind.DataDir(), "raft")); err != nil {
		t.Fatal(err)
	}
	c.Join(behind, false)
	c.Nodes = []*apitest.Node{ahead, behind}
	c.Settle()
	if r := behind.DoRetrying("GET", "transit/keys/after", root, nil); r.Status != 200 {
		t.Errorf("after it rejoined: %s", r)
	}
}

// One voter is rolled back to an old copy of its data, so a majority loses an acknowledged write.
// The node that still has the write must detect the conflict and exit.
func TestRolledBackVoterIsDetected(t *testing.T) {
	t.Parallel()
	c := apitest.NewCluster(t, 3)
	keeps, old, absent := c.Leader(), c.Followers()[0], c.Followers()[1]
	keeps.Must("transit/keys/before", object{"type": "ed25519"})
	c.Settle()
	old.Stop()
	older := filepath.Join(t.TempDir(), "copy")
	apitest.NoError(t, exec.Command("cp", "-a", old.DataDir(), older).Run())
	old.Start()
	c.Unseal(old)
	c.Settle()
	absent.Kill()
	keeps.Must("transit/keys/lost", object{"type": "ed25519"})
	keeps.Stop()
	old.Stop()
	apitest.NoError(t, os.RemoveAll(filepath.Join(old.DataDir(), "raft")))
	apitest.NoError(t, os.Rename(filepath.Join(older, "raft"), filepath.Join(old.DataDir(), "raft")))
	old.Start()
	absent.Start()
	c.Unseal(old)
	c.Unseal(absent)
	c.Eventually("the two are a majority", func() bool { return absent.Get("sys/health?standbyok=true", "").Status == 200 })
	for range 3 { // grow the log past the index at which the key "lost" was created
		absent.Must("transit/keys/instead", object{"type": "ed25519"})
		apitest.WantStatus(t, absent.DoRetrying("POST", "transit/keys/instead/rotate", absent.Root(), nil), 200)
	}

	keeps.Start()
	const says = "conflicts with writes that this node has already applied"
	if code := keeps.Exit(); code != 1 || !strings.Contains(keeps.Log(), says) {
		t.Errorf("it does not stop, or does not say why: %d, %s", code, keeps.Log())
	}
	keeps.Start()
	if code := keeps.Exit(); code != 1 {
		t.Errorf("started again: %d, %s", code, keeps.Log())
	}
}

// A recovery that cannot write to the data directory reports the error and audits its failure.
func TestAFailedRecoveryIsAudited(t *testing.T) {
	t.Parallel()
	c := apitest.NewCluster(t, 3)
	survivor, lost := c.Leader(), c.Followers()
	for _, n := range c.Nodes {
		n.Kill()
	}
	// Recovery writes the file raft/recovered. Make that fail by creating a directory of the same
	// name.
	apitest.NoError(t, os.Mkdir(filepath.Join(survivor.DataDir(), "raft", "recovered"), 0o700))
	code, out := fixture.RecoverNode(t, survivor, lost[0].ID()+"\n"+lost[1].ID()+"\n")
	survivor.NoteOfflineCommand()
	if code != 1 || !strings.Contains(out, "rename") {
		t.Errorf("exit code %d, want 1 and the rename error: %s", code, out)
	}
	recs, err := survivor.Audit()
	apitest.NoError(t, err)
	var got []string
	for _, r := range recs {
		if r.Operation == "node/recover" {
			got = append(got, r.Outcome+" in epoch "+r.Fields["cluster_epoch"])
		}
	}
	if want := []string{"begun in epoch 2", "failed in epoch 2"}; !slices.Equal(got, want) {
		t.Errorf("audit records: %q, want %q", got, want)
	}
}
