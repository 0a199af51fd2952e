package ship

import (
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/signet-kms/signet/audit"
)

func must(t *testing.T, errs ...error) {
	t.Helper()
	if err := errors.Join(errs...); err != nil {
		t.Fatal(err)
	}
}

// buffer collects text from several goroutines.
type buffer struct {
	mu   sync.Mutex
	text strings.Builder
}

func (b *buffer) Write(p []byte) (int, error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.text.Write(p)
}

func (b *buffer) String() string {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.text.String()
}

// fixture is a real log with one sink at a time.
type fixture struct {
	*worker
	t        *testing.T
	o        Options
	log      *audit.Log
	messages buffer
}

// setup marks the test as parallel and opens a log.
func setup(t *testing.T, o audit.Options) *fixture {
	t.Parallel()
	f := &fixture{t: t}
	o.Dir, o.Node, o.Logger = t.TempDir(), "n1", hclog.New(&hclog.LoggerOptions{Output: &f.messages})
	log, err := audit.Open(o)
	must(t, err)
	t.Cleanup(func() { must(t, log.Close()) })
	f.log, f.o = log, Options{Audit: o, poll: 5 * time.Millisecond, flush: time.Minute}
	return f
}

// prepare creates a sink that the test starts, or drives with step.
func (f *fixture) prepare(sink Sink) {
	sink.Name = "s"
	f.o.Sinks = []Sink{sink}
	s, err := New(f.log, f.o)
	must(f.t, err)
	f.worker = s.workers[0]
	f.t.Cleanup(f.transport.reset)
	f.t.Cleanup(s.Close)
}

func (f *fixture) start(sink Sink) { f.prepare(sink); f.shipper.Start() }

// drive sends until the sink has caught up or fails, and returns the failure.
func (f *fixture) drive() error {
	for {
		if _, err := f.step(f.t.Context(), f.log.Synced(), false); err != nil {
			f.fail(err)
			return err
		}
		if f.written.seq >= f.log.Synced() {
			return nil
		}
	}
}

func (f *fixture) wantFailure(text string) {
	f.t.Helper()
	if err := f.drive(); err == nil || !strings.Contains(err.Error(), text) {
		f.t.Fatalf("got %v, want %q", err, text)
	}
}

func (f *fixture) add(n int, key string) {
	var records []*audit.Record
	for range n {
		records = append(records, &audit.Record{Operation: "transit/sign", Key: key})
	}
	must(f.t, f.log.Append(records...))
}

// text returns the log's lines from a seq on.
func (f *fixture) text(from uint64) string {
	var all []byte
	for r := f.log.NewReader(from); ; {
		e, err := r.Next(f.t.Context())
		if err == io.EOF {
			return string(all)
		}
		if must(f.t, err); e.Hole == nil {
			all = append(append(all, e.Line...), '\n')
		}
	}
}

// withoutRepeats keeps the first occurrence of each line.
func withoutRepeats(text string) string {
	var lines []string
	for line := range strings.Lines(text) {
		if !slices.Contains(lines, line) {
			lines = append(lines, line)
		}
	}
	return strings.Join(lines, "")
}

func equal[T comparable](t *testing.T, got, want T) {
	t.Helper()
	if got != want {
		t.Fatalf("got\n%v\nwant\n%v", got, want)
	}
}

func contains(t *testing.T, text, part string) {
	t.Helper()
	if !strings.Contains(text, part) {
		t.Fatalf("no %s in\n%s", part, text)
	}
}

// serve starts an HTTP receiver, which keeps the bodies that it answers with 2xx.
func serve(t *testing.T, answer func(body string, h http.Header) (int, string)) (url string, got *buffer) {
	got = new(buffer)
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, err := io.ReadAll(r.Body)
		if err != nil {
			return // the sink timed out in the middle of the body, and sends it again
		}
		if r.Method != http.MethodPost {
			http.Error(w, "the index exists", http.StatusBadRequest)
			return
		}
		status, reply := answer(string(body), w.Header())
		if status/100 == 2 {
			got.Write(body)
		}
		w.WriteHeader(status)
		io.WriteString(w, reply)
	}))
	t.Cleanup(server.Close)
	return server.URL, got
}

// answerAll starts a receiver for a kind of sink. It accepts a request as that kind's API does,
// unless refuse returns a status.
func answerAll(t *testing.T, kind string, refuse func(body string, h http.Header) int) (url string, got *buffer) {
	return serve(t, func(body string, h http.Header) (int, string) {
		switch status := refuse(body, h); {
		case status != 0:
			return status, ""
		case kind == Splunk:
			return 200, `{"text":"Success","code":0}`
		case kind == Elastic:
			return 200, bulkReply(body, func(int, string) string { return `"status":201` })
		}
		return 204, ""
	})
}

// bulkReply answers a bulk request with the members that item returns for each document.
func bulkReply(body string, item func(i int, document string) string) string {
	var items []string
	for pair := range slices.Chunk(slices.Collect(strings.Lines(body)), 2) {
		items = append(items, `{"create":{`+item(len(items), pair[1])+"}}")
	}
	return `{"items":[` + strings.Join(items, ",") + "]}"
}

func accept(string, http.Header) (int, string) { return 200, "" }
