package apitest

import (
	"fmt"
	"os"
	"path/filepath"
	"time"

	"github.com/signet-kms/signet/raftstore/testhook"
)

// Hooked runs the build with test hooks, which [Node.CrashAt] and [Node.HoldAt] need. It skips the
// test in the quick tier. [Limit], [RecordKeys] and [Clocked] include it.
func Hooked() Option { return func(o *options) { o.hooked = true } }

// Limit overrides a limit of the server.
func Limit(name testhook.LimitName, value int64) Option {
	return func(o *options) { o.hooked, o.limits = true, append(o.limits, fmt.Sprintf("%s=%d", name, value)) }
}

// RecordKeys makes the server write every private key that it generates to the file
// [Node.KeyRecord], so that a test can scan for leaks.
func RecordKeys() Option { return func(o *options) { o.hooked, o.recordKeys = true, true } }

// Clocked enables [Node.SetClock].
func Clocked() Option { return func(o *options) { o.hooked, o.clocked = true, true } }

// InitialClock is like [Clocked], but the clock has this offset from the node's first start. Use it to start a cluster in
// the past, because a cluster's time doesn't follow a clock that is set back later.
func InitialClock(ahead time.Duration) Option {
	return func(o *options) { o.hooked, o.clocked, o.initialClock = true, true, ahead }
}

func (n *Node) hookEnv() []string {
	env := append([]string{testhook.Dir + "=" + n.dir}, n.o.limits...)
	if n.o.recordKeys {
		env = append(env, "SIGNET_TEST_KEYRING_RECORD="+n.KeyRecord())
	}
	if n.o.clocked {
		env = append(env, "SIGNET_TESTCLOCK="+n.clockFile())
	}
	return env
}

// CrashAt makes the node kill itself, once, when it reaches the point with data that starts with
// prefix.
func (n *Node) CrashAt(p testhook.Point, prefix ...byte) {
	n.t.Helper()
	n.replaceFile(n.hookFile(p, testhook.Crash), prefix)
}

// HoldAt makes the node wait at the point until [Node.Release].
func (n *Node) HoldAt(p testhook.Point) {
	n.t.Helper()
	_ = os.Remove(n.hookFile(p, testhook.Held)) // of an earlier hold, if any
	n.replaceFile(n.hookFile(p, testhook.Hold), nil)
}

// Held reports whether the node has reached the point since [Node.HoldAt].
func (n *Node) Held(p testhook.Point) bool {
	_, err := os.Stat(n.hookFile(p, testhook.Held))
	return err == nil
}

// Release ends the hold at the point, if there is one.
func (n *Node) Release(p testhook.Point) { _ = os.Remove(n.hookFile(p, testhook.Hold)) }

func (n *Node) hookFile(p testhook.Point, suffix string) string {
	return filepath.Join(n.dir, string(p)+suffix)
}

func (n *Node) clockFile() string { return filepath.Join(n.dir, "clock") }

// SetClock sets how far the node's clock runs ahead of the machine's. The offset may be negative,
// and may change while the node is running. The node must have the [Clocked] option.
func (n *Node) SetClock(ahead time.Duration) {
	n.t.Helper()
	n.replaceFile(n.clockFile(), []byte(ahead.String()))
}

// replaceFile writes and then renames, so that the node never reads a partial file.
func (n *Node) replaceFile(name string, content []byte) {
	n.t.Helper()
	err := os.WriteFile(name+".next", content, 0o600)
	if err == nil {
		err = os.Rename(name+".next", name)
	}
	if err != nil {
		n.t.Fatal(err)
	}
}
