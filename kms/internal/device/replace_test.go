package device_test

import (
	"bytes"
	"encoding/json"
	"errors"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/device"
	"github.com/signet-kms/signet/kms/internal/device/devicetest"
	"github.com/signet-kms/signet/kms/state/keystate"
)

// A quirk returns the error with which a library responds to a request, or "" to let the HSM respond.
type quirk func(device.Request) device.Cause

// A quirkyProgram is a program whose library has a quirk.
type quirkyProgram struct {
	device.Program
	quirk  quirk
	errors sync.Map // request ID → cause
	unread bytes.Buffer
	source *json.Decoder
}

func (p *quirkyProgram) Write(line []byte) (int, error) {
	var request device.Request
	if err := json.Unmarshal(line, &request); err != nil {
		return 0, err
	}
	if cause := p.quirk(request); cause != "" {
		p.errors.Store(request.ID, cause)
		request.Op = device.OpProbe // any request will do, because Read replaces the response
	}
	return len(line), json.NewEncoder(p.Program).Encode(request)
}

func (p *quirkyProgram) Read(buffer []byte) (int, error) {
	if p.unread.Len() == 0 {
		var response device.Response
		if err := p.source.Decode(&response); err != nil {
			return 0, err
		}
		if cause, failed := p.errors.Load(response.ID); failed {
			response.Error = cause.(device.Cause)
		}
		if err := json.NewEncoder(&p.unread).Encode(response); err != nil {
			return 0, err
		}
	}
	return p.unread.Read(buffer)
}

func (p *quirkyProgram) Messages() string { return "the library's explanation" }

// startWith starts the node. load runs whenever a program starts, and returns its quirk.
func (n *node) startWith(load func() quirk) {
	launch := n.config.Launch
	n.config.Launch = func() (device.Program, error) {
		program, err := launch()
		return &quirkyProgram{Program: program, quirk: load(), source: json.NewDecoder(program)}, err
	}
	n.start()
	synctest.Wait()
}

// failsToSign is a quirk that affects only the signatures for which fails returns true.
func failsToSign(cause device.Cause, fails func(device.Request) bool) quirk {
	return func(r device.Request) device.Cause {
		if r.Op == device.OpSign && fails(r) {
			return cause
		}
		return ""
	}
}

// neverReconnects loads a library that passes all probes, and never signs again once it has noticed an outage.
func neverReconnects(outage *atomic.Bool) func() quirk {
	return func() quirk {
		lost := false
		return failsToSign(device.Failed, func(device.Request) bool {
			lost = lost || outage.Load()
			return lost
		})
	}
}

// readsKeysOnce loads a library that finds "signet-2" only if that key existed when it was loaded.
func readsKeysOnce(created *atomic.Bool) func() quirk {
	return func() quirk {
		known := created.Load()
		return func(r device.Request) device.Cause {
			if r.Key == "signet-2" && !known {
				return device.KeyNotFound
			}
			return ""
		}
	}
}

// alone makes the token accept only one process.
func (n *node) alone() {
	launch := n.config.Launch
	var holder device.Program
	n.config.Launch = func() (device.Program, error) {
		program, err := launch()
		if holder == nil || hasExited(holder) {
			holder = program
			return program, err
		}

		rejects := func(device.Request) device.Cause { return device.Unreachable }
		return &quirkyProgram{Program: program, quirk: rejects, source: json.NewDecoder(program)}, err
	}
}

func hasExited(program device.Program) bool {
	select {
	case <-program.Exited():
		return true
	default:
		return false
	}
}

func (n *node) signWithHash(hash string) error {
	_, err := device.Sign(n.Set, device.Signing{
		Device:  "hsm",
		Request: device.Request{Key: "signet-1", Scheme: device.SchemeECDSA, Hash: hash, Digest: make([]byte, 32)},
		Verify:  func([]byte) bool { return true },
	})
	return err
}

func (n *node) describe(label string) error {
	_, err := n.Describe(n.t.Context(), "hsm", label)
	return err
}

// everySecond calls step once a second for the given time.
func everySecond(duration time.Duration, step func()) {
	for range duration / time.Second {
		step()
		time.Sleep(time.Second)
	}
}

func wantText(t *testing.T, err error, text string) {
	t.Helper()
	if err == nil || !strings.Contains(err.Error(), text) {
		t.Errorf("got the error %v, want one with %q", err, text)
	}
}

func TestLastingErrorThatProbesMiss(t *testing.T) {
	t.Parallel()
	simulate(t, func(t *testing.T, n *node) {
		var outage atomic.Bool
		n.startWith(neverReconnects(&outage))
		n.wantSign(device.Wait{}, nil, 0)

		outage.Store(true)
		everySecond(5*time.Minute, func() { _ = n.sign() })
		n.wantState(device.Degraded, device.Failed)
		want(t, "all keys fail", n.Status()[0].AllKeys, true)
		if logins := n.hsm.Logins(); logins > 15 {
			t.Errorf("%d logins, want at most 15", logins)
		}

		time.Sleep(time.Hour)
		n.wantState(device.Degraded, device.Failed) // nothing has shown that it can sign
		_ = n.sign()

		outage.Store(false)
		time.Sleep(30 * time.Second)
		n.wantSign(device.Wait{}, nil, 0)
		n.wantState(device.Ready, "")
	})
}

