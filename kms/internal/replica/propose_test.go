package replica

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/machine"
)

func TestResubmitTracksUnknownOutcome(t *testing.T) {
	t.Parallel()
	yes := func(context.Context) bool { return true }
	unknown, gone := error(errs.Errorf(errs.OutcomeUnknown, "lost")), error(errs.Errorf(errs.NoLeader, "gone"))
	cases := []struct {
		name  string
		steps []error
		want  error
		tries int
	}{
		{"done at once", []error{nil}, nil, 1},
		{"no leader is not retried", []error{gone}, errs.NoLeader, 1},
		{"a refusal is not retried", []error{errs.KeyNotFound}, errs.KeyNotFound, 1},
		{"unknown, then done", []error{unknown, nil}, nil, 2},
		{"unknown, then refused", []error{unknown, errs.KeyNotFound}, errs.KeyNotFound, 2},
		{"unknown, then busy stays unknown", []error{unknown, errs.Busy}, errs.OutcomeUnknown, 2},
		{"unknown, then no leader, then done", []error{unknown, gone, nil}, nil, 3},
		{"unknown twice, then done", []error{unknown, unknown, nil}, nil, 3},
	}
	for _, c := range cases {
		tries := 0
		_, err := resubmit(t.Context(), yes, func(again bool) (machine.Applied, error) {
			if tries++; again != (tries > 1) {
				t.Errorf("%s: attempt %d has again = %t", c.name, tries, again)
			}
			return machine.Applied{}, c.steps[tries-1]
		})
		if !errors.Is(err, c.want) || (err == nil) != (c.want == nil) || tries != c.tries {
			t.Errorf("%s: %v after %d tries", c.name, err, tries)
		}
	}
	no := func(context.Context) bool { return false }
	if _, err := resubmit(t.Context(), no, func(bool) (machine.Applied, error) { return machine.Applied{}, unknown }); !errors.Is(err, errs.OutcomeUnknown) {
		t.Errorf("after losing leadership: %v", err)
	}
	ctx, cancel := context.WithTimeout(t.Context(), time.Millisecond)
	defer cancel()
	if _, err := resubmit(ctx, yes, func(bool) (machine.Applied, error) { <-ctx.Done(); return machine.Applied{}, unknown }); !errors.Is(err, errs.OutcomeUnknown) {
		t.Errorf("no time left: %v", err)
	}
}
