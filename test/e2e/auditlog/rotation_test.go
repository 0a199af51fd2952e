//go:build slow

package auditlog_test

import (
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/signet-kms/signet/audit"
	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/test/harness/apitest"
	"github.com/signet-kms/signet/test/harness/fixture"
	"github.com/signet-kms/signet/test/harness/poll"
)

// The real logrotate runs while clients sign and the node also rotates its audit log by size. No
// request may be refused. CheckAll verifies that each signature has a record, and that the node's
// own log segments agree with logrotate's copies.
func TestLogrotateUnderLoad(t *testing.T) {
	t.Parallel()
	if _, err := exec.LookPath("logrotate"); err != nil {
		t.Skip("needs logrotate")
	}
	times := 4
	if apitest.Long() {
		times = 50
	}
	for reason, directives := range map[string]string{"moved": "create\npostrotate\nkill -HUP PID\nendscript", "cut": "copytruncate"} {
		t.Run(reason, func(t *testing.T) {
			n := fixture.NodeWithKeys(t, apitest.AuditBlock(`rotate_size = "256KiB"`))
			config := filepath.Join(t.TempDir(), "logrotate.conf")
			fixture.WriteFile(t, config, fmt.Appendf(nil, "%q {\nrotate 100\ncompress\n%s\n}\n", n.AuditLog(), strings.ReplaceAll(directives, "PID", fmt.Sprint(n.Pid()))))
			s := fixture.StartSigners(n, 8, 0)
			for i := range times {
				next := s.Signed.Load() + int64(20+i*97%450)
				poll.Eventually(t, "the clients sign", func() bool { return s.Signed.Load() > next })
				// logrotate can fail if the node rotates the audit log at the same moment. The test
				// tolerates the failure, because CheckAll would detect any lost record.
				if out, err := exec.Command("logrotate", "--force", "--state", config+".state", config).CombinedOutput(); err != nil || len(out) > 0 {
					t.Logf("logrotate: %v: %s", err, out)
				}
			}
			s.Stop(t)
			if reason == "cut" {
				n.Tampers()
				for _, f := range fixture.FindingsAfterVerify(t, n) {
					if f.Kind != wire.AuditMissing {
						t.Errorf("copytruncate causes the finding %s", f)
					}
				}
			}
			n.Stop()
			copies, _ := filepath.Glob(n.AuditLog() + ".*.gz")
			reasons := fixture.LogRotations(t, n)
			t.Logf("%d runs, %d copies, %d signed, %d refused, rotations %v", times, len(copies), s.Signed.Load(), s.Refused.Load(), reasons)
			if s.Refused.Load() != 0 || reasons[reason] == 0 || len(copies) == 0 {
				t.Fail()
			}
		})
	}
}

// The node is killed while it continuously signs and rotates its audit log. CheckAll verifies that
// every returned signature has a record.
func TestKillsAroundRotations(t *testing.T) {
	t.Parallel()
	kills, interrupted := 3, 0
	if apitest.Long() {
		kills = 200
	}
	random := rand.New(rand.NewPCG(1, 2))
	n := fixture.NodeWithKeys(t)
	for range kills {
		n.Must("sys/audit-rotate", nil)
		var clients sync.WaitGroup
		for _, path := range []string{"sys/audit-rotate", "transit/sign/web", "transit/sign/web", "transit/sign/web"} {
			clients.Go(func() {
				for {
					r, err := n.Send("POST", path, n.Root(), object{"input": "aGk="})
					if err != nil {
						return
					}
					if r.Status != 200 {
						t.Errorf("%s: %s", path, r)
						return
					}
				}
			})
		}
		time.Sleep(time.Duration(20_000+random.IntN(40_000)) * time.Microsecond)
		n.Kill()
		clients.Wait()
		if _, err := os.Stat(n.AuditLog() + ".next"); err == nil {
			interrupted++
		}
		n.Start()
		n.Unseal()
	}
	n.Stop()
	signed := fixture.Records(t, n, func(r audit.Parsed) bool { return r.Operation == "transit/sign" })
	t.Logf("%d kills, %d within a rotation; %d signatures, rotations %v", kills, interrupted, len(signed), fixture.LogRotations(t, n))
}

func TestTheAuditLogRotatesOnRequest(t *testing.T) {
	t.Parallel()
	n := apitest.New(t)
	apitest.WantError(t, n.Post("sys/audit-rotate", n.Allow("weak", "sys/audit-rotate", "update"), nil), 403, "permission_denied")
	r, err := n.Client(n.Allow("strong", "sys/audit-rotate", "update", "sudo")).Sys().RotateAuditLog(t.Context())
	if err != nil || r.Node == "" || !strings.HasPrefix(string(fixture.ReadFile(t, n.AuditLog())), fmt.Sprintf(`{"seq":%d,`, r.FirstSeq)) {
		t.Errorf("%+v, %v", r, err)
	}
	metrics := string(apitest.WantStatus(t, n.Get("sys/metrics?format=prometheus", n.Root()), 200).Body)
	for _, name := range []string{"size_bytes", "free_bytes", "oldest_segment_timestamp_seconds", "rotations_total"} {
		if line := "\nsignet_audit_" + name + " "; !strings.Contains(metrics, line) || strings.Contains(metrics, line+"0\n") {
			t.Errorf("no value of %s", name)
		}
	}
	n.Must("sys/seal", nil)
	n.Signal(syscall.SIGHUP)
	poll.Eventually(t, "a sealed node rotates on SIGHUP", func() bool { return fixture.LogRotations(t, n)["signal"] == 1 })
}
