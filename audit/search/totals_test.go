package search

import (
	"bytes"
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/signet-kms/signet/audit"
)

// totaledLog is a log with totals and a clock that the test sets. It must be used in a synctest bubble.
type totaledLog struct {
	*audit.Log
	t       *testing.T
	options audit.Options
	totals  *Totals
	clock   atomic.Int64    // Unix nanoseconds
	pending []*audit.Record // outcomes that are yet to be written
}

func newTotaledLog(t *testing.T, keepSize int64) *totaledLog {
	l := &totaledLog{t: t}
	l.clock.Store(time.Date(2026, 3, 1, 20, 0, 0, 0, time.UTC).UnixNano())
	l.options = audit.Options{Dir: t.TempDir(), Node: "n1", KeepSize: keepSize, Now: l.now}
	l.restart()
	return l
}

func (l *totaledLog) now() time.Time { return time.Unix(0, l.clock.Load()).UTC() }

func (l *totaledLog) restart() {
	if l.Log != nil {
		must(l.t, l.Close())
	}
	l.Log = open(l.t, l.options)
	l.SetHashKey([]byte("audit key"))
	l.totals = NewTotals(l.Log)
	l.totals.free = func() int64 { return audit.TotalsBuildSpace }
}

// settle lets the background work run. It takes no real time.
func settle() {
	time.Sleep(4 * time.Second)
	synctest.Wait()
}

func (l *totaledLog) archive() {
	_, err := l.Rotate("test")
	must(l.t, err)
	settle()
}

// update works around damage that it finds on its way, as Run does.
func (l *totaledLog) update() {
	err := errBadBlock
	for errors.Is(err, errBadBlock) {
		err = l.totals.update(l.t.Context())
	}
	must(l.t, err)
}

func (l *totaledLog) glob(pattern string) []string {
	names, err := filepath.Glob(filepath.Join(l.options.Dir, pattern))
	must(l.t, err)
	return names
}

func (l *totaledLog) edit(name string, change func([]byte) []byte) {
	data, err := os.ReadFile(name)
	must(l.t, err)
	must(l.t, os.WriteFile(name, change(data), 0o600))
}

// anyBatch returns a record of any type, with its chunks.
func (d dice) anyBatch() []*audit.Record {
	key, mount := d.name("k", 3), d.of("transit", "team/eu")
	all := []audit.Record{
		{Operation: "transit/sign", Path: mount + "/sign/" + key, Key: d.of(key, key, "")},
		{Operation: "transit/rewrap", Path: mount + "/rewrap/" + key, Key: key, KeyVersion: 2},
		{Operation: "transit/keys/read", Method: "GET", Path: mount + "/keys/" + key},
		{Operation: "transit/keys/list", Method: "LIST", Path: mount + "/keys"},
		{Path: d.of(mount+"/datakey/wrapped/"+key, "auth/ci/login", "jwt/sign/k1/p", "nowhere")},
		{Operation: "jwt/sign", Path: "jwt/sign/" + key + "/p", Issuer: key, Key: d.of("", "k0"), Profile: d.name("p", 2), JTI: d.of("", "j")},
		{Operation: "jwt/revoke", Path: "jwt/revoke/" + key, Issuer: key,
			Fields: map[string]string{"encrypted_key": d.of("", "k1"), "dry_run": d.of("", "true")}},
		{Operation: "auth/approle/login", Path: "auth/ci/login", Fields: map[string]string{"role": d.name("r", 2), "new_policies": "p"}},
		{Operation: d.of("auth/token/renew", "auth/token/use"), Path: d.of("auth/token/renew", "auth/token/renew-self")},
		{Operation: "sys/remount", Path: "sys/remount", Fields: map[string]string{"mount": d.of("", "old"), "to": mount}},
		{Type: audit.TypeIntent, Operation: "transit/keys/rotate", Path: mount + "/keys/" + key + "/rotate", Key: key, Proposal: "1"},
		{Type: audit.TypeOutcome, Operation: "transit/sign", Path: mount + "/sign/" + key, Outcome: audit.OutcomeWithheld},
		{Type: audit.TypeSummary, Count: 7, Fields: map[string]string{"denied": "5", "other": d.of("2", "x")}},
		{Type: audit.TypeNode, Operation: "alarm/raised", Fields: map[string]string{"request_id": "sample", "application": "shop"}},
	}
	r := &all[d.IntN(len(all))]
	if r.Type != audit.TypeNode && r.Type != audit.TypeSummary {
		r.Type, r.Method, r.RequestID = cmp.Or(r.Type, audit.TypeRequest), cmp.Or(r.Method, "POST"), d.name("r", 1<<30)
		r.Accessor, r.DisplayName, r.Application = d.of("", "a1", "a2"), d.of("", "ci"), d.of("", "shop", "b\u00fc\"ro\n")
	}
	if r.Type == audit.TypeIntent {
		return []*audit.Record{r}
	}
	if r.Outcome = cmp.Or(r.Outcome, d.of("ok", "ok", "ok", "refused", "refused", "failed")); r.Outcome != audit.OutcomeOK {
		r.Code = d.of("denied", "not_found", "unsupported_path")
	}
	if r.Type != audit.TypeRequest || d.IntN(3) != 0 {
		return []*audit.Record{r}
	}
	var items []audit.ItemHash
	for range 1 + d.IntN(4) {
		items = append(items, audit.ItemHash{Code: d.of("", "", "bad", "old"), KeyVersion: d.Uint32N(3)})
	}
	if r.Items = len(items); r.JTI != "" {
		r.Hashes = items
		return []*audit.Record{r}
	}
	return []*audit.Record{r, {Type: audit.TypeChunk, RequestID: r.RequestID, Chunk: 1, Hashes: items}}
}

