package kms

import (
	"bytes"
	"errors"
	"io"
	"runtime"
	"testing"
	"time"
	"weak"

	"github.com/signet-kms/signet/raftstore"
)

func TestAStopDiscardsTheStateAndLosesNothing(t *testing.T) {
	t.Parallel()
	n := newNode(t)
	ref := n.key("web", "ed25519")
	m, bar := n.machine, n.currentBarrier()
	n.closeSeal()
	// Raft runs a moment longer, and may find a snapshot due.
	if err := n.store.Snapshot(t.Context()); err == nil {
		t.Error("a snapshot was taken of a discarded state")
	}
	if _, err := bar.Seal(commandName, nil); err == nil || m.HoldsSecrets() || n.currentView() != nil {
		t.Error("the stop left state or keys behind")
	}
	if _, err := n.Unseal(t.Context(), Origin{}, n.share); !errors.Is(err, raftstore.ErrClosed) {
		t.Errorf("unsealing a discarded state: %v", err)
	}
	n.restart()
	m = n.machine
	n.restart()
	if m.HasSealedState() {
		t.Error("the stop encrypted a state that nobody will open")
	}
	if _, err := n.sign(ref); err != nil {
		t.Fatal(err)
	}
}

func TestAStopEndsASnapshotUnderWay(t *testing.T) {
	t.Parallel()
	n := newNode(t)
	if err := n.Seal(n.rootCall("sys/seal")); err != nil { // so that no wiped barrier ends it
		t.Fatal(err)
	}
	snapshot, err := n.machine.Snapshot()
	if err != nil {
		t.Fatal(err)
	}
	n.restart()
	if _, err := snapshot.WriteTo(io.Discard); !errors.Is(err, raftstore.ErrClosed) {
		t.Errorf("writing it after the stop: %v", err)
	}
}

func TestASealedNodeKeepsNoStateAlive(t *testing.T) {
	t.Parallel()
	n := newNode(t)
	n.key("web", "ed25519")
	mount := weak.Make(n.currentView().Mount("transit/")) // every state so far holds it
	c := n.rootCall("sys/seal")
	defer runtime.KeepAlive(c) // as the request does, until it has answered
	if err := n.Seal(c); err != nil {
		t.Fatal(err)
	}
	for range 500 {
		if runtime.GC(); mount.Value() == nil {
			return
		}
		time.Sleep(10 * time.Millisecond)
	}
	t.Error("a state in clear is still reachable")
}

func TestBlockBufferHoldsItsBytesWithOneBlockToSpare(t *testing.T) {
	t.Parallel()
	var b blockBuffer
	var want []byte
	for _, size := range []int{0, 25, 1, 65576, 3 * maxBufferBlock, 7, maxBufferBlock} {
		p := randomBytes(size)
		want = append(want, p...)
		if n, err := b.Write(p); n != size || err != nil {
			t.Fatalf("wrote %d of %d: %v", n, size, err)
		}
		room := 0
		for _, block := range b.blocks {
			room += cap(block)
		}
		got, _ := io.ReadAll(b.reader())
		if !bytes.Equal(got, want) || b.size != len(want) || room > b.size+min(b.size, maxBufferBlock) {
			t.Fatalf("%d bytes written, %d read, size %d, room %d", len(want), len(got), b.size, room)
		}
	}
}
