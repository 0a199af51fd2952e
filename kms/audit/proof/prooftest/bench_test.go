package prooftest

import (
	"bytes"
	"crypto/rand"
	"crypto/sha256"
	"flag"
	"fmt"
	"io/fs"
	mathrand "math/rand/v2"
	"os/exec"
	"path/filepath"
	"runtime"
	"testing"
	"time"

	"github.com/signet-kms/signet/audit"
	"github.com/signet-kms/signet/kms/internal/kmstest"
	"github.com/signet-kms/signet/kms/internal/random"
)

var records = flag.Int("records", 200_000, "size of the log in BenchmarkLargeLog")

// BenchmarkLargeLog fills a log with the records of signatures, and measures the tree's size, a start
// up to the first signature, a receipt, and a verification beside zcat. Run it with -benchtime 3x.
func BenchmarkLargeLog(b *testing.B) {
	n := kmstest.NewNode(b)
	key := n.Key("web", "ecdsa-p256")
	sign := func() {
		_, err := n.Sign(key)
		n.Succeeds(err)
	}
	var model audit.Record
	sign()
	n.Succeeds(audit.Read(bytes.NewReader(n.AuditLog()), func(_ []byte, p audit.Parsed) error { model = p.Record; return nil }))
	for i := range *records {
		r, input, output := model, []byte(rand.Text()), []byte(rand.Text())
		r.RequestID, r.Input, r.Output = random.UUID(), audit.HashPrefix+fmt.Sprintf("%x", sha256.Sum256(input)), audit.HashPrefix+fmt.Sprintf("%x", sha256.Sum256(output))
		if n.Succeeds(n.Core.Audit.Append(&r)); i%500_000 == 0 {
			n.Checkpoint()
		}
	}
	n.RotateAuditLog()
	for plain := []string{""}; len(plain) > 0; time.Sleep(100 * time.Millisecond) {
		plain, _ = filepath.Glob(n.AuditPath("audit-*.log"))
	}
	tree := n.Checkpoint()

	b.Run("start", func(b *testing.B) {
		for b.Loop() {
			b.StopTimer()
			n.Succeeds(n.Close())
			b.StartTimer()
			n.Open()
			n.Unseal()
			sign()
		}
	})
	for n.Checkpoints.LastCheck(tree.ID) == nil { // the check after the unseal would take its share
		time.Sleep(100 * time.Millisecond)
	}
	b.Run("receipt", func(b *testing.B) {
		for b.Loop() {
			_, err := receipt(n, 1+mathrand.Uint64N(tree.Last()))
			n.Succeeds(err)
		}
		var size int64
		n.Succeeds(filepath.Walk(n.AuditPath(audit.TreeDir), func(_ string, info fs.FileInfo, err error) error {
			if err == nil {
				size += info.Size()
			}
			return nil
		}))
		b.ReportMetric(float64(size)/float64(tree.Head.Size), "tree-B/record")
	})
	b.Run("verify", func(b *testing.B) {
		runtime.GC()
		for b.Loop() {
			if v := verify(n).Logs[0]; !v.Done || len(v.Problems) > 0 {
				b.Fatalf("%+v", v)
			}
		}
		var memory runtime.MemStats
		runtime.ReadMemStats(&memory)
		b.ReportMetric(float64(memory.HeapInuse>>20), "heap-MiB")
	})
	b.Run("zcat", func(b *testing.B) {
		files, _ := filepath.Glob(n.AuditPath("audit-*.log.gz"))
		for b.Loop() {
			n.Succeeds(exec.Command("zcat", files...).Run())
		}
	})
}