// write appends n batches. The clock jumps in both directions, and outcomes follow their intents at a distance.
func (l *totaledLog) write(d dice, n int) {
	for range n {
		if l.clock.Add(d.Int64N(int64(time.Minute))); d.IntN(60) == 0 {
			l.clock.Add(d.Int64N(int64(9*time.Hour)) - int64(2*time.Hour))
		}
		batch := d.anyBatch()
		if outcome := *batch[0]; outcome.Type == audit.TypeIntent {
			outcome.Type, outcome.Outcome = audit.TypeOutcome, audit.OutcomeOK
			l.pending = append(l.pending, &outcome)
		} else if d.IntN(20) == 0 {
			batch, l.pending = append(batch, l.pending...), nil
		}
		must(l.t, l.Append(batch...))
	}
}

func (d dice) anyFilter(fields int) (f Filter) {
	for range fields {
		[]func(){
			func() { f.Kind = d.of(Kinds()...) },
			func() { f.Outcome = d.of("ok", "refused", "withheld") },
			func() {
				f.Operation = d.of("transit/datakey", "transit/*", "team/*", "auth/*", "auth/token/use", "alarm/raised")
			},
			func() { f.Mount = d.of("transit", "team/eu", "sys", "jwt", "old", "auth/token", "auth/ci") },
			func() { f.Key = d.name("k", 3) },
			func() { f.Application = "shop" },
			func() { f.SkipReads = true },
			func() { f.Who, f.Code = d.of("", "a1"), d.of("", "denied") },
		}[d.IntN(8)]()
	}
	return f
}

func (l *totaledLog) anyQuery(d dice) CountQuery {
	q := CountQuery{Filter: d.anyFilter(d.IntN(3)), Every: []time.Duration{0, 0, time.Minute, time.Hour, 24 * time.Hour}[d.IntN(5)]}
	for range d.IntN(3) {
		q.By = append(q.By, d.of(append(Fields(), "key", "who", "fields.role", "fields.encrypted_key", "fields.to")...))
	}
	at := l.now().Add(-time.Duration(d.Int64N(int64(20 * time.Hour)))).Truncate(time.Duration(d.IntN(2)) * time.Hour)
	switch d.IntN(8) {
	case 0:
		q.Filter.From = at
	case 1:
		q.Filter.To = at
	case 2:
		q.After = d.Uint64N(l.Committed())
	case 3:
		q.Filter.ToSeq = d.Uint64N(l.Committed())
	case 4:
		q.Filter.Exclude = []Filter{d.anyFilter(1)}
	}
	return q
}

