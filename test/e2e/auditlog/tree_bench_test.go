//go:build slow

package auditlog_test

import (
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"github.com/signet-kms/signet/test/harness/apitest"
	"github.com/signet-kms/signet/test/harness/fixture"
)

// BenchmarkSignatureCPU compares a server's processor time for a signature with that of a build
// without the hash tree: the binary in SIGNET_BASELINE, or else release 0.5.0. They take turns, and
// each turn of 16,000 signatures ends with a checkpoint. It needs Linux.
func BenchmarkSignatureCPU(b *testing.B) {
	baseline := os.Getenv("SIGNET_BASELINE")
	if baseline == "" {
		baseline = fixture.ReleasedAtLevel6.Path(b)
	}
	const callers, each = 16, 1000
	uncompressed := apitest.AuditBlock(`rotate_size = "1GiB"`)
	nodes := []*apitest.Node{apitest.New(b, uncompressed, apitest.Runs(baseline)), apitest.New(b, uncompressed)}
	for _, n := range nodes {
		n.Must("transit/keys/web", object{"type": "ecdsa-p256"})
	}
	var used [2]float64
	for b.Loop() {
		for i, n := range nodes {
			via, before := &http.Client{Transport: n.Transport()}, cpuMicroseconds(b, n)
			var group sync.WaitGroup
			for range callers {
				group.Go(func() {
					for range each {
						req, _ := http.NewRequest("POST", n.URL()+"/v1/transit/sign/web", strings.NewReader(`{"input":"aGk="}`))
						req.Header.Set("X-Vault-Token", n.Root())
						resp, err := via.Do(req)
						if err != nil || resp.StatusCode != 200 {
							b.Error(resp, err)
							return
						}
						_, _ = io.Copy(io.Discard, resp.Body)
						resp.Body.Close()
					}
				})
			}
			if group.Wait(); i == 1 {
				n.Must("sys/audit-log/checkpoint", nil)
			}
			used[i] += cpuMicroseconds(b, n) - before
			via.CloseIdleConnections()
		}
	}
	b.ReportMetric(used[0]/float64(b.N*callers*each), "µs-without")
	b.ReportMetric(used[1]/float64(b.N*callers*each), "µs-with")
	b.ReportMetric(100*(used[1]/used[0]-1), "%-more")
}

func cpuMicroseconds(b *testing.B, n *apitest.Node) (sum float64) {
	threads, _ := filepath.Glob(fmt.Sprintf("/proc/%d/task/*/schedstat", n.Pid()))
	for _, path := range threads {
		var nanoseconds float64
		stat, _ := os.ReadFile(path) // a thread may just have ended
		_, _ = fmt.Sscan(string(stat), &nanoseconds)
		sum += nanoseconds / 1000
	}
	if sum == 0 {
		b.Skip("needs /proc/PID/task/*/schedstat")
	}
	return sum
}
