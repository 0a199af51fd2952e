package device_test

import (
	"errors"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/hashicorp/go-hclog"

	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/device"
	"github.com/signet-kms/signet/kms/internal/device/devicetest"
	"github.com/signet-kms/signet/kms/state/keystate"
)

const timeout = 5 * time.Second

// A node is one node's view of a simulated HSM that has the key "signet-1".
type node struct {
	*device.Set
	t      *testing.T
	hsm    *devicetest.HSM
	config device.Config
	turn   device.Turn
	logs   hclog.Logger
}

func newNode(t *testing.T) *node {
	hsm := devicetest.New(t)
	hsm.Generate("signet-1", keystate.ECDSAP256)
	n := &node{t: t, hsm: hsm, config: hsm.Config(), turn: func() (int, int) { return 0, 1 }}
	n.config.Timeout = timeout
	n.logs = hclog.NewNullLogger()
	return n
}

// simulate runs a test on a simulated clock.
func simulate(t *testing.T, test func(*testing.T, *node)) {
	synctest.Test(t, func(t *testing.T) { test(t, newNode(t)) })
}

// start starts the node as a new process would.
func (n *node) start() {
	n.Set = device.NewSet([]device.Config{n.config}, n.logs, n.turn)
	n.Start()
	n.t.Cleanup(n.Stop)
}

func (n *node) signWith(label string, w device.Wait) error {
	_, err := device.Sign(n.Set, device.Signing{
		Device:  "hsm",
		Request: device.Request{Key: label, Scheme: device.SchemeECDSA, Hash: "sha2-256", Digest: make([]byte, 32)},
		Wait:    w,
		Verify:  func([]byte) bool { return true },
	})
	return err
}

func (n *node) sign() error { return n.signWith("signet-1", device.Wait{}) }

// wantSign checks the result of a signature, and how much simulated time it takes.
func (n *node) wantSign(w device.Wait, wantErr error, after time.Duration) {
	n.t.Helper()
	began := time.Now()
	if err := n.signWith("signet-1", w); !errors.Is(err, wantErr) {
		n.t.Fatalf("got the error %v, want %v", err, wantErr)
	}
	want(n.t, "duration", time.Since(began), after)
}

func (n *node) wantState(state device.State, cause device.Cause) {
	n.t.Helper()
	synctest.Wait()
	want(n.t, "state", n.Status()[0].State, state)
	want(n.t, "cause", n.Status()[0].Cause, cause)
}

func want[T any](t *testing.T, what string, got, wanted T) {
	t.Helper()
	if diff := cmp.Diff(wanted, got); diff != "" {
		t.Errorf("%s (-want +got):\n%s", what, diff)
	}
}

func TestFailedProgramIsRestarted(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		fault devicetest.Fault
		cause device.Cause
		after time.Duration
	}{
		{devicetest.Hang, device.Timeout, timeout},
		{devicetest.Crash, device.Crashed, 0},
		{devicetest.LoseSession, device.SessionLost, 0},
	} {
		simulate(t, func(t *testing.T, n *node) {
			n.hsm.SetFault(c.fault)
			n.start()
			n.wantSign(device.Wait{}, errs.DeviceUnavailable, c.after)
			n.wantState(device.Unavailable, c.cause)
			n.wantSign(device.Wait{}, errs.DeviceUnavailable, 0)

			n.hsm.SetFault(devicetest.None)
			time.Sleep(time.Second)
			n.wantState(device.Ready, "")
			n.wantSign(device.Wait{}, nil, 0)

			status := n.Status()[0]
			want(t, "restarts", status.Restarts, 1)
			want(t, "signatures", status.Signatures, 1)
			want(t, "failures", status.Failures, map[device.Cause]uint64{c.cause: 2})
			want(t, "operations in flight", status.InFlight, 0)
		})
	}
}

func TestProbeAndBackoff(t *testing.T) {
	t.Parallel()
	simulate(t, func(t *testing.T, n *node) {
		began := time.Now()
		var starts []float64
		launch := n.config.Launch
		n.config.Launch = func() (device.Program, error) {
			starts = append(starts, time.Since(began).Seconds())
			return launch()
		}
		n.start()
		n.wantState(device.Ready, "")

		n.hsm.SetFault(devicetest.Down)
		time.Sleep(2 * time.Minute)
		n.wantState(device.Unavailable, device.Unreachable)
		want(t, "seconds of the starts", starts, []float64{0, 21, 23, 27, 35, 51, 81, 111})
	})
}

func TestSlowDeviceIsNotRestarted(t *testing.T) {
	t.Parallel()
	simulate(t, func(t *testing.T, n *node) {
		oneAtATime := make(chan struct{}, 1)
		n.hsm.OnSign(func() {
			oneAtATime <- struct{}{}
			time.Sleep(timeout * 9 / 10)
			<-oneAtATime
		})
		n.start()

		var callers sync.WaitGroup
		for range 8 {
			callers.Go(func() { _ = n.sign() })
		}
		callers.Wait()
		want(t, "slots of overdue calls", n.Status()[0].InFlight, 7)

		time.Sleep(time.Minute)
		want(t, "slots afterward", n.Status()[0].InFlight, 0)
		want(t, "logins", n.hsm.Logins(), 1)
	})
}

func TestOneHungCallEventuallyRestartsABusyProgram(t *testing.T) {
	t.Parallel()
	simulate(t, func(t *testing.T, n *node) {
		n.hsm.SetFault(devicetest.Hang)
		n.start()
		go func() { _ = n.sign() }()
		synctest.Wait()

		n.hsm.SetFault(devicetest.None)
		for range 60 {
			_ = n.sign()
			time.Sleep(time.Second)
		}
		want(t, "restarts", n.Status()[0].Restarts, 1)
	})
}