// countAll adds up the pages of a count. The result also has the total and the holes.
func (l *totaledLog) countAll(q CountQuery) map[string]Tally {
	sums := map[string]Tally{}
	add := func(name string, more Tally) {
		more.Add(sums[name])
		sums[name] = more
	}
	for {
		c, err := Count(l.t.Context(), l.Log, q)
		must(l.t, err)
		add("total", c.Total)
		add("unpaired", Tally{Requests: c.Unpaired})
		for _, g := range c.Groups {
			add(fmt.Sprintf("%v %q", g.Start, g.Values), g.Tally)
		}
		for _, h := range c.Holes {
			add(h.Cause, Tally{Items: int64(h.To - h.From + 1)})
		}
		if q.After = c.Cursor; c.Stopped == "" {
			return sums
		}
	}
}

// compare checks that q has the same result with totals as in a scan on a single page, and returns it.
func (l *totaledLog) compare(q CountQuery) map[string]Tally {
	l.t.Helper()
	q.Before = l.Committed() + 1
	scan := q
	scan.Groups, q.Totals = MaxGroups, l.totals
	got, want := l.countAll(q), l.countAll(scan)
	if !maps.Equal(got, want) {
		l.t.Fatalf("%+v\nwith totals: %v\nscanned:     %v", q, got, want)
	}
	return got
}

// expectComplete checks that intact totals cover exactly the archived segments, and that no other files remain.
func (l *totaledLog) expectComplete() {
	l.t.Helper()
	segments := l.Archived()
	var covered []audit.Span
	for _, b := range *l.totals.trees.Load() {
		covered = append(covered, b.Seqs)
		if _, err := l.totals.readSection(b.block, 0); err != nil || !b.current(l.Stamp) {
			l.t.Fatalf("the totals of %v are unusable: %v", b.Seqs, err)
		}
	}
	if missing := gaps(audit.Span{From: segments[0].From, To: segments[len(segments)-1].To}, covered); len(missing) > 0 {
		l.t.Fatalf("no totals for %v", missing)
	}
	if files := l.glob("totals/*"); len(files) != len(l.totals.blocks) {
		l.t.Fatalf("%d files for %d blocks", len(files), len(l.totals.blocks))
	}
}

// Counts with totals equal a full scan across rotation, pruning, crashes, upgrades, and damage.
// SIGNET_TEST_SEARCH_SEED selects another seed.
func TestTotalsEqualAScan(t *testing.T) {
	t.Parallel()
	seed, _ := strconv.ParseUint(os.Getenv("SIGNET_TEST_SEARCH_SEED"), 10, 64)
	synctest.Test(t, func(t *testing.T) {
		d, l := dice{rand.New(rand.NewPCG(seed, 3))}, newTotaledLog(t, 20_000)
		ask := func(n int) {
			for range n {
				q := l.anyQuery(d)
				if d.IntN(3) == 0 && q.Every != time.Minute {
					q.Groups = 5 + d.IntN(30)
				}
				l.compare(q)
			}
		}
		for round := range 15 {
			l.write(d, 20+d.IntN(80))
			l.archive()
			l.write(d, d.IntN(10))
			ask(5) // the totals lag behind the rotation and the pruning
			switch files := l.glob("totals/*"); round % 5 {
			case 1: // A crash loses outcomes and tears a file.
				l.pending = nil
				l.edit(d.of(files...), func(b []byte) []byte { return b[:d.IntN(len(b))] })
				l.restart()
			case 2: // A release without totals rotates and prunes, and then the node is upgraded.
				l.restart()
				l.write(d, 60)
				l.archive()
				l.restart()
			case 3:
				l.edit(d.of(files...), func(b []byte) []byte { b[d.IntN(len(b))]++; return b })
				must(t, os.Remove(d.of(files...)))
				ask(5)
			case 4: // The totals are those of another version, so their HMACs differ.
				l.restart()
				l.SetHashKey([]byte(d.name("version ", 1000)))
			}
			settle()
			l.update()
			ask(25)
		}
		l.expectComplete()
		if l.Extent().From == 1 {
			t.Error("nothing was pruned")
		}
	})
}

// signedLog returns a log with three archived segments in one hour, each with one signature.
func signedLog(t *testing.T) *totaledLog {
	l := newTotaledLog(t, 0)
	for range 3 {
		must(t, l.Append(&audit.Record{Type: audit.TypeRequest, Operation: "transit/sign", Key: "release", Outcome: "ok"}))
		l.archive()
	}
	l.update()
	return l
}

