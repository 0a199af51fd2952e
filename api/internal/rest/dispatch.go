package rest

import (
	"cmp"
	"net/http"
	"strconv"
	"time"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/wrapping"
)

var (
	errIndex       = errs.New(http.StatusBadRequest, wire.BadRequest, wire.HeaderIndex+" must be a single decimal index from an earlier response")
	errConsistency = errs.New(http.StatusBadRequest, wire.BadRequest, wire.HeaderConsistency+" must be strict")
)

// run serves a routed request. If the request fails only because this node lags behind the leader
// (see errs.IsStale), it is retried on the latest state.
func (s *Server) run(rq *Request, observe observeFunc) {
	start, returned := time.Now(), false
	var err error
	defer func() {
		if !returned && rq.Outcome == "" { // the handler panicked
			rq.Outcome = wire.Internal
		}
		if rq.Route.Lists && rq.Outcome == wire.NotFound && (err == nil || err == errs.NotFound) { // an empty page or list
			rq.Outcome = ""
		}
		observe(time.Since(start), rq.Outcome)
	}()
	defer rq.release()
	err = rq.parseConsistency()
	if rq.MustWrap && !rq.Route.Wrappable() {
		err = errs.CannotWrap
	}
	if err != nil {
		s.KMS.Core.Reject(rq.Origin, nil, err)
	} else {
		err = s.attempt(rq)
		for retries := 0; errs.IsStale(err) && retries < maxRetries; retries++ {
			rq.consistency.Latest, rq.Status, rq.Outcome = true, 0, ""
			err = s.attempt(rq)
		}
	}
	if err != nil {
		rq.fail(s.router.explainNoMount(rq, err))
	}
	returned = true
}

// maxRetries limits how often Server.run retries a request. One retry is enough unless concurrent
// requests write the same record.
const maxRetries = 8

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
	if len(given) != 1 || given[0] == "" || given[0][0] == '+' {
		return errIndex
	}
	index, err := strconv.ParseUint(given[0], 10, 64)
	if err != nil {
		return errIndex
	}
	rq.consistency.Index = index
	return nil
}

// attempt authenticates the caller if the route requires it, then calls the route's handler. It records
// every failure that no operation has recorded, so a handler only needs to return its error.
func (s *Server) attempt(rq *Request) error {
	*rq.Warnings() = errs.Warnings{} // discard those of an earlier attempt
	previous := rq.Call              // identifies the caller if this is a retry that cannot start
	err := rq.authenticate()
	if err == nil {
		err = checkWrapping(rq)
	}
	rq.recorded.Store(false)
	if err == nil {
		if err = rq.beforeBody(); err != nil {
			return wrapping.ExplainDenial(rq.Call, err) // the check of the policy has recorded it
		}
		err = rq.Route.Handler.serve(rq)
	}
	if err != nil && !errs.IsStale(err) && !rq.recorded.Load() { // Server.run retries after a stale error
		s.KMS.Core.Reject(rq.Origin, cmp.Or(rq.Call, previous), err)
	}
	return err
}

// WithoutRecord exempts a read of public data from the record of its failure. The audit log only counts
// such requests, because verifiers and browsers repeat them constantly.
func (rq *Request) WithoutRecord() { rq.recorded.Store(true) }
