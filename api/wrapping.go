package api

import (
	"fmt"
	"net/http"
	"strings"
	"time"

	"github.com/go-json-experiment/json"

	"github.com/signet-kms/signet/client/mountpath"
	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/wrapping"
)

var (
	errWrapTTL    = errs.Errorf(errs.BadRequest, "error parsing X-Vault-Wrap-TTL header: want one value, in seconds or such as 90s, 1h or 7d, from 0 to %d days", wrapping.MaxTTL/(24*time.Hour))
	errWrapFormat = errs.Errorf(errs.CannotWrap, "wrapping tokens in JWT format are not supported: leave out X-Vault-Wrap-Format")
)

// parseWrapTTL sets the TTL that the request asks for, rounded up to whole seconds.
func parseWrapTTL(rq *request) error {
	given := rq.r.Header[wire.HeaderWrapTTL]
	if len(given) == 0 || len(given) == 1 && given[0] == "" {
		return nil
	}
	ttl, err := wire.ParseDuration(given[0])
	if err != nil || len(given) > 1 || ttl > wrapping.MaxTTL {
		return errWrapTTL
	}
	if ttl != 0 && rq.r.Header.Get("X-Vault-Wrap-Format") == "jwt" {
		return errWrapFormat
	}
	rq.origin.WrapTTL = (ttl + time.Second - 1).Truncate(time.Second)
	rq.mustWrap = ttl != 0
	return nil
}

// wrappable reports whether the route's responses can be wrapped. That excludes streams, responses
// whose form an RFC or a gateway dictates, and all that must work without a caller or a quorum.
func (r *route) wrappable() bool {
	return r.auth == token && r.timeout != streaming && r.action != "sys/console/session/open" && !strings.HasPrefix(r.action, auditTilesPrefix) ||
		mountpath.IsLogin(r.action) || r.action == "sys/wrapping/unwrap"
}

// checkWrapping refuses an authenticated request, before it has any effect, if its response is known
// not to be storable. Requests that replace a wrapped response need no room.
func checkWrapping(rq *request) error {
	if !rq.mustWrap || rq.route.action == "sys/wrapping/unwrap" || rq.route.action == "sys/wrapping/rewrap" {
		return nil
	}
	call := rq.call
	if rq.route.auth == public {
		call = nil
	}
	return rq.s.kms.Wrapping.Check(rq.context(), call)
}

// sendWrapped stores an encoded response and sends a wrapping token instead. If that fails, it sends
// an error and drops the response.
func sendWrapped(rq *request, status int, body []byte) {
	defer clear(body)
	r := &wrapping.Response{Status: status, Body: body, RequestID: rq.origin.RequestID}
	r.Wrote = rq.route.timeout != quick || rq.route.action == "jwt/verify" || rq.route.action == "jwt/decrypt" // these two use up single-use JWTs
	switch out := rq.result.(type) {
	case issued:
		if r.Accessor = out.Auth.Accessor; rq.route.auth == public {
			r.Login = out.Auth
		}
		warnOfShorterLife(rq, "token", out.Auth.LeaseDuration)
	case *wire.SecretIDCreated:
		r.Accessor = out.Accessor
		warnOfShorterLife(rq, "secret id", out.TTL)
	}
	if status >= http.StatusMultipleChoices {
		r.Status = http.StatusBadRequest // after other statuses, clients would repeat the unwrap and lose the response
		rq.warnings().Warn("items of the batch failed, so unwrapping returns its results with status 400")
	}
	info, err := rq.s.kms.Wrapping.WrapResponse(rq.context(), rq.call, r)
	if err != nil {
		rq.fail(err)
		return
	}
	sendWrapInfo(rq, info)
}

// warnOfShorterLife warns if the credential in a response, which lives for the given seconds, expires
// before its wrapping token.
func warnOfShorterLife(rq *request, kind string, seconds int64) {
	if ttl := time.Duration(seconds) * time.Second; ttl != 0 && ttl < rq.origin.WrapTTL {
		rq.warnings().Warn(fmt.Sprintf("the wrapped %s expires in %s, before its wrapping token: its lifetime does not wait for the unwrap", kind, ttl))
	}
}

func sendWrapInfo(rq *request, info *wire.WrapInfo) {
	rq.mustWrap = false
	rq.write(http.StatusOK, &wire.WrappedResponse{RequestID: rq.origin.RequestID, WrapInfo: info, Warnings: rq.warnings().Warned()})
}

func wrapData(rq *request, in *wire.WrapRequest) (*wire.WrapInfo, error) {
	body, err := json.Marshal(&wire.Envelope[wire.WrapRequest]{RequestID: rq.origin.RequestID, Data: *in}, lenientJSON)
	if err != nil {
		return nil, err
	}
	defer clear(body)
	return rq.s.kms.Wrapping.Wrap(rq.context(), rq.call, &wrapping.Response{Status: http.StatusOK, Body: body, RequestID: rq.origin.RequestID})
}

func unwrapResponse(rq *request, in *wire.TokenRequest) (any, error) {
	tokens, err := beginWithTokens(rq, in)
	if err != nil {
		return nil, err
	}
	r, info, err := rq.s.kms.Wrapping.Unwrap(rq.context(), rq.call, tokens)
	if info != nil {
		return info, err
	}
	return r, err
}

func lookupWrapping(rq *request, in *wire.TokenRequest) (*wire.WrappingData, error) {
	tokens, err := beginWithTokens(rq, in)
	if err != nil {
		return nil, err
	}
	return rq.s.kms.Wrapping.Lookup(rq.call, tokens)
}

func rewrapResponse(rq *request, in *wire.TokenRequest) (*wire.WrapInfo, error) {
	info, err := rq.s.kms.Wrapping.Rewrap(rq.context(), rq.call, kms.TokenFrom(in.Token.Reveal()))
	if err == nil && rq.mustWrap && rq.origin.WrapTTL != time.Duration(info.TTL)*time.Second {
		rq.warnings().Warn(wire.HeaderWrapTTL + " is ignored: a rewrap keeps the lifetime of the old wrapping token")
	}
	return info, err
}

// beginWithTokens starts the call of a route whose credential may be in the body.
func beginWithTokens(rq *request, in *wire.TokenRequest) (wrapping.Presented, error) {
	if err := rq.begin(false); err != nil {
		return wrapping.Presented{}, err
	}
	return wrapping.Presented{Client: kms.TokenFrom(tokenOf(rq.r)), Body: kms.TokenFrom(in.Token.Reveal())}, nil
}
