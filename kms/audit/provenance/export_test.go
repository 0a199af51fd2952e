package provenance

import (
	"context"
	"math"
)

// Occupy takes all places of running jobs, until release is called.
func (s *Service) Occupy() (release func()) {
	for range maxRunning {
		s.running <- struct{}{}
	}
	return func() {
		for range maxRunning {
			<-s.running
		}
	}
}

// VerifyOnly runs the second pass alone, as if the index had shown nothing, and returns the kinds of its events.
func (s *Service) VerifyOnly(ctx context.Context, hash string) (kinds []string, err error) {
	j := new(job)
	err = s.run(ctx, &question{Hashes: []string{hash}, Window: &window{To: math.MaxInt64}}, j)
	for _, f := range j.answer.Found {
		kinds = append(kinds, f.Kind+" "+f.Proof)
	}
	return kinds, err
}

// Enqueue starts a job, and reports whether there was room.
func (s *Service) Enqueue(id string) bool { return s.job(question{ID: id, JTI: "x"}) != nil }

const MaxJobs = maxJobs
