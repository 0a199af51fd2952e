package search

import (
	"fmt"
	"io/fs"
	"math/rand/v2"
	"path/filepath"
	"strconv"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/signet-kms/signet/audit"
)

const (
	benchKeys      = 10_000
	benchCallers   = 100
	segmentRecords = 110_000 // about as many signatures as a segment of the default size has
	benchDay       = 24 * time.Hour
)

// BenchmarkOverview measures the counts of the console's overview on a week of signatures. "archived"
// stops before the active segment, which is half full.
func BenchmarkOverview(b *testing.B) {
	end := time.Date(2026, 3, 8, 12, 0, 0, 0, time.UTC)
	for _, records := range []int{1_000_000, 10_000_000} {
		b.Run(strconv.Itoa(records), func(b *testing.B) {
			log, totals, active := weekOfSignatures(b, records, end)
			week, day, byKey := end.Add(-7*benchDay), end.Add(-benchDay), []string{"mount", "key"}
			for _, c := range []struct {
				name  string
				query CountQuery
			}{
				{"hourly-chart", CountQuery{Filter: Filter{Kind: KindUse, From: week}, By: []string{"outcome"}, Every: time.Hour}},
				{"keys-week", CountQuery{Filter: Filter{Kind: KindUse, Outcome: "ok", From: week}, By: byKey}},
				{"keys-day", CountQuery{Filter: Filter{Kind: KindUse, Outcome: "ok", From: day}, By: byKey}},
				{"denied-callers", CountQuery{Filter: Filter{Outcome: "refused", From: week}, By: []string{"who"}}},
				{"callers-of-key", CountQuery{Filter: Filter{Kind: KindUse, Key: "key-1234", From: week}, By: []string{"who"}}},
			} {
				q := c.query
				q.Groups, q.Totals = MaxGroups, totals
				b.Run(c.name+"/all", func(b *testing.B) { benchCount(b, log, q) })
				q.Before = active
				b.Run(c.name+"/archived", func(b *testing.B) { benchCount(b, log, q) })
			}
		})
	}
}

func benchCount(b *testing.B, log *audit.Log, q CountQuery) {
	began := cpuTime(b)
	for b.Loop() {
		if c, err := Count(b.Context(), log, q); err != nil || c.Stopped != "" || len(c.Groups) == 0 {
			b.Fatal("the count is incomplete", err)
		}
	}
	b.ReportMetric((cpuTime(b)-began).Seconds()*1000/float64(b.N), "cpu-ms/op")
}

func cpuTime(b *testing.B) time.Duration {
	var r syscall.Rusage
	must(b, syscall.Getrusage(syscall.RUSAGE_SELF, &r))
	return time.Duration(r.Utime.Nano() + r.Stime.Nano())
}

// weekOfSignatures writes a log and its totals, and also returns the first seq of the active segment. Keys
// are chosen at random, and each has one caller. To save time, archived records have only the fields that
// totals keep.
func weekOfSignatures(b *testing.B, records int, end time.Time) (log *audit.Log, totals *Totals, active uint64) {
	var left atomic.Int64
	left.Store(int64(records))
	dir, random := b.TempDir(), rand.New(rand.NewPCG(1, 2))
	log = open(b, audit.Options{Dir: dir, RotateEvery: 8 * benchDay, Now: func() time.Time {
		return end.Add(-7 * benchDay / time.Duration(records) * time.Duration(left.Load()))
	}})
	log.SetHashKey([]byte("audit key"))
	byKey := make([]audit.Record, benchKeys)
	for i := range byKey {
		key := fmt.Sprint("key-", i)
		byKey[i] = audit.Record{
			Type: audit.TypeRequest, Operation: "transit/sign", Path: "transit/sign/" + key, Key: key,
			Application: fmt.Sprint("app-", i%benchCallers), Outcome: audit.OutcomeOK,
		}
	}
	values, group := make([]audit.Record, 100), make([]*audit.Record, 100)
	for n := left.Load(); n > 0; n = left.Add(-int64(len(group))) {
		if n%segmentRecords == segmentRecords/2 {
			_, err := log.Rotate("benchmark")
			must(b, err)
			active = log.Committed()
		}
		for i := range group {
			values[i], group[i] = byKey[random.IntN(benchKeys)], &values[i]
			if r := group[i]; n <= segmentRecords/2 {
				hash := log.Hash(audit.Domain{}, fmt.Append(nil, n, i))
				r.Input, r.Output, r.RequestID, r.Accessor, r.KID = hash, hash, hash[40:], hash[52:], hash[33:]
				r.Method, r.Remote, r.Policies, r.KeyVersion = "POST", "10.0.0.1", []string{"default", "sign"}, 1
			}
		}
		group[0].Outcome, group[0].Code = audit.OutcomeRefused, "permission_denied"
		must(b, log.Append(group...))
	}
	for plain := []string{""}; len(plain) > 0; plain, _ = filepath.Glob(filepath.Join(dir, "audit-*.log")) {
		time.Sleep(time.Second) // the archiver is compressing
	}
	totals = NewTotals(log)
	began := cpuTime(b)
	must(b, totals.update(b.Context()))
	var size int64
	must(b, filepath.Walk(filepath.Join(dir, audit.TotalsDir), func(_ string, info fs.FileInfo, err error) error {
		if err == nil {
			size += info.Size()
		}
		return err
	}))
	b.Logf("the totals took %v of CPU time and %d MiB", cpuTime(b)-began, size>>20)
	return log, totals, active
}
