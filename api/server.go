package api

import (
	"cmp"
	"context"
	"crypto/rand"
	"encoding/hex"
	"hash/maphash"
	"net"
	"net/http"
	"net/netip"
	"runtime/debug"
	"strings"
	"sync/atomic"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms"
	"github.com/signet-kms/signet/kms/auth"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/jwt"
)

// Config configures a [Server].
type Config struct {
	Service        *kms.Service
	Logger         hclog.Logger
	LoopbackOnly   bool // refuse non-loopback Host headers; for development nodes
	PublicMetrics  bool // metrics need no token
	BuildDate      string
	StorageVersion string
	// OpenCeremonies lists the ceremonies, "generate-root" and "rekey", that need no token on Vault's
	// paths from any address.
	OpenCeremonies []string
	// NoLocalCeremonies makes callers on the node's own machine need a token for ceremonies, like all
	// others. It is for a node behind a proxy on that machine that is not listed.
	NoLocalCeremonies bool
	// Proxies says which peers may name a client's address and certificate.
	Proxies Proxies

	// AsksForCertificates is true if the TLS handshake asks clients for a certificate. A refused login's
	// audit record says so if it does not.
	AsksForCertificates bool
	// Console serves /ui. If it is nil, the node has no console and opens no sessions.
	Console http.Handler
	// Listener is the address that the listener is bound to. Its IP address may be unspecified or zero.
	Listener netip.AddrPort
	// Admit asks a cluster to admit this node. If Admit is nil, the node cannot join a cluster.
	Admit Admitter
	// RefusedConnections returns the number of connections that the listener refused, for metrics.
	// It may be nil.
	RefusedConnections func() uint64
	// CertificateExpiry returns the expiry time of the listener's certificate, for metrics. It is
	// nil without TLS.
	CertificateExpiry func() time.Time
}

// Server is the API's http.Handler. It is safe for concurrent use.
type Server struct {
	cfg    Config
	kms    *kms.Service
	log    hclog.Logger
	router router
	seed   maphash.Seed // seed for hashing a source address or token to its slot in a memory pool

	bodies       *budget     // memory budget for authenticated requests
	publicBodies *budget     // memory budget for unauthenticated requests
	work         workLimiter // limits concurrent large requests
	bypass       pool        // memory for small requests that skip the work limiter
	draining     atomic.Bool
	metrics      *metrics
}

// newServerOf returns a Server for cfg.Service that serves the routes of the given areas.
func newServerOf(cfg Config, areas []Area) *Server {
	s := &Server{cfg: cfg, kms: cfg.Service, log: cfg.Logger.Named("api"), metrics: newMetrics(cfg)}
	s.seed, s.work = maphash.MakeSeed(), newWorkLimiter()
	s.bypass.capacity = bypassBudget
	s.bodies, s.publicBodies = newBudget(bodyBudget, smallBodyBudget), newBudget(publicBudget, smallPublicBudget)
	s.router = s.newRouter(areas)
	return s
}

// New returns a Server for cfg.Service.
func New(cfg Config) *Server { return newServerOf(cfg, Areas(cfg.Service)) }

// writeTimeout is how long a client may take to read a response.
const writeTimeout = 60 * time.Second

// idleTimeout is how long a connection stays open without a request.
const idleTimeout = 120 * time.Second

// HTTPServer returns an http.Server for s, with timeouts and limits against slow, idle or excessive
// clients.
func (s *Server) HTTPServer() *http.Server {
	return &http.Server{
		Handler:           s,
		ReadHeaderTimeout: headerTime,
		ReadTimeout:       headerTime + smallBodyTime, // see extendDeadlines for large bodies
		WriteTimeout:      writeTimeout,
		IdleTimeout:       idleTimeout,
		MaxHeaderBytes:    64 << 10,
		HTTP2:             &http.HTTP2Config{MaxConcurrentStreams: 128},
		ErrorLog:          newConnectionLog(s.log),
	}
}

