package search

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/signet-kms/signet/audit"
)

// fact is a request or a batch item, with everything about it in one flat record.
type fact struct {
	audit.Record
	head, line *audit.Record // the request's record, and the one that has the item
	items      int64
	counted    bool
}

type dice struct{ *rand.Rand }

func (d dice) of(values ...string) string { return values[d.IntN(len(values))] }
func (d dice) name(prefix string, n int) string {
	return prefix + strconv.Itoa(d.IntN(n))
}

func (d dice) request(id int) (recs []*audit.Record, facts []fact) {
	r := &audit.Record{
		Type: audit.TypeRequest, RequestID: fmt.Sprint("r", id), Operation: d.of("transit/sign", "jwt/sign", "jwt/verify"),
		Accessor: d.name("w", 30), DisplayName: d.name("w", 5), Application: d.of("", "w1", "b\u00fc\"ro\n"),
		Remote: d.name("10.0.", 3) + d.name(".", 20), Key: d.name("k", 12), KID: d.name("kid", 20), Outcome: audit.OutcomeOK,
	}
	if d.IntN(2) == 0 {
		r.Key, r.Issuer = "", r.Key
	}
	fill := func(r audit.Record) audit.Record {
		r.JTI, r.Input, r.KeyVersion = d.name("j", 3000), d.name("h", 3000), 1+d.Uint32N(3)
		if d.IntN(8) == 0 {
			r.Outcome, r.Code = audit.OutcomeRefused, d.name("c", 3)
		}
		return r
	}
	kind := d.IntN(10)
	if kind < 2 {
		recs, facts = append(recs, r), append(facts, fact{*r, r, r, 0, true})
		for n := range 1 + d.IntN(6) {
			chunk := &audit.Record{Type: audit.TypeChunk, RequestID: r.RequestID, Chunk: n + 1}
			for range 2 {
				it := fill(*r)
				chunk.Hashes = append(chunk.Hashes, audit.ItemHash{JTI: it.JTI, Input: it.Input, Code: it.Code, KeyVersion: it.KeyVersion})
				facts = append(facts, fact{it, r, chunk, 1, true})
				r.Items++
			}
			recs = append(recs, chunk)
		}
		if !slices.ContainsFunc(facts[1:], func(x fact) bool { return x.Outcome == audit.OutcomeOK }) {
			facts[0].Outcome = audit.OutcomeRefused
		}
		return recs, facts
	}
	if kind == 2 {
		intent, crash := new(*r), d.IntN(20) == 0
		intent.Type, intent.Outcome, r.Type = audit.TypeIntent, "", audit.TypeOutcome
		if recs, facts = append(recs, intent), append(facts, fact{*intent, intent, intent, 1, crash}); crash {
			return recs, facts
		}
	}
	*r = fill(*r)
	return append(recs, r), append(facts, fact{*r, r, r, 1, true})
}

// filter returns a filter that x is likely to match, and the same as a naive predicate.
func (d dice) filter(x fact) (f Filter, naive func(*fact) bool) {
	var tests []func(*fact) bool
	for _, kind := range d.Perm(13)[:d.IntN(4)] {
		var test func(*fact) bool
		switch kind {
		case 0:
			f.Who = cmp.Or(d.of(x.Application, x.Accessor), x.DisplayName)
			test = func(y *fact) bool { return slices.Contains([]string{y.Accessor, y.DisplayName, y.Application}, f.Who) }
		case 1:
			f.Address = d.of(x.Remote, "10.0.1.0/24")
			test = func(y *fact) bool {
				return y.Remote == f.Address || y.Remote[:7]+"0/24" == f.Address
			}
		case 2:
			f.RequestID, test = x.RequestID, func(y *fact) bool { return y.RequestID == x.RequestID }
		case 3:
			f.Operation, test = d.of(x.Operation, "jwt/*"), func(y *fact) bool { return strings.HasPrefix(y.Operation, strings.Trim(f.Operation, "*")) }
		case 4:
			f.Key, test = x.Key+x.Issuer, func(y *fact) bool { return y.Key+y.Issuer == f.Key }
		case 5:
			f.KeyVersion, test = 2, func(y *fact) bool { return y.KeyVersion == 2 }
		case 6:
			f.KID, test = x.KID, func(y *fact) bool { return y.KID == x.KID }
		case 7:
			f.JTI, test = cmp.Or(x.JTI, "j1"), func(y *fact) bool { return y.JTI == f.JTI }
		case 8:
			f.Outcome, test = d.of("ok", "refused"), func(y *fact) bool { return y.Outcome == f.Outcome }
		case 9:
			f.Code, test = "c1", func(y *fact) bool { return y.Code == "c1" }
		case 10:
			f.Hashes, test = []string{"h1", cmp.Or(x.Input, "h2")}, func(y *fact) bool { return slices.Contains(f.Hashes, y.Input) }
		case 11:
			f.From, test = x.head.Time, func(y *fact) bool { return !y.head.Time.Before(f.From) }
		case 12:
			f.To, test = x.head.Time.Add(time.Duration(d.IntN(2))), func(y *fact) bool { return y.head.Time.Before(f.To) }
		}
		tests = append(tests, test)
	}
	return f, func(y *fact) bool {
		return !slices.ContainsFunc(tests, func(test func(*fact) bool) bool { return !test(y) })
	}
}

