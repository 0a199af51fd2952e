package signettest_test

import (
	"bytes"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"syscall"
	"testing"

	"github.com/signet-kms/signet/client/signettest"
	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/test/harness/poll"
)

// onDoomedThread calls f on a thread that ends afterward, and returns the thread's ID.
func onDoomedThread(f func()) int {
	id := make(chan int)
	go func() {
		runtime.LockOSThread()
		if syscall.Gettid() == os.Getpid() { // Go never ends the main thread, so occupy it and take another one
			defer runtime.UnlockOSThread()
			id <- onDoomedThread(f)
			return
		}

		f()
		id <- syscall.Gettid()
	}()
	return <-id
}

func TestNodeOutlivesTheThreadThatStartedIt(t *testing.T) {
	var node *signettest.Node
	var err error
	thread := onDoomedThread(func() { node, err = signettest.New() })
	check(t, err)
	defer node.Close()

	poll.Eventually(t, "the thread has ended", func() bool {
		_, err := os.Stat(fmt.Sprint("/proc/self/task/", thread))
		return err != nil
	})

	// A node that got a signal may still complete the first few requests.
	for i := range 20 {
		_, err := node.Client.Transit("").CreateKey(t.Context(), fmt.Sprint("key", i), wire.KeyCreateRequest{})
		check(t, err)
	}
}

func TestNodeStopsWithTheTestProcess(t *testing.T) {
	const childVariable = "SIGNETTEST_ABANDON_NODE"
	if os.Getenv(childVariable) != "" {
		_, err := signettest.New()
		check(t, err)
		return
	}

	temporary := t.TempDir()
	child := exec.Command(os.Args[0], "-test.run=^"+t.Name()+"$")
	child.Env = append(os.Environ(), childVariable+"=1", "TMPDIR="+temporary)
	if output, err := child.CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, output)
	}

	// Linux can signal the node once for each of its parent's threads, so the node may not get to delete its data.
	inheritedDirectory := func(path string) bool {
		environment, _ := os.ReadFile(path) // the process may have ended
		return bytes.Contains(environment, []byte("TMPDIR="+temporary+"\x00"))
	}
	poll.Eventually(t, "the node has stopped", func() bool {
		processes, err := filepath.Glob("/proc/[0-9]*/environ")
		check(t, err)
		return !slices.ContainsFunc(processes, inheritedDirectory)
	})
}
