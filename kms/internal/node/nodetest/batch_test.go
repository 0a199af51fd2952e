package nodetest

import (
	"bytes"
	"context"
	"errors"
	"testing"

	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/kmstest"
	"github.com/signet-kms/signet/kms/transit"
)

// disconnectingClient is a context that reports cancellation after a number of calls to Err.
type disconnectingClient struct {
	context.Context
	after int
}

func (l *disconnectingClient) Err() error {
	if l.after--; l.after < 0 {
		return context.Canceled
	}
	return nil
}

// A batch stops when its client disconnects, and the audit log lists only the completed items.
func TestABatchStopsWhenItsClientLeft(t *testing.T) {
	t.Parallel()
	n := kmstest.NewNode(t)
	ref := n.Key("web", "ed25519")
	items := make([]transit.Item, 300)
	for i := range items {
		items[i] = transit.Item{Input: kmstest.Field("hello")}
	}
	c := n.RootCall("transit/sign/web")
	c.Client = &disconnectingClient{t.Context(), 120}
	if _, err := n.Transit.Sign(c, ref, transit.SignOptions{}, items, true); !errors.Is(err, errs.ClientLeft) {
		t.Fatalf("%v, want %v", err, errs.ClientLeft)
	}
	log := n.AuditLog()
	for _, want := range []string{`"code":"client_left"`, `"items_done":"120"`, `"items":300`, `"outcome":"withheld"`, `"index":119`} {
		if !bytes.Contains(log, []byte(want)) {
			t.Errorf("the log does not have %s", want)
		}
	}
	if bytes.Contains(log, []byte(`"index":120`)) {
		t.Error("the audit log lists an unprocessed item")
	}
}
