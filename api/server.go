package api

import (
	"context"
	"crypto/rand"
	"encoding/hex"
	"hash/maphash"
	"log"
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
)

// Config is what New needs.
type Config struct {
	Service        *kms.Service
	Logger         hclog.Logger
	LoopbackOnly   bool // a development node: refuse Host headers that are not loopback
	PublicMetrics  bool // metrics need no token
	BuildDate      string
	StorageVersion string
	// Admit asks a cluster to admit this node; nil: this node joins none.
	Admit Admitter
	// RefusedConnections counts those that the listener closed at once, for the
	// metrics; nil: none are.
	RefusedConnections func() uint64
	// CertificateExpiry is when the listener's certificate expires, for the metrics;
	// nil without TLS.
	CertificateExpiry func() time.Time
}

// Server answers the API. It is an http.Handler, safe for concurrent use.
type Server struct {
	cfg    Config
	kms    *kms.Service
	log    hclog.Logger
	router router
	seed   maphash.Seed // of holders

	bodies    *budget // of callers
	strangers *budget // of bodies without a token
	turns     turns   // of large requests
	beside    pool    // for those that need no turn
	draining  atomic.Bool
	metrics   *metrics
}

// New returns the API over a service.
func New(cfg Config) *Server {
	s := &Server{cfg: cfg, kms: cfg.Service, log: cfg.Logger.Named("api"), metrics: newMetrics(cfg)}
	s.seed, s.turns = maphash.MakeSeed(), newTurns()
	s.beside.most = besideTurns
	s.bodies, s.strangers = newBudget(callersBudget, callersSmall), newBudget(strangersBudget, strangersSmall)
	s.router = s.newRouter()
	return s
}

// writeTimeout is how long a client may take to read an answer.
const writeTimeout = 60 * time.Second

// HTTPServer wraps the handler with the limits that protect it from clients that
// are slow, silent or many.
func (s *Server) HTTPServer() *http.Server {
	return &http.Server{
		Handler:           s,
		ReadHeaderTimeout: headerTime,
		ReadTimeout:       headerTime + smallBodyTime, // longer for large bodies: see extendTime
		WriteTimeout:      writeTimeout,
		IdleTimeout:       120 * time.Second,
		MaxHeaderBytes:    64 << 10,
		HTTP2:             &http.HTTP2Config{MaxConcurrentStreams: 128},
		ErrorLog:          log.New(&connectionLog{log: s.log}, "", 0),
	}
}

// request is one request on its way through a route.
type request struct {
	s       *Server
	w       http.ResponseWriter
	r       *http.Request
	route   *route
	vars    map[string]string // variables of the pattern, by name
	origin  kms.Origin
	call    *kms.Call // nil on public routes
	token   string    // of the headers; for lookup-self, which repeats it
	status  int       // of a success, 0 for 200
	outcome wire.Code // for the metrics; "" for a success
	behind  bool      // a gateway put the end user's path behind its own, which was cut off
	demand  kms.BeginOptions
	held    *body     // kept while the request may have to be decided again
	index   [1]string // of the state that it was decided on, for the header
	warned  []string  // warnings about the request itself
	holding           // memory, given back when the answer has left

	waits   bool // longer than for a small body
	wasRead bool // its body, to the end
	drains  bool // what is left of its body, after the answer
}

// ServeHTTP implements http.Handler.
func (s *Server) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	defer s.survive()
	rq := &request{s: s, w: w, r: r, origin: kms.Origin{RequestID: newRequestID(), Method: methodOf(r), Remote: remoteIP(r)}}
	defer rq.drain()
	h := w.Header()
	h["Content-Type"], h["Cache-Control"] = jsonType, noStore
	if s.draining.Load() {
		h.Set("Connection", "close") // over HTTP/2 this becomes a GOAWAY
	}
	err := s.screen(rq)
	if limited := s.limit(rq); limited != nil {
		err = limited // nonsense counts as well
	}
	if err == nil {
		err = rq.crowded()
	}
	if err != nil {
		rq.refuse(err)
		return
	}
	pattern, vars := s.router.find(r)
	if pattern == nil {
		rq.refuse(errNoRoute)
		return
	}
	endpoint, ok := pattern.methods[rq.origin.Method]
	if !ok {
		h.Set("Allow", pattern.allowed)
		rq.refuse(errMethod)
		return
	}
	for name, value := range vars {
		if name != "policy" && !validName(value) { // policy names have their own rules
			rq.refuse(errName)
			return
		}
	}
	rq.route, rq.vars = endpoint.route, vars
	s.run(rq, endpoint.observe)
}

