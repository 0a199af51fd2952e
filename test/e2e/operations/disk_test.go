//go:build slow

package operations_test

import (
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/signet-kms/signet/audit"
	"github.com/signet-kms/signet/test/harness/apitest"
	"github.com/signet-kms/signet/test/harness/fixture"
	"github.com/signet-kms/signet/test/harness/poll"
)

// wantUnavailable checks that a node with an unwritable audit log fails closed and reports why.
func wantUnavailable(t *testing.T, n *apitest.Node, why string) {
	t.Helper()
	poll.Eventually(t, "signing is refused", func() bool {
		return n.Post("transit/sign/web", n.Root(), object{"input": "aGk="}).Status == 503
	})
	for path, body := range map[string]object{
		"transit/sign/web": {"input": "aGk="}, "transit/encrypt/box": {"plaintext": "aGk="}, "transit/keys/web/rotate": {}, "transit/keys/new": {},
		"auth/token/create": {}, "sys/policies/acl/new": {"policy": `path "a" { capabilities = ["read"] }`}, "auth/token/lookup": {"token": n.Root()},
	} {
		r := apitest.WantError(t, n.Post(path, n.Root(), body), 503, "audit_unavailable")
		if r.Header.Get("Retry-After") == "" {
			t.Errorf("%s: no Retry-After", path)
		}
	}
	health := apitest.WantStatus(t, n.Get("sys/health", ""), 503)
	if health.Text("reason") != "audit_unavailable" || !strings.Contains(health.Text("why"), why) || health.At("sealed") != false {
		t.Errorf("health does not say why (%q): %s", why, health)
	}
	if text := string(health.Body); strings.Contains(text, n.AuditDir()) {
		t.Errorf("health tells everybody a path: %s", text)
	}
	for _, path := range []string{"sys/seal-status", "sys/init", "sys/leader"} {
		apitest.WantStatus(t, n.Get(path, ""), 200)
	}
	apitest.WantStatus(t, n.Do("PUT", "sys/verify-share", "", object{"key": n.Shares()[0]}), 200)
	if n.Get("sys/mounts", "a bad token").Status < 400 {
		t.Error("a bad token passes")
	}
}

func wantResumed(t *testing.T, n *apitest.Node) {
	t.Helper()
	poll.Eventually(t, "signing resumes", func() bool {
		return n.Post("transit/sign/web", n.Root(), object{"input": "aGk="}).Status == 200
	})
	apitest.WantStatus(t, n.Get("sys/health", ""), 200)
}

// The audit log's disk fills up while clients sign. The node never returns an unaudited signature.
// It reports the problem, and recovers automatically once space is freed.
func TestAuditDiskFull(t *testing.T) {
	t.Parallel()
	for _, durability := range []string{"sync", "os"} {
		t.Run(durability, func(t *testing.T) {
			mount := fixture.Tmpfs(t, "4m")
			n := fixture.NodeWithKeys(t, apitest.AuditDir(filepath.Join(mount, "audit")), apitest.Durability(durability))
			s := fixture.StartSigners(n, 4, 0)
			poll.Eventually(t, "the clients sign", func() bool { return s.Signed.Load() > 50 })
			before := fixture.LatestVersion(t, n)
			free := fixture.FillDisk(t, mount)
			wantUnavailable(t, n, "space")
			poll.Eventually(t, "the clients are refused", func() bool { return s.Refused.Load() > 4 })
			signed := s.Signed.Load()
			time.Sleep(300 * time.Millisecond)
			if now := s.Signed.Load(); now != signed {
				t.Errorf("%d signatures left a node that cannot record them", now-signed)
			}
			free()
			wantResumed(t, n)
			poll.Eventually(t, "the clients sign again", func() bool { return s.Signed.Load() > signed+50 })
			s.Stop(t)
			if got := fixture.LatestVersion(t, n); got != before {
				t.Errorf("a refused rotation happened: %d versions, before %d", got, before)
			}
			apitest.WantStatus(t, n.Get("transit/keys/new", n.Root()), 404)
			late := fixture.Records(t, n, func(r audit.Parsed) bool { return r.Late && r.Operation == "sys/verify-share" })
			resumed := fixture.Records(t, n, func(r audit.Parsed) bool { return r.Operation == "audit/resumed" })
			if len(late) == 0 || len(resumed) == 0 || resumed[0].Count == 0 {
				t.Errorf("after the failure: %d late records, resumed %+v", len(late), resumed)
			}
		})
	}
}

