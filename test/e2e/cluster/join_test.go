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

	"github.com/signet-kms/signet/test/harness/apitest"
	"github.com/signet-kms/signet/test/harness/fixture"
)

// retryJoin returns a retry_join configuration block.
func retryJoin(leader, tokenFile, caFile string) string {
	ca := ""
	if caFile != "" {
		ca = fmt.Sprintf("    leader_ca_cert_file = %q\n", caFile)
	}
	return fmt.Sprintf("raft {\n  retry_join {\n    leader_api_addr = %q\n    join_token_file = %q\n%s  }\n}\n", leader, tokenFile, ca)
}

// A node configured with retry_join joins as soon as its token file exists and has private
// permissions. It needs no restart, and can join through any member.
func TestRetryJoin(t *testing.T) {
	t.Parallel()
	c := apitest.NewCluster(t, 2)
	follower := c.Followers()[0]
	n := c.Add("n3")
	file := filepath.Join(t.TempDir(), "join-token")
	n.Configure(retryJoin(follower.URL(), file, ""))
	n.Start()
	c.Eventually("it says that there is no token file", func() bool { return strings.Contains(n.Log(), "no such file") })
	token := c.JoinToken("n3", false)
	apitest.NoError(t, os.WriteFile(file, []byte(token), 0o644))
	c.Eventually("it refuses a token file that others can read", func() bool { return strings.Contains(n.Log(), "can be read by others (mode 0644)") })
	h := n.Get("sys/health", "")
	if why := apitest.WantStatus(t, h, 501).String(); !strings.Contains(why, "can't join the cluster yet") || !strings.Contains(why, "can be read by others") {
		t.Errorf("it does not say what it waits for: %s", why)
	}
	refused := apitest.WantError(t, n.Do(http.MethodPut, "sys/init", "", object{"secret_shares": 1, "secret_threshold": 1}), 400, "bad_request")
	apitest.WantText(t, refused, "configured to join a cluster")
	apitest.NoError(t, os.Chmod(file, 0o600))
	c.Eventually("it joined", func() bool { return n.Get("sys/health", "").Status == 503 })
	c.Admitted(n)
	c.Settle()
	apitest.WantStatus(t, n.Post("transit/keys/third", c.Nodes[0].Root(), object{"type": "ed25519"}), 200)

	// The node restarts normally, although its configuration still has a retry_join block with a
	// join token that is now used up.
	n.Restart()
	c.Unseal(n)
	c.Settle()
	if strings.Contains(n.Log(), token) {
		t.Error("the join token is in the log")
	}
}

// Over TLS, a node joins only through a server whose certificate chains to the configured CA.
func TestRetryJoinOverTLS(t *testing.T) {
	t.Parallel()
	cert, key := fixture.Certificate(t)
	other, _ := fixture.Certificate(t)
	c := apitest.NewCluster(t, 1, apitest.TLS(cert, key))
	file := fixture.WriteFile(t, filepath.Join(t.TempDir(), "join-token"), []byte(c.JoinToken("n2", true)))
	apitest.NoError(t, os.Chmod(file, 0o600))
	n := c.Add("n2", apitest.TLS(cert, key))
	n.Configure(retryJoin(c.Nodes[0].URL(), file, other))
	n.Start()
	c.Eventually("it does not trust another CA", func() bool { return strings.Contains(n.Log(), "certificate") })
	if h := n.Get("sys/health", ""); h.Status != 501 {
		t.Errorf("a node that joined nothing: %s", h)
	}
	n.Stop()
	n.Configure(retryJoin(c.Nodes[0].URL(), file, cert))
	n.Start()
	c.Eventually("it joined", func() bool { return n.Get("sys/health", "").Status == 503 })
	c.Admitted(n)
	c.Settle()
	if m := member(t, c.Nodes[0], "n2"); m["voter"] != false || m["will_vote"] != false || m["api_address"] != n.URL() {
		t.Errorf("a replica: %v", m)
	}
	apitest.WantStatus(t, n.Post("transit/keys/replica", c.Nodes[0].Root(), object{"type": "ed25519"}), 200)
}