func TestTotalsCannotBeForged(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		l, q := signedLog(t), CountQuery{Filter: Filter{Key: "release"}}
		hide := func(b []byte) []byte { return bytes.ReplaceAll(b, []byte("release"), []byte("another")) }
		forge := func(key string) {
			l.SetHashKey([]byte(key))
			for _, b := range slices.Collect(maps.Values(l.totals.blocks)) {
				table, err := l.totals.readSection(b, withKey)
				must(t, err)
				must(t, l.totals.writeBlock(b, map[detail][]byte{withKey: hide(table), intentsSection: []byte("{}")}))
			}
			l.restart()
			l.update()
		}
		for _, name := range l.glob("totals/*") {
			l.edit(name, hide)
		}
		l.compare(q)
		l.update()
		forge("a guess")
		l.compare(q)
		l.expectComplete()

		forge("audit key")
		if q.Totals = l.totals; l.countAll(q)["total"].Requests != 0 {
			t.Error("the count does not use the totals, so this test proves nothing")
		}
	})
}

func TestTotalsDoNotHideLostRecords(t *testing.T) {
	t.Parallel()
	for _, cause := range []string{audit.HoleMissing, audit.HoleDamaged} {
		synctest.Test(t, func(t *testing.T) {
			l := signedLog(t)
			if name := l.glob("*.gz")[1]; cause == audit.HoleMissing {
				must(t, os.Remove(name))
			} else {
				l.edit(name, func(b []byte) []byte { return b[:len(b)/2] })
			}
			for range 2 {
				if got := l.compare(CountQuery{}); got["total"].Requests != 2 || got[cause].Items == 0 {
					t.Errorf("%s: %v", cause, got)
				}
				l.update()
			}
		})
	}
}

func TestTotalsAreBuiltOnlyFromTheStampedFile(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		l := signedLog(t)
		segments := l.Archived()
		clear(l.totals.blocks)
		must(t, l.totals.build(t.Context(), audit.Archived{Span: segments[0].Span, Stamp: segments[1].Stamp}, segments[0].Span))
		if len(l.totals.blocks) != 0 {
			t.Error("the records of one file were totaled under the stamp of another")
		}
	})
}

func TestTotalsAreRebuiltInTheBackground(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		l := signedLog(t)
		l.restart()
		l.SetHashKey(nil)
		ctx, cancel := context.WithCancel(t.Context())
		defer cancel()
		go l.totals.Run(ctx, func(err error) { t.Error(err) })
		if settle(); len(l.glob("totals/*")) != 4 {
			t.Error("a sealed node removed totals")
		}
		l.SetHashKey([]byte("audit key"))
		settle()
		l.expectComplete()
		must(t, os.RemoveAll(l.glob("totals")[0]))
		l.compare(CountQuery{})
		settle()
		l.archive()
		l.expectComplete()
	})
}

func TestTotalsExpireWithTheIndex(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		l := signedLog(t)
		name := l.glob("*.idx")[0]
		data, err := os.ReadFile(name)
		must(t, errors.Join(err, os.WriteFile(name+".new", data, 0o600), os.Rename(name+".new", name)))
		if l.totals.leaves()[0].current(l.Stamp) {
			t.Error("totals that were built with another index are still in use")
		}
		l.update()
		l.expectComplete()
	})
}

func TestTotalsGiveDiskSpaceBack(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		l, key := signedLog(t), []byte("audit key")
		for _, step := range []struct {
			freeMiB int64
			key     []byte
			files   int
		}{{1536, key, 4}, {1535, key, 0}, {2047, key, 0}, {2048, key, 4}, {1535, nil, 0}, {2048, key, 4}} {
			l.totals.free = func() int64 { return step.freeMiB << 20 }
			l.SetHashKey(step.key)
			l.update()
			if files := l.glob("totals/*"); len(files) != step.files {
				t.Errorf("%+v: got %d files", step, len(files))
			}
			l.compare(CountQuery{})
		}
	})
}

