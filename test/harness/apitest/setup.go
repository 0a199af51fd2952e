package apitest

import (
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/signet-kms/signet/test/harness/daemon"
	"github.com/signet-kms/signet/test/harness/poll"
)

// Init initializes the cluster and remembers the shares and the root token.
func (n *Node) Init() {
	n.t.Helper()
	n.initWith(map[string]any{})
}

// initWith is Init with more fields in the request.
func (n *Node) initWith(body map[string]any) Reply {
	n.t.Helper()
	sort, keys := "secret", "keys"
	if n.o.seal != "" {
		sort, keys = "recovery", "recovery_keys"
	}
	body[sort+"_shares"], body[sort+"_threshold"] = n.o.shares, n.o.threshold
	r := n.Do(http.MethodPut, "sys/init", "", body)
	if r.Status != http.StatusOK {
		n.t.Fatalf("init: %s", r)
	}
	n.root, n.keys = r.Text("root_token"), nil
	list, _ := r.At(keys).([]any)
	for i, s := range list {
		n.keys = append(n.keys, fmt.Sprint(s))
		n.TrackSecret(fmt.Sprintf("share %d", i+1), n.keys[i])
	}
	if n.root == "" || len(n.keys) != n.o.shares {
		n.t.Fatalf("init: %d shares and a root token of %d characters", len(n.keys), len(n.root))
	}
	n.TrackSecret("the root token", n.root)
	return r
}

// AwaitUnsealed waits until the node has auto-unsealed and is serving.
func (n *Node) AwaitUnsealed() {
	n.t.Helper()
	var r Reply
	for end := time.Now().Add(poll.Timeout); time.Now().Before(end); time.Sleep(20 * time.Millisecond) {
		if r = n.Get("sys/health", ""); r.Status == http.StatusOK {
			return
		}
	}
	n.t.Fatalf("apitest: the node did not auto-unseal: %s", r)
}

// SealBy replaces the seal stanzas in the node's configuration. The change takes effect when the
// node next starts.
func (n *Node) SealBy(blocks string) {
	n.t.Helper()
	n.o.seal = blocks
	n.Configure()
}

// Unseal submits shares, in order, up to the threshold.
func (n *Node) Unseal() {
	n.t.Helper()
	for i := range n.o.threshold {
		r := n.Share(n.keys[i])
		if sealed, _ := r.At("sealed").(bool); r.Status != http.StatusOK || sealed != (i < n.o.threshold-1) {
			n.t.Fatalf("unseal with share %d: %s", i+1, r)
		}
	}
}

// Share submits one unseal share.
func (n *Node) Share(share string) Reply {
	n.t.Helper()
	return n.Do(http.MethodPut, "sys/unseal", "", map[string]string{"key": share})
}

// NewToken creates a token with the given policies, as root.
func (n *Node) NewToken(policies ...string) string {
	n.t.Helper()
	return n.Must("auth/token/create", map[string]any{"policies": policies}).Text("auth", "client_token")
}

// Policy writes a policy, as root.
func (n *Node) Policy(name, text string) {
	n.t.Helper()
	n.Must("sys/policies/acl/"+name, map[string]string{"policy": text})
}

// Allow writes a policy that grants capabilities on one path. It returns a token with that policy
// and the default policy.
func (n *Node) Allow(name, path string, capabilities ...string) string {
	n.t.Helper()
	n.Policy(name, fmt.Sprintf("path %q {\n  capabilities = [\"%s\"]\n}\n", path, strings.Join(capabilities, `", "`)))
	return n.NewToken(name)
}

// Must sends a POST with the root token and fails the test unless it succeeds. It retries like
// DoRetrying.
func (n *Node) Must(path string, body any) Reply {
	n.t.Helper()
	r := n.DoRetrying(http.MethodPost, path, n.root, body)
	if r.Status >= 300 {
		n.t.Fatalf("POST %s: %s", path, r)
	}
	return r
}

// WrappingKey returns the PEM key for imports, as [daemon.AwaitWrappingKey] does.
func (n *Node) WrappingKey(t testing.TB) string {
	t.Helper()
	key, err := daemon.AwaitWrappingKey(func() (int, []byte, error) {
		r, err := n.Send(http.MethodGet, daemon.WrappingKeyPath, n.root, nil)
		return r.Status, r.Body, err
	})
	if err != nil {
		t.Fatal(err)
	}
	return key
}

// ReplaceShares tells the harness which shares unseal the nodes after a rekey.
func ReplaceShares(shares []string, threshold int, nodes ...*Node) {
	for _, n := range nodes {
		n.keys, n.o.shares, n.o.threshold = shares, len(shares), threshold
		for i, share := range shares {
			n.TrackSecret(fmt.Sprintf("new share %d", i+1), share)
		}
	}
}
