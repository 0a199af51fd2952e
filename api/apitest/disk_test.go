package apitest_test

import (
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/signet-kms/signet/api/apitest"
	"github.com/signet-kms/signet/audit"
)

// fillDisk uses up all space on dir's file system and returns a function that frees it.
func fillDisk(t *testing.T, dir string) (free func()) {
	t.Helper()
	name := filepath.Join(dir, "filler")
	f, err := os.Create(name)
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	for size := 64 << 10; size > 0; {
		if _, err := f.Write(make([]byte, size)); err != nil {
			size /= 2
		}
	}
	return func() {
		if err := os.Remove(name); err != nil {
			t.Error(err)
		}
	}
}

// signers are clients that sign until stopped. They count audit_unavailable responses and treat any
// other failure as an error.
type signers struct {
	wg              sync.WaitGroup
	stopped         atomic.Bool
	signed, refused atomic.Int64
	other           atomic.Pointer[string]
}

// startSigners starts count clients. Each sleeps for the given duration after every signature.
func startSigners(n *apitest.Node, count int, pause time.Duration) *signers {
	s := &signers{}
	for range count {
		s.wg.Go(func() {
			for !s.stopped.Load() {
				r, err := n.Send("POST", "transit/sign/web", n.Root(), object{"input": "aGk="})
				switch {
				case err == nil && r.Status == 200:
					s.signed.Add(1)
					time.Sleep(pause)
				case err == nil && r.Status == 503 && r.Code() == "audit_unavailable":
					s.refused.Add(1)
					time.Sleep(10 * time.Millisecond)
				default:
					text := r.String()
					if err != nil {
						text = err.Error()
					}
					s.other.Store(&text)
					return
				}
			}
		})
	}
	return s
}

func (s *signers) stop(t *testing.T) {
	t.Helper()
	s.stopped.Store(true)
	s.wg.Wait()
	if text := s.other.Load(); text != nil {
		t.Errorf("a signer got %s", *text)
	}
}

// wantUnavailable checks that a node with an unwritable audit log fails closed and reports why.
func wantUnavailable(t *testing.T, n *apitest.Node, why string) {
	t.Helper()
	eventually(t, "signing is refused", func() bool {
		return n.Post("transit/sign/web", n.Root(), object{"input": "aGk="}).Status == 503
	})
	for path, body := range map[string]object{
		"transit/sign/web": {"input": "aGk="}, "transit/encrypt/box": {"plaintext": "aGk="}, "transit/keys/web/rotate": {}, "transit/keys/new": {},
		"auth/token/create": {}, "sys/policies/acl/new": {"policy": `path "a" { capabilities = ["read"] }`}, "auth/token/lookup": {"token": n.Root()},
	} {
		r := wantError(t, n.Post(path, n.Root(), body), 503, "audit_unavailable")
		if r.Header.Get("Retry-After") == "" {
			t.Errorf("%s: no Retry-After", path)
		}
	}
	health := wantStatus(t, n.Get("sys/health", ""), 503)
	if health.Text("reason") != "audit_unavailable" || !strings.Contains(health.Text("why"), why) || health.At("sealed") != false {
		t.Errorf("health does not say why (%q): %s", why, health)
	}
	if text := string(health.Body); strings.Contains(text, n.AuditDir()) {
		t.Errorf("health tells everybody a path: %s", text)
	}
	for _, path := range []string{"sys/seal-status", "sys/init", "sys/leader"} {
		wantStatus(t, n.Get(path, ""), 200)
	}
	wantStatus(t, n.Do("PUT", "sys/verify-share", "", object{"key": n.Shares()[0]}), 200)
	if n.Get("sys/mounts", "a bad token").Status < 400 {
		t.Error("a bad token passes")
	}
}

func wantResumed(t *testing.T, n *apitest.Node) {
	t.Helper()
	eventually(t, "signing resumes", func() bool {
		return n.Post("transit/sign/web", n.Root(), object{"input": "aGk="}).Status == 200
	})
	wantStatus(t, n.Get("sys/health", ""), 200)
}

func versions(t *testing.T, n *apitest.Node) int64 {
	t.Helper()
	return number(t, wantStatus(t, n.Get("transit/keys/web", n.Root()), 200), "data", "latest_version")
}

// The audit log's disk fills up while clients sign. The node never returns an unaudited signature.
// It reports the problem, and recovers automatically once space is freed.
func TestAuditDiskFull(t *testing.T) {
	skipIfShort(t, needsTime)
	t.Parallel()
	for _, durability := range []string{"sync", "os"} {
		t.Run(durability, func(t *testing.T) {
			mount := tmpfs(t, "4m")
			n := nodeWithKeys(t, apitest.AuditDir(filepath.Join(mount, "audit")), apitest.Durability(durability))
			s := startSigners(n, 4, 0)
			eventually(t, "the clients sign", func() bool { return s.signed.Load() > 50 })
			before := versions(t, n)
			free := fillDisk(t, mount)
			wantUnavailable(t, n, "space")
			eventually(t, "the clients are refused", func() bool { return s.refused.Load() > 4 })
			signed := s.signed.Load()
			time.Sleep(300 * time.Millisecond)
			if now := s.signed.Load(); now != signed {
				t.Errorf("%d signatures left a node that cannot record them", now-signed)
			}
			free()
			wantResumed(t, n)
			eventually(t, "the clients sign again", func() bool { return s.signed.Load() > signed+50 })
			s.stop(t)
			if got := versions(t, n); got != before {
				t.Errorf("a refused rotation happened: %d versions, before %d", got, before)
			}
			wantStatus(t, n.Get("transit/keys/new", n.Root()), 404)
			late := records(t, n, func(r audit.Parsed) bool { return r.Late && r.Operation == "sys/verify-share" })
			resumed := records(t, n, func(r audit.Parsed) bool { return r.Operation == "audit/resumed" })
			if len(late) == 0 || len(resumed) == 0 || resumed[0].Count == 0 {
				t.Errorf("after the failure: %d late records, resumed %+v", len(late), resumed)
			}
		})
	}
}