func TestTotalsNameALoginToAnUnmountedMethod(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		l := newTotaledLog(t, 0)
		must(t, l.Append(&audit.Record{
			Type: audit.TypeRequest, Method: "POST", Path: "auth/kubernetes/login", Outcome: "refused", Code: "unsupported_path",
		}))
		l.archive()
		l.update()
		l.expectComplete()
		l.compare(CountQuery{By: []string{"operation", "mount"}})
		l.compare(CountQuery{Filter: Filter{Operation: "auth/approle/login"}})
		l.compare(CountQuery{Filter: Filter{Kind: KindLogin}})
	})
}

func TestWorkOnABlockThatDoesNotFitIsMeasured(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		l, c := signedLog(t), new(Counts)
		w := newWalk(l.Log, &c.Progress, 0, 0, false)
		g := newGrouper(c, []string{"key"}, 0, 1, maxGroupBytes)
		column := g.columns[0]
		g.columns[0] = func(r *audit.Record, e *event) string {
			time.Sleep(time.Millisecond) // advances the bubble's clock
			return column(r, e)
		}
		n := &counting{walk: w, matcher: newMatcher(Filter{}), grouper: g, open: intents{}}
		must(t, n.addAll(t.Context(), &CountQuery{By: []string{"key"}, Totals: l.totals}))
		if n.wasted == 0 || c.Cursor == 0 {
			t.Errorf("%v of work is to be charged, and the cursor is %d", n.wasted, c.Cursor)
		}
	})
}

// An intent that stays open makes a count read the log for its outcome, and takes the room of another intent.
func TestTotalsPairAWriteAcrossBlocks(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		l, c := newTotaledLog(t, 0), new(Counts)
		for _, recordType := range []string{audit.TypeIntent, audit.TypeOutcome} {
			must(t, l.Append(&audit.Record{Type: recordType, RequestID: "r", Proposal: "1"}))
			l.archive()
			l.clock.Add(int64(24 * time.Hour))
		}
		l.update()
		l.expectComplete()
		w := newWalk(l.Log, &c.Progress, 0, 0, false)
		g := newGrouper(c, nil, time.Hour, MaxGroups, maxGroupBytes)
		n := &counting{walk: w, matcher: newMatcher(Filter{}), grouper: g, open: intents{}}
		must(t, n.addAll(t.Context(), &CountQuery{Totals: l.totals}))
		if len(n.open) != 0 || g.total.Requests != 1 {
			t.Errorf("%d open intents and %d requests", len(n.open), g.total.Requests)
		}
	})
}

func TestTotalsStayBounded(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		l := newTotaledLog(t, 0)
		const nameBytes = 4096
		for i := range maxTableBytes / nameBytes {
			name := strings.Repeat("x", nameBytes) + strconv.Itoa(i)
			must(t, l.Append(&audit.Record{Type: audit.TypeRequest, Key: "k", DisplayName: name, Outcome: "ok"}))
		}
		l.archive()
		for i := range maxIntents + 1 {
			must(t, l.Append(&audit.Record{Type: audit.TypeIntent, Key: "k", Proposal: strconv.Itoa(i)}))
		}
		l.archive()
		l.update()
		if leaves := l.totals.leaves(); !leaves[0].has(withKey) || leaves[0].has(withCaller) || leaves[1].has(0) {
			t.Errorf("sections %+v and %+v", leaves[0].Sections, leaves[1].Sections)
		}
		l.compare(CountQuery{By: []string{"key"}})
		l.compare(CountQuery{By: []string{"who"}})
	})
}

// Stored totals outlive the release that wrote them, so a change in what they contain needs a new version.
func TestTotalsVersion(t *testing.T) {
	t.Parallel()
	d, hash := dice{rand.New(rand.NewPCG(1, 1))}, sha256.New()
	for range 1000 {
		var batch []audit.Entry
		for _, r := range d.anyBatch() {
			batch = append(batch, audit.Entry{Record: audit.Parsed{Record: *r}})
		}
		b := newBuilder(0, time.Time{})
		b.addBatch(batch)
		hash.Write(b.tables[withKey|withCaller].encode())
	}
	if got := fmt.Sprintf("%s %.8x", totalsVersion, hash.Sum(nil)); got != "3 4d275906679d828a" {
		t.Errorf("got %q; unless only the test's records changed, raise totalsVersion before you update this test", got)
	}
}
