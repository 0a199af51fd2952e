//go:build slow

package sealing_test

import (
	"net/http"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/signet-kms/signet/audit"
	"github.com/signet-kms/signet/client"
	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/test/harness/apitest"
	"github.com/signet-kms/signet/test/harness/fixture"
	"github.com/signet-kms/signet/test/harness/poll"
)

func TestSealWithoutQuorum(t *testing.T) {
	t.Parallel()
	_, wrap, unwrap := fixture.FakeHSM(t)
	c := apitest.NewCluster(t, 3, apitest.SealedBy(fixture.ExecSeal([]string{wrap, "to wrap"}, []string{unwrap})))
	n := c.Leader()
	others := c.Followers()

	withoutSudo := n.Allow("almost", "sys/seal", "update")
	revoked := sealerToken(t, n, object{})
	n.Must("auth/token/revoke", object{"token": revoked})
	exhausted := sealerToken(t, n, object{"num_uses": 1})
	apitest.WantStatus(t, n.DoRetrying("GET", "auth/token/lookup-self", exhausted, nil), http.StatusOK)
	oneUse := sealerToken(t, n, object{"num_uses": 1, "policies": []string{"sealer", "never-created"}})

	resume := pause(t, others...)
	awaitNoLease(t, n)

	apitest.WantError(t, n.Post("sys/seal", "", nil), http.StatusForbidden, "invalid_token")
	apitest.WantError(t, n.Post("sys/seal", withoutSudo, nil), http.StatusForbidden, "permission_denied")
	for _, token := range []string{revoked, exhausted} {
		r := apitest.WantError(t, n.Post("sys/seal", token, nil), http.StatusServiceUnavailable, "no_lease")
		apitest.WantText(t, r, "stop the node's process")
	}
	apitest.WantStatus(t, n.Get("sys/key-status", n.Root()), http.StatusServiceUnavailable)
	wantSealed(t, n, false)

	r := n.Do("PUT", "sys/seal", oneUse, nil, wire.HeaderIndex, "999999", wire.HeaderConsistency, "strict")
	apitest.WantStatus(t, r, http.StatusNoContent)

	resume()
	c.Eventually("the others accept writes again", func() bool {
		return others[0].Post("transit/keys/k", n.Root(), nil).Status < 300
	})
	awaitUnsealError(t, n, "an operator sealed this node")
	wantSealed(t, n, true)

	fields := sealRecord(t, n).Fields
	if fields["lease"] != "none" {
		t.Errorf("the record has lease=%q, want none", fields["lease"])
	}
	if fields["state_index"] == "" {
		t.Error("the record doesn't say which state authorized the seal")
	}
	if fields["token_use"] != "unconfirmed" {
		t.Errorf("the record has token_use=%q, want unconfirmed", fields["token_use"])
	}
}

// The node's clock says that the token has expired. The SDK has seen a newer state, and knows two nodes that are ready.
func TestSDKSealsTheFirstNodeDespiteItsWrongClock(t *testing.T) {
	t.Parallel()
	c := apitest.NewCluster(t, 3, apitest.Clocked())
	leader := c.Leader()
	n, other := c.Followers()[0], c.Followers()[1]
	leader.Policy("keys", `path "transit/*" { capabilities = ["create", "update"] }`)
	token := sealerToken(t, leader, object{"ttl": "1h", "policies": []string{"sealer", "keys"}})
	c.Settle()

	n.SetClock(48 * time.Hour)
	awaitNoLease(t, n)

	sdk, err := client.New(client.Config{
		Addresses: []string{n.URL(), leader.URL(), other.URL()},
		Token:     client.StaticToken(wire.SecretOf(token)),
	})
	apitest.NoError(t, err)
	defer sdk.Close()
	_, _, err = sdk.Request(t.Context(), client.APIRequest{Method: http.MethodPost, Path: "transit/keys/k"})
	apitest.NoError(t, err)

	apitest.NoError(t, sdk.Sys().Seal(t.Context()))
	wantSealed(t, n, true)
	wantSealed(t, leader, false)
	wantSealed(t, other, false)
	n.SetClock(0)
}

