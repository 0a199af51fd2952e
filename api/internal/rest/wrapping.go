package rest

import (
	"cmp"
	"fmt"
	"net/http"
	"time"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/wrapping"
)

var (
	errWrapTTL = errs.Errorf(errs.BadRequest,
		"error parsing X-Vault-Wrap-TTL header: want one value, in seconds or such as 90s, 1h or 7d, "+
			"from 0 to %d days", wrapping.MaxTTL/(24*time.Hour))
	errWrapFormat = errs.Errorf(errs.CannotWrap,
		"wrapping tokens in JWT format are not supported: leave out X-Vault-Wrap-Format")
)

// parseWrapTTL sets the TTL that the request asks for, rounded up to whole seconds.
func parseWrapTTL(rq *Request) error {
	given := rq.HTTP.Header[wire.HeaderWrapTTL]
	if len(given) > 1 {
		return errWrapTTL
	}
	if len(given) == 0 || given[0] == "" {
		return nil
	}

	ttl, err := wire.ParseDuration(given[0])
	if err != nil || ttl > wrapping.MaxTTL {
		return errWrapTTL
	}
	if ttl != 0 && rq.HTTP.Header.Get("X-Vault-Wrap-Format") == "jwt" {
		return errWrapFormat
	}

	rq.Origin.WrapTTL = (ttl + time.Second - 1).Truncate(time.Second)
	rq.MustWrap = ttl != 0
	return nil
}

// Wrappable reports whether the route's responses can be wrapped.
func (r *Route) Wrappable() bool { return r.Wrapping == CanWrap || r.Wrapping == ReplacesWrapped }

// checkWrappable rejects a request to wrap a response that would be sent unwrapped. Whoever relays the request must not
// see the response (invariant 3: no token appears in plaintext where it wasn't issued).
func (rq *Request) checkWrappable() error {
	if rq.MustWrap && !rq.Route.Wrappable() {
		return errs.CannotWrap
	}
	return nil
}

// checkRoomToWrap rejects an authenticated request, before it has any effect, if its response is known not to fit into
// the state. Failing after a write would leave the client with an unknown outcome (invariant 5).
func (rq *Request) checkRoomToWrap() error {
	if !rq.MustWrap || rq.Route.Wrapping == ReplacesWrapped {
		return nil
	}

	owner := rq.Call
	if rq.Route.Auth == Public {
		owner = nil
	}
	return rq.Server.KMS.Wrapping.Check(rq.Context(), owner)
}

// Credential describes a token or another credential that a response contains.
type Credential struct {
	Kind     string // what a warning calls it
	Accessor string
	Seconds  int64 // its lifetime, or 0 if it doesn't expire

	login *wire.Auth // set if the credential is the token of a login, which then owns the wrapped response
}

// NoteCredential tells response wrapping of the credential that the handler is about to return. A handler that returns
// [Issued] needn't call it.
func (rq *Request) NoteCredential(c Credential) {
	if rq.MustWrap {
		rq.credential = new(c)
	}
}

func (rq *Request) noteToken(token *wire.Auth) {
	c := Credential{Kind: "token", Accessor: token.Accessor, Seconds: cmp.Or(token.EffectiveTTL, token.LeaseDuration)}
	if rq.Route.Auth == Public {
		c.login = token
	}
	rq.NoteCredential(c)
}

// sendWrapped stores an encoded response and sends a wrapping token instead. If that fails, it sends
// an error and drops the response.
func sendWrapped(rq *Request, status int, body []byte) {
	defer clear(body)

	r := &wrapping.Response{
		Status:    status,
		Body:      body,
		RequestID: rq.Origin.RequestID,
		Wrote:     rq.Route.Effect != NoWrite,
	}
	if c := rq.credential; c != nil {
		r.Accessor = c.Accessor
		r.Login = c.login
		warnOfShorterLife(rq, c.Kind, c.Seconds)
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
	rq.WriteJSON(http.StatusOK, &wire.WrappedResponse{
		RequestID: rq.Origin.RequestID,
		WrapInfo:  info,
		Warnings:  rq.Warnings().Warned(),
	})
}
