package sealingtest

import (
	"testing"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/internal/kmstest"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/sealing"
)

// An init that ended after it started raft keeps the peers from theirs, and can be repeated.
func TestUnfinishedInitShows(t *testing.T) {
	t.Parallel()
	n := &kmstest.Node{T: t, Dir: t.TempDir()}
	n.Open()
	t.Cleanup(func() {
		if err := n.Close(); err != nil {
			t.Error(err)
		}
	})
	want := func(err error, status wire.InitStatus) {
		t.Helper()
		if got := n.Sealing.InitStatus(); err != nil || got != status {
			t.Fatalf("got %+v, want %+v (%v)", got, status, err)
		}
	}
	want(nil, wire.InitStatus{})
	want(n.Core.Store.Bootstrap(t.Context()), wire.InitStatus{Attempt: "unfinished"})
	_, err := n.Sealing.Init(t.Context(), node.Origin{}, sealing.InitRequest{})
	want(err, wire.InitStatus{Initialized: true})
}