// request holds the state of one HTTP request.
type request struct {
	s             *Server
	w             http.ResponseWriter
	r             *http.Request
	route         *route
	vars          map[string]string // values of the route's path variables, by name
	origin        kms.Origin
	call          *kms.Call     // the request's state in package kms; nil on public routes
	token         string        // the caller's token, kept for the responses of lookup-self and renew-self
	status        int           // HTTP status on success; 0 means 200
	outcome       wire.Code     // error code under which the request is counted in metrics; empty on success
	gatewaySuffix bool          // a gateway had appended an end user's path to the URL; see cutGatewayPath
	proof         *jwt.Proof    // see accessToken
	oauth         *oauthRequest // nil unless the path is one of issuerRoutes
	consistency   kms.BeginOptions
	held          *body                // the request body, if it is kept so that the operation can be retried
	index, length [1]string            // storage for the values of X-Signet-Index and Content-Length, to avoid allocations
	early         errs.Warnings        // the warnings of a request that has no call yet; see request.warnings
	recorded      atomic.Bool          // see kms.Origin.Recorded
	cancels       []context.CancelFunc // one for each call of Context
	parameters    query                // nil until request.query is called
	reservation                        // resources reserved for this request until the response is sent

	mustWrap bool // send wraps the body that it is given; cleared for bodies that hold no result
	result   any  // the value that reply encodes, if mustWrap is set

	queryReported bool // the client has been told of parameters without effect, or need not be

	extended   bool // extendDeadlines was called
	bodyRead   bool // the body was read to the end
	needsDrain bool // discard the rest of the body after responding
}

// ServeHTTP implements http.Handler.
func (s *Server) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	defer s.recoverPanic()
	rq := &request{s: s, w: w, r: r, origin: kms.Origin{RequestID: newRequestID(), Method: methodOf(r)}}
	rq.origin.Recorded = &rq.recorded
	unlocated := rq.locateClient()
	defer rq.drain()
	h := w.Header()
	h["Content-Type"], h["Cache-Control"] = jsonType, noStore
	if s.draining.Load() {
		h.Set("Connection", "close") // over HTTP/2 this becomes a GOAWAY
	}
	if unlocated == nil && rq.isForConsole() {
		s.cfg.Console.ServeHTTP(w, r)
		return
	}
	err := cmp.Or(unlocated, s.normalize(rq))
	if limited := s.limitSource(rq); limited != nil {
		err = limited // takes precedence over the errors above
	}
	if err == nil {
		err = rq.checkHealthOnly()
	}
	if err != nil {
		rq.refuse(err)
		return
	}
	endpoint, err := s.router.route(rq)
	if err != nil {
		rq.refuse(err)
		return
	}
	rq.pinConnection()
	s.run(rq, endpoint.observe)
}

// recoverPanic logs a panic and aborts the connection, so that the client cannot mistake a partial
// response for a complete one.
func (s *Server) recoverPanic() {
	if bug := recover(); bug == http.ErrAbortHandler { // the handler aborted on purpose; see request.abort
		panic(bug)
	} else if bug != nil {
		s.log.Error("a request panicked; this is a bug", "panic", bug, "stack", string(debug.Stack()))
		panic(http.ErrAbortHandler)
	}
}

var (
	jsonType = []string{"application/json"}
	noStore  = []string{"no-store"}
)

// normalize rejects requests that no route accepts, and sets the canonical path and the logical
// method. GET with ?list=true becomes LIST.
func (s *Server) normalize(rq *request) error {
	r := rq.r
	if s.cfg.LoopbackOnly && !loopbackHost(r.Host) {
		// Prevent DNS rebinding: a web page can make the operator's browser send requests here
		// through a name that resolves to loopback.
		return errHost
	}
	gatewaySuffix, ok := cutGatewayPath(r)
	if !ok {
		return errBadPath
	}
	path, ok := canonical(r)
	if !ok || strings.HasPrefix(path, gatewayPath) && path != r.URL.Path {
		return errBadPath // jwt/authorize paths must already be canonical: an extra slash changes their meaning
	}
	if below, ok := strings.CutPrefix(path, "/v1/"); ok {
		if spelled := auth.PolicyPath(below); spelled != below {
			path = "/v1/" + spelled
		}
	}
	r.URL.Path = path
	rq.origin.Path = strings.TrimPrefix(path, "/v1/")
	rq.enterIssuerEndpoint(path)
	if ns := r.Header.Get(wire.HeaderNamespace); ns != "" && ns != "root" && ns != "root/" {
		return errNamespace
	}
	if err := parseWrapTTL(rq); err != nil {
		return err
	}
	if gatewaySuffix {
		// The gateway copied the method and query from the end user's request, so ignore both.
		rq.gatewaySuffix, rq.origin.Method = true, http.MethodPost
		return nil
	}
	if (r.Method == http.MethodGet || r.Method == methodList) && (Param{rq, "list"}).Bool().Value {
		rq.origin.Method = methodList
	}
	return nil
}

