package search

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/signet-kms/signet/audit"
)

const (
	buildURL    = "https://Ann@ci.example/results?buildId=4711"
	otherURL    = "https://Ann@ci.example/results?buildId=4712"
	redactedURL = "https://[redacted]@ci.example/results?[redacted]"
)

// urlLog returns a log with buildURL in plaintext at seq 2, redacted at seq 4, and with HMACs at seq 5. Seq 6 has
// otherURL with HMACs.
func urlLog(t *testing.T, dir string, record func(url string) *audit.Record) *audit.Log {
	older, err := audit.Open(audit.Options{Dir: dir, Durability: audit.DurabilityOS})
	must(t, err)
	must(t, older.Append(record("PLAINTEXT")))
	must(t, older.Close())

	path := filepath.Join(dir, "audit.log")
	text, err := os.ReadFile(path)
	must(t, err)
	must(t, os.WriteFile(path, []byte(strings.ReplaceAll(string(text), "PLAINTEXT", buildURL)), 0o600))

	log := open(t, audit.Options{Dir: dir})
	must(t, log.Append(record(buildURL)))
	log.SetHashKey([]byte("audit key"))
	must(t, log.Append(record(buildURL), record(otherURL)))
	return log
}

func TestURLsAreFoundInEveryForm(t *testing.T) {
	t.Parallel()
	byText := func(url string) Filter { return Filter{Texts: []string{url}} }
	byJTI := func(url string) Filter { return Filter{JTI: url} }
	byKID := func(url string) Filter { return Filter{KID: url} }

	for name, c := range map[string]struct {
		record func(url string) *audit.Record
		filter func(url string) Filter
	}{
		"correlation ID": {
			func(url string) *audit.Record { return &audit.Record{Trace: &audit.Trace{CorrelationID: url}} },
			func(url string) Filter { return Filter{CorrelationID: url} },
		},
		"display name": {
			func(url string) *audit.Record { return &audit.Record{DisplayName: url} },
			func(url string) Filter { return Filter{Who: url} },
		},
		"jti":  {func(url string) *audit.Record { return &audit.Record{JTI: url} }, byJTI},
		"item": {func(url string) *audit.Record { return &audit.Record{Hashes: []audit.ItemHash{{JTI: url}}} }, byJTI},
		"kid":  {func(url string) *audit.Record { return &audit.Record{KID: url} }, byKID},
		"recipient": {
			func(url string) *audit.Record { return &audit.Record{Fields: fields{"encrypted_kid": url}} },
			byKID,
		},
		"audience": {
			func(url string) *audit.Record {
				return &audit.Record{Claims: []audit.Claim{{Name: "aud", Value: `["api","` + url + `"]`}}}
			},
			byText,
		},
	} {
		synctest.Test(t, func(t *testing.T) {
			dir := t.TempDir()
			log := urlLog(t, dir, c.record)
			wantFound := func(f Filter, after uint64, want string) {
				t.Helper()
				r := find(t.Context(), t, log, Query{Filter: f, After: after, Before: 7})
				if got := fmt.Sprint(seqs(r.Hits), r.Doubts); got != want {
					t.Errorf("%s: the seqs and doubts are %s, want %s", name, got, want)
				}
			}

			check := func(by func(string) Filter) {
				wantFound(by(buildURL), 0, "[2 5] [url]")
				wantFound(by(otherURL), 4, "[6] []")
				wantFound(by(redactedURL), 0, "[4 5 6] []")
				wantFound(by("https://Ann@ci.example/other?buildId=4711"), 0, "[] []")
				wantFound(Filter{Exclude: []Filter{by(buildURL)}}, 0, "[1 3 4 6] []")
			}
			check(c.filter)
			check(byText)
			wantFound(byText("sha256"), 0, "[] []")

			compressFirst(t, log, dir)
			check(c.filter)
		})
	}
}

func TestSealedNodeCannotSearchForAURL(t *testing.T) {
	t.Parallel()
	_, err := Find(t.Context(), open(t, audit.Options{}), Query{Filter: Filter{JTI: buildURL}})
	if !errors.Is(err, ErrNoKey) {
		t.Errorf("got %v, want ErrNoKey", err)
	}
}
