package rest

import (
	"context"
	"errors"
	"net/http"
	"net/http/httptest"
	"testing"
	"time"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/errs"
)

func TestOnlyErrorsOfANodeThatStoppedServingCloseTheConnection(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	closes := func(err error, c *Connection) bool {
		w := httptest.NewRecorder()
		(&Request{Server: s, W: w, HTTP: httptest.NewRequestWithContext(WithConnection(t.Context(), c), "GET", "/", nil)}).fail(err)
		return w.Header().Get("Connection") == "close"
	}
	pinned, expired := &Connection{}, &Connection{}
	pinned.pinnedAt.Store(new(time.Now()))
	expired.pinnedAt.Store(new(time.Now().Add(-idleTimeout - time.Second)))
	for _, code := range []wire.Code{wire.Sealed, wire.NotInitialized, wire.NoLease, wire.NoLeader, wire.AuditUnavailable} {
		err := errs.New(http.StatusServiceUnavailable, code, "not serving")
		if plain, pinned, expired := closes(err, &Connection{}), closes(err, pinned), closes(err, expired); !plain || pinned || !expired {
			t.Errorf("%s closes an ordinary connection: %t, a pinned one: %t, one whose pin expired: %t", code, plain, pinned, expired)
		}
	}
	for _, err := range []error{errOverloaded, errs.NotFound, errors.New("a bug"), errs.New(http.StatusBadRequest, wire.NotInitialized, "no data")} {
		if closes(err, &Connection{}) {
			t.Errorf("%q closes the connection", err)
		}
	}
}

func TestOnlyEarlyEOFCountsAsHalfClose(t *testing.T) {
	t.Parallel()
	client, hangUp := context.WithCancel(t.Context())
	r := httptest.NewRequestWithContext(client, "PUT", "/v1/sys/init", nil)
	early, cancelEarly := IgnoringHalfClose(r, time.Hour)
	defer cancelEarly()
	late, cancelLate := IgnoringHalfClose(r, 0)
	defer cancelLate()
	hangUp()
	select {
	case <-late.Done():
	case <-time.After(time.Minute):
		t.Error("a hang-up after the window is ignored")
	}
	select {
	case <-early.Done():
		t.Error("a half-close ends the request")
	case <-time.After(20 * time.Millisecond):
	}
}
