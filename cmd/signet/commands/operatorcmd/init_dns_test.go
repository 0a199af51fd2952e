package operatorcmd

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/signet-kms/signet/client"
	"github.com/signet-kms/signet/client/wire"
)

func TestInitRetriesOnlyWhileANameDoesNotResolve(t *testing.T) {
	t.Parallel()
	unresolved := &client.Error{Code: wire.BadRequest, Subcode: wire.SubcodePeerUnresolved}
	rejected := &client.Error{Code: wire.BadRequest}
	for _, c := range []struct {
		name     string
		results  []error // the last one repeats
		attempts int
		notes    int
	}{
		{"immediate success", []error{nil}, 1, 0},
		{"DNS catches up", []error{unresolved, unresolved, nil}, 3, 1},
		{"the name never resolves", []error{unresolved}, 31, 1},
		{"another rejection", []error{rejected}, 1, 0},
		{"a lost response", []error{unresolved, client.ErrOutcomeUnknown}, 2, 1},
	} {
		t.Run(c.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				var attempts, notes int
				_, err := awaitDNS(t.Context(), func(string) { notes++ }, func() (*wire.InitResponse, error) {
					attempts++
					return nil, c.results[min(attempts, len(c.results))-1]
				})

				if want := c.results[len(c.results)-1]; !errors.Is(err, want) {
					t.Errorf("got %v, want %v", err, want)
				}
				if attempts != c.attempts {
					t.Errorf("got %d attempts, want %d", attempts, c.attempts)
				}
				if notes != c.notes {
					t.Errorf("got %d notes, want %d", notes, c.notes)
				}
			})
		})
	}
}

func TestWaitForDNSCanBeInterrupted(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithCancel(t.Context())
		time.AfterFunc(time.Second, cancel)

		_, err := awaitDNS(ctx, func(string) {}, func() (*wire.InitResponse, error) {
			return nil, &client.Error{Subcode: wire.SubcodePeerUnresolved}
		})
		if !errors.Is(err, context.Canceled) {
			t.Errorf("got %v, want the cancellation", err)
		}
	})
}
