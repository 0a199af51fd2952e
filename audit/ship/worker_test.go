package ship

import (
	"errors"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/testutil/promlint"

	"github.com/signet-kms/signet/audit"
	"github.com/signet-kms/signet/test/harness/poll"
)

func TestStopFlushesAndRestartRepeatsNothing(t *testing.T) {
	f := setup(t, audit.Options{Durability: audit.DurabilityOS})
	url, got := serve(t, accept)
	f.o.poll = time.Hour
	f.prepare(Sink{Kind: HTTP, Target: url})
	must(t, f.restore(t.Context()))
	for range 2 {
		_, err := f.log.Rotate("command")
		must(t, err)
		f.start(Sink{Kind: HTTP, Target: url})
		f.add(1200, "k")
		if limit, _ := f.shipper.limit(); limit > f.log.Synced() {
			t.Error("unsynced records may be shipped")
		}
		f.shipper.Close()
		equal(t, got.String(), f.text(1))
	}
}

func TestStopDoesNotWaitForAHangingReceiver(t *testing.T) {
	f := setup(t, audit.Options{})
	url, _ := serve(t, func(string, http.Header) (int, string) { <-t.Context().Done(); return 200, "" })
	f.o.flush = time.Millisecond
	f.start(Sink{Kind: HTTP, Target: url, Timeout: time.Hour})
	poll.Eventually(t, "the lag shows", func() bool { return f.lagSeconds() > 0 })
	f.shipper.Close()
	f.shipper.running.Wait()
	equal(t, f.saved.seq, 0)
}

func TestUnusableCursorStartsOver(t *testing.T) {
	for content, reason := range map[string]string{
		"":                                "damaged",
		"4" + mark{3, noSum}.encode()[1:]: "damaged",
		mark{99, noSum}.encode():          "ahead",
		mark{3, "abcd"}.encode():          "other_log",
	} {
		t.Run(reason, func(t *testing.T) {
			f := setup(t, audit.Options{})
			f.add(5, "k")
			must(t, os.WriteFile(filepath.Join(f.o.Audit.Dir, cursorName("s")), []byte(content), 0o600))
			url, got := serve(t, accept)
			f.prepare(Sink{Kind: HTTP, Target: url})
			must(t, f.drive())
			equal(t, got.String(), f.text(1))
			contains(t, got.String(), `"from":"1","reason":"`+reason)
		})
	}
}

func TestDeliveryContinuesIfTheCursorCannotBeSaved(t *testing.T) {
	f := setup(t, audit.Options{})
	must(t, os.MkdirAll(filepath.Join(f.o.Audit.Dir, cursorName("s")+".new", "x"), 0o700))
	url, got := serve(t, accept)
	f.prepare(Sink{Kind: HTTP, Target: url})
	must(t, f.drive())
	equal(t, got.String(), f.text(1))
	equal(t, f.failures.Load(), 1)
}

func TestFirstSeqAndHolds(t *testing.T) {
	f := setup(t, audit.Options{})
	url, got := serve(t, accept)
	f.prepare(Sink{Kind: HTTP, Target: url, FirstSeq: 4, Hold: true})
	held := Holds(f.o.Audit.Dir, append(f.o.Sinks, Sink{Name: "other"}))
	equal(t, fmt.Sprint(held(3), held(4)), "[] [s]")
	f.wantFailure("log ends at 1")
	f.add(5, "k")
	must(t, f.drive())
	equal(t, got.String(), f.text(4))
	f.save()
	equal(t, fmt.Sprint(held(7), held(8)), "[] [s]")
}

