package ship

import (
	"errors"
	"fmt"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/signet-kms/signet/audit"
	"github.com/signet-kms/signet/test/harness/poll"
)

func TestTooLargeBatchesAreSplit(t *testing.T) {
	f := setup(t, audit.Options{})
	url, got := serve(t, func(body string, _ http.Header) (int, string) {
		if len(body) > 1000 {
			return 413, ""
		}
		return 200, ""
	})
	f.add(100, "k")
	f.prepare(Sink{Kind: HTTP, Target: url})
	must(t, f.drive())
	equal(t, got.String(), f.text(1))
	f.add(1, strings.Repeat("k", 1000))
	f.wantFailure("record 103 is rejected: status 413")
}

func TestBatchesThatTimeOutAreSplit(t *testing.T) {
	t.Parallel()
	for name, status := range map[string]int{"no answer": 0, "server": 408, "gateway": 504} {
		t.Run(name, func(t *testing.T) {
			f := setup(t, audit.Options{})
			url, got := serve(t, func(body string, _ http.Header) (int, string) {
				if len(body) < 8000 {
					return 200, ""
				}
				if status == 0 {
					<-t.Context().Done()
					return 503, ""
				}
				return status, ""
			})
			f.add(100, "k")
			f.start(Sink{Kind: HTTP, Target: url, Timeout: time.Second})
			poll.Eventually(t, "the sink catches up", func() bool { return f.lagRecords() == 0 })
			equal(t, withoutRepeats(got.String()), f.text(1))
		})
	}
}

func TestRequestsShrinkForA429AndRecover(t *testing.T) {
	t.Parallel()
	for _, kind := range []string{HTTP, Splunk, Elastic, Loki} {
		for _, retryAfter := range []string{"", "1"} {
			t.Run(kind+retryAfter, func(t *testing.T) {
				f := setup(t, audit.Options{})
				var limit atomic.Int64
				limit.Store(10_000)
				url, got := answerAll(t, kind, func(body string, h http.Header) int {
					if h.Set("Retry-After", retryAfter); int64(len(body)) > limit.Load() {
						return 429
					}
					return 0
				})
				f.add(300, "k")
				f.prepare(Sink{Kind: kind, Target: url})
				poll.Eventually(t, "the backlog arrives", func() bool { return f.drive() == nil })
				equal(t, strings.Count(got.String(), "transit/sign"), 300)

				limit.Store(1 << 30)
				for range 100 {
					f.add(1, "k")
					must(t, f.drive())
				}
				equal(t, f.transport.(*httpTransport).maxBytes, maxBatchBytes)
			})
		}
	}
}

// Smaller requests would only get less through a limit on their number.
func TestRateLimitDoesNotShrinkRequests(t *testing.T) {
	t.Parallel()
	for retryAfter, want := range map[string]struct{ attempts, requests int64 }{"": {5, 10}, "1": {1, 1}} {
		t.Run(retryAfter, func(t *testing.T) {
			f := setup(t, audit.Options{})
			var requests atomic.Int64
			url, _ := answerAll(t, HTTP, func(_ string, h http.Header) int {
				if h.Set("Retry-After", retryAfter); requests.Add(1) <= want.requests {
					return 429
				}
				return 0
			})
			f.add(300, "k")
			f.prepare(Sink{Kind: HTTP, Target: url})
			for range want.attempts {
				f.wantFailure("status 429")
			}
			must(t, f.drive())
			equal(t, requests.Load(), want.requests+1)
		})
	}
}

// The receiver takes placeholders and the node's own records, which lie between the others.
func TestSkipEndsAtAFaultOfTheSetup(t *testing.T) {
	t.Parallel()
	for _, kind := range []string{HTTP, Splunk, Elastic, Loki} {
		for _, status := range []int{400, 413, 422} {
			t.Run(fmt.Sprint(kind, status), func(t *testing.T) {
				f := setup(t, audit.Options{})
				var mended atomic.Bool
				url, got := answerAll(t, kind, func(body string, _ http.Header) int {
					if strings.Contains(body, "release") && !mended.Load() {
						return status
					}
					return 0
				})
				for i := range maxSkipped + 5 {
					f.add(1, fmt.Sprint("release", i))
					f.add(1, "")
				}
				f.prepare(Sink{Kind: kind, Target: url, SkipRejected: true})
				for range 2 * rejections * maxSkipped {
					f.wantFailure("is rejected")
				}
				equal(t, f.lost[causeRejected].Load(), maxSkipped)
				contains(t, f.messages.String(), "stopped skipping")
				mended.Store(true)
				must(t, f.drive())
				equal(t, strings.Count(got.String(), "release"), 5)
			})
		}
	}
}