func TestQueueIsBounded(t *testing.T) {
	t.Parallel()
	simulate(t, func(t *testing.T, n *node) {
		disconnected := make(chan struct{})
		close(disconnected)
		n.hsm.OnSign(func() { time.Sleep(4 * time.Second) })
		n.start()

		for range 8 {
			go func() { _ = n.signWith("signet-1", device.Wait{Canceled: disconnected}) }()
		}
		synctest.Wait()
		n.wantSign(device.Wait{}, errs.Busy, time.Second)
		n.wantSign(device.Wait{Canceled: disconnected}, errs.ClientLeft, 250*time.Millisecond)

		for range 300 {
			go func() { _ = n.sign() }()
		}
		synctest.Wait()
		want(t, "waiting requests", n.Status()[0].Waiting, 256)
		n.wantSign(device.Wait{}, errs.Busy, 0)

		time.Sleep(1250 * time.Millisecond)
		n.wantSign(device.Wait{Patient: true}, nil, 5500*time.Millisecond)
		want(t, "logins", n.hsm.Logins(), 1)
	})
}

func TestOneCallerCannotFillTheQueue(t *testing.T) {
	t.Parallel()
	simulate(t, func(t *testing.T, n *node) {
		n.hsm.OnSign(func() { time.Sleep(300 * time.Millisecond) })
		n.start()
		for range 1000 {
			go func() { _ = n.signWith("signet-1", device.Wait{Caller: "greedy"}) }()
		}
		synctest.Wait()

		n.wantSign(device.Wait{Caller: "greedy"}, errs.Busy, 0)
		n.wantSign(device.Wait{Caller: "modest"}, nil, 600*time.Millisecond)

		time.Sleep(2 * time.Second)
		want(t, "waiting requests", n.Status()[0].Waiting, 0)
		want(t, "operations in flight", n.Status()[0].InFlight, 0)
	})
}

func TestWrongPINIsTriedOnce(t *testing.T) {
	t.Parallel()
	simulate(t, func(t *testing.T, n *node) {
		n.hsm.SetFault(devicetest.WrongPIN)
		n.start()
		n.wantSign(device.Wait{}, errs.DeviceUnavailable, 0)

		restart := func() {
			n.Stop()
			n.start()
		}
		for _, step := range []func(){
			n.Retry, // the PIN file hasn't changed
			restart,
			func() { n.Retry() },
			func() { n.hsm.SetFault(devicetest.None) },
			restart, // a service manager may write a new copy of the same PIN file at each start
		} {
			step()
			time.Sleep(time.Hour)
			n.wantState(device.Unavailable, device.WrongPIN)
			want(t, "logins", n.hsm.Logins(), 1)
		}

		n.Retry()
		n.wantState(device.Ready, "")
		restart()
		n.wantState(device.Ready, "")
	})
}

func TestNodesLogInOneAtATime(t *testing.T) {
	t.Parallel()
	simulate(t, func(t *testing.T, n *node) {
		time.Sleep(time.Millisecond)
		for position := range 3 {
			n.turn = func() (int, int) { return position, 3 }
			n.start()
		}

		for logins := range 4 {
			synctest.Wait()
			want(t, "logins", n.hsm.Logins(), logins)
			time.Sleep(500 * time.Millisecond)
		}
	})
}

func TestSealEndsCallsInProgress(t *testing.T) {
	t.Parallel()
	simulate(t, func(_ *testing.T, n *node) {
		n.hsm.SetFault(devicetest.Hang)
		n.start()
		time.AfterFunc(time.Second, n.Stop)
		n.wantSign(device.Wait{}, errs.Sealed, time.Second)
		n.wantState(device.Stopped, "")

		n.hsm.SetFault(devicetest.None)
		n.Start()
		n.wantSign(device.Wait{}, nil, 0)
	})
}

func TestNodeWithoutTheDevice(t *testing.T) {
	t.Parallel()
	n := &node{Set: &device.Set{}}
	want(t, "code", errs.Code(n.sign()), "device_unavailable")
}

func TestUnsuitablePrograms(t *testing.T) {
	t.Parallel()
	responds := func(line string) []string {
		return []string{"/bin/sh", "-c", `read -r line <&3; printf '%s\n' "$0" >&3; read -r line <&3`, line}
	}

	for _, c := range []struct {
		command []string
		cause   device.Cause
		words   string
	}{
		{[]string{"/no/such/program"}, device.StartFailed, "can't be started"},
		{[]string{"/bin/sh", "-c", "exit 64"}, device.Crashed, "its program"},
		{responds("hello"), device.ProtocolError, "invalid message"},
		{responds(strings.Repeat(" ", 20<<10)), device.ProtocolError, "invalid message"},
		{responds(`{"id":7,"version":1}`), device.ProtocolError, "invalid message"},
		{responds(`{"id":1,"version":2}`), device.ProtocolError, "version 2"},
		{responds(`{"id":1,"error":"new","message":"a\u001b[2Jb"}`), device.Failed, "a [2Jb"},
	} {
		n := newNode(t)
		n.config.Launch = nil
		n.config.Command = c.command
		n.config.Timeout = time.Minute
		n.start()

		want(t, "code", errs.Code(n.sign()), "device_unavailable")
		status := n.Status()[0]
		want(t, "cause", status.Cause, c.cause)
		if !strings.Contains(status.Message, c.words) {
			t.Errorf("got the message %q, want one with %q", status.Message, c.words)
		}
		n.Stop()
	}
}