func TestPrunedRecordsAreRecordedOnceWhileTheSinkIsDown(t *testing.T) {
	f := setup(t, audit.Options{KeepSize: 1})
	url, _ := serve(t, func(string, http.Header) (int, string) { return 503, "" })
	f.prepare(Sink{Kind: HTTP, Target: url})
	f.wantFailure("503")
	f.add(5, "k")
	_, err := f.log.Rotate("command")
	must(t, err)
	poll.Eventually(t, "pruning", func() bool { return f.log.Stats().Pruned == 1 })
	f.wantFailure("503")
	f.wantFailure("503")
	equal(t, f.lost[audit.HolePruned].Load(), 7)
	equal(t, strings.Count(f.text(0), `"count":7,"fields":{"reason":"pruned","seqs":"1-7","sink":"s"}`), 1)

	// A new sink has lost nothing.
	must(t, f.shipper.dir.Remove(cursorName("s")))
	f.prepare(Sink{Kind: HTTP, Target: url})
	f.wantFailure("503")
	equal(t, f.lost[audit.HolePruned].Load(), 0)
	contains(t, f.text(0), `"from":"8","reason":"new"`)
}

func TestDamagedSegmentIsRecordedAndPassed(t *testing.T) {
	f := setup(t, audit.Options{})
	f.add(5, "k")
	_, err := f.log.Rotate("command")
	must(t, err)
	plain := filepath.Join(f.o.Audit.Dir, "audit-00000000000000000001.log")
	poll.Eventually(t, "compression", func() bool { _, err := os.Stat(plain); return err != nil })
	must(t, os.Truncate(plain+".gz", 12))
	url, got := serve(t, accept)
	f.prepare(Sink{Kind: HTTP, Target: url})
	must(t, f.drive())
	contains(t, got.String(), `"reason":"damaged","seqs":"1-6"`)
}

func TestBackoffAndMetrics(t *testing.T) {
	f := setup(t, audit.Options{})
	url, _ := serve(t, accept)
	f.prepare(Sink{Kind: HTTP, Target: url})
	for range 100 {
		f.fail(errors.New("down"))
	}
	equal(t, fmt.Sprint(f.backoff, f.up(), f.lagRecords(), strings.Count(f.messages.String(), "down")), "30s 0 1 1")
	must(t, f.drive())
	equal(t, fmt.Sprint(f.backoff, f.up(), f.lagRecords(), f.lagSeconds(), f.sent.Load()), "0s 1 0 0 2")

	registry := prometheus.NewPedanticRegistry()
	registry.MustRegister(f.shipper.Collectors()...)
	families, err := registry.Gather()
	problems, lintErr := promlint.NewWithMetricFamilies(families).Lint()
	must(t, err, lintErr)
	equal(t, fmt.Sprint(len(families), problems), "6 []")
}

func TestAdjacentDamagedLinesAreOneLoss(t *testing.T) {
	f := setup(t, audit.Options{})
	f.add(5, "bad")
	f.add(1, "k")
	file, err := os.OpenFile(filepath.Join(f.o.Audit.Dir, "audit.log"), os.O_WRONLY, 0)
	must(t, err)
	_, err = file.WriteString(strings.ReplaceAll(f.text(1), `"bad"`, `?????`))
	must(t, err, file.Close())
	url, got := serve(t, accept)
	f.prepare(Sink{Kind: HTTP, Target: url})
	must(t, f.drive())
	equal(t, got.String(), f.text(1))
	contains(t, got.String(), `"reason":"damaged","seqs":"2-6"`)
}

// The log restores the records of a moved or emptied audit.log. A sink that reads before that must
// not take them for lost.
func TestLogrotateOnTheLogLosesNothing(t *testing.T) {
	f := setup(t, audit.Options{})
	url, got := serve(t, accept)
	f.prepare(Sink{Kind: HTTP, Target: url})
	must(t, f.drive())
	path := filepath.Join(f.o.Audit.Dir, "audit.log")
	for _, rotate := range []func() error{
		func() error { return os.Rename(path, path+".1") },
		func() error { return os.Truncate(path, 0) },
	} {
		f.add(5, "k")
		must(t, rotate())
		f.drive()
		f.add(1, "k")
		must(t, f.drive())
		equal(t, got.String(), f.text(1))
		equal(t, strings.Contains(got.String(), opLost), false)
	}
}
