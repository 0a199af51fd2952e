package rest

import (
	"net/http"
	"strings"

	"github.com/signet-kms/signet/client/wire"
)

// Auth is a way to authenticate a route's callers. This package has those that all areas share, and an area declares
// its own. An Auth never changes, and is compared by its address.
type Auth struct {
	// Identify finds the caller of rq.Call, which has just begun, or returns the reason to reject the request.
	Identify func(rq *Request) error

	// TokenOptional is true if Identify may accept a caller without a token. The body of such a caller counts against
	// the memory for unauthenticated requests.
	TokenOptional bool
	// WithoutAudit lets the request begin while the audit log can't be written.
	WithoutAudit bool
	// EndUserHeaders is true if an end user controls the headers. The server then ignores those for consistency.
	EndUserHeaders bool
	// EndUserResponse is true if the response's headers may be forwarded to an end user. The server then leaves out
	// those about the cluster's state and the query.
	EndUserResponse bool

	Doc AuthDoc
}

// AuthDoc describes authentication in the OpenAPI document.
type AuthDoc struct {
	// Schemes lists the alternatives. "a b+c none" means the scheme a, both b and c, or no credentials. It is empty for
	// the usual token, and for a public route.
	Schemes string
	Note    string   // a sentence for the route's description
	Headers []string // further request headers that such callers use
}

var (
	// Public routes have no caller. If the handler needs the state, it calls [Request.Begin].
	Public = &Auth{Doc: AuthDoc{Note: "Needs no token."}}

	// ByToken requires a valid token. The operation checks the token's policies.
	ByToken = &Auth{
		Identify: (*Request).identifyAndOfferCoalescing,
		Doc:      AuthDoc{Headers: []string{wire.HeaderIndex, wire.HeaderConsistency}},
	}

	// ByTokenWithoutAudit is like ByToken, but also works while the audit log can't be written.
	ByTokenWithoutAudit = &Auth{Identify: (*Request).identifyAndOfferCoalescing, WithoutAudit: true}

	// TokenCheckedByHandler describes a public route whose handler may need a token. Its summary says when.
	TokenCheckedByHandler = &AuthDoc{Schemes: "token bearer none"}
)

// authenticate begins the request's call and identifies its caller, unless the route is public (invariant 2: nothing
// happens without a policy check). It runs before the body is read, so an unknown caller takes no memory.
func (rq *Request) authenticate() error {
	mode := rq.Route.Auth
	if mode == Public {
		return nil
	}

	if err := rq.begin(mode.WithoutAudit); err != nil {
		return err
	}
	return mode.Identify(rq)
}

// Begin starts the call of a public route. The server does so for all other routes.
func (rq *Request) Begin() error { return rq.begin(false) }

// BeginWithoutAudit is like Begin, but also works while the audit log can't be written.
func (rq *Request) BeginWithoutAudit() error { return rq.begin(true) }

// begin starts rq.Call once this node is as up to date as the request's headers require. It fails on a node that is
// sealed or has no lease (invariant 6: no node responds from a state that may be stale). Only a seal needs no lease.
func (rq *Request) begin(withoutAudit bool) error {
	options := rq.consistency
	options.DeferAudit = withoutAudit
	options.Previous = rq.Call

	ctx := rq.HTTP.Context()
	if options.Latest || options.Index > 0 {
		ctx = rq.Context() // limits the wait for the node to catch up
	}

	call, err := rq.Server.KMS.Core.BeginAt(ctx, rq.Origin, options)
	if err == nil {
		call.Warnings = *rq.Warnings()
		call.Client = rq.HTTP.Context()
	}
	rq.Call = call
	return err
}

// anonymous reports whether the request is handled without a token.
func (rq *Request) anonymous() bool {
	if rq.Call == nil || rq.Route.Auth == Public {
		return true
	}
	return rq.Route.Auth.TokenOptional && rq.Call.Token == nil
}

// IdentifyByToken identifies the caller by the token in the headers, or else by a console session.
//
// A session's token stays out of rq.Token, which some responses echo, because a script must never see both of its
// halves (invariant 3: no token appears in a response that doesn't issue it).
func (rq *Request) IdentifyByToken() error {
	rq.Token = TokenOf(rq.HTTP)
	if rq.Token != "" {
		return rq.Identify(rq.Token)
	}
	return rq.Identify(SessionTokenOf(rq.HTTP))
}

// Identify makes the token's owner the caller, and applies the per-token rate limits.
func (rq *Request) Identify(token string) error {
	if err := rq.Server.KMS.Core.Identify(rq.Call, token); err != nil {
		return err
	}
	return rq.Server.KMS.Core.LimitToken(rq.Call)
}

// TokenOf returns the token in X-Vault-Token or Authorization, whose scheme has no case (RFC 9110,
// section 11.1).
func TokenOf(r *http.Request) string {
	if t := r.Header.Get(wire.HeaderToken); t != "" {
		return PastedCredential(t)
	}
	if scheme, t, _ := strings.Cut(r.Header.Get("Authorization"), " "); strings.EqualFold(scheme, "Bearer") {
		return PastedCredential(strings.TrimLeft(t, " "))
	}
	return ""
}