func TestSkipGoesOnForExceptions(t *testing.T) {
	t.Parallel()
	for name, between := range map[string]func(*fixture){
		"similar records pass": func(f *fixture) { f.add(1, "k") },
		"they are rare":        func(f *fixture) { f.add(skipMemory/(maxSkipped-2), "other") },
	} {
		t.Run(name, func(t *testing.T) {
			f := setup(t, audit.Options{})
			url, _ := answerAll(t, HTTP, func(body string, _ http.Header) int {
				if strings.Contains(body, "poison") {
					return 400
				}
				return 0
			})
			for range maxSkipped + 2 {
				must(t, f.log.Append(&audit.Record{Operation: "transit/sign", Key: "k", JTI: "poison"}))
				between(f)
			}
			f.prepare(Sink{Kind: HTTP, Target: url, SkipRejected: true})
			poll.Eventually(t, "the sink catches up", func() bool { return f.drive() == nil })
			equal(t, f.lost[causeRejected].Load(), maxSkipped+2)
		})
	}
}

// Loki and Elasticsearch store the rest of a batch, so every retry would repeat it.
func TestRejectedRecordIsRetriedAlone(t *testing.T) {
	f := setup(t, audit.Options{})
	var lines atomic.Int64
	url, _ := serve(t, func(body string, _ http.Header) (int, string) {
		lines.Add(int64(strings.Count(body, "\n")))
		return 400, ""
	})
	f.add(100, "k")
	f.prepare(Sink{Kind: HTTP, Target: url})
	f.wantFailure("record 1 is rejected")
	lines.Store(0)
	f.wantFailure("record 1 is rejected")
	equal(t, lines.Load(), 1)
}

func TestRejectedRecord(t *testing.T) {
	f := setup(t, audit.Options{})
	url, got := serve(t, func(body string, _ http.Header) (int, string) {
		if strings.Contains(body, "poison") || strings.Contains(body, opLost) {
			return 400, ""
		}
		return 200, ""
	})
	f.add(5, "k")
	f.add(1, "poison")
	f.add(5, "k")
	f.prepare(Sink{Kind: HTTP, Target: url})
	for range 2 * rejections {
		f.wantFailure("record 7 is rejected")
	}
	equal(t, got.String()+f.text(7), f.text(1))
	f.save()

	f.start(Sink{Kind: HTTP, Target: url, SkipRejected: true})
	poll.Eventually(t, "the sink catches up", func() bool { return f.lagRecords() == 0 })
	equal(t, strings.Count(got.String(), "\n"), int(f.log.Committed()))
	equal(t, strings.Count(got.String(), opRejected), 2) // the record, and the record of its loss
	equal(t, f.lost[causeRejected].Load(), 2)
	contains(t, f.text(1), `"reason":"rejected","seqs":"7-7"`)
}

func TestSecretIsReadForEveryRequest(t *testing.T) {
	t.Parallel()
	secret, failure := "a", error(nil)
	transport := httpTransport{Sink: Sink{TokenHeader: "X-Key", Secret: func() (string, error) { return secret, failure }}}
	req := &http.Request{Header: http.Header{}}
	for _, secret = range []string{"a", "b"} {
		must(t, transport.authorize(req, "Bearer"))
		equal(t, fmt.Sprint(req.Header), "map[X-Key:["+secret+"]]")
	}
	failure = errors.New("no file")
	equal(t, transport.authorize(req, "Bearer"), failure)
}

func TestRetryAfter(t *testing.T) {
	f := setup(t, audit.Options{})
	url, _ := serve(t, func(_ string, h http.Header) (int, string) { h.Set("Retry-After", "90"); return 429, "" })
	f.prepare(Sink{Kind: HTTP, Target: url})
	equal(t, f.fail(f.drive()), 90*time.Second)
	for text, want := range map[string]time.Duration{
		"": 0, "-1": 0, "soon": 0, "99999999999999999999": maxRetryAfter, "Thu, 01 Jan 1970 00:01:00 GMT": time.Minute,
	} {
		equal(t, parseRetryAfter(text, time.Unix(0, 0)), want)
	}
}

func TestLokiGetsOldRecordsWithTheCurrentTime(t *testing.T) {
	f := setup(t, audit.Options{Now: func() time.Time { return time.Unix(1e9, 0) }})
	url, got := serve(t, func(body string, _ http.Header) (int, string) {
		if strings.Contains(body, `"1000000000000000000"`) {
			return 400, "entry too far behind"
		}
		return 204, ""
	})
	f.o.Audit.Now = time.Now
	f.prepare(Sink{Kind: Loki, Target: url})
	must(t, f.drive())
	contains(t, got.String(), `"restamped":"true"`)
	contains(t, got.String(), "2001-09-09")
}
