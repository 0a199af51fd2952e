package api

import (
	"cmp"
	"net/http"
	"strconv"
	"strings"
	"time"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/jwt"
	"github.com/signet-kms/signet/kms/wrapping"
)

var (
	errIndex       = errs.New(http.StatusBadRequest, wire.BadRequest, wire.HeaderIndex+" must be a single decimal index from an earlier response")
	errConsistency = errs.New(http.StatusBadRequest, wire.BadRequest, wire.HeaderConsistency+" must be strict")
)

// run serves a routed request. If the request fails only because this node lags behind the leader
// (see errs.IsStale), it is retried on the latest state.
func (s *Server) run(rq *request, observe observeFunc) {
	start, returned := time.Now(), false
	var err error
	defer func() {
		if !returned && rq.outcome == "" { // the handler panicked
			rq.outcome = wire.Internal
		}
		lists := rq.origin.Method == methodList || strings.HasSuffix(rq.route.action, "/list")
		if lists && rq.outcome == wire.NotFound && (err == nil || err == errs.NotFound) { // an empty page or list
			rq.outcome = ""
		}
		observe(time.Since(start), rq.outcome)
	}()
	defer rq.release()
	err = rq.parseConsistency()
	if rq.mustWrap && !rq.route.wrappable() {
		err = errs.CannotWrap
	}
	if err != nil {
		s.kms.Core.Reject(rq.origin, nil, err)
	} else {
		err = s.attempt(rq)
		for retries := 0; errs.IsStale(err) && retries < maxRetries; retries++ {
			rq.consistency.Latest, rq.status, rq.outcome = true, 0, ""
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
// request. It ignores them on jwt/authorize and UserInfo, where the headers are those of an untrusted
// end user.
func (rq *request) parseConsistency() error {
	if rq.route.auth == gateway || rq.route.auth == tokenHolder {
		return nil
	}
	if given := rq.r.Header[wire.HeaderConsistency]; given != nil {
		if len(given) != 1 || given[0] != "strict" {
			return errConsistency
		}
		rq.consistency.Latest = true
	}
	given := rq.r.Header[wire.HeaderIndex]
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
func (s *Server) attempt(rq *request) error {
	*rq.warnings() = errs.Warnings{} // discard those of an earlier attempt
	previous := rq.call              // identifies the caller if this is a retry that cannot start
	err := s.authenticate(rq)
	if err == nil {
		err = checkWrapping(rq)
	}
	rq.recorded.Store(false)
	if err == nil {
		if err = rq.beforeBody(); err != nil {
			return wrapping.ExplainDenial(rq.call, err) // the check of the policy has recorded it
		}
		err = rq.route.serve.serve(rq)
	}
	if err != nil && !errs.IsStale(err) && !rq.recorded.Load() { // Server.run retries after a stale error
		s.kms.Core.Reject(rq.origin, cmp.Or(rq.call, previous), err)
	}
	return err
}

// withoutRecord exempts a read of public data from the record of its failure. The audit log only counts
// such requests, because verifiers and browsers repeat them constantly.
func (rq *request) withoutRecord() { rq.recorded.Store(true) }

// authenticate starts the request's kms.Call and identifies the caller. It uses only the headers,
// so a request that fails authentication never has its body buffered. The exception is
// an issuer's OAuth endpoints, where the credentials may be in the body.
func (s *Server) authenticate(rq *request) error {
	if rq.route.auth == public {
		return nil
	}
	if err := rq.begin(rq.route.auth == always); err != nil {
		return err
	}
	switch rq.route.auth {
	case client:
		return rq.authenticateClient()
	case issuerClient:
		return rq.authenticateOAuth()
	case tokenHolder:
		jwt.IdentifyHolder(rq.call)
		return nil
	case shares:
		return rq.authenticateHolder()
	case gateway:
		return rq.authenticateGateway()
	}
	return rq.authenticateCoalescing()
}

// begin starts the request's kms.Call once this node is as up to date as the request's consistency headers
// require. If deferAudit is true, the call starts even while the audit log is unwritable.
// Only the handler of a public route needs to call it.
func (rq *request) begin(deferAudit bool) error {
	d := rq.consistency
	d.DeferAudit, d.Previous = deferAudit, rq.call
	ctx := rq.r.Context()
	if d.Latest || d.Index > 0 { // BeginAt may wait for the node to catch up, so it needs a timeout
		ctx = rq.context()
	}
	call, err := rq.s.kms.Core.BeginAt(ctx, rq.origin, d)
	if err == nil {
		call.Warnings = *rq.warnings()
	}
	rq.call = call
	return err
}

// anonymous reports whether the request is served without a token.
func (rq *request) anonymous() bool {
	return rq.call == nil || rq.route.auth == public || rq.call.Token == nil && (rq.route.auth == shares || rq.route.auth == issuerClient)
}