// A node can be started, unsealed and sealed while the audit log's disk is full.
func TestSealAndUnsealWithAuditDiskFull(t *testing.T) {
	skipIfShort(t, needsTime)
	t.Parallel()
	mount := tmpfs(t, "4m")
	n := nodeWithKeys(t, apitest.Shares(3, 2), apitest.AuditDir(filepath.Join(mount, "audit")))
	weak := n.NewToken("default")
	n.Stop()
	free := fillDisk(t, mount)
	n.Start()
	wantStatus(t, n.Get("sys/seal-status", ""), 200)
	for range 20 { // write enough audit records to fill the log file's last disk block
		wantStatus(t, n.Do("PUT", "sys/verify-share", "", object{"key": n.Shares()[0]}), 200)
	}
	wantStatus(t, n.Share(n.Shares()[0]), 200)
	wantError(t, n.Share(n.Shares()[0]), 400, "share_repeated")
	if r := wantStatus(t, n.Share(n.Shares()[2]), 200); r.At("sealed") != false {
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
	}
	free()
	if n.Get("sys/seal-status", "").At("sealed") == true {
		n.Unseal()
	}
	wantResumed(t, n)
	var codes []string
	late := 0
	for _, r := range records(t, n, func(r audit.Parsed) bool { return r.Operation == "sys/unseal" }) {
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
	skipIfShort(t, needsTime)
	t.Parallel()
	n := nodeWithKeys(t)
	s := startSigners(n, 3, 0)
	eventually(t, "the clients sign", func() bool { return s.signed.Load() > 20 })
	must(t, os.Rename(n.AuditDir(), n.AuditDir()+".away"))
	wantUnavailable(t, n, "removed, renamed or replaced")
	signed := s.signed.Load()
	must(t, os.Rename(n.AuditDir()+".away", n.AuditDir()))
	wantResumed(t, n)
	eventually(t, "the clients sign again", func() bool { return s.signed.Load() > signed+20 })
	s.stop(t)
	if got := versions(t, n); got != 1 {
		t.Errorf("a refused rotation happened: %d versions", got)
	}
}

// If the audit directory is deleted permanently, the node starts a new log after a restart.
func TestTheAuditLogIsDeletedPermanently(t *testing.T) {
	skipIfShort(t, needsTime)
	t.Parallel()
	n := nodeWithKeys(t)
	n.Tampers()
	// The node may write a hash tile into a directory that was just emptied.
	eventually(t, "the directory is removed", func() bool { return os.RemoveAll(n.AuditDir()) == nil })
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
	skipIfShort(t, needsTime)
	t.Parallel()
	n := nodeWithKeys(t)
	content, err := os.ReadFile(n.AuditLog())
	if err != nil {
		t.Fatal(err)
	}
	n.Tampers()
	appendTo(t, n.AuditLog(), "{\"seq\":99,\"forged\":true}\n")
	wantUnavailable(t, n, "cut or extended by someone else")
	n.Stop()
	out := n.StartRefused()
	line := strings.Count(string(content), "\n") + 1
	if !strings.Contains(out, "audit log corrupt") || !strings.Contains(out, "line "+strconv.Itoa(line)) {
		t.Errorf("the refusal does not name line %d: %s", line, out)
	}
	writeFile(t, n.AuditLog(), content)
	n.Start()
	n.Unseal()
	wantResumed(t, n)
	if err := os.Truncate(n.AuditLog(), 100); err != nil {
		t.Fatal(err)
	}
	wantUnavailable(t, n, "cut or extended by someone else")
	n.Stop()
	if out := n.StartRefused(); !strings.Contains(out, "audit log corrupt") || !strings.Contains(out, "line 1 ") {
		t.Errorf("a log that was cut off: %s", out)
	}
	must(t, os.Rename(n.AuditDir(), n.AuditDir()+".cut")) // move the damaged log aside, as an operator would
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
	must(t, err, f.Close())
}

// The data disk fills up. Signing continues, writes are refused with a clear error, and
// acknowledged writes survive a restart.
func TestDataDiskFull(t *testing.T) {
	skipIfShort(t, needsTime)
	t.Parallel()
	mount := tmpfs(t, "40m") // the size allows for the free space that the raft store keeps in reserve
	n := nodeWithKeys(t, apitest.DataDir(filepath.Join(mount, "data")))
	free := fillDisk(t, mount)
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
	eventually(t, "writes resume", func() bool {
		return n.Post("transit/keys/after", n.Root(), object{"type": "ed25519"}).Status == 200
	})
	n.Restart()
	n.Unseal()
	for _, name := range append(made, "after", "web") {
		wantStatus(t, n.Get("transit/keys/"+name, n.Root()), 200)
	}
}
