//go:build slow

package cluster_test

import (
	"fmt"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/signet-kms/signet/audit"
	"github.com/signet-kms/signet/test/harness/apitest"
	"github.com/signet-kms/signet/test/harness/fixture"
)

// Every node signs, verifies, encrypts, decrypts and accepts writes. A write acknowledged by one
// node is visible on the others, and they go on when the leader is killed.
func TestEveryNodeOfAClusterServes(t *testing.T) {
	t.Parallel()
	c := apitest.NewCluster(t, 3)
	root := c.Nodes[0].Root()
	for i, n := range c.Nodes {
		name := "web" + n.ID()
		apitest.WantStatus(t, n.Post("transit/keys/"+name, root, object{"type": "ecdsa-p256"}), 200)
		apitest.WantStatus(t, n.Post("transit/keys/box"+n.ID(), root, object{"type": "aes256-gcm96"}), 200)
		for _, other := range c.Nodes {
			signed := apitest.WantStatus(t, other.Post("transit/sign/"+name, root, object{"input": "aGk="}), 200)
			apitest.WantStatus(t, c.Nodes[(i+1)%3].Post("transit/verify/"+name, root, object{"input": "aGk=", "signature": signed.Text("data", "signature")}), 200)
			sealed := apitest.WantStatus(t, other.Post("transit/encrypt/box"+n.ID(), root, object{"plaintext": "aGk="}), 200)
			opened := apitest.WantStatus(t, n.Post("transit/decrypt/box"+n.ID(), root, object{"ciphertext": sealed.Text("data", "ciphertext")}), 200)
			if opened.Text("data", "plaintext") != "aGk=" {
				t.Errorf("decrypted on %s: %s", n.ID(), opened)
			}
		}
	}
	for _, n := range c.Followers() {
		token := n.NewToken("default")
		for _, other := range c.Nodes {
			apitest.WantStatus(t, other.Get("auth/token/lookup-self", token), 200)
		}
		apitest.WantStatus(t, n.Post("auth/token/revoke", root, object{"token": token}), 204)
		for _, other := range c.Nodes {
			apitest.WantError(t, other.Get("auth/token/lookup-self", token), 403, "invalid_token")
		}
	}

	lost := c.Leader()
	lost.Kill()
	for _, n := range append(c.Followers(), c.Leader()) {
		n.Must("transit/keys/web"+lost.ID()+"/rotate", nil)
	}
	lost.Start()
	c.Unseal(lost)
	if r := lost.Must("transit/sign/web"+lost.ID(), object{"input": "aGk="}); apitest.Number(t, r, "data", "key_version") != 3 {
		t.Errorf("the former leader missed a rotation: %s", r)
	}
}