// A node can be started, unsealed and sealed while the audit log's disk is full.
func TestSealAndUnsealWithAuditDiskFull(t *testing.T) {
	t.Parallel()
	mount := fixture.Tmpfs(t, "4m")
	n := fixture.NodeWithKeys(t, apitest.Shares(3, 2), apitest.AuditDir(filepath.Join(mount, "audit")))
	weak := n.NewToken("default")
	n.Stop()
	free := fixture.FillDisk(t, mount)
	n.Start()
	apitest.WantStatus(t, n.Get("sys/seal-status", ""), 200)
	for range 20 { // write enough audit records to fill the log file's last disk block
		apitest.WantStatus(t, n.Do("PUT", "sys/verify-share", "", object{"key": n.Shares()[0]}), 200)
	}
	apitest.WantStatus(t, n.Share(n.Shares()[0]), 200)
	apitest.WantError(t, n.Share(n.Shares()[0]), 400, "share_repeated")
	if r := apitest.WantStatus(t, n.Share(n.Shares()[2]), 200); r.At("sealed") != false {
		t.Fatalf("unseal on a full disk: %s", r)
	}
	wantUnavailable(t, n, "space")
	for _, token := range []string{weak, "", "wrong"} {
		if r := n.Do("PUT", "sys/seal", token, nil); r.Status < 400 || n.Get("sys/seal-status", "").At("sealed") != false {
			t.Errorf("seal by one who may not: %s", r)
		}
	}
	if r := n.Do("PUT", "sys/seal", n.Root(), nil); r.Status != 204 {
		t.Errorf("seal must answer while the audit log fails, and be recorded late: %s", r)
	} else if !strings.Contains(r.Header.Get("X-Signet-Warning"), "audit records would be lost") {
		t.Errorf("the node doesn't explain why it didn't restart: %v", r.Header)
	}
	free()
	if n.Get("sys/seal-status", "").At("sealed") == true {
		n.Unseal()
	}
	wantResumed(t, n)
	var codes []string
	late := 0
	for _, r := range fixture.Records(t, n, func(r audit.Parsed) bool { return r.Operation == "sys/unseal" }) {
		codes = append(codes, r.Code)
		if r.Late {
			late++
		}
	}
	if got := strings.Join(codes, ","); !strings.HasPrefix(got, ",,,share_repeated,") || late == 0 {
		t.Errorf("records of unseal: %q, %d late", got, late)
	}
}

// If the audit directory is moved away, the node notices before its next response. It resumes when
// the directory is back.
func TestAuditDirectoryMovedAway(t *testing.T) {
	t.Parallel()
	n := fixture.NodeWithKeys(t)
	s := fixture.StartSigners(n, 3, 0)
	poll.Eventually(t, "the clients sign", func() bool { return s.Signed.Load() > 20 })
	apitest.NoError(t, os.Rename(n.AuditDir(), n.AuditDir()+".away"))
	wantUnavailable(t, n, "removed, renamed or replaced")
	signed := s.Signed.Load()
	apitest.NoError(t, os.Rename(n.AuditDir()+".away", n.AuditDir()))
	wantResumed(t, n)
	poll.Eventually(t, "the clients sign again", func() bool { return s.Signed.Load() > signed+20 })
	s.Stop(t)
	if got := fixture.LatestVersion(t, n); got != 1 {
		t.Errorf("a refused rotation happened: %d versions", got)
	}
}

