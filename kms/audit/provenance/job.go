package provenance

import (
	"context"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/errs"
)

// Limits of one node.
const (
	maxRunning   = 2               // jobs that read the log; more wait
	maxJobs      = 256             // waiting, running and finished ones
	answerWait   = 2 * time.Second // how long a question waits for its job
	abandonAfter = time.Minute     // a job that nobody asks for is stopped and forgotten
)

// question asks a node for the records of a token.
type question struct {
	ID     string   `json:"id"`
	Issuer string   `json:"issuer"`
	JTI    string   `json:"jti"`
	Hashes []string `json:"hashes"`
	Window *window  `json:"window"` // if set, verify its records instead of searching the index
	Asker  asker    `json:"asker"`
}

// key has all that the answer depends on, so that an id never yields the answer for another token.
func (q *question) key() string {
	return fmt.Sprintf("%q %q %q %q %v", q.ID, q.Issuer, q.JTI, q.Hashes, q.Window)
}

func (q *question) pass() string {
	if q.Window != nil {
		return "verifying"
	}
	return "searching"
}

type answer struct {
	Done    bool            `json:"done"`
	Read    uint64          `json:"read"`
	Of      uint64          `json:"of"`
	Found   []found         `json:"found"`
	Omitted int             `json:"omitted"`
	Doubts  []wire.JWTDoubt `json:"doubts"`
}

// job is this node's work on a question.
type job struct {
	abandon  *time.Timer
	asked    time.Time // guarded by Service.mu
	read, of atomic.Uint64

	done   chan struct{} // closed when the fields below are final
	answer answer
	err    error
}

func (j *job) finished() bool {
	select {
	case <-j.done:
		return true
	default:
		return false
	}
}

// ownAnswer is one node's side of a pass.
func (s *Service) ownAnswer(ctx context.Context, q question) (answer, error) {
	j := s.job(q)
	if j == nil {
		return answer{}, errs.Errorf(errs.Busy, "the node is already searching the audit log for %d tokens, which is the limit; try again later", maxJobs)
	}
	select {
	case <-j.done:
	case <-ctx.Done():
	case <-time.After(answerWait):
	}
	var a answer
	var err error
	if j.finished() {
		a, err = j.answer, j.err
		a.Done = true
	}
	a.Read, a.Of = j.read.Load(), j.of.Load()
	return a, err
}

// job finds or starts the job for q. It returns nil if there is no room.
func (s *Service) job(q question) *job {
	s.mu.Lock()
	defer s.mu.Unlock()
	key := q.key()
	if j := s.jobs[key]; j != nil {
		j.asked = time.Now()
		j.abandon.Reset(abandonAfter)
		return j
	}
	if len(s.jobs) >= maxJobs && !s.forgetOldest() {
		return nil
	}
	ctx, cancel := context.WithCancel(s.node.Running)
	j := &job{asked: time.Now(), done: make(chan struct{})}
	j.abandon = time.AfterFunc(abandonAfter, func() {
		cancel()
		s.mu.Lock()
		defer s.mu.Unlock()
		if s.jobs[key] == j {
			delete(s.jobs, key)
		}
	})
	s.jobs[key] = j
	go func() {
		defer cancel()
		defer close(j.done)
		select {
		case s.running <- struct{}{}:
			j.err = s.run(ctx, &q, j)
			<-s.running
		case <-ctx.Done():
			j.err = ctx.Err()
		}
	}()
	return j
}

// forgetOldest drops the finished job that was asked for longest ago, and reports whether there was one.
// The caller holds s.mu.
func (s *Service) forgetOldest() bool {
	oldest := ""
	for key, j := range s.jobs {
		if j.finished() && (oldest == "" || j.asked.Before(s.jobs[oldest].asked)) {
			oldest = key
		}
	}
	if oldest != "" {
		s.jobs[oldest].abandon.Stop()
		delete(s.jobs, oldest)
	}
	return oldest != ""
}