// Joining requires an unused token that this cluster issued for this node. A node joins only the
// cluster that issued its token.
func TestJoinRefusals(t *testing.T) {
	t.Parallel()
	a, b := apitest.NewCluster(t, 1), apitest.NewCluster(t, 1)
	first := a.Nodes[0]
	root := first.Root()
	n := a.Add("n2")
	n.Start()
	good, others := a.JoinToken("n2", false), b.JoinToken("n2", false)
	again := a.JoinToken("n2", false) // a spare token, which must be issued before n2 is a member

	apitest.WantText(t, apitest.WantError(t, fixture.RequestJoin(n, first, "nonsense"), 400, "bad_request"), "malformed join token")
	apitest.WantText(t, apitest.WantError(t, fixture.RequestJoin(n, first, ""), 400, "bad_request"), "join_token is missing")
	apitest.WantText(t, apitest.WantError(t, fixture.RequestJoin(n, first, good[:40]), 400, "bad_request"), "it was truncated")
	apitest.WantText(t, apitest.WantError(t, fixture.RequestJoin(n, first, strings.Split(good, ".")[1]), 400, "bad_request"), "not the token itself")
	apitest.WantText(t, apitest.WantError(t, n.Post("sys/storage/raft/join", "", object{"leader_api_addr": n.URL(), "join_token": good, "retry": true}), 502, "not_admitted"), "retry has no effect")
	unknownID := good[:10] + "A" + good[11:]
	if unknownID == good {
		unknownID = good[:10] + "B" + good[11:]
	}
	apitest.WantError(t, fixture.RequestJoin(n, first, others), 400, "invalid_credentials")    // the token is from another cluster
	apitest.WantError(t, fixture.RequestJoin(n, b.Nodes[0], good), 400, "invalid_credentials") // the request goes to the wrong cluster
	apitest.WantError(t, fixture.RequestJoin(n, first, unknownID), 400, "invalid_credentials")
	apitest.WantText(t, apitest.WantError(t, fixture.RequestJoin(n, first, a.JoinToken("n7", false)), 400, "invalid_credentials"), "this node's ID is n2")
	forged := good[:strings.LastIndex(good, ".")] + others[strings.LastIndex(others, "."):]
	apitest.WantText(t, apitest.WantError(t, fixture.RequestJoin(n, first, forged), 400, "invalid_credentials"), "not in the cluster that issued the join token")
	if h := n.Get("sys/health", ""); h.Status != 501 {
		t.Errorf("a node that joined nothing: %s", h)
	}
	apitest.WantStatus(t, fixture.RequestJoin(n, first, good), 200)
	apitest.WantError(t, fixture.RequestJoin(n, first, good), 400, "already_initialized")
	a.Admitted(n)

	apitest.WantText(t, apitest.WantError(t, first.Post("sys/storage/raft/join-token", root, object{"node_id": "n2"}), 400, "bad_request"), "is already in the cluster")
	// A second node claims to be n2, first with the used token and then with an unused one.
	twin := a.Add("n2")
	twin.Start()
	apitest.WantError(t, fixture.RequestJoin(twin, first, good), 400, "invalid_credentials")
	apitest.WantText(t, apitest.WantError(t, fixture.RequestJoin(twin, first, again), 400, "bad_request"), "is already in the cluster with a different data directory")
	twin.Stop()
	a.Settle()

	// Removal is permanent: the node cannot rejoin with its old data.
	apitest.WantStatus(t, first.Post("sys/storage/raft/remove-peer", root, fixture.ServerID("n2")), 204)
	apitest.WantError(t, fixture.RequestJoin(n, first, good), 400, "already_initialized")
	n.Stop()
	// A node without a cluster port cannot join.
	alone := apitest.New(t, apitest.Uninitialized())
	apitest.WantText(t, apitest.WantError(t, fixture.RequestJoin(alone, first, a.JoinToken("n9", false)), 400, "bad_request"), "cluster_addr")
	apitest.WantStatus(t, first.Post("transit/keys/still", root, object{"type": "ed25519"}), 200)
}

// A removed node cannot rejoin with its original token, even after another node with the same ID
// has joined and been removed.
func TestRemovedNodeCannotReuseJoinToken(t *testing.T) {
	t.Parallel()
	c := apitest.NewCluster(t, 1, apitest.Durability("os"))
	first := c.Nodes[0]
	n := c.Add("n2", apitest.Durability("os"))
	n.Start()
	n.Stop()
	identity := t.TempDir()
	apitest.NoError(t, os.CopyFS(identity, os.DirFS(n.DataDir()))) // save the data directory before the node joins
	n.Start()
	token := c.JoinToken("n2", true)
	live := func(token string) {
		t.Helper()
		apitest.WantStatus(t, fixture.RequestJoin(n, first, token), 200)
		c.Admitted(n)
		apitest.WantStatus(t, first.Post("sys/storage/raft/remove-peer", first.Root(), fixture.ServerID("n2")), 204)
		n.Stop()
		apitest.NoError(t, os.RemoveAll(n.DataDir()))
	}
	back := func() {
		t.Helper()
		apitest.NoError(t, os.MkdirAll(n.DataDir(), 0o700), os.CopyFS(n.DataDir(), os.DirFS(identity)))
		n.Start()
		apitest.WantError(t, fixture.RequestJoin(n, first, token), 400, "invalid_credentials")
		n.Stop()
		apitest.NoError(t, os.RemoveAll(n.DataDir()))
	}
	live(token)
	back()
	n.Start()
	live(c.JoinToken("n2", true))
	back()
}