// If the audit directory is deleted permanently, the node starts a new log after a restart.
func TestTheAuditLogIsDeletedPermanently(t *testing.T) {
	t.Parallel()
	n := fixture.NodeWithKeys(t)
	n.Tampers()
	// The node may write a hash tile into a directory that was just emptied.
	poll.Eventually(t, "the directory is removed", func() bool { return os.RemoveAll(n.AuditDir()) == nil })
	wantUnavailable(t, n, "removed, renamed or replaced")
	n.Stop()
	n.Forget()
	n.Start()
	n.Unseal()
	wantResumed(t, n)
}

// If another process appends to or truncates the audit log, the running node refuses requests. A
// restart then fails with an error that names the corrupt line.
func TestAuditLogModifiedExternally(t *testing.T) {
	t.Parallel()
	n := fixture.NodeWithKeys(t)
	content, err := os.ReadFile(n.AuditLog())
	if err != nil {
		t.Fatal(err)
	}
	n.Tampers()
	appendTo(t, n.AuditLog(), "{\"seq\":99,\"forged\":true}\n")
	wantUnavailable(t, n, "truncated or extended")
	n.Stop()
	out := n.StartRefused()
	line := strings.Count(string(content), "\n") + 1
	if !strings.Contains(out, "audit log corrupt") || !strings.Contains(out, "line "+strconv.Itoa(line)) {
		t.Errorf("the refusal does not name line %d: %s", line, out)
	}
	fixture.WriteFile(t, n.AuditLog(), content)
	n.Start()
	n.Unseal()
	wantResumed(t, n)
	if err := os.Truncate(n.AuditLog(), 100); err != nil {
		t.Fatal(err)
	}
	wantUnavailable(t, n, "truncated or extended")
	n.Stop()
	if out := n.StartRefused(); !strings.Contains(out, "audit log corrupt") || !strings.Contains(out, "line 1 ") {
		t.Errorf("a log that was cut off: %s", out)
	}
	apitest.NoError(t, os.Rename(n.AuditDir(), n.AuditDir()+".cut")) // move the damaged log aside, as an operator would
	n.Forget()
	n.Start()
	n.Unseal()
	wantResumed(t, n)
}

func appendTo(t *testing.T, path, text string) {
	t.Helper()
	f, err := os.OpenFile(path, os.O_WRONLY|os.O_APPEND, 0)
	if err != nil {
		t.Fatal(err)
	}
	_, err = f.WriteString(text)
	apitest.NoError(t, err, f.Close())
}

// The data disk fills up. Signing continues, writes are refused with a clear error, and
// acknowledged writes survive a restart.
func TestDataDiskFull(t *testing.T) {
	t.Parallel()
	mount := fixture.Tmpfs(t, "40m") // the size allows for the free space that the raft store keeps in reserve
	n := fixture.NodeWithKeys(t, apitest.DataDir(filepath.Join(mount, "data")))
	free := fixture.FillDisk(t, mount)
	made := []string{}
	refusedAt := -1
	for i := range 200 { // keep writing, because the first writes may fit in the raft store's preallocated space
		name := "k" + strconv.Itoa(i)
		r := n.Post("transit/keys/"+name, n.Root(), object{"type": "ed25519"})
		if r.Status == 200 {
			made = append(made, name)
			continue
		}
		if r.Status != 503 && r.Status != 409 || r.Code() == "internal" {
			t.Errorf("a write to a full disk: %s", r)
		}
		t.Logf("write %d: %s", i, r)
		refusedAt = i
		break
	}
	if refusedAt < 0 {
		t.Skip("the store's file never filled up")
	}
	if r := n.Post("transit/sign/web", n.Root(), object{"input": "aGk="}); r.Status != 200 {
		t.Errorf("signing with a full disk under the data: %s", r)
	}
	free()
	poll.Eventually(t, "writes resume", func() bool {
		return n.Post("transit/keys/after", n.Root(), object{"type": "ed25519"}).Status == 200
	})
	n.Restart()
	n.Unseal()
	for _, name := range append(made, "after", "web") {
		apitest.WantStatus(t, n.Get("transit/keys/"+name, n.Root()), 200)
	}
}
