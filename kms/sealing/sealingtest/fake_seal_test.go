package sealingtest

import (
	"bytes"
	"context"
	"errors"
	"path/filepath"
	"slices"
	"sync/atomic"
	"testing"

	"github.com/hashicorp/go-hclog"

	"github.com/signet-kms/signet/audit"
	"github.com/signet-kms/signet/kms"
	"github.com/signet-kms/signet/kms/internal/config"
	"github.com/signet-kms/signet/kms/internal/kmstest"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/sealing"
	"github.com/signet-kms/signet/raftstore"
	"github.com/signet-kms/signet/seal"
)

// reversingSeal is a fake external KMS that wraps a secret by reversing its bytes.
type reversingSeal struct{ name string }

func (reversingSeal) Type() string { return "exec" }

func (m reversingSeal) Name() string { return m.name }

func (reversingSeal) Wrap(_ context.Context, secret, _ []byte) (seal.Wrapping, error) {
	out := bytes.Clone(secret)
	slices.Reverse(out)
	return seal.Wrapping{Blob: out}, nil
}

func (reversingSeal) Unwrap(_ context.Context, w seal.Wrapping, _ []byte) ([]byte, error) {
	out := bytes.Clone(w.Blob)
	slices.Reverse(out)
	return out, nil
}

// flakySeal is a reversingSeal whose Unwrap can be made to fail or block.
type flakySeal struct {
	reversingSeal
	down  atomic.Bool
	calls atomic.Int64
	block chan struct{} // if not nil, Unwrap waits until it is closed
}

func (g *flakySeal) Unwrap(ctx context.Context, w seal.Wrapping, binding []byte) ([]byte, error) {
	g.calls.Add(1)
	if g.block != nil {
		<-g.block
	}
	if g.down.Load() {
		return nil, errors.New("unreachable")
	}
	return g.reversingSeal.Unwrap(ctx, w, binding)
}

func openWith(t *testing.T, dir string, seals ...seal.Wrapper) *kmstest.Node {
	t.Helper()
	s, err := kms.Open(config.Config{
		Store:  raftstore.Options{Dir: filepath.Join(dir, "raft"), Dev: true},
		Audit:  audit.Options{Dir: filepath.Join(dir, "audit"), Durability: audit.DurabilityOS},
		Logger: hclog.NewNullLogger(), Version: "0.0.0-test", Seals: seals,
	})
	if err != nil {
		t.Fatal(err)
	}
	return &kmstest.Node{Service: s, T: t, Dir: dir}
}

// newSealedNode returns an initialized, sealed node whose root key is wrapped by wrapper.
func newSealedNode(t *testing.T, wrapper seal.Wrapper) *kmstest.Node {
	t.Helper()
	n := openWith(t, t.TempDir(), wrapper)
	out, err := n.Sealing.Init(t.Context(), node.Origin{}, sealing.InitRequest{Shares: 1, Threshold: 1, Recovery: true})
	if err != nil {
		t.Fatal(err)
	}
	if !out.Recovery {
		t.Error("the shares are not called recovery shares")
	}
	n.Share, n.Root = out.Shares[0].Hex(), out.RootToken.Reveal()
	t.Cleanup(func() {
		if err := n.Close(); err != nil {
			t.Error(err)
		}
	})
	return n
}