// Scheduled work runs once per cluster, across leader changes. A deleted key is destroyed even if
// the leader that deleted it is gone, and a new leader does not repeat an automatic rotation.
func TestScheduledWorkRunsOncePerCluster(t *testing.T) {
	t.Parallel()
	c := apitest.NewCluster(t, 3, apitest.Clocked())
	leader, root := c.Leader(), c.Nodes[0].Root()
	leader.Must("transit/keys/auto", object{"type": "ed25519", "auto_rotate_period": "1h"})
	for i := range 3 {
		path := fixture.DeletableKey(leader, fmt.Sprintf("gone-%d", i), "ed25519")
		apitest.WantStatus(t, fixture.DeleteKey(leader, path+"?grace=3s", root), 204)
	}
	leader.Kill()
	for i := range 3 {
		c.Eventually("a key whose grace period is over is destroyed", func() bool {
			r := c.Leader().Get(fmt.Sprintf("transit/keys/gone-%d", i), root)
			return r.Status == 404 && !strings.Contains(r.String(), "will be destroyed")
		})
	}
	leader.Start()
	c.Unseal(leader)
	c.Settle()

	for _, n := range c.Nodes {
		n.SetClock(61 * time.Minute)
	}
	// look wakes the leader's scheduler by creating and deleting a key.
	look := func(name string) {
		t.Helper()
		c.Eventually("the leader looks at what is due", func() bool {
			now := c.Leader()
			r, err := now.Send("POST", "transit/keys/"+name, root, object{"type": "ed25519"})
			if err != nil || r.Status != 200 {
				return false
			}
			now.Must("transit/keys/"+name+"/config", object{"deletion_allowed": true})
			return fixture.DeleteKey(now, "transit/keys/"+name, root).Status == 204
		})
	}
	latest := func() string {
		return fmt.Sprint(c.Leader().Do("GET", "transit/keys/auto", root, nil, "X-Signet-Consistency", "strict").At("data", "latest_version"))
	}
	look("first")
	c.Eventually("the key rotates by itself", func() bool { return latest() == "2" })
	c.TransferTo(c.Followers()[0])
	look("second")
	time.Sleep(500 * time.Millisecond) // give the new leader time to rotate the key again, which it must not do
	if now := latest(); now != "2" {
		t.Errorf("after a change of the leader the key has version %s", now)
	}

	done := map[string]int{}
	for _, n := range c.Nodes {
		for _, r := range fixture.Records(t, n, func(r audit.Parsed) bool {
			return r.Type == "outcome" && r.Outcome == audit.OutcomeOK && strings.HasPrefix(r.DisplayName, "auto-")
		}) {
			done[r.DisplayName+" "+r.Key]++
		}
	}
	for _, what := range []string{"auto-rotate auto", "auto-destroy gone-0", "auto-destroy gone-1", "auto-destroy gone-2"} {
		// No action may run twice. A key destruction may be missing from the count, because the
		// leader may have been killed before it audited the outcome.
		if done[what] > 1 || done[what] == 0 && what == "auto-rotate auto" {
			t.Errorf("%s: done %d times", what, done[what])
		}
	}
}

// A token or key is created on one node and used at once on the others. A lagging node may return
// 503, but must never claim that the token or key does not exist.
func TestLaggingNodeNeverReportsNotFound(t *testing.T) {
	t.Parallel()
	c := apitest.NewCluster(t, 3)
	root := c.Nodes[0].Root()
	for i := range 30 {
		n := c.Nodes[i%3]
		token := apitest.WantStatus(t, n.Post("auth/token/create", root, nil), 200).Text("auth", "client_token")
		if i%2 == 1 { // a batch token, whose parent is as new
			token = apitest.WantStatus(t, n.Post("auth/token/create", token, object{"policies": "default", "type": "batch"}), 200).Text("auth", "client_token")
		}
		key := fmt.Sprintf("k%d", i)
		apitest.WantStatus(t, n.Post("transit/keys/"+key, root, object{"type": "ed25519"}), 200)
		for _, other := range c.Nodes {
			if r := other.Get("auth/token/lookup-self", token); r.Status != 200 && r.Status != 503 {
				t.Fatalf("%s on a token that %s made: %s", other.ID(), n.ID(), r)
			}
			if r := other.Post("transit/sign/"+key, root, object{"input": "aGk="}); r.Status != 200 && r.Status != 503 {
				t.Fatalf("%s on a key that %s made: %s", other.ID(), n.ID(), r)
			}
		}
	}
	// Every node can write for a batch token, and refuses it once its parent is revoked.
	first := c.Nodes[0]
	parent := first.Allow("writer", "*", "create", "update")
	batch := apitest.WantStatus(t, first.Post("auth/token/create", parent, object{"type": "batch"}), 200).Text("auth", "client_token")
	for _, n := range c.Nodes {
		c.Eventually("a write with a batch token", func() bool { return n.Post("transit/keys/batch-"+n.ID(), batch, nil).Status == 200 })
	}
	first.Must("auth/token/revoke", object{"token": parent})
	for _, n := range c.Nodes {
		if r := n.Get("auth/token/lookup-self", batch); r.Status != 403 && r.Status != 503 {
			t.Errorf("%s on a batch token whose parent is revoked: %s", n.ID(), r)
		}
	}
}

