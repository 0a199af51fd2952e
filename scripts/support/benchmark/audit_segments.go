package main

import (
	"bytes"
	"context"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"regexp"
	"time"
)

// Apart from one service's signatures, an old log has a few by a rarely used role, and one write of a policy.
const (
	rareRole  = "nightly"
	rareUses  = 10
	oldPolicy = "written-long-ago"
)

// A sample is a real record without its seq and time.
type sample struct {
	body   []byte
	random [][]int // for each value that differs between requests, the bounds of its match and of the value itself
}

// recordSamples are the records that an old log is made of.
type recordSamples struct{ common, rare, change []sample }

// sampleRecords has the binary under measurement write each kind of record.
func (b *bench) sampleRecords(ctx context.Context) (*recordSamples, error) {
	s, err := b.newNode(ctx, signet, auditNodeID)
	if err != nil {
		return nil, err
	}
	defer s.Kill()

	for role, count := range map[string]int{serviceRole: 200, rareRole: 1} {
		if err := s.useRole(ctx, role); err != nil {
			return nil, err
		}
		if err := signMessages(ctx, s, count); err != nil {
			return nil, err
		}
	}
	if err := s.apply(ctx, write{"sys/policies/acl/" + oldPolicy, fmt.Sprintf(`{"policy":%q}`, policy)}); err != nil {
		return nil, err
	}

	lines, err := s.activeSegment()
	if err != nil {
		return nil, err
	}
	samples := &recordSamples{
		common: samplesWith(lines, `"caller_role":"token/`+serviceRole),
		rare:   samplesWith(lines, `"caller_role":"token/`+rareRole),
		change: samplesWith(lines, oldPolicy),
	}
	if min(len(samples.common), len(samples.rare), len(samples.change)) == 0 {
		return nil, fmt.Errorf("%s doesn't record callers' roles or policy writes as the benchmark expects", s.binary)
	}
	return samples, nil
}

// samplesWith returns the records that contain text.
func samplesWith(lines []byte, text string) (samples []sample) {
	stamp := regexp.MustCompile(`^\{"seq":\d+,"time":"[^"]+",`)
	random := regexp.MustCompile(`(?:"request_id":"|hmac-sha256:)([-0-9a-f]+)`)
	for line := range bytes.Lines(lines) {
		if bytes.Contains(line, []byte(text)) {
			body := stamp.ReplaceAll(line, nil)
			samples = append(samples, sample{body: body, random: random.FindAllSubmatchIndex(body, -1)})
		}
	}
	return samples
}

// varied returns the record with a new request ID and new HMACs, so that copies compress as real records do.
func (s sample) varied(source *rand.Rand) []byte {
	body := bytes.Clone(s.body)
	for _, bounds := range s.random {
		for i := bounds[2]; i < bounds[3]; i++ {
			if body[i] != '-' {
				body[i] = "0123456789abcdef"[source.IntN(16)]
			}
		}
	}
	return body
}

// An oldLog is an audit log that the benchmark writes itself, which is much faster than sending its requests.
type oldLog struct {
	records    int // including the segments' headers
	perSegment int
	interval   time.Duration // the average time between two records
	noTotals   bool          // building the totals of thousands of segments at once takes too long
	node       *server
}

// write creates dir with uncompressed segments, which end an hour ago.
func (l *oldLog) write(ctx context.Context, dir string, samples *recordSamples) error {
	const timeFormat = "2006-01-02T15:04:05.000000000Z"
	if err := os.Mkdir(dir, 0o700); err != nil {
		return err
	}

	source := rand.New(rand.NewPCG(1, 1))
	began := time.Now().UTC().Add(-time.Hour - time.Duration(l.records)*l.interval)
	var waiting [][]byte // the records that come before the next common one
	var lines []byte
	for first := 1; first <= l.records && ctx.Err() == nil; first += l.perSegment {
		var earliest, at time.Time
		lines = lines[:0]
		for seq := first; seq < first+l.perSegment && seq <= l.records; seq++ {
			at = began.Add(time.Duration((float64(seq) + source.Float64()) * float64(l.interval)))
			if seq == first {
				earliest = at
			}

			waiting = append(waiting, l.rareRecords(seq, samples, source)...)
			if len(waiting) == 0 {
				waiting = append(waiting, samples.common[source.IntN(len(samples.common))].varied(source))
			}
			lines = fmt.Appendf(lines, `{"seq":%d,"time":"%s",%s`, seq, at.Format(timeFormat), waiting[0])
			waiting = waiting[1:]
		}

		if err := os.WriteFile(filepath.Join(dir, fmt.Sprintf("audit-%020d.log", first)), lines, 0o600); err != nil {
			return err
		}
		waiting = append([][]byte{headerAfter(first, earliest, at)}, waiting...)
	}
	return ctx.Err()
}

// rareRecords returns the records other than the service's signatures that are due at seq.
func (l *oldLog) rareRecords(seq int, samples *recordSamples, source *rand.Rand) (bodies [][]byte) {
	if distance := l.records / rareUses; seq%distance == distance/2 {
		bodies = append(bodies, samples.rare[0].varied(source))
	}
	if seq == l.records/3 {
		for _, record := range samples.change {
			bodies = append(bodies, record.body)
		}
	}
	return bodies
}

// headerAfter returns the record that begins a segment, given the first seq and the times of the previous segment.
func headerAfter(previous int, earliest, latest time.Time) []byte {
	const format = `"type":"node","node":%q,"operation":"audit/segment","outcome":"ok","fields":{"format":"1",` +
		`"previous":"%d","previous_earliest":%q,"previous_latest":%q,"reason":"size"}}` + "\n"
	return fmt.Appendf(nil, format,
		auditNodeID, previous, earliest.Format(time.RFC3339Nano), latest.Format(time.RFC3339Nano))
}