func TestOneFailureIsForgivenOnlyIfASignatureFollows(t *testing.T) {
	t.Parallel()
	simulate(t, func(t *testing.T, n *node) {
		n.start()
		failOnce := func() {
			n.hsm.SetFault(devicetest.Fail)
			n.wantSign(device.Wait{}, errs.DeviceUnavailable, 0)
			n.hsm.SetFault(devicetest.None)
		}

		failOnce()
		n.wantSign(device.Wait{}, nil, 0)
		time.Sleep(time.Hour)
		want(t, "logins", n.hsm.Logins(), 1)

		failOnce()
		time.Sleep(time.Hour)
		want(t, "logins", n.hsm.Logins(), 2)
		n.wantState(device.Ready, "")
	})
}

func TestErrorOfOneKeySparesTheOthers(t *testing.T) {
	t.Parallel()
	for _, cause := range []device.Cause{device.Unreachable, device.Failed, device.KeyUnusable} {
		simulate(t, func(t *testing.T, n *node) {
			n.hsm.Generate("signet-2", keystate.ECDSAP256)
			var broken atomic.Bool
			broken.Store(true)
			n.startWith(func() quirk {
				lasts := broken.Load()
				return failsToSign(cause, func(r device.Request) bool { return lasts && r.Key == "signet-2" })
			})
			useBoth := func() {
				for range 5 {
					_ = n.signWith("signet-2", device.Wait{})
				}
				n.wantSign(device.Wait{}, nil, 0)
			}

			everySecond(4*time.Minute, useBoth)
			n.wantState(device.Degraded, cause)
			want(t, "all keys fail", n.Status()[0].AllKeys, false)
			want(t, "logins", n.hsm.Logins(), 1)

			// Even one key's error may last only as long as the process.
			broken.Store(false)
			everySecond(2*time.Minute, useBoth)
			n.wantState(device.Ready, "")
			want(t, "logins", n.hsm.Logins(), 2)
			want(t, "outages", n.Status()[0].Outages, 0)
		})
	}
}

func TestOptionsAreNotAnOutage(t *testing.T) {
	t.Parallel()
	for cause, wantErr := range map[device.Cause]error{
		device.Unsupported: errs.KeyTypeUnsupported,
		device.Failed:      errs.KeyTypeUnsupported,
		device.Unreachable: errs.DeviceUnavailable,
		device.Throttled:   errs.Busy,
	} {
		simulate(t, func(t *testing.T, n *node) {
			n.startWith(func() quirk {
				return failsToSign(cause, func(r device.Request) bool { return r.Hash != "sha2-256" })
			})
			reject := func(hash string) {
				if err := n.signWithHash(hash); !errors.Is(err, wantErr) {
					t.Fatalf("%s with %s: got the error %v, want %v", cause, hash, err, wantErr)
				}
				n.wantState(device.Ready, "")
			}

			everySecond(time.Minute, func() { reject("sha2-224") }) // before the key has ever signed
			n.wantSign(device.Wait{}, nil, 0)
			everySecond(time.Minute, func() { reject("sha2-384") })
			want(t, "logins", n.hsm.Logins(), 1)
		})
	}
}

func TestOutageIsNotBlamedOnOptions(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		name  string
		cause device.Cause
		hash  string
	}{
		{"options that have worked", device.Unsupported, "sha2-256"},
		{"a probe that fails too", device.Failed, "sha2-384"},
	} {
		simulate(t, func(t *testing.T, n *node) {
			var failing atomic.Bool
			n.startWith(func() quirk {
				return func(device.Request) device.Cause {
					if failing.Load() {
						return c.cause
					}
					return ""
				}
			})
			n.wantSign(device.Wait{}, nil, 0)

			failing.Store(true)
			want(t, "code for "+c.name, errs.Code(n.signWithHash(c.hash)), "device_unavailable")
		})
	}
}

func TestRecoveryWithOptionsThatNeverWorked(t *testing.T) {
	t.Parallel()
	simulate(t, func(t *testing.T, n *node) {
		var outage atomic.Bool
		n.startWith(neverReconnects(&outage))
		n.wantSign(device.Wait{}, nil, 0)

		outage.Store(true)
		_ = n.signWithHash("sha2-384")
		outage.Store(false)

		everySecond(6*time.Minute, func() { _ = n.signWithHash("sha2-384") })
		want(t, "code", errs.Code(n.signWithHash("sha2-384")), "")
	})
}

