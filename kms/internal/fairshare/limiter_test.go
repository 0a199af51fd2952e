package fairshare

import (
	"errors"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/signet-kms/signet/kms/errs"
)

func mustAcquire(t *testing.T, j *Job) (release func()) {
	t.Helper()
	release, err := j.Acquire()
	if err != nil {
		t.Fatalf("acquire: %v", err)
	}
	return release
}

// wantIdle checks that no slot was lost, and that the limiter has forgotten all callers.
func wantIdle(t *testing.T, l *Limiter, slots int) {
	t.Helper()
	if got := len(l.free); got != slots {
		t.Errorf("%d slots are free, want %d", got, slots)
	}
	if got := l.Waiting(); got != 0 {
		t.Errorf("%d jobs are still waiting", got)
	}
	if got := len(l.queue.children); got != 0 {
		t.Errorf("the queue still has %d groups", got)
	}
}

func TestOrderOfTurns(t *testing.T) {
	// A job's name consists of its group, its member, and one "+" for each of its operations. The operations of the
	// group s take half a turn, and all others take a whole turn.
	for _, tc := range []struct{ name, arrive, want string }{
		{"groups alternate", "a1+ a1+ a1+ b1+ b1+", "a1 b1 a1 b1 a1"},
		{"more members get no more turns", "a1+ a2+ a3+ b1+ b1+", "a1 b1 a2 b1 a3"},
		{"members alternate", "a1+ a1+ a1+ a2+", "a1 a2 a1 a1"},
		{"short operations share a turn", "a1+ a1+ s1+ s1+ s1+ s1+", "a1 s1 s1 a1 s1 s1"},
		{"a batch gives way after a turn", "s1++++ a1+ a1+", "s1 s1 a1 a1 s1 s1"},
		{"a batch gives way to its own group", "a1+++ a2+", "a1 a2 a1 a1"},
	} {
		t.Run(tc.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				l := New(1)
				release := mustAcquire(t, &Job{Limiter: l})

				var order []string // guarded by the only slot
				var jobs sync.WaitGroup
				for name := range strings.FieldsSeq(tc.arrive) {
					j := &Job{Limiter: l, Caller: Caller{Group: name[:1], Member: name[1:2]}}
					cost := turnLength
					if j.Caller.Group == "s" {
						cost /= 2
					}

					jobs.Go(func() {
						defer j.Release()
						for range strings.Count(name, "+") {
							if err := j.Continue(); err != nil {
								t.Errorf("%s: %v", name, err)
							}
							order = append(order, name[:2])
							time.Sleep(cost)
						}
					})
					synctest.Wait()
				}
				release()
				jobs.Wait()

				if got := strings.Join(order, " "); got != tc.want {
					t.Errorf("order is %s, want %s", got, tc.want)
				}
				wantIdle(t, l, 1)
			})
		})
	}
}

func TestEndOfAWait(t *testing.T) {
	const maxWait, never = 10 * time.Second, time.Hour
	for _, tc := range []struct {
		name             string
		cancelAt, freeAt time.Duration
		want             error
		wantAt           time.Duration
	}{
		{"a slot just in time", never, maxWait - 1, nil, maxWait - 1},
		{"no slot in time", never, never, errs.Busy, maxWait},
		{"the client leaves", time.Second, never, errs.ClientLeft, time.Second},
		{"the client leaves immediately", 0, never, errs.ClientLeft, halfCloseGrace},
		{"a half-closed connection", 0, halfCloseGrace - 1, nil, halfCloseGrace - 1},
	} {
		t.Run(tc.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				l := New(1)
				canceled := make(chan struct{})
				time.AfterFunc(tc.freeAt, mustAcquire(t, &Job{Limiter: l}))
				time.AfterFunc(tc.cancelAt, func() { close(canceled) })

				began := time.Now()
				j := &Job{Limiter: l, Canceled: canceled, MaxWait: maxWait}
				err := j.Continue()
				j.Release()

				if !errors.Is(err, tc.want) {
					t.Errorf("got %v, want %v", err, tc.want)
				}
				if Rejected(err) != (tc.want != nil) {
					t.Errorf("Rejected(%v) is %v", err, Rejected(err))
				}
				if got := time.Since(began); got != tc.wantAt {
					t.Errorf("waited for %v, want %v", got, tc.wantAt)
				}

				time.Sleep(never)
				synctest.Wait()
				wantIdle(t, l, 1)
			})
		})
	}
}

func TestNestedOperationUsesTheSameSlot(t *testing.T) {
	l := New(1)
	j := &Job{Limiter: l, MaxWait: time.Nanosecond}
	releaseOuter := mustAcquire(t, j)
	releaseInner := mustAcquire(t, j)

	releaseInner()
	wantIdle(t, l, 0)

	j.Release()
	releaseOuter()
	wantIdle(t, l, 1)
}

// Many jobs time out at the very moment when a slot becomes free.
func TestSlotsAreNeitherExceededNorLost(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const slots = 3
		l := New(slots)

		var running atomic.Int32
		var jobs sync.WaitGroup
		for i := range 500 {
			j := &Job{
				Limiter: l,
				Caller:  Caller{Group: strconv.Itoa(i % 7), Member: strconv.Itoa(i % 3)},
				MaxWait: time.Duration(1+i/10) * time.Millisecond,
			}
			jobs.Go(func() {
				release, err := j.Acquire()
				if err != nil {
					return
				}
				defer release()

				if n := running.Add(1); n > slots {
					t.Errorf("%d jobs are running", n)
				}
				time.Sleep(time.Millisecond)
				running.Add(-1)
			})
		}
		jobs.Wait()
		wantIdle(t, l, slots)
	})
}
