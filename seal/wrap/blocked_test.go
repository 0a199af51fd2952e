//go:build unix

package wrap

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/signet-kms/signet/seal/detach"
)

func TestExecGivesUpOnBlockedCommands(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		e, err := NewExec(ExecConfig{Wrap: []string{"/bin/cat"}, Unwrap: []string{"/bin/cat"}})
		must(t, err)
		e.running = detach.NewLimit(0) // as if blocked commands had filled the limit

		began := time.Now()
		_, err = e.Wrap(t.Context(), []byte("secret"), nil)
		if !errors.Is(err, context.DeadlineExceeded) {
			t.Errorf("got %v, want a timeout", err)
		}
		if waited := time.Since(began); waited != defaultTimeout+abandonAfter {
			t.Errorf("Wrap returned after %s, want 15s", waited)
		}
	})
}

func TestTransitGivesUpOnBlockedFiles(t *testing.T) {
	_, config := newEngine(t)
	synctest.Test(t, func(t *testing.T) {
		transit, err := NewTransit(config)
		must(t, err)
		transit.reading = detach.NewLimit(0) // as if blocked reads had filled the limit

		_, err = transit.Wrap(t.Context(), []byte("secret"), nil)
		wantError(t, err, errFilesBlocked.Error())
	})
}
