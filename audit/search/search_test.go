package search

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/signet-kms/signet/audit"
)

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func open(t testing.TB, o audit.Options) *audit.Log {
	if o.Durability = audit.DurabilityOS; o.Dir == "" {
		o.Dir = t.TempDir()
	}
	log, err := audit.Open(o)
	must(t, err)
	t.Cleanup(func() { must(t, log.Close()) })
	return log
}

func find(ctx context.Context, t *testing.T, log *audit.Log, q Query) *Result {
	t.Helper()
	r, err := Find(ctx, log, q)
	must(t, err)
	return r
}

func seqs(hits []Hit) (all []uint64) {
	for _, h := range hits {
		all = append(all, h.Seq)
	}
	return all
}

func sampleLog(t *testing.T, dir string) *audit.Log {
	log := open(t, audit.Options{Dir: dir})
	must(t, log.Append([]*audit.Record{
		2:  {Type: "request", RequestID: "a", Application: "shop", Key: "web", Outcome: "ok", Items: 3, Remote: "::ffff:10.0.0.1"},
		3:  {Type: "chunk", RequestID: "a", Hashes: []audit.ItemHash{{KeyVersion: 1}, {KeyVersion: 2, Code: "bad"}}},
		4:  {Type: "chunk", RequestID: "a", Hashes: []audit.ItemHash{{KeyVersion: 1, JTI: "j", Claims: []audit.Claim{{Name: "sub", Value: "h"}}}}},
		5:  {Type: "outcome", RequestID: "a", Key: "web", Outcome: "withheld"},
		6:  {Type: "request", Operation: "transit/datakey", Path: "pay/datakey/wrapped/db", Outcome: "refused", Code: "denied", Remote: "2001:DB8::1"},
		7:  {Type: "summary", Outcome: "refused", Count: 12, Fields: map[string]string{"denied": "10", "other": "2", "since": "2026-01-01T00:00:00Z"}},
		8:  {Type: "intent", RequestID: "a", Operation: "transit/reserve-encryptions", Key: "web", Proposal: "1"},
		9:  {Type: "outcome", RequestID: "a", Operation: "transit/reserve-encryptions", Key: "web", Proposal: "1", Outcome: "ok"},
		10: {Type: "intent", RequestID: "b", Key: "lost", Proposal: "2"},
	}[2:]...))
	return log
}

func TestFiltersAndTotals(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		dir := t.TempDir()
		log := sampleLog(t, dir)
		check := func() {
			for _, c := range []struct {
				filter Filter
				want   string // seqs, requests, items
			}{
				{Filter{}, "[1 2 3 4 5 6 7 8 9 10] 15 17"},
				{Filter{Key: "web"}, "[2 3 4 5 8 9] 1 3"},
				{Filter{Key: "db"}, "[6] 1 1"},
				{Filter{Key: "lost"}, "[10] 1 1"},
				{Filter{Application: "shop", Hashes: []string{"h"}}, "[2 4] 1 1"},
				{Filter{JTI: "j", KeyVersion: 2}, "[] 0 0"},
				{Filter{KID: "kid", KIDKey: "web", KIDVersion: 2}, "[2 3] 1 1"},
				{Filter{Code: "denied"}, "[6 7] 11 11"},
				{Filter{Outcome: "refused"}, "[2 3 6 7] 14 14"},
				{Filter{Outcome: "withheld"}, "[5] 1 1"},
				{Filter{Address: "10.0.0.1"}, "[2 3 4] 1 3"},
				{Filter{Address: "::ffff:10.9.9.9/104"}, "[2 3 4] 1 3"},
				{Filter{Address: "2001:db8:0::1"}, "[6] 1 1"},
				{Filter{Type: "intent"}, "[8 10] 2 2"},
				{Filter{Type: "chunk"}, "[3 4] 1 3"},
				{Filter{Operation: "transit/reserve-encryptions"}, "[8 9] 1 1"},
				{Filter{Operation: "audit/*"}, "[1] 1 1"},
			} {
				r := find(t.Context(), t, log, Query{Filter: c.filter, Before: 11})
				n, err := Count(t.Context(), log, CountQuery{Filter: c.filter, Before: 11})
				must(t, err)
				if got := fmt.Sprint(seqs(r.Hits), n.Total.Requests, n.Total.Items); got != c.want {
					t.Errorf("%+v: %s, want %s", c.filter, got, c.want)
				}
			}
		}
		check()
		compressFirst(t, log, dir)
		check()
	})
}