func TestSealWarnsOfADiskThatHungUnnoticed(t *testing.T) {
	t.Parallel()
	for name, onDisk := range map[string]func(string) apitest.Option{
		"data":  apitest.DataDir,
		"audit": apitest.AuditDir,
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			disk := fixture.NewDisk(t)
			n := apitest.New(t, onDisk(filepath.Join(disk.Dir, name)))
			token := sealerToken(t, n, object{"num_uses": 5})

			thaw := disk.Freeze()
			r := apitest.WantStatus(t, n.Post("sys/seal", token, nil), http.StatusNoContent)
			if warning := r.Header.Get(wire.HeaderWarning); !strings.Contains(warning, "may remain in its memory") {
				t.Errorf("the warning is %q, want one about secrets in memory", warning)
			}
			wantSealed(t, n, true)

			thaw()
			poll.Eventually(t, "the stall ends", func() bool { return n.Get("sys/health", "").At("stalled") == nil })
			poll.Eventually(t, "the seal is on record", func() bool { return len(sealRecords(t, n)) == 1 })
		})
	}
}

// A replica without a leader writes nothing to its data disk, so only the test write can find this hang.
func TestSealTestsAnIdleDisk(t *testing.T) {
	t.Parallel()
	disk := fixture.NewDisk(t)
	c := apitest.NewCluster(t, 1)
	n := c.Add("n2", apitest.DataDir(filepath.Join(disk.Dir, "data")))
	c.Join(n, true)
	c.Settle()

	resume := pause(t, c.Nodes[0])
	awaitNoLease(t, n)
	thaw := disk.Freeze()

	output := runAsRoot(t, n, "operator", "seal")
	for _, want := range []string{"may remain in its memory", "isn't responding"} {
		if !strings.Contains(output, want) {
			t.Errorf("the output lacks %q: %s", want, output)
		}
	}
	wantSealed(t, n, true)
	thaw()
	resume()
}

func TestPortRespondsIfADiskHangsDuringTheRestart(t *testing.T) {
	t.Parallel()
	disk := fixture.NewDisk(t)
	n := apitest.New(t, apitest.AuditDir(filepath.Join(disk.Dir, "audit")))

	var thaw func()
	holdRestart(t, n, func() { thaw = disk.Freeze() })
	awaitUnsealError(t, n, "secrets may remain in memory")

	thaw()
	poll.Eventually(t, "the node restarts", func() bool { return strings.Contains(n.Log(), restartedLine) })
	awaitRestarted(t, n)
	n.Unseal()
}

// sealerToken returns a token that may seal the node. The body is that of auth/token/create.
func sealerToken(t *testing.T, n *apitest.Node, body object) string {
	t.Helper()
	n.Policy("sealer", `path "sys/seal" { capabilities = ["update", "sudo"] }`)
	if body["policies"] == nil {
		body["policies"] = []string{"sealer"}
	}
	return n.Must("auth/token/create", body).Text("auth", "client_token")
}

// pause suspends the nodes' processes until resume is called or the test ends.
func pause(t *testing.T, nodes ...*apitest.Node) (resume func()) {
	signalAll := func(signal syscall.Signal) {
		for _, n := range nodes {
			n.Signal(signal)
		}
	}

	signalAll(syscall.SIGSTOP)
	resume = sync.OnceFunc(func() { signalAll(syscall.SIGCONT) })
	t.Cleanup(resume)
	return resume
}

func awaitNoLease(t *testing.T, n *apitest.Node) {
	t.Helper()
	poll.Eventually(t, n.ID()+" loses its lease", func() bool {
		return n.Get("sys/health?standbyok=true", "").Status == http.StatusServiceUnavailable
	})
}

// awaitRestarted waits until the node responds instead of its stand-in.
func awaitRestarted(t *testing.T, n *apitest.Node) {
	t.Helper()
	poll.Eventually(t, "the restart ends", func() bool { return n.Get("sys/health", "").At("subcode") == nil })
}

func wantSealed(t *testing.T, n *apitest.Node, want bool) {
	t.Helper()
	if got := n.Get("sys/seal-status", "").At("sealed"); got != want {
		t.Fatalf("%s has sealed=%v, want %v", n.ID(), got, want)
	}
}

// sealRecords returns the records of the node's successful seals.
func sealRecords(t *testing.T, n *apitest.Node) []audit.Parsed {
	t.Helper()
	return fixture.Records(t, n, func(r audit.Parsed) bool {
		return r.Operation == "sys/seal" && r.Outcome == audit.OutcomeOK
	})
}

func sealRecord(t *testing.T, n *apitest.Node) audit.Parsed {
	t.Helper()
	records := sealRecords(t, n)
	if len(records) != 1 {
		t.Fatalf("the log has %d records of a seal, want 1", len(records))
	}
	return records[0]
}
