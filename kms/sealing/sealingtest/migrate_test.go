package sealingtest

import (
	"errors"
	"sync"
	"testing"

	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/kmstest"
	"github.com/signet-kms/signet/seal"
)

// A node cannot migrate to a seal that is not configured.
func TestMigrationNeedsConfiguredSeal(t *testing.T) {
	t.Parallel()
	n := kmstest.NewNode(t)
	for _, to := range []string{"transit", ""} { // an empty seal type must not be taken for "shamir"
		if _, err := n.Sealing.MigrateSeal(t.Context(), n.RootCall("sys/migrate-seal"), to); !errors.Is(err, errs.BadRequest) {
			t.Error(err)
		}
	}
	done, err := n.Sealing.MigrateSeal(t.Context(), n.RootCall("sys/migrate-seal"), seal.TypeShamir)
	if err != nil || done.Type != seal.TypeShamir || done.Revision != 0 || len(done.Wrappings) != 0 {
		t.Errorf("%+v, %v", done, err)
	}
	n.Sealing.AutoUnseal(t.Context()) // returns at once, because no seal is configured
}

// Concurrent seal migrations and barrier key rotations all succeed, and auto-unseal still works.
func TestConcurrentMigrationsAndRotations(t *testing.T) {
	t.Parallel()
	wrapper := &flakySeal{reversingSeal: reversingSeal{"a"}}
	n := newSealedNode(t, wrapper)
	n.Unseal()
	var running sync.WaitGroup
	for i := range 3 {
		running.Go(func() {
			for j := range 4 {
				to := []string{"", seal.TypeShamir}[(i+j)%2]
				if _, err := n.Sealing.MigrateSeal(t.Context(), n.RootCall("sys/migrate-seal"), to); err != nil {
					t.Error(err)
				}
				if _, err := n.Sealing.RotateBarrierKey(t.Context(), n.RootCall("sys/rotate")); err != nil {
					t.Error(err)
				}
			}
		})
	}
	running.Wait()
	if _, err := n.Sealing.MigrateSeal(t.Context(), n.RootCall("sys/migrate-seal"), ""); err != nil {
		t.Fatal(err)
	}
	if got := keyStatus(n).Term; got != 13 {
		t.Errorf("key version %d, want 13", got)
	}
	if err := n.Close(); err != nil {
		t.Fatal(err)
	}
	again := openWith(t, n.Dir, wrapper)
	again.Sealing.AutoUnseal(t.Context())
	if again.Sealing.Sealed() {
		t.Error("auto-unseal failed after the restart")
	}
	n.Service = again.Service // make the test's cleanup close the new service
}
