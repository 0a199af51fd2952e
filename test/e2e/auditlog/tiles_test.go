//go:build slow

package auditlog_test

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/test/harness/apitest"
)

// A monitor reads any node's tiles from any node. test/interop/tlogjudges has Tessera's client follow them.
func TestMonitorReadsTilesFromAnyNode(t *testing.T) {
	t.Parallel()
	c := apitest.NewCluster(t, 3)
	owner, asked := c.Followers()[0], c.Followers()[1]
	asked.Must("sys/policies/acl/monitor", object{"policy": `path "sys/audit-tiles/*" { capabilities = ["read"] }`})
	monitor := asked.Must("auth/token/create", object{"policies": "monitor"}).Text("auth", "client_token")
	for range 300 {
		owner.Do("GET", "auth/token/lookup-self", owner.Root(), nil)
	}
	var l wire.AuditLog
	c.Eventually("the tree has a full tile", func() bool {
		out, _ := asked.Client(asked.Root()).Sys().CheckpointAudit(t.Context())
		if i := slices.IndexFunc(out.Logs, func(l wire.AuditLog) bool { return l.NodeID == owner.ID() }); i >= 0 {
			l = out.Logs[i]
		}
		return l.Size > 300
	})
	get := func(path string) apitest.Reply {
		return asked.Do("GET", "sys/audit-tiles/"+l.ID+"/"+path, monitor, nil)
	}
	file := filepath.Join(owner.AuditDir(), "tree", l.ID, "tile/0/000")
	full, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}

	if r := get("checkpoint"); !bytes.HasPrefix(r.Body, []byte(l.Origin+"\n")) || r.Header.Get("Content-Type") != "text/plain; charset=utf-8" || r.Header.Get("Cache-Control") != "no-store" {
		t.Errorf("the checkpoint is %q, with %v", r.Body, r.Header)
	}
	for path, want := range map[string][]byte{"tile/0/000": full, "tile/0/000.p/5": full[:5*32]} {
		if r := get(path); !bytes.Equal(r.Body, want) || r.Header.Get("Content-Type") != "application/octet-stream" || r.Header.Get("Cache-Control") != "private, max-age=31536000, immutable" {
			t.Errorf("%s has %d bytes, with %v", path, len(r.Body), r.Header)
		}
	}
	for path, want := range map[string]string{
		"tile/0/001": "covered by a checkpoint", "tile/0/x001/x002/003.p/4": "covered by a checkpoint", "tile/1/000.p/2": "covered by a checkpoint", "tile/64/000": "covered by a checkpoint",
		"tile/0/0": "tile path is invalid", "tile/0/x000/000": "tile path is invalid", "tile/0/000.p/256": "tile path is invalid", "tile/data/000": "tile path is invalid",
		"tile/entries/000": "serve entry bundles",
	} {
		if r := get(path); r.Status != 404 || !strings.Contains(string(r.Body), want) || r.Header.Get("Cache-Control") != "no-store" {
			t.Errorf("%s: %d %s, want %q", path, r.Status, r.Body, want)
		}
	}
	apitest.WantError(t, asked.Do("GET", "sys/audit-tiles/none/checkpoint", monitor, nil), 404, "not_found")
	apitest.WantStatus(t, asked.Do("GET", "sys/audit/search", monitor, nil), 403)
	apitest.WantStatus(t, asked.Do("GET", "sys/audit-tiles/"+l.ID+"/tile/0/000", "", nil), 403)

	// A read is one record on the node that is asked, and none elsewhere.
	reads := func() string {
		count := func(n *apitest.Node) int {
			text, _ := os.ReadFile(n.AuditLog())
			return bytes.Count(text, []byte("/tile/0/000.p/77"))
		}
		return fmt.Sprint(count(asked), count(owner))
	}
	if get("tile/0/000.p/77"); reads() != "1 0" {
		t.Errorf("the records of one read on the two nodes: %s", reads())
	}

	c.Eventually("a damaged tile is refused", func() bool { // the check after the unseal may repair it first
		if err := os.WriteFile(file, make([]byte, len(full)), 0o600); err != nil {
			t.Fatal(err)
		}
		r := get("tile/0/000")
		if r.Status == 200 && !bytes.Equal(r.Body, full) {
			t.Fatal("a damaged tile was served")
		}
		return r.Status == 409
	})
	if _, err := asked.Client(asked.Root()).Sys().VerifyAudit(t.Context(), nil); err != nil || !bytes.Equal(get("tile/0/000").Body, full) {
		t.Errorf("a verification has not repaired the tile: %v", err)
	}

	owner.Stop()
	apitest.WantError(t, get("tile/0/000"), 503, "overloaded")
	c.Leader().Must("sys/storage/raft/remove-peer", object{"server_id": owner.ID()})
	c.Eventually("the tiles of a removed node are gone", func() bool { return get("checkpoint").Status == 404 })
}
