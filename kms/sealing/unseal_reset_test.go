package sealing

import (
	"errors"
	"testing"
	"time"

	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/node"
)

// Anyone may reset an unseal that has been idle for ten minutes.
func TestIdleUnsealMayBeReset(t *testing.T) {
	t.Parallel()
	s := openService(t)
	created, err := s.Init(t.Context(), node.Origin{}, InitRequest{Shares: 2, Threshold: 2})
	if err != nil {
		t.Fatal(err)
	}
	if _, err := s.Unseal(t.Context(), node.Origin{Remote: "192.0.2.1"}, created.Shares[0].Hex()); err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		passed time.Duration
		want   error
	}{{0, errs.PermissionDenied}, {resetAfter - time.Minute, errs.PermissionDenied}, {resetAfter, nil}} {
		s.ceremony.sources.last = time.Now().Add(-c.passed)
		if _, err := s.ResetUnseal(node.Origin{Remote: "192.0.2.2"}, "", ""); !errors.Is(err, c.want) {
			t.Errorf("after %s: %v, want %v", c.passed, err, c.want)
		}
	}
	if got := s.SealStatus().Progress; got != 0 {
		t.Errorf("progress %d after the reset", got)
	}
}
