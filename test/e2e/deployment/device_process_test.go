//go:build slow

package deployment_test

import (
	"fmt"
	"os"
	"strings"
	"syscall"
	"testing"

	"github.com/signet-kms/signet/test/harness/apitest"
	"github.com/signet-kms/signet/test/harness/poll"
	"github.com/signet-kms/signet/test/harness/softhsm"
)

// processState returns a process's state as ps shows it, or "" if there is no such process.
func processState(pid int) string {
	stat, _ := os.ReadFile(fmt.Sprintf("/proc/%d/stat", pid))
	_, fields, _ := strings.Cut(string(stat), ") ")
	state, _, _ := strings.Cut(fields, " ")
	return state
}

func awaitLogLines(t *testing.T, n *apitest.Node, text string, count int) {
	t.Helper()
	poll.Eventually(t, fmt.Sprintf("%s has logged %q %d times", n.ID(), text, count), func() bool {
		return strings.Count(n.Log(), text) >= count
	})
}

func TestNoDeviceProgramIsLeftBehind(t *testing.T) {
	t.Parallel()
	token := softhsm.Build(t).NewToken(t)
	token.Inject("hang-at-start")
	n := apitest.New(t, apitest.Settings(token.Block()))

	// A stopped program can't even notice that its socket has closed.
	freezeProgram := func() int {
		poll.Eventually(t, "the program hangs", func() bool { return len(token.Events("hangs")) > 0 })
		pid := token.Events("hangs")[0]
		token.Clear("hangs")
		must(t, syscall.Kill(pid, syscall.SIGSTOP))
		return pid
	}

	pid := freezeProgram()
	n.Must("transit/keys/software", map[string]any{"type": "ecdsa-p256"})
	n.Must("transit/sign/software", map[string]any{"input": "aGk="})
	n.Must("sys/seal", nil)
	poll.Eventually(t, "the seal has ended the program", func() bool { return processState(pid) == "" })

	n.Unseal()
	pid = freezeProgram()
	n.Kill()
	poll.Eventually(t, "the program has died with the node", func() bool {
		state := processState(pid)
		return state == "" || state == "Z" // a container may have no process that reaps orphans
	})

	token.Clear("hang-at-start")
	n.Start()
	n.Unseal()
	awaitLogLines(t, n, "device ready", 1)
}

func TestWrongPINDoesNotLockTheToken(t *testing.T) {
	t.Parallel()
	token := softhsm.Build(t).NewToken(t)
	token.SavePIN("not-the-pin")
	wantAttempts := func(want int) {
		t.Helper()
		if got := len(token.Events("wrong-pins")); got != want {
			t.Fatalf("the token has counted %d wrong PINs, want %d", got, want)
		}
	}

	first := apitest.New(t, apitest.Settings(token.Block()))
	first.TrackSecret("the PIN", softhsm.PIN)
	first.TrackSecret("the wrong PIN", "not-the-pin")
	awaitLogLines(t, first, "wrong_pin", 1)

	first.Must("sys/seal", nil)
	first.Unseal()
	awaitLogLines(t, first, "wrong_pin", 2)

	first.Kill()
	first.Start()
	first.Unseal()
	awaitLogLines(t, first, "wrong_pin", 3)
	wantAttempts(1)

	// The token allows three attempts, so the third node must not try.
	second := apitest.New(t, apitest.Settings(token.Block()))
	awaitLogLines(t, second, "wrong_pin", 1)
	third := apitest.New(t, apitest.Settings(token.Block()))
	awaitLogLines(t, third, "pin_locked", 1)
	wantAttempts(2)

	token.SavePIN(softhsm.PIN)
	starts := len(token.Events("starts"))
	poll.Eventually(t, "no running program has read the wrong PIN", func() bool {
		return len(token.Events("starts")) > starts+1
	})
	token.Clear("wrong-pins") // as a login with the vendor's tool would
	awaitLogLines(t, third, "device ready", 1)
	for _, n := range []*apitest.Node{first, second} {
		n.Signal(syscall.SIGHUP)
		awaitLogLines(t, n, "device ready", 1)
	}
}
