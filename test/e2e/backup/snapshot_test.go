//go:build slow

package backup_test

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"path/filepath"
	"strings"
	"testing"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/raftstore/testhook"
	"github.com/signet-kms/signet/test/harness/apitest"
	"github.com/signet-kms/signet/test/harness/fixture"
	"github.com/signet-kms/signet/test/harness/poll"
)

func verify(n *apitest.Node, raw []byte) apitest.Reply {
	return n.Post("sys/storage/raft/snapshot-verify", n.Root(), raw)
}

func TestASnapshotIsSavedAndVerified(t *testing.T) {
	t.Parallel()
	n := apitest.New(t)
	n.Must("transit/keys/web", object{"type": "ecdsa-p256"})
	n.Must("transit/keys/web/rotate", nil)
	raw := fixture.SaveBackup(t, n)
	report, err := n.Client(n.Root()).Raft().VerifySnapshot(t.Context(), bytes.NewReader(raw))
	if err != nil {
		t.Fatal(err)
	}
	if report.Keys != 1 || report.Versions != 2 || report.Tokens != 1 || report.Threshold != 1 || !report.SameShares || report.ClusterID == "" || report.Index == 0 {
		t.Errorf("the report is %+v", report)
	}
	// The update capability alone allows neither downloading a snapshot nor verifying one.
	n.Must("sys/policies/acl/backup", object{"policy": `
path "sys/storage/raft/snapshot" { capabilities = ["update"] }
path "sys/storage/raft/snapshot-verify" { capabilities = ["update"] }`})
	without := n.NewToken("backup")
	apitest.WantError(t, n.Get("sys/storage/raft/snapshot", without), 403, "permission_denied")
	apitest.WantError(t, n.Post("sys/storage/raft/snapshot-verify", without, raw), 403, "permission_denied")
	apitest.WantError(t, n.Get("sys/storage/raft/snapshot", ""), 403, "invalid_token")
	n.Must("sys/policies/acl/backup", object{"policy": `path "sys/storage/raft/snapshot" { capabilities = ["read"] }`})
	with := n.NewToken("backup")
	r := apitest.WantStatus(t, n.Get("sys/storage/raft/snapshot", with), 200)
	if r.Header.Get("Content-Type") != "application/gzip" || !strings.Contains(r.Header.Get("Content-Disposition"), ".snapshot") {
		t.Errorf("the headers are %v", r.Header)
	}
}

// Verification detects corruption anywhere in a backup.
func TestADamagedSnapshotIsRefused(t *testing.T) {
	t.Parallel()
	n := apitest.New(t)
	n.Must("transit/keys/web", object{"type": "ed25519"})
	raw := fixture.SaveBackup(t, n)
	apitest.WantStatus(t, verify(n, raw), 200)
	for i := 0; i < len(raw); i += max(1, len(raw)/97) {
		bad := bytes.Clone(raw)
		bad[i] ^= 0x55
		if r := verify(n, bad); r.Status != 400 || r.Code() != "bad_snapshot" {
			t.Errorf("byte %d of %d is another: %s", i, len(raw), r)
		}
	}
	for _, cut := range []int{0, 1, 10, 600, len(raw) / 2, len(raw) - 9, len(raw) - 1} {
		if r := verify(n, raw[:cut]); r.Status != 400 || r.Code() != "bad_snapshot" {
			t.Errorf("cut to %d of %d bytes: %s", cut, len(raw), r)
		}
	}
	apitest.WantError(t, verify(n, append(bytes.Clone(raw), 0)), 400, "bad_snapshot")
	apitest.WantError(t, n.Post("sys/storage/raft/snapshot-verify", n.Root(), object{"a": 1}), 400, "bad_snapshot")
}

func TestASnapshotOfAnotherClusterIsRefused(t *testing.T) {
	t.Parallel()
	n, other := apitest.New(t), apitest.New(t)
	r := verify(n, fixture.SaveBackup(t, other))
	apitest.WantError(t, r, 400, "bad_snapshot")
	if !strings.Contains(r.Errors(), "of the cluster") {
		t.Errorf("it does not say why: %s", r)
	}
}

