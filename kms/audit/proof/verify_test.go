package proof

import (
	"errors"
	"strconv"
	"testing"
	"time"

	"github.com/signet-kms/signet/kms/errs"
)

// The map is filled directly, because a busy machine can't finish maxKept verifications before the first is forgotten.
func TestVerificationsAreBounded(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct{ running, finished int }{
		"running":  {running: maxRunning},
		"finished": {finished: maxKept},
		"both":     {running: 1, finished: maxKept - 1},
	} {
		s := &Service{verifications: map[string]*verification{}}
		for i := range c.running + c.finished {
			job := &verification{abandon: time.NewTimer(abandonAfter), done: make(chan struct{})}
			if i < c.finished {
				close(job.done)
			}
			s.verifications[strconv.Itoa(i)] = job
		}

		if _, err := s.verification("new"); !errors.Is(err, errs.Busy) {
			t.Errorf("%s: one verification too many: got %v, want %v", name, err, errs.Busy)
		}
		if _, err := s.verification("0"); err != nil {
			t.Errorf("%s: a verification that has already started: %v", name, err)
		}
	}
}
