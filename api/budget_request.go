package api

// reservation records how much of the server's memory budget and workLimiter a request holds.
type reservation struct {
	by     holders
	small  int64 // bytes reserved in the memory pool for small bodies
	large  int64 // bytes reserved in the memory pool for large bodies and responses
	units  int   // weight held in the Server.work semaphore, which limits concurrent large requests
	bypass int64 // bytes reserved in Server.bypass, the allowance for bodies that skip that semaphore
}

// retainMemory keeps the body's memory reservation until the response is sent. The reservation then
// covers the decoded request and the response, which are about as large as the body.
//
// For a large body, retainMemory also waits for the workLimiter. It returns errOverloaded if that
// wait times out.
func (rq *request) retainMemory(b *body) error {
	if b.reserved == 0 || rq.anonymous() { // an earlier attempt moved the reservation, or the route is public
		return nil
	}
	n := b.reserved
	b.reserved = 0
	if b.from == &rq.s.bodies.small {
		rq.small += n
		return nil
	}
	rq.large += n
	if size := int64(len(b.buf)); size <= smallBody && rq.s.bypass.acquire(size, rq.by) {
		rq.bypass = size
		return nil
	}
	var err error
	rq.units, err = rq.s.work.acquire(rq.context(), len(b.buf))
	return err
}

// reserveResponse reserves memory for a large response, or returns errOverloaded.
//
// A response needs no new reservation if it is at most an eighth larger than the memory that the
// request already holds. Most responses fit that margin, so a full pool rarely fails a request that
// has already done its work.
func (rq *request) reserveResponse(length int) error {
	n := int64(length) - rq.large - rq.large/8
	if n <= 0 {
		return nil
	}
	return rq.reserve(n)
}

// reserve reserves n more bytes for the request, or returns errOverloaded.
func (rq *request) reserve(n int64) error {
	if !rq.s.bodies.large.acquire(n, rq.holders()) {
		return errOverloaded
	}
	rq.large += n
	return nil
}

// doneWorking releases the request's share of the workLimiter, so that the next large request can
// start. It also frees a body that was kept for retries. Call it when only the response is left to
// send.
func (rq *request) doneWorking() {
	if rq.held != nil {
		rq.held.drop()
		rq.held = nil
	}
	if rq.bypass != 0 {
		rq.s.bypass.release(rq.bypass, rq.by)
	}
	rq.s.work.release(rq.units)
	rq.bypass, rq.units = 0, 0
}

// release frees all of the request's reservations after the response is sent.
func (rq *request) release() {
	for _, cancel := range rq.cancels {
		cancel()
	}
	rq.doneWorking()
	if rq.small != 0 {
		rq.s.bodies.small.release(rq.small, rq.by)
	}
	if rq.large != 0 {
		rq.s.bodies.large.release(rq.large, rq.by)
	}
	rq.small, rq.large = 0, 0
}