// Backups encrypted under earlier barrier key versions remain readable.
func TestASnapshotOutlivesARotationOfTheBarrier(t *testing.T) {
	t.Parallel()
	n := apitest.New(t)
	before := fixture.SaveBackup(t, n)
	n.Must("sys/rotate", nil)
	after := fixture.SaveBackup(t, n)
	for i, raw := range [][]byte{before, after} {
		r := apitest.WantStatus(t, verify(n, raw), 200)
		if got := r.At("data", "term"); got == nil || got.(interface{ String() string }).String() != []string{"1", "2"}[i] {
			t.Errorf("the term is %v", got)
		}
	}
	n.Stop()
	n.Start()
	n.Unseal()
	apitest.WantStatus(t, verify(n, before), 200)
}

// A backup contains no plaintext secrets, and taking one is audited.
func TestSnapshotIsEncryptedAndAudited(t *testing.T) {
	t.Parallel()
	n := apitest.New(t)
	n.Must("sys/policies/acl/marked-policy", object{"policy": `path "marked-path" { capabilities = ["read"] }`})
	raw := fixture.SaveBackup(t, n)
	for _, text := range []string{"marked", n.Root(), n.Shares()[0]} {
		if bytes.Contains(raw, []byte(text)) {
			t.Errorf("%q stands in it in clear", text)
		}
	}
	found := false
	records, err := n.Audit()
	if err != nil {
		t.Fatal(err)
	}
	for _, r := range records {
		found = found || r.Operation == "sys/storage/raft/snapshot" && r.Outcome == "ok" && r.Fields["index"] != ""
	}
	if !found {
		t.Error("no record of it")
	}
}

// A backup from any node includes all previously acknowledged writes.
func TestEveryNodeGivesSnapshots(t *testing.T) {
	t.Parallel()
	c := apitest.NewCluster(t, 3)
	for i, n := range c.Followers() {
		c.Leader().Must("transit/keys/k"+n.ID(), object{"type": "ed25519"})
		raw := fixture.SaveBackup(t, n)
		for _, other := range c.Nodes {
			var report wire.SnapshotReport
			report, err := other.Client(c.Nodes[0].Root()).Raft().VerifySnapshot(t.Context(), bytes.NewReader(raw))
			if err != nil || report.Keys != i+1 || report.Node != n.ID() {
				t.Errorf("verified by %s: %+v, %v", other.ID(), report, err)
			}
		}
	}
}

func TestASealedNodeGivesNoSnapshot(t *testing.T) {
	t.Parallel()
	n := apitest.New(t)
	raw := fixture.SaveBackup(t, n)
	apitest.WantStatus(t, n.Do(http.MethodPut, "sys/seal", n.Root(), nil), 204)
	apitest.WantError(t, n.Get("sys/storage/raft/snapshot", n.Root()), 503, "sealed")
	apitest.WantError(t, verify(n, raw), 503, "sealed")
}

// forge repacks a snapshot with one string in meta.json replaced, and recomputes the checksums. An
// attacker could do the same without knowing any key.
func forge(t *testing.T, raw []byte, old, replacement string) []byte {
	t.Helper()
	z, err := gzip.NewReader(bytes.NewReader(raw))
	if err != nil {
		t.Fatal(err)
	}
	var out bytes.Buffer
	zw := gzip.NewWriter(&out)
	w := tar.NewWriter(zw)
	sums := ""
	for r := tar.NewReader(z); ; {
		h, err := r.Next()
		if err == io.EOF {
			break
		}
		if err != nil {
			t.Fatal(err)
		}
		content, err := io.ReadAll(r)
		if err != nil {
			t.Fatal(err)
		}
		switch h.Name {
		case "meta.json":
			if !strings.Contains(string(content), old) {
				t.Fatalf("no %q in %s", old, content)
			}
			content = []byte(strings.Replace(string(content), old, replacement, 1))
		case "SHA256SUMS":
			content = []byte(sums)
		}
		sums += fmt.Sprintf("%x  %s\n", sha256.Sum256(content), h.Name)
		h.Size = int64(len(content))
		if err := w.WriteHeader(h); err != nil {
			t.Fatal(err)
		}
		if _, err := w.Write(content); err != nil {
			t.Fatal(err)
		}
	}
	if err := w.Close(); err != nil {
		t.Fatal(err)
	}
	if err := zw.Close(); err != nil {
		t.Fatal(err)
	}
	return out.Bytes()
}

