package rest

import (
	"context"
	"hash/maphash"
	"sync/atomic"
)

// budget limits the memory used by requests and responses in flight. Part of it is reserved for
// small bodies, such as revocations, logins and unseal shares.
type budget struct {
	small pool // memory for bodies of up to 32 KiB
	large pool // memory for larger bodies; also used when the small pool is full
}

func newBudget(capacity, small int64) *budget {
	return &budget{small: pool{capacity: small}, large: pool{capacity: capacity - small}}
}

// pool accounts for reserved memory and shares it among holders. A holder is a source address or a
// token.
//
// A reservation is refused if its holder would then have more memory than is left free. A single
// holder can therefore take at most half of the pool, which leaves room for new clients.
type pool struct {
	capacity int64
	withheld atomic.Int64 // the part of capacity for which the memory limit leaves no room
	used     atomic.Int64
	held     [holderEntries]atomic.Int64 // hash of holder → bytes reserved; holders that collide share a limit
}

const holderEntries = 4096

// holders identifies the source address and the token that a request's memory is charged to. Each
// field is an index into pool.held, or 0 if there is no such holder.
type holders struct{ source, token uint16 }

func (p *pool) acquire(n int64, by holders) bool {
	free := p.capacity - p.withheld.Load() - p.used.Add(n)
	fits := free >= 0
	for _, entry := range [...]uint16{by.source, by.token} {
		if entry != 0 && p.held[entry].Add(n) > free {
			fits = false
		}
	}
	if !fits {
		p.release(n, by)
	}
	return fits
}

func (p *pool) release(n int64, by holders) {
	p.used.Add(-n)
	for _, entry := range [...]uint16{by.source, by.token} {
		if entry != 0 {
			p.held[entry].Add(-n)
		}
	}
}

// holders returns the indexes into pool.held for the request's source address and, if it has one,
// its token.
func (rq *Request) holders() holders {
	if rq.by == (holders{}) {
		rq.by.source = rq.Server.entry(rq.Origin.Source())
		if !rq.anonymous() {
			rq.by.token = rq.Server.entry(rq.Call.Caller.Accessor)
		}
	}
	return rq.by
}

func (s *Server) entry(holder string) uint16 {
	return uint16(maphash.String(s.seed, holder)%(holderEntries-1)) + 1
}

// workLimiter is a weighted semaphore that limits how many large requests are processed at once.
// Processing such a request takes several times its body size in memory.
type workLimiter struct {
	next  chan struct{} // lock held while acquiring units, so that two requests cannot each take some and deadlock
	units chan struct{}
}

const (
	workUnit     = 256 << 10 // bytes of request body per workLimiter unit
	maxWorkUnits = DataBody / workUnit
	// Bodies of up to 1 MiB may bypass the workLimiter, so that they do not wait many seconds
	// behind a large batch. bypassBudget limits the total size of such bodies in flight, in bytes.
	bypassBudget = 16 << 20
)

func newWorkLimiter() workLimiter {
	return workLimiter{next: make(chan struct{}, 1), units: make(chan struct{}, maxWorkUnits)}
}

// acquire waits for enough units to process a body of size bytes, and returns how many units it
// took. It returns errOverloaded if ctx ends first.
func (t *workLimiter) acquire(ctx context.Context, size int) (int, error) {
	select {
	case t.next <- struct{}{}:
	case <-ctx.Done():
		return 0, errOverloaded
	}
	defer func() { <-t.next }()
	want := min((size+workUnit-1)/workUnit, maxWorkUnits)
	for taken := range want {
		select {
		case t.units <- struct{}{}:
		case <-ctx.Done():
			t.release(taken)
			return 0, errOverloaded
		}
	}
	return want, nil
}

func (t *workLimiter) release(n int) {
	for range n {
		<-t.units
	}
}

// reservation records how much of the server's memory budget and workLimiter a request holds.
type reservation struct {
	by     holders
	small  int64 // bytes reserved in the memory pool for small bodies
	large  int64 // bytes reserved in the memory pool for large bodies and responses
	units  int   // weight held in the Server.work semaphore, which limits concurrent large requests
	bypass int64 // bytes reserved in Server.bypass, the allowance for bodies that skip that semaphore
	items  int64 // bytes that ReserveItems has accounted for
	values bool  // whether reserveValues has accounted for the body
}

// retainMemory keeps the body's memory reservation until the response is sent. The reservation then
// covers the decoded request and the response, which are about as large as the body.
//
// For a large body, retainMemory also waits for the workLimiter. It returns errOverloaded if that
// wait times out.
func (rq *Request) retainMemory(b *body) error {
	if b.reserved == 0 || rq.anonymous() { // an earlier attempt moved the reservation, or the route is public
		return nil
	}
	n := b.reserved
	b.reserved = 0
	if b.from == &rq.Server.bodies.small {
		rq.small += n
		return nil
	}
	rq.large += n

	// Thousands of small requests are waiting, and their goroutines take much more memory than their bodies.
	overflowedSmallPool := n <= block
	if overflowedSmallPool && rq.Server.Config.Memory.Hard != 0 {
		if err := rq.Reserve(block); err != nil {
			return err
		}
	}

	if size := int64(len(b.buf)); size <= smallBody && rq.Server.bypass.acquire(size, rq.by) {
		rq.bypass = size
		return nil
	}
	var err error
	rq.units, err = rq.Server.work.acquire(rq.Context(), len(b.buf))
	return err
}

// reserveResponse reserves memory for a large response, or returns errOverloaded.
//
// A response needs no new reservation if it is at most an eighth larger than the memory that the
// request already holds. Most responses fit that margin, so a full pool rarely fails a request that
// has already done its work.
func (rq *Request) reserveResponse(length int) error {
	n := int64(length) - rq.large - rq.large/8
	if n <= 0 {
		return nil
	}
	return rq.Reserve(n)
}

// Reserve reserves n more bytes for the request, or returns errOverloaded.
func (rq *Request) Reserve(n int64) error {
	if n > block {
		rq.Server.fitLargePool()
	}
	if !rq.Server.bodies.large.acquire(n, rq.holders()) {
		return errOverloaded
	}
	rq.large += n
	return nil
}

// doneWorking releases the request's share of the workLimiter, so that the next large request can
// start. It also frees a body that was kept for retries. Call it when only the response is left to
// send.
func (rq *Request) doneWorking() {
	if rq.keptBody != nil {
		rq.keptBody.drop()
		rq.keptBody = nil
	}
	if rq.bypass != 0 {
		rq.Server.bypass.release(rq.bypass, rq.by)
	}
	rq.Server.work.release(rq.units)
	rq.bypass, rq.units = 0, 0
}

// release frees all of the request's reservations after the response is sent.
func (rq *Request) release() {
	for _, cancel := range rq.cancels {
		cancel()
	}
	rq.doneWorking()
	if rq.small != 0 {
		rq.Server.bodies.small.release(rq.small, rq.by)
	}
	if rq.large > block {
		rq.Server.fitLargePool()
	}
	if rq.large != 0 {
		rq.Server.bodies.large.release(rq.large, rq.by)
	}
	rq.small, rq.large = 0, 0
}
