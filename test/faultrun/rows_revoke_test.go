//go:build slow

package faultrun

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/signet-kms/signet/test/harness/apitest"
)

// storm is a scenario that revokes many tokens while the leader keeps changing. As soon as a
// revocation returns, every node must reject the token.
type storm struct {
	*direct
	count  int64
	begun  atomic.Int64
	done   atomic.Int64
	atOnce atomic.Int64 // verifications answered on the first attempt
	later  atomic.Int64 // verifications that needed a retry

	mu     sync.Mutex
	tokens []string
}

// revocations revokes the given number of JWTs while the leader keeps changing.
func revocations(r *run, count int) {
	s := &storm{direct: newDirect(r), count: int64(count)}
	var wg sync.WaitGroup
	for i := range 24 {
		wg.Go(func() { s.work(rand.New(rand.NewPCG(r.seed, uint64(300+i)))) })
	}
	changes := s.churn()
	wg.Wait()
	r.settle()
	s.verifyAllAgain()
	r.res.notes = fmt.Sprintf("%d revoked through %d changes of the leader, %d verifications at once and %d as soon as the node answered", s.done.Load(), changes, s.atOnce.Load(), s.later.Load())
}

func (s *storm) work(random *rand.Rand) {
	for !s.r.over() {
		i := s.begun.Add(batchSize)
		if i > s.count {
			return
		}
		s.revokeBatch(random, i)
		s.done.Add(batchSize)
	}
}

// batchSize is the number of tokens that revokeBatch issues and revokes at a time.
const batchSize = 10

// revokeBatch issues a batch of tokens, revokes them, and verifies them on all nodes concurrently.
func (s *storm) revokeBatch(random *rand.Rand, i int64) {
	wanted := make([]object, batchSize)
	for k := range wanted {
		wanted[k] = object{"sub": "user:1", "aud": "api://faults"}
	}
	raw, _, ok := s.postUntilSuccess(random, fmt.Sprintf("storm-%d-sign-%d", s.r.seed, i), "/v1/jwt/sign/"+s.r.issuer+"/access", object{"batch_input": wanted})
	var signed struct {
		Data struct {
			Results []struct{ Token string } `json:"batch_results"`
		}
	}
	if !ok || json.Unmarshal(raw, &signed) != nil || len(signed.Data.Results) != batchSize {
		s.r.h.violated("signing %d tokens: %.300s", batchSize, raw)
		return
	}
	var tokens []string
	for _, made := range signed.Data.Results {
		tokens = append(tokens, made.Token)
	}
	if n := s.any(random); true {
		for _, v := range s.verify(n, tokens) {
			if v == refused {
				s.r.h.violated("%s refuses a token that is alive", n.ID())
			}
		}
	}
	if _, _, ok := s.postUntilSuccess(random, fmt.Sprintf("storm-%d-revoke-%d", s.r.seed, i), "/v1/jwt/revoke/"+s.r.issuer, object{"batch_input": items(tokens)}); !ok {
		return
	}
	var wg sync.WaitGroup
	for _, n := range s.nodes {
		wg.Go(func() { s.expectRejected(n, tokens) })
	}
	wg.Wait()
	s.mu.Lock()
	defer s.mu.Unlock()
	s.tokens = append(s.tokens, tokens...)
}

func items(tokens []string) []object {
	out := make([]object, len(tokens))
	for i, token := range tokens {
		out[i] = object{"token": token}
	}
	return out
}

// expectRejected checks that n rejects the revoked tokens, retrying until it responds.
func (s *storm) expectRejected(n *apitest.Node, tokens []string) {
	for try := 0; !s.r.over(); try++ {
		verdicts := s.verify(n, tokens)
		for _, v := range verdicts {
			if v == accepted {
				s.r.h.violated("%s accepts a token that was revoked (try %d)", n.ID(), try)
			}
		}
		switch {
		case verdicts == nil:
		case try == 0:
			s.atOnce.Add(int64(len(verdicts)))
			return
		default:
			s.later.Add(int64(len(verdicts)))
			return
		}
		time.Sleep(50 * time.Millisecond)
	}
}

type verdict int

const (
	accepted verdict = iota
	refused
)

// verify returns n's verdict on each token, or nil if any verdict is missing.
func (s *storm) verify(n *apitest.Node, tokens []string) []verdict {
	status, _, raw := s.send(n, "POST", "/v1/jwt/verify/"+s.r.issuer, object{"batch_input": items(tokens)})
	var out struct {
		Data struct {
			Results []struct{ Active *bool } `json:"batch_results"`
		}
	}
	if status != 200 || json.Unmarshal(raw, &out) != nil || len(out.Data.Results) != len(tokens) {
		return nil
	}
	verdicts := make([]verdict, len(tokens))
	for i, v := range out.Data.Results {
		if v.Active == nil {
			return nil
		}
		if !*v.Active {
			verdicts[i] = refused
		}
	}
	return verdicts
}

// churn forces leader changes until all tokens are revoked. It cycles through three faults: making
// the leader step down, killing it, and pausing it for longer than its serving lease.
func (s *storm) churn() (changes int) {
	for s.done.Load() < s.count && !s.r.t.Failed() {
		leader := s.r.leader()
		at := time.Now()
		switch changes % 3 {
		case 0:
			s.send(leader, "PUT", "/v1/sys/step-down", nil)
			time.Sleep(time.Second)
		case 1:
			leader.Kill()
			s.r.measureRecovery(at, s.r.others(leader))
			s.r.restart(leader)
		case 2:
			leader.Signal(syscall.SIGSTOP)
			time.Sleep(2500 * time.Millisecond)
			leader.Signal(syscall.SIGCONT)
		}
		s.r.settle()
		changes++
	}
	return changes
}

// verifyAllAgain verifies all revoked tokens on every node once more.
func (s *storm) verifyAllAgain() {
	const many = 100
	for _, n := range s.nodes {
		for from := 0; from < len(s.tokens); from += many {
			part := s.tokens[from:min(from+many, len(s.tokens))]
			verdicts := s.verify(n, part)
			for try := 0; verdicts == nil && try < 50; try++ {
				time.Sleep(100 * time.Millisecond)
				verdicts = s.verify(n, part)
			}
			if verdicts == nil {
				s.r.h.violated("%s returned no verdict for %d tokens at the end", n.ID(), len(part))
			}
			for _, v := range verdicts {
				if v == accepted {
					s.r.h.violated("%s accepts a revoked token at the end", n.ID())
				}
			}
		}
	}
}
