package rest

import (
	"fmt"
	"net/http"
	"strings"
	"time"

	"github.com/signet-kms/signet/client/mountpath"
	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/wrapping"
)

var (
	errWrapTTL    = errs.Errorf(errs.BadRequest, "error parsing X-Vault-Wrap-TTL header: want one value, in seconds or such as 90s, 1h or 7d, from 0 to %d days", wrapping.MaxTTL/(24*time.Hour))
	errWrapFormat = errs.Errorf(errs.CannotWrap, "wrapping tokens in JWT format are not supported: leave out X-Vault-Wrap-Format")
)

// parseWrapTTL sets the TTL that the request asks for, rounded up to whole seconds.
func parseWrapTTL(rq *Request) error {
	given := rq.HTTP.Header[wire.HeaderWrapTTL]
	if len(given) == 0 || len(given) == 1 && given[0] == "" {
		return nil
	}
	ttl, err := wire.ParseDuration(given[0])
	if err != nil || len(given) > 1 || ttl > wrapping.MaxTTL {
		return errWrapTTL
	}
	if ttl != 0 && rq.HTTP.Header.Get("X-Vault-Wrap-Format") == "jwt" {
		return errWrapFormat
	}
	rq.Origin.WrapTTL = (ttl + time.Second - 1).Truncate(time.Second)
	rq.MustWrap = ttl != 0
	return nil
}

// Wrappable reports whether the route's responses can be wrapped. That excludes streams, responses
// whose form an RFC or a gateway dictates, and all that must work without a caller or a quorum.
func (r *Route) Wrappable() bool {
	isRaw := r.Timeout == StreamTimeout || strings.HasPrefix(r.Operation, auditTilesPrefix) ||
		r.Operation == "sys/internal/specs/openapi"
	return r.Auth == ByToken && !isRaw && r.Operation != "sys/console/session/open" ||
		mountpath.IsLogin(r.Operation) || r.Operation == "sys/wrapping/unwrap"
}

// checkWrapping refuses an authenticated request, before it has any effect, if its response is known
// not to be storable. Requests that replace a wrapped response need no room.
func checkWrapping(rq *Request) error {
	if !rq.MustWrap || rq.Route.Operation == "sys/wrapping/unwrap" || rq.Route.Operation == "sys/wrapping/rewrap" {
		return nil
	}
	call := rq.Call
	if rq.Route.Auth == Public {
		call = nil
	}
	return rq.Server.KMS.Wrapping.Check(rq.Context(), call)
}

// sendWrapped stores an encoded response and sends a wrapping token instead. If that fails, it sends
// an error and drops the response.
func sendWrapped(rq *Request, status int, body []byte) {
	defer clear(body)
	r := &wrapping.Response{Status: status, Body: body, RequestID: rq.Origin.RequestID}
	r.Wrote = rq.Route.Timeout != QuickTimeout || rq.Route.Operation == "jwt/verify" || rq.Route.Operation == "jwt/decrypt" // these two use up single-use JWTs
	switch out := rq.result.(type) {
	case Issued:
		if r.Accessor = out.Auth.Accessor; rq.Route.Auth == Public {
			r.Login = out.Auth
		}
		warnOfShorterLife(rq, "token", out.Auth.LeaseDuration)
	case *wire.SecretIDCreated:
		r.Accessor = out.Accessor
		warnOfShorterLife(rq, "secret id", out.TTL)
	}
	if status >= http.StatusMultipleChoices {
		r.Status = http.StatusBadRequest // after other statuses, clients would repeat the unwrap and lose the response
		rq.Warnings().Warn("some items of the batch failed, so unwrapping will return the results with status 400")
	}
	info, err := rq.Server.KMS.Wrapping.WrapResponse(rq.Context(), rq.Call, r)
	if err != nil {
		rq.fail(err)
		return
	}
	sendWrapInfo(rq, info)
}

// warnOfShorterLife warns if the credential in a response, which lives for the given seconds, expires
// before its wrapping token.
func warnOfShorterLife(rq *Request, kind string, seconds int64) {
	if ttl := time.Duration(seconds) * time.Second; ttl != 0 && ttl < rq.Origin.WrapTTL {
		rq.Warnings().Warn(fmt.Sprintf("the wrapped %s expires in %s, before its wrapping token does; unwrap and "+
			"use it before then", kind, ttl))
	}
}

func sendWrapInfo(rq *Request, info *wire.WrapInfo) {
	rq.MustWrap = false
	rq.WriteJSON(http.StatusOK, &wire.WrappedResponse{RequestID: rq.Origin.RequestID, WrapInfo: info, Warnings: rq.Warnings().Warned()})
}