// sys/ha-status and sys/leader name the leader on every node.
func TestHAStatus(t *testing.T) {
	t.Parallel()
	c := apitest.NewCluster(t, 2)
	leader := c.Leader()
	for _, n := range c.Nodes {
		r := apitest.WantStatus(t, n.Get("sys/ha-status", n.Root()), 200)
		for _, nodes := range []any{r.At("nodes"), r.At("data", "nodes")} {
			list, _ := nodes.([]any)
			if len(list) != 2 {
				t.Fatalf("%s: %s", n.ID(), r)
			}
			for _, one := range list {
				m, _ := one.(map[string]any)
				is := m["hostname"] == leader.ID()
				if m["active_node"] != is || (m["last_echo"] == nil) != is || m["version"] == "" || !strings.HasPrefix(m["cluster_address"].(string), "https://") {
					t.Errorf("%s says of %v: %v", n.ID(), m["hostname"], m)
				}
			}
		}
		l := apitest.WantStatus(t, n.Get("sys/leader", ""), 200)
		if l.At("leader_address") != leader.URL() || l.At("is_self") != (n == leader) || l.Text("leader_cluster_address") == "" {
			t.Errorf("%s: %s", n.ID(), l)
		}
		want := 429
		if n == leader {
			want = 200
		}
		apitest.WantStatus(t, n.Get("sys/health", ""), want)
	}
	weak := c.Nodes[1].Allow("nothing", "transit/*", "read")
	apitest.WantError(t, c.Nodes[1].Get("sys/ha-status", weak), 403, "permission_denied")
}

// If an operator passes a secret join token where the token's ID is expected, the secret is not
// logged.
func TestJoinTokenPassedAsIDIsNotLogged(t *testing.T) {
	t.Parallel()
	c := apitest.NewCluster(t, 1)
	n, token := c.Nodes[0], c.JoinToken("late", false)
	r := n.Do("DELETE", "sys/storage/raft/join-token/"+token, n.Root(), nil)
	apitest.WantText(t, apitest.WantError(t, r, 404, "not_found"), "this is the join token itself")
	for _, record := range fixture.Records(t, n, fixture.OfRequest(r)) {
		if strings.Contains(record.Path, token[:20]) {
			t.Errorf("recorded: %s", record.Path)
		}
	}
}

// Any node can list join tokens, without their secrets, and revoke them.
func TestJoinTokensAreListedAndRevoked(t *testing.T) {
	t.Parallel()
	c := apitest.NewCluster(t, 2)
	leader, f, root := c.Leader(), c.Followers()[0], c.Nodes[0].Root()
	const path = "sys/storage/raft/join-token"
	list := func(n *apitest.Node) apitest.Reply { return n.Do("LIST", path, root, nil) }
	maker := f.Allow("invites", path, "create", "update", "sudo", "list")
	r := apitest.WantStatus(t, f.Post(path, maker, object{"node_id": "n3", "non_voter": true, "ttl": "10m"}), 200)
	token, id := r.Text("data", "join_token"), r.Text("data", "id")
	f.TrackSecret("a join token", token)
	leader.TrackSecret("a join token", token)
	for _, n := range c.Nodes {
		got := apitest.WantStatus(t, list(n), 200)
		info, _ := got.At("data", "key_info", id).(map[string]any)
		if !slices.Contains(apitest.Strings(got, "data", "keys"), id) || info["node_id"] != "n3" || info["non_voter"] != true || info["created_by"] == "" || info["expires_at"] == "" {
			t.Errorf("on %s: %s", n.ID(), got)
		}
		secret := strings.Split(token, ".")[2]
		if strings.Contains(string(got.Body), secret) {
			t.Error("the list has the secret")
		}
	}
	apitest.WantError(t, f.Do("DELETE", path+"/"+id, maker, nil), 403, "permission_denied")
	// The list capability is not enough to list join tokens: sudo is required too.
	apitest.WantError(t, f.Do("LIST", path, f.Allow("lists", path, "list"), nil), 403, "permission_denied")
	apitest.WantError(t, f.Do("DELETE", path+"/nothing", root, nil), 404, "not_found")
	for range 2 { // a repeat with the same idempotency key also succeeds
		apitest.WantStatus(t, f.Do("DELETE", path+"/"+id, root, nil, fixture.IdempotencyHeader, "revoke"), 204)
	}
	apitest.WantStatus(t, leader.Do("DELETE", path+"/"+id, root, nil), 204) // and so does one without
	n := c.Add("n3")
	n.Start()
	apitest.WantError(t, fixture.RequestJoin(n, leader, token), 400, "invalid_credentials")
	n.Stop()
	// A used token is listed as used. Revoking it does not remove the node that joined with it.
	used := c.JoinToken("n3", true)
	n.Start()
	apitest.WantStatus(t, fixture.RequestJoin(n, leader, used), 200)
	c.Admitted(n)
	id = strings.Split(used, ".")[1]
	c.Eventually("the token is used", func() bool { return list(f).Text("data", "key_info", id, "used_by") != "" })
	apitest.WantStatus(t, f.Do("DELETE", path+"/"+id, root, nil), 204)
	if m := member(t, f, "n3"); m == nil {
		t.Error("the node went with its token")
	}
}