// survive turns a bug that panics into a logged error and a broken connection:
// the client must not take half an answer for a whole one.
func (s *Server) survive() {
	if bug := recover(); bug == http.ErrAbortHandler { // an answer that is broken off on purpose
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

// screen refuses what no route takes, and gives the request its canonical path
// and its method in our sense (LIST may come as GET ?list=true).
func (s *Server) screen(rq *request) error {
	r := rq.r
	if s.cfg.LoopbackOnly && !loopbackHost(r.Host) {
		// A page in the operator's browser can make it send requests here under
		// a name that resolves to loopback.
		return errHost
	}
	behind, ok := cutGatewayPath(r)
	if !ok {
		return errBadPath
	}
	path, ok := canonical(r)
	if !ok || strings.HasPrefix(path, gatewayPath) && path != r.URL.Path {
		return errBadPath // a gateway's path with a second spelling would have its demands in another place
	}
	if below, ok := strings.CutPrefix(path, "/v1/"); ok {
		if spelled := auth.PolicyPath(below); spelled != below {
			path = "/v1/" + spelled
		}
	}
	r.URL.Path = path
	rq.origin.Path = strings.TrimPrefix(path, "/v1/")
	if ns := r.Header.Get(wire.HeaderNamespace); ns != "" && ns != "root" && ns != "root/" {
		return errNamespace
	}
	if r.Header.Get(wire.HeaderWrapTTL) != "" {
		return errWrapping
	}
	if behind {
		// Method and query are the end user's.
		rq.behind, rq.origin.Method = true, http.MethodPost
		return nil
	}
	if r.Method == http.MethodGet && r.URL.RawQuery != "" && listQuery(r) {
		rq.origin.Method = methodList
	}
	return nil
}

const methodList = "LIST"

// methodOf is the request's method, or "OTHER" for one that nobody uses: it goes
// into the audit log, and may be anything, such as a token in the wrong place.
func methodOf(r *http.Request) string {
	switch r.Method {
	case http.MethodGet, http.MethodHead, http.MethodPost, http.MethodPut, http.MethodDelete, http.MethodPatch,
		http.MethodOptions, http.MethodTrace, http.MethodConnect, methodList:
		return r.Method
	}
	return "OTHER"
}

func listQuery(r *http.Request) bool {
	list := r.URL.Query().Get("list")
	return list == "true" || list == "1"
}

func (rq *request) authenticateToken() error {
	rq.token = tokenOf(rq.r)
	return rq.knowToken()
}

// knowToken finds the caller behind the token that was sent.
func (rq *request) knowToken() error {
	if err := rq.s.kms.Core.Identify(rq.call, rq.token); err != nil {
		return err
	}
	return rq.s.kms.Core.LimitToken(rq.call)
}

func tokenOf(r *http.Request) string {
	if t := r.Header.Get(wire.HeaderToken); t != "" {
		return t
	}
	if bearer, ok := strings.CutPrefix(r.Header.Get("Authorization"), "Bearer "); ok {
		return bearer
	}
	return ""
}

// refuse answers a request that reached no route, and records it.
func (rq *request) refuse(err error) {
	if rq.origin.Path == "" {
		rq.origin.Path = "(not canonical)"
	}
	rq.s.kms.Core.Reject(rq.origin, nil, err)
	rq.fail(err)
	rq.s.metrics.requests.WithLabelValues(unrouted, string(rq.outcome)).Inc()
}

// fail writes an error answer.
func (rq *request) fail(err error) {
	status, code, texts := answerTo(err)
	rq.outcome = code
	if code == wire.Internal {
		rq.s.log.Error("a request failed", "request_id", rq.origin.RequestID, "error", err)
	}
	if after := retryAfter(status, code, err); after != "" {
		rq.w.Header().Set(wire.HeaderRetryAfter, after)
	}
	rq.leaveBody()
	if rq.route != nil && rq.route.auth == client {
		rq.failClient(status, code, texts)
		return
	}
	rq.write(status, wire.ErrorBody{Errors: texts, Code: code, RequestID: rq.origin.RequestID, Accessor: errs.Accessor(err)})
}

// abort breaks off an answer that has begun, so that half of it does not look like the
// whole. It does not return.
func (rq *request) abort() {
	rq.outcome = outcomeAborted
	panic(http.ErrAbortHandler)
}

// context bounds what a verb may wait for, by the route's time.
func (rq *request) context() (context.Context, context.CancelFunc) {
	p := newPatience(rq.r.Context(), rq.route.timeout)
	return p, p.end
}

// newRequestID returns a random UUID (RFC 9562, version 4).
func newRequestID() string {
	var b [16]byte
	_, _ = rand.Read(b[:]) // does not fail: crypto/rand ends the process instead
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

// remoteIP is the peer's address. Headers that claim another are not believed.
func remoteIP(r *http.Request) string {
	if ap, err := netip.ParseAddrPort(r.RemoteAddr); err == nil {
		return ap.Addr().Unmap().String()
	}
	return r.RemoteAddr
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