// Concurrent rotations of one key through all nodes either succeed or return a retryable error.
func TestConcurrentRotationsThroughAllNodes(t *testing.T) {
	t.Parallel()
	c := apitest.NewCluster(t, 3)
	root := c.Nodes[0].Root()
	apitest.WantStatus(t, c.Nodes[0].Post("transit/keys/web", root, object{"type": "ed25519"}), 200)
	var wg sync.WaitGroup
	for _, n := range c.Nodes {
		wg.Go(func() {
			for range 10 {
				r, err := n.Send("POST", "transit/keys/web/rotate", root, nil)
				if err != nil || r.Status != 200 && r.Code() != "overloaded" {
					t.Errorf("%s: %v %s", n.ID(), err, r)
				}
			}
		})
	}
	wg.Wait()
}

// Mounts are changed through a follower. Every node agrees at once, after a restart, and after the
// restore of a backup that predates the changes.
func TestMountsInACluster(t *testing.T) {
	t.Parallel()
	c := apitest.NewCluster(t, 3)
	root, followers := c.Nodes[0].Root(), c.Followers()
	do := func(method, path string, body any, status int) apitest.Reply {
		t.Helper()
		return apitest.WantStatus(t, followers[0].DoRetrying(method, path, root, body), status)
	}
	sealed := map[string]object{}
	for _, mount := range []string{"team/eu", "gone"} {
		do("POST", "sys/mounts/"+mount, object{"type": "transit"}, 204)
		do("POST", mount+"/keys/k", nil, 200)
		sealed[mount] = object{"ciphertext": do("POST", mount+"/encrypt/k", object{"plaintext": "aGk="}, 200).Text("data", "ciphertext")}
	}
	do("POST", "sys/auth/ci", object{"type": "approle"}, 204)
	do("POST", "auth/ci/role/web", object{"role_id": "web"}, 204)
	login := object{"role_id": "web", "secret_id": do("POST", "auth/ci/role/web/secret-id", nil, 200).Text("data", "secret_id")}
	token := do("POST", "auth/ci/login", login, 200).Text("auth", "client_token")
	accessor := do("GET", "sys/mounts/gone", nil, 200).Text("data", "accessor")
	raw := fixture.SaveBackup(t, c.Leader())

	do("POST", "sys/remount", object{"from": "team/eu", "to": "eu"}, 200)
	do("DELETE", "sys/mounts/gone", nil, 204)
	do("DELETE", "sys/auth/ci", nil, 204)
	check := func(nodes ...*apitest.Node) {
		t.Helper()
		for _, n := range nodes {
			apitest.WantStatus(t, n.DoRetrying("POST", "eu/decrypt/k", root, sealed["team/eu"]), 200)
			apitest.WantStatus(t, n.DoRetrying("POST", "team/eu/decrypt/k", root, sealed["team/eu"]), 404)
			apitest.WantStatus(t, n.DoRetrying("POST", "gone/decrypt/k", root, sealed["gone"]), 404)
			apitest.WantStatus(t, n.DoRetrying("POST", "auth/ci/login", "", login), 404)
			apitest.WantStatus(t, n.DoRetrying("GET", "auth/token/lookup-self", token, nil), 403)
		}
	}
	check(c.Nodes...)

	followers[1].Restart()
	c.Unseal(followers[1])
	c.Eventually("the restarted node serves", func() bool { return followers[1].Get("sys/health?standbyok=true", "").Status == 200 })
	check(followers[1])

	apitest.WantStatus(t, fixture.RestoreBackup(c.Leader(), raw), 200)
	check(c.Nodes...)

	do("POST", "sys/deleted-mounts/"+accessor+"/undelete", object{"path": "back"}, 204)
	for _, n := range c.Nodes {
		apitest.WantStatus(t, n.DoRetrying("POST", "back/decrypt/k", root, sealed["gone"]), 200)
	}
}
