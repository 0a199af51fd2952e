package snapshot

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/signet-kms/signet/seal/detach"
)

func TestALongBackupIsAStall(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var s Service
		done := s.watchDirectory()

		time.Sleep(stalledAfter - time.Second)
		if s.directoryStalled() {
			t.Error("the stall is reported too early")
		}

		time.Sleep(time.Second)
		if !s.directoryStalled() {
			t.Error("the stall isn't reported")
		}

		done()
		if s.directoryStalled() {
			t.Error("the stall is still reported after the backup")
		}
	})
}

func TestRequestsDoNotWaitForABlockedDirectory(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := Service{listing: detach.NewLimit(0)} // as if blocked reads had filled the limit

		if _, err := s.BackupsBefore("cluster", 2); !errors.Is(err, detach.ErrBlocked) {
			t.Errorf("BackupsBefore returned %v, want ErrBlocked", err)
		}

		ctx, cancel := context.WithTimeout(t.Context(), reportTimeout)
		defer cancel()
		if _, err := s.handleReport(ctx, "n1", nil); !errors.Is(err, detach.ErrBlocked) {
			t.Errorf("handleReport returned %v, want ErrBlocked", err)
		}
	})
}