// A modified snapshot is rejected even if its checksums are correct.
func TestAForgedSnapshotIsRefused(t *testing.T) {
	t.Parallel()
	n := apitest.New(t)
	raw := fixture.SaveBackup(t, n)
	apitest.WantStatus(t, verify(n, forge(t, raw, `"software"`, `"software"`)), 200) // control: if forge replaces a text with itself, the snapshot stays valid
	for _, text := range []string{`"software": "0`, `"generation": 0`, `"roster_version": 0`} {
		r := verify(n, forge(t, raw, text, text[:len(text)-1]+"9"))
		apitest.WantError(t, r, 400, "bad_snapshot")
	}
}

// A restore that changes nothing must not look like a retry, whose changes are null.
func TestRestoreWithoutChanges(t *testing.T) {
	t.Parallel()
	n := apitest.New(t)
	saved := apitest.WantStatus(t, n.Get("sys/storage/raft/snapshot", n.Root()), 200).Body
	for _, path := range []string{fixture.RestorePath + "?dry_run=true", fixture.RestorePath} {
		r := apitest.WantStatus(t, n.Post(path, n.Root(), saved), 200)
		if changes, ok := r.At("data", "changes").([]any); !ok || len(changes) != 0 || r.At("warnings") != nil {
			t.Errorf("%s: %s", path, r)
		}
	}
}

// If a backup is too large to restore into a running cluster, the save, verify and restore
// responses all say so. The backup can still be restored into an empty data directory.
func TestOversizedBackup(t *testing.T) {
	t.Parallel()
	dir := filepath.Join(t.TempDir(), "backups")
	c := apitest.NewCluster(t, 1, apitest.Limit(testhook.MaxRestorable, 512<<10))
	n := c.Nodes[0]
	n.Stop()
	n.Configure(fmt.Sprintf("snapshots {\n  directory = %q\n  every = \"1s\"\n  keep = 2\n}", dir))
	n.Start()
	c.Unseal(n)
	c.Settle()
	fill := func(from, to int) {
		for i := range to - from {
			n.Must(fmt.Sprintf("sys/policies/acl/p%d", from+i), object{"policy": "#" + strings.Repeat("x", 63<<10)})
		}
	}
	const header = "X-Signet-Warning"
	fill(0, 6) // keep the state below the restore limit
	short := n.Get("sys/storage/raft/snapshot", n.Root())
	if short.Header.Get(header) != "" || strings.Contains(string(verify(n, short.Body).Body), "long") {
		t.Errorf("a warning of a backup that is not too long: %v", short.Header)
	}
	apitest.WantStatus(t, fixture.RestoreBackup(n, short.Body), 200)

	fill(6, 9)
	long := apitest.WantStatus(t, n.Get("sys/storage/raft/snapshot", n.Root()), 200)
	const why = "a running cluster can restore at most 524288; a restore into an empty data directory has no limit"
	if got := long.Header.Get(header); !strings.Contains(got, why) {
		t.Errorf("to save it warns with %q", got)
	}
	if r := apitest.WantStatus(t, verify(n, long.Body), 200); !strings.Contains(string(r.Body), why) {
		t.Errorf("to verify it says %s", r)
	}
	apitest.WantText(t, apitest.WantError(t, fixture.RestoreBackup(n, long.Body), 400, "bad_snapshot"), why)
	if got := n.Get("sys/storage/raft/snapshot-status", n.Root()); got.At("data", "restoring") != nil || got.At("data", "generation") != json.Number("1") {
		t.Errorf("something was staged: %s", got)
	}
	poll.Eventually(t, "the schedule says so", func() bool {
		return strings.Contains(n.Log(), "too large to restore") && strings.Contains(string(n.Get("sys/metrics", n.Root()).Body), "\nsignet_snapshot_too_long 1\n")
	})

	back := c.Add("back")
	back.RestoreFrom(n, fixture.WriteFile(t, filepath.Join(t.TempDir(), "b.snapshot"), long.Body), "--accept-resurrection")
	apitest.WantStatus(t, back.Get("sys/policies/acl/p8", back.Root()), 200)
}