func TestKeyCreatedLaterIsFound(t *testing.T) {
	t.Parallel()
	simulate(t, func(t *testing.T, n *node) {
		var created atomic.Bool
		n.hsm.Generate("signet-2", keystate.ECDSAP256)
		n.hsm.OnSign(func() { time.Sleep(3 * time.Second) })
		n.startWith(readsKeysOnce(&created))
		want(t, "code before the key exists", errs.Code(n.describe("signet-2")), "bad_request")

		created.Store(true)
		var signing sync.WaitGroup
		signing.Go(func() { want(t, "code of a signature during the replacement", errs.Code(n.sign()), "") })
		want(t, "code afterward", errs.Code(n.describe("signet-2")), "")
		signing.Wait()

		n.wantState(device.Ready, "")
		want(t, "logins", n.hsm.Logins(), 3)
		want(t, "outages", n.Status()[0].Outages, 0)
	})
}

func TestSealDuringAReplacement(t *testing.T) {
	t.Parallel()
	simulate(t, func(t *testing.T, n *node) {
		var programs []device.Program
		launch := n.config.Launch
		n.config.Launch = func() (device.Program, error) {
			program, err := launch()
			programs = append(programs, program)
			return program, err
		}
		n.hsm.SetFault(devicetest.Hang)
		n.start()

		var signing sync.WaitGroup
		signing.Go(func() { want(t, "the signature fails as sealed", errors.Is(n.sign(), errs.Sealed), true) })
		want(t, "code for a missing key", errs.Code(n.describe("signet-2")), "bad_request")
		n.Stop()
		signing.Wait()

		want(t, "programs", len(programs), 2)
		want(t, "the old program has exited", hasExited(programs[0]), true)
		want(t, "the fresh program has exited", hasExited(programs[1]), true)
	})
}

func TestKeyAdoptedThroughAnotherNodeIsFound(t *testing.T) {
	t.Parallel()
	simulate(t, func(t *testing.T, n *node) {
		var created atomic.Bool
		n.hsm.Generate("signet-2", keystate.ECDSAP256)
		n.startWith(readsKeysOnce(&created))
		useBoth := func() {
			_ = n.signWith("signet-2", device.Wait{})
			n.wantSign(device.Wait{}, nil, 0)
		}

		everySecond(15*time.Minute, useBoth)
		n.wantState(device.Degraded, device.KeyNotFound)
		if logins := n.hsm.Logins(); logins > 13 {
			t.Errorf("%d logins, want at most 13", logins)
		}

		created.Store(true)
		everySecond(6*time.Minute, useBoth)
		n.wantState(device.Ready, "")
	})
}

func TestKeyOutsideThePrefixDoesNotSign(t *testing.T) {
	t.Parallel()
	simulate(t, func(t *testing.T, n *node) {
		n.hsm.Generate("payroll", keystate.ECDSAP256)
		n.start()
		want(t, "code", errs.Code(n.signWith("payroll", device.Wait{})), "device_unavailable")
		want(t, "signatures", n.hsm.Signatures(), 0)
	})
}

func TestSecondProgramTriesAWrongPINOnce(t *testing.T) {
	t.Parallel()
	simulate(t, func(t *testing.T, n *node) {
		n.start()
		n.wantSign(device.Wait{}, nil, 0)

		for range 3 {
			n.hsm.SetFault(devicetest.WrongPIN) // saving the PIN file isn't enough for another attempt
			wantText(t, n.describe("signet-2"), "rejected the PIN")
			n.wantSign(device.Wait{}, nil, 0)
		}

		n.hsm.SetFault(devicetest.Crash)
		n.wantSign(device.Wait{}, errs.DeviceUnavailable, 0)
		time.Sleep(time.Hour)
		n.wantState(device.Unavailable, device.WrongPIN)
		want(t, "logins", n.hsm.Logins(), 2)

		n.hsm.SetFault(devicetest.None)
		n.Retry()
		n.wantState(device.Ready, "")
	})
}

func TestTokenThatAcceptsOneProcess(t *testing.T) {
	t.Parallel()
	simulate(t, func(t *testing.T, n *node) {
		var outage atomic.Bool
		n.alone()
		n.startWith(neverReconnects(&outage))

		n.Retry()
		time.Sleep(time.Minute)
		wantText(t, n.describe("signet-2"), "send SIGHUP")
		n.wantSign(device.Wait{}, nil, 0)
		want(t, "logins before the signal that was asked for", n.hsm.Logins(), 1)

		n.Retry()
		time.Sleep(time.Minute)
		want(t, "logins after that signal", n.hsm.Logins(), 2)

		outage.Store(true)
		_ = n.sign()
		outage.Store(false)
		time.Sleep(time.Minute)
		n.wantSign(device.Wait{}, nil, 0)
	})
}

func TestLogHasTheLibrarysExplanation(t *testing.T) {
	t.Parallel()
	for _, fault := range []devicetest.Fault{devicetest.Down, devicetest.Fail} {
		simulate(t, func(t *testing.T, n *node) {
			var log bytes.Buffer
			n.logs = hclog.New(&hclog.LoggerOptions{Output: &log})
			n.hsm.SetFault(fault)
			n.startWith(neverReconnects(new(atomic.Bool)))

			_ = n.sign()
			n.Stop()
			if !strings.Contains(log.String(), "the library's explanation") {
				t.Errorf("the log for the fault %q lacks the explanation:\n%s", fault, &log)
			}
		})
	}
}
