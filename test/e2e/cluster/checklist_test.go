//go:build slow

package cluster_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/test/harness/apitest"
	"github.com/signet-kms/signet/test/harness/fixture"
	"github.com/signet-kms/signet/test/harness/poll"
)

// The checklist and the failure tolerance describe every node, whichever one responds.
func TestChecklistAndFailureToleranceCoverEveryNode(t *testing.T) {
	t.Parallel()
	retention := apitest.AuditBlock(`keep_for = "400d"`)
	schedule := func(dir string) string { return fmt.Sprintf("snapshots {\ndirectory = %q\nevery = \"6h\"\n}", dir) }
	c := apitest.NewCluster(t, 2, retention, apitest.Settings(schedule(t.TempDir())))
	n1, n2 := c.Nodes[0], c.Nodes[1]

	n1.Policy("admin", `path "sys/*" { capabilities = ["create", "read", "update", "sudo"] }`)
	n1.Must("auth/approle/role/ops", object{"token_policies": "admin"})
	n1.Must("auth/approle/role/ops/secret-id", nil)
	admin := n1.Must("auth/token/create-orphan", object{"policies": []string{"admin"}}).Text("auth", "client_token")

	sys := n1.Client(admin).Sys()
	var list wire.Checklist
	await := func(id, state, detail string) {
		t.Helper()
		poll.Eventually(t, fmt.Sprintf("%s is %s: %s", id, state, detail), func() bool {
			list, _ = sys.Checklist(t.Context()) // an error leaves the list empty
			for _, item := range list.Items {
				if item.ID == id {
					return item.State == state && strings.Contains(item.Detail, detail)
				}
			}
			return false
		})
	}
	await("voters", wire.ChecklistTodo, "only 2")
	await("backups", wire.ChecklistDone, "")
	await("audit_retention", wire.ChecklistDone, "")

	// A node with neither setting joins.
	n3 := c.Add("n3")
	c.Join(n3, false)
	await("voters", wire.ChecklistDone, "")
	await("backups", wire.ChecklistTodo, "no snapshots block on n3.")
	await("audit_retention", wire.ChecklistTodo, "set on n3.")

	file := filepath.Join(t.TempDir(), "backups")
	n3.Configure(schedule(file))
	n3.Restart()
	await("audit_retention", wire.ChecklistUnknown, "n3 wasn't checked, because the node is sealed")
	if err := os.RemoveAll(file); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(file, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	await("backups", wire.ChecklistTodo, "can't be read on n3.")

	// Sealed nodes keep the quorum, but can't replace the last unsealed one.
	awaitTolerance := func(want string) {
		t.Helper()
		poll.Eventually(t, "the failure tolerance is "+want, func() bool {
			autopilot := n1.Get(fixture.AutopilotStatePath, admin).At("data", "failure_tolerance")
			nodes := n1.Get("sys/storage/raft/configuration", admin).At("data", "config", "failure_tolerance")
			return fmt.Sprint(autopilot) == want && fmt.Sprint(nodes) == want
		})
	}
	awaitTolerance("1")
	n2.Must("sys/seal", nil)
	awaitTolerance("0")
	c.Unseal(n2)

	n3.Stop()
	await("backups", wire.ChecklistUnknown, "no response from n3")

	// A node with both settings takes its place.
	n1.Must("sys/storage/raft/remove-peer", object{"server_id": "n3"})
	c.Join(c.Add("n4", retention, apitest.Settings(schedule(t.TempDir()))), false)
	await("voters", wire.ChecklistDone, "")
	await("root_token", wire.ChecklistTodo, "A root token is still valid")
	if list.Complete {
		t.Error("the checklist is complete, although the root token is valid")
	}

	n1.Must("auth/token/revoke-self", nil)
	poll.Eventually(t, "the checklist is complete without its optional items", func() bool {
		list, _ = sys.Checklist(t.Context())
		return list.Complete
	})
}
