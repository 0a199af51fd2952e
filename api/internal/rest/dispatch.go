package rest

import (
	"cmp"
	"net/http"
	"runtime/debug"
	"strconv"
	"time"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/wrapping"
)

// This file has the steps of a request, in order, from its arrival to its handler. The steps of a JSON handler are in
// [HandlePrepared], and end with [Request.Reply].

// ServeHTTP implements http.Handler.
func (s *Server) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	defer s.recoverPanic()
	rq := s.newRequest(w, r)
	defer rq.drain()

	proxyErr := rq.locateClient()
	if proxyErr == nil && rq.isForConsole() {
		s.Config.Console.ServeHTTP(w, r)
		return
	}

	// Many responses have no place for the ID in their body. Only the SDK gets the header, because a gateway may
	// forward all X-Signet- headers as the identity of its user.
	if FromSDK(r) {
		w.Header()[wire.HeaderRequestID] = []string{rq.Origin.RequestID}
	}

	endpoint, err := s.findEndpoint(rq, proxyErr)
	if err != nil {
		rq.rejectUnrouted(err)
		return
	}

	rq.pinConnection()
	s.serveEndpoint(rq, endpoint)
}

// newRequest starts a request, and sets the headers that every response has.
func (s *Server) newRequest(w http.ResponseWriter, r *http.Request) *Request {
	rq := &Request{Server: s, W: w, HTTP: r}
	rq.Origin = kms.Origin{RequestID: newRequestID(), Method: methodOf(r), Recorded: &rq.recorded}
	rq.Origin.SetTrace(r.Header[wire.HeaderTraceparent], r.Header[wire.HeaderCorrelationID])

	h := w.Header()
	h["Content-Type"] = jsonType
	h["Cache-Control"] = noStore
	if s.draining.Load() {
		h.Set("Connection", "close") // over HTTP/2 this becomes a GOAWAY
	}
	return rq
}

// findEndpoint runs the checks that need no route, and then routes the request. Malformed requests count against the
// source's rate limit too, so their errors wait until that has been applied.
func (s *Server) findEndpoint(rq *Request, proxyErr error) (endpoint, error) {
	malformedErr := s.normalize(rq)
	limitErr := s.limitSource(rq)
	if err := cmp.Or(limitErr, proxyErr, malformedErr); err != nil {
		return endpoint{}, err
	}

	if err := rq.checkHealthOnly(); err != nil {
		return endpoint{}, err
	}
	return s.router.route(rq)
}

// rejectUnrouted records and rejects a request that did not reach a route.
func (rq *Request) rejectUnrouted(err error) {
	if rq.Origin.Path == "" {
		rq.Origin.Path = "(not canonical)"
	}
	rq.Server.KMS.Core.Reject(rq.Origin, nil, err)

	rq.fail(err)
	rq.Server.metrics.requests.WithLabelValues(unrouted, string(rq.Outcome)).Inc()
}

// serveEndpoint runs a routed request, sends its error if it fails, and counts it in the metrics.
func (s *Server) serveEndpoint(rq *Request, e endpoint) {
	start := time.Now()
	panicked := true
	defer func() {
		if panicked {
			rq.Outcome = cmp.Or(rq.Outcome, wire.Internal)
		}
		e.observe(time.Since(start), rq.Outcome)
	}()
	defer rq.release()

	err := s.run(rq)
	if err != nil {
		rq.fail(s.router.explainNoMount(rq, err))
	}

	if rq.foundEmptyList(err) {
		rq.Outcome = ""
	}
	panicked = false
}

// maxRetries limits how often the server retries a request. One retry is enough unless concurrent requests write the
// same record.
const maxRetries = 8

// run attempts the request. If that fails only because this node lags behind the leader, it tries again on the latest
// state (invariant 6: no node responds from a state that may be stale).
func (s *Server) run(rq *Request) error {
	if err := cmp.Or(rq.checkWrappable(), rq.parseConsistency()); err != nil {
		s.KMS.Core.Reject(rq.Origin, nil, err)
		return err
	}

	err := s.attempt(rq)
	for retries := 0; errs.IsStale(err) && retries < maxRetries; retries++ {
		rq.consistency.Latest = true
		rq.Status = 0
		rq.Outcome = ""
		err = s.attempt(rq)
	}
	return err
}