// Searches agree with a naive scan while the log is written, rotated, compressed and pruned, under
// a clock that also steps back. SIGNET_TEST_SEARCH is a duration for a longer run, and
// SIGNET_TEST_SEARCH_SEED another seed.
func TestAgainstNaiveScan(t *testing.T) {
	t.Parallel()
	length, _ := time.ParseDuration(os.Getenv("SIGNET_TEST_SEARCH"))
	seed, _ := strconv.ParseUint(os.Getenv("SIGNET_TEST_SEARCH_SEED"), 10, 64)
	writer, asker := dice{rand.New(rand.NewPCG(seed, 1))}, dice{rand.New(rand.NewPCG(seed, 2))}
	log := open(t, audit.Options{RotateSize: 350_000, KeepSize: 150_000, Now: func() time.Time {
		now := time.Now()
		return now.Add(-time.Duration(now.UnixMicro()%50) * time.Millisecond)
	}})
	var facts []fact
	id := 0
	write := func() {
		for range 60 {
			id++
			recs, more := writer.request(id)
			if err := log.Append(recs...); err != nil {
				t.Error(err)
			}
			facts = append(facts, more...)
		}
	}
	write()
	var wg sync.WaitGroup
	defer wg.Wait()
	for round, begin := 0, time.Now(); !t.Failed() && (round < 100 && time.Since(begin) < 10*time.Second || log.Stats().Pruned == 0 || time.Since(begin) < length); round++ {
		known := facts
		wg.Go(write)
		first := checkQuestion(t, log, asker, known)
		wg.Wait()
		facts = slices.DeleteFunc(facts, func(x fact) bool { return x.line.Seq < first })
		time.Sleep(60 * time.Millisecond) // the archiver acts only once a second
	}
}

// checkQuestion asks one question in pages, some of which end at a deadline. It returns the first
// seq that is still on disk.
func checkQuestion(t *testing.T, log *audit.Log, d dice, facts []fact) uint64 {
	filter, naive := d.filter(facts[d.IntN(len(facts))])
	after, before := uint64(d.IntN(2))*facts[d.IntN(len(facts))].line.Seq, facts[len(facts)-1-d.IntN(30)].line.Seq
	var matching []fact
	for i := range facts {
		if naive(&facts[i]) {
			matching = append(matching, facts[i])
		}
	}
	deadline := func() context.Context {
		ctx, cancel := context.WithTimeout(t.Context(), []time.Duration{0, time.Millisecond, time.Hour}[d.IntN(3)])
		t.Cleanup(cancel)
		return ctx
	}
	examined := func(p *Progress, seq, from, to uint64) bool {
		return from <= seq && seq <= to && seq >= p.Covers.FirstSeq &&
			!slices.ContainsFunc(p.Holes, func(h Hole) bool { return h.Cause == audit.HolePruned && h.From <= seq && seq <= h.To })
	}

	q := Query{Filter: filter, After: after, Before: before, NewestFirst: d.IntN(2) == 0, Limit: 1 + len(matching)/(1+d.IntN(5)), Bytes: d.IntN(2) * 200_000}
	for more := true; more; {
		r := find(deadline(), t, log, q)
		from, to := q.After+1, q.Before-1
		if more = r.Stopped != ""; more && q.NewestFirst {
			from, q.Before = r.Cursor, r.Cursor
		} else if more {
			to, q.After = r.Cursor, r.Cursor
		}
		var want []uint64
		for _, x := range matching {
			want = append(want, x.head.Seq, x.line.Seq)
		}
		slices.Sort(want)
		want = slices.DeleteFunc(slices.Compact(want), func(seq uint64) bool { return !examined(&r.Progress, seq, from, to) })
		if q.NewestFirst {
			slices.Reverse(want)
		}
		got := seqs(slices.DeleteFunc(r.Hits, func(h Hit) bool { return strings.Contains(h.Line, `"type":"node"`) }))
		if !slices.Equal(got, want) {
			t.Fatalf("%+v\n%+v\ngot  %v\nwant %v", q, r.Progress, got, want)
		}
	}

	for {
		c, err := Count(deadline(), log, CountQuery{Filter: filter, After: after, Before: before, By: []string{"key", "accessor"}, Every: time.Second, Groups: d.IntN(2) * 50})
		must(t, err)
		to := before - 1
		if c.Stopped != "" {
			to = c.Cursor
		}
		got, want, seen := map[string][2]int64{}, map[string][2]int64{}, map[uint64]int64{}
		for _, g := range c.Groups {
			got[fmt.Sprint(g.Values[0], g.Values[1], " ", g.Start.Unix())] = [2]int64{g.Requests, g.Items}
		}
		for _, x := range matching {
			if x.counted && examined(&c.Progress, x.head.Seq, after+1, to) {
				k := fmt.Sprint(x.Key+x.Issuer, x.Accessor, " ", x.head.Time.Unix())
				want[k], seen[x.head.Seq] = [2]int64{want[k][0] + 1 - seen[x.head.Seq], want[k][1] + x.items}, 1
			}
		}
		if c.Unpaired == 0 && (!maps.Equal(got, want) || c.Total.Requests != int64(len(seen))) {
			t.Fatalf("%+v after %d\n%+v\ngot  %v\nwant %v", filter, after, c.Progress, got, want)
		}
		if after = c.Cursor; c.Stopped == "" {
			return c.Covers.FirstSeq
		}
	}
}