const methodList = "LIST"

// methodOf returns the request's method for the audit log. A nonstandard method becomes "OTHER",
// because it could be a token that the client put there by mistake.
func methodOf(r *http.Request) string {
	switch r.Method {
	case http.MethodGet, http.MethodHead, http.MethodPost, http.MethodPut, http.MethodDelete, http.MethodPatch,
		http.MethodOptions, http.MethodTrace, http.MethodConnect, methodList:
		return r.Method
	}
	return "OTHER"
}

func (rq *request) authenticateToken() error {
	if rq.token = tokenOf(rq.r); rq.token == "" {
		// No response may repeat a session's token, or a script could get it whole.
		rq.token = sessionTokenOf(rq.r)
		defer func() { rq.token = "" }()
	}
	return rq.identifyCaller()
}

// identifyCaller looks up rq.token and applies the per-token rate limits.
func (rq *request) identifyCaller() error {
	if err := rq.s.kms.Core.Identify(rq.call, rq.token); err != nil {
		return err
	}
	return rq.s.kms.Core.LimitToken(rq.call)
}

// tokenOf returns the token in X-Vault-Token or Authorization, whose scheme has no case (RFC 9110,
// section 11.1).
func tokenOf(r *http.Request) string {
	if t := r.Header.Get(wire.HeaderToken); t != "" {
		return pastedCredential(t)
	}
	if scheme, t, _ := strings.Cut(r.Header.Get("Authorization"), " "); strings.EqualFold(scheme, "Bearer") {
		return pastedCredential(strings.TrimLeft(t, " "))
	}
	return ""
}

// refuse audits and rejects a request that did not reach a route.
func (rq *request) refuse(err error) {
	if rq.origin.Path == "" {
		rq.origin.Path = "(not canonical)"
	}
	rq.s.kms.Core.Reject(rq.origin, nil, err)
	rq.fail(err)
	rq.s.metrics.requests.WithLabelValues(unrouted, string(rq.outcome)).Inc()
}

// fail writes an error response.
func (rq *request) fail(err error) {
	status, code, texts := describeError(err)
	rq.outcome, rq.mustWrap = code, false
	if code == wire.Internal {
		rq.s.log.Error("a request failed", "request_id", rq.origin.RequestID, "error", err)
	}
	if after := retryAfter(status, code, err); after != "" {
		rq.w.Header().Set(wire.HeaderRetryAfter, after)
	}
	rq.releaseClient(status, code)
	rq.abandonBody()
	if rq.oauth != nil || rq.route != nil && rq.route.auth == client {
		rq.failOAuth(status, code, texts)
		return
	}
	rq.write(status, wire.ErrorBody{Errors: texts, Code: code, Field: errs.Field(err), RequestID: rq.origin.RequestID, Accessor: errs.Accessor(err)})
}

// abort cuts off a response in progress, so that the client sees it is incomplete. It does not
// return.
func (rq *request) abort() {
	rq.outcome = outcomeAborted
	panic(http.ErrAbortHandler)
}

// context returns a context that has the route's timeout from now on. It ends with the request.
func (rq *request) context() context.Context {
	ctx, cancel := context.WithTimeout(rq.r.Context(), rq.route.timeout)
	rq.cancels = append(rq.cancels, cancel)
	return ctx
}

// newRequestID returns a random UUID (RFC 9562, version 4).
func newRequestID() string {
	var b [16]byte
	_, _ = rand.Read(b[:]) // never fails: crypto/rand crashes the process instead
	b[6], b[8] = b[6]&0x0f|0x40, b[8]&0x3f|0x80
	var out [36]byte
	hex.Encode(out[0:8], b[0:4])
	hex.Encode(out[9:13], b[4:6])
	hex.Encode(out[14:18], b[6:8])
	hex.Encode(out[19:23], b[8:10])
	hex.Encode(out[24:36], b[10:16])
	out[8], out[13], out[18], out[23] = '-', '-', '-', '-'
	return string(out[:])
}

func loopbackHost(host string) bool {
	if h, _, err := net.SplitHostPort(host); err == nil {
		host = h
	}
	host = strings.Trim(host, "[]")
	if strings.EqualFold(host, "localhost") {
		return true
	}
	addr, err := netip.ParseAddr(host)
	return err == nil && addr.Unmap().IsLoopback()
}