// attempt authenticates the caller, and calls the route's handler. It records every failure that no operation has
// recorded, so a handler only needs to return its error (invariant 1: nothing happens without an audit record).
func (s *Server) attempt(rq *Request) error {
	*rq.Warnings() = errs.Warnings{} // discards those of an earlier attempt
	previous := rq.Call

	if err := rq.authenticate(); err != nil {
		return rq.recordFailure(err, previous)
	}
	if err := rq.checkRoomToWrap(); err != nil {
		return rq.recordFailure(err, previous)
	}

	rq.recorded.Store(false) // the records so far were not about the request's outcome
	if err := rq.checkMaySendBody(); err != nil {
		return wrapping.ExplainDenial(rq.Call, err) // the policy check has recorded it
	}
	if err := rq.checkQuerySafeguards(); err != nil {
		return rq.recordFailure(err, previous)
	}
	if !rq.hasBody() && rq.Route.HandledAsWrite() {
		rq.ClearReadDeadline() // with a body, the deadline stays until that has been read
	}

	err := rq.Route.Handler.serve(rq)
	if err != nil && !rq.recorded.Load() {
		return rq.recordFailure(err, previous)
	}
	return err
}

// checkMaySendBody denies a caller who has no capability on the path, before its body takes any memory. The operation
// makes the exact check later (invariant 2: nothing happens without a policy check).
func (rq *Request) checkMaySendBody() error {
	willRead := rq.hasBody() && rq.Route.Body != NoBody && rq.keptBody == nil
	hasCaller := rq.Call != nil
	if !willRead || !hasCaller {
		return nil
	}
	return rq.Server.KMS.Core.CheckPath(rq.Call, rq.Route.Operation)
}

// recordFailure writes the audit record for err, unless the server will retry the request, and returns err. The call of
// the previous attempt identifies the caller if this attempt couldn't begin.
func (rq *Request) recordFailure(err error, previous *kms.Call) error {
	if !errs.IsStale(err) {
		rq.Server.KMS.Core.Reject(rq.Origin, cmp.Or(rq.Call, previous), err)
	}
	return err
}

// WithoutRecord exempts a read of public data from the record of its failure. The audit log only counts
// such requests, because verifiers and browsers repeat them constantly.
func (rq *Request) WithoutRecord() { rq.recorded.Store(true) }

// foundEmptyList reports whether the response is the 404 with which Vault's API says that a list or a page is empty.
func (rq *Request) foundEmptyList(err error) bool {
	if !rq.Route.Lists || rq.Outcome != wire.NotFound {
		return false
	}
	return err == nil || err == errs.NotFound //nolint:errorlint // a wrapped NotFound is about the list's parent
}

var (
	errIndex = errs.New(http.StatusBadRequest, wire.BadRequest,
		wire.HeaderIndex+" must be a single decimal index from an earlier response")
	errConsistency = errs.New(http.StatusBadRequest, wire.BadRequest, wire.HeaderConsistency+" must be strict")
)

// parseConsistency reads the headers that specify how up to date this node must be to serve the
// request. It ignores them if they come from an untrusted end user.
func (rq *Request) parseConsistency() error {
	if rq.Route.Auth.EndUserHeaders {
		return nil
	}

	if given := rq.HTTP.Header[wire.HeaderConsistency]; given != nil {
		if len(given) != 1 || given[0] != "strict" {
			return errConsistency
		}
		rq.consistency.Latest = true
	}

	given := rq.HTTP.Header[wire.HeaderIndex]
	if given == nil {
		return nil
	}
	if len(given) != 1 {
		return errIndex
	}
	index, err := strconv.ParseUint(given[0], 10, 64)
	if err != nil {
		return errIndex
	}
	rq.consistency.Index = index
	return nil
}

// recoverPanic logs a panic and aborts the connection, so that the client cannot mistake a partial
// response for a complete one.
func (s *Server) recoverPanic() {
	bug := recover()
	if bug == nil {
		return
	}

	if bug != http.ErrAbortHandler { //nolint:errorlint // Request.Abort panics with exactly this value
		s.Log.Error("a request panicked; this is a bug", "panic", bug, "stack", string(debug.Stack()))
	}
	panic(http.ErrAbortHandler)
}

var (
	jsonType = []string{"application/json"}
	noStore  = []string{"no-store"}
)