func TestLimits(t *testing.T) {
	t.Parallel()
	log := sampleLog(t, "")
	r := find(t.Context(), t, log, Query{After: 2, Bytes: 1})
	if len(r.Hits) != 1 || r.Stopped != StoppedBytes || r.Cursor != 3 || !strings.Contains(r.Hits[0].Request, "shop") {
		t.Errorf("%+v", r)
	}
	for _, q := range []CountQuery{{By: []string{"code"}, Groups: 2}, {By: []string{"code"}, Bytes: 2 * tallyBytes}} {
		c, err := Count(t.Context(), log, q)
		must(t, err)
		if len(c.Groups) != 2 || c.Stopped != StoppedGroups {
			t.Errorf("%+v", c)
		}
	}
	for _, name := range append(Fields(), "fields.since") {
		_, err := Count(t.Context(), log, CountQuery{By: []string{name}})
		must(t, err)
	}
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if _, err := Find(ctx, log, Query{}); !errors.Is(err, context.Canceled) {
		t.Error(err)
	}
}

func TestManyHolesStopASearch(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	log := open(t, audit.Options{Dir: dir})
	for range MaxHoles + 1 {
		must(t, log.Append(&audit.Record{Key: "k"}, &audit.Record{}))
	}
	f, err := os.OpenFile(filepath.Join(dir, "audit.log"), os.O_WRONLY, 0)
	must(t, err)
	text, err := os.ReadFile(f.Name())
	must(t, err)
	_, err = f.WriteString(strings.ReplaceAll(string(text), `"key"`, `"kex"`))
	must(t, errors.Join(err, f.Close()))
	r := find(t.Context(), t, log, Query{Limit: MaxLimit})
	if rest := find(t.Context(), t, log, Query{After: r.Cursor}); r.Stopped != StoppedHoles || len(r.Holes) != MaxHoles || len(rest.Holes) != 1 {
		t.Errorf("%q after %d holes, then %v", r.Stopped, len(r.Holes), rest.Holes)
	}
}

func TestInvalidQuestions(t *testing.T) {
	for _, q := range []Query{
		{Limit: -1}, {Bytes: -1}, {Filter: Filter{Address: "host"}}, {Filter: Filter{Hashes: []string{""}}},
		{Filter: Filter{Hashes: strings.Fields(strings.Repeat("h ", MaxHashes+1))}}, {Filter: Filter{From: time.Unix(2, 0), To: time.Unix(1, 0)}},
	} {
		if _, err := Find(t.Context(), nil, q); !errors.Is(err, ErrInvalid) {
			t.Errorf("%+v: %v", q, err)
		}
	}
	for _, q := range []CountQuery{
		{By: []string{"colour"}}, {By: []string{"fields."}}, {By: Fields()}, {Every: time.Millisecond}, {Groups: -1}, {Bytes: -1}, {Filter: Filter{Address: "10/8"}},
	} {
		if _, err := Count(t.Context(), nil, q); !errors.Is(err, ErrInvalid) {
			t.Errorf("%+v: %v", q, err)
		}
	}
}

func TestDeletedOldestSegmentIsMissing(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		dir := t.TempDir()
		log := sampleLog(t, dir)
		compressFirst(t, log, dir)
		must(t, os.Remove(filepath.Join(dir, fmt.Sprintf("audit-%020d.log.gz", 1))))
		for from, want := range map[time.Time]string{{}: "[{1 10 missing}] 1", time.Unix(1, 0): "[{1 10 missing}] 1", time.Now(): "[] 11"} {
			c, err := Count(t.Context(), log, CountQuery{Filter: Filter{From: from}})
			must(t, err)
			for _, p := range []Progress{c.Progress, find(t.Context(), t, log, Query{Filter: Filter{From: from}, NewestFirst: true}).Progress} {
				var holes []audit.Hole
				for _, h := range p.Holes {
					holes = append(holes, h.Hole)
				}
				if got := fmt.Sprint(holes, p.Covers.FirstSeq); got != want {
					t.Errorf("from %s: %s, want %s", from, got, want)
				}
			}
		}
	})
}
