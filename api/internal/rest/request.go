package rest

import (
	"context"
	"crypto/rand"
	"encoding/hex"
	"net/http"
	"sync/atomic"

	"github.com/signet-kms/signet/client/readback"
	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms"
	"github.com/signet-kms/signet/kms/errs"
)

// Request holds the state of one HTTP request.
type Request struct {
	Server *Server
	W      http.ResponseWriter
	HTTP   *http.Request

	// What is known before routing.
	Origin        kms.Origin
	GatewaySuffix bool         // a gateway had appended its end user's path, which the server has removed
	MustWrap      bool         // Send wraps the body that it is given; cleared for bodies that have no result
	pathRule      *PathRule    // nil for most paths
	errorFormat   *ErrorFormat // nil for Vault's format

	// The route and the caller.
	Route       *Route
	Vars        map[string]string // path variable → its value
	Call        *kms.Call         // nil until authentication or Begin
	Token       string            // the caller's token, for the responses of lookup-self and renew-self
	State       any               // belongs to the route's area, and is kept when the server retries the request
	consistency kms.BeginOptions
	recorded    atomic.Bool // see kms.Origin.Recorded

	// The query and the body.
	ReadOnly      readback.ReadOnly // the fields that [WriteBack] took out of the body
	parameters    query             // nil until Request.query is called
	keptBody      *body             // the body, if it is kept for a retry
	unusedBody    []byte            // see readUnusedBody
	ignoredDevice bool              // see CheckIgnoredDevice
	queryReported bool              // the client has been told of parameters without effect, or needn't be
	extended      bool              // extendDeadlines was called
	bodyRead      bool              // the body was read to the end
	needsDrain    bool              // discard the rest of the body after responding

	// The response.
	Status        int           // HTTP status on success; 0 means 200
	Outcome       wire.Code     // error code for the metrics; empty on success
	batchError    string        // see ReportFailedItems
	early         errs.Warnings // the warnings of a request that has no call yet
	credential    *Credential   // see NoteCredential
	index, length [1]string     // storage for X-Signet-Index and Content-Length, to avoid allocations

	// What to release at the end.
	cancels []context.CancelFunc // one for each call of Context
	reservation
}

// Context returns a context that has the route's timeout from now on. It ends with the request.
func (rq *Request) Context() context.Context {
	ctx, cancel := context.WithTimeout(rq.HTTP.Context(), rq.Route.Timeout)
	rq.cancels = append(rq.cancels, cancel)
	return ctx
}

func (rq *Request) hasBody() bool { return rq.HTTP.Body != nil && rq.HTTP.Body != http.NoBody }

// Abort cuts off a response in progress, so that the client sees it is incomplete. It does not
// return.
func (rq *Request) Abort() {
	rq.Outcome = outcomeAborted
	panic(http.ErrAbortHandler)
}

// newRequestID returns a random UUID (RFC 9562, version 4).
func newRequestID() string {
	var b [16]byte
	_, _ = rand.Read(b[:])  // never fails: crypto/rand crashes the process instead
	b[6] = b[6]&0x0f | 0x40 // the version
	b[8] = b[8]&0x3f | 0x80 // the variant

	var out [36]byte
	hex.Encode(out[0:8], b[0:4])
	hex.Encode(out[9:13], b[4:6])
	hex.Encode(out[14:18], b[6:8])
	hex.Encode(out[19:23], b[8:10])
	hex.Encode(out[24:36], b[10:16])
	out[8], out[13], out[18], out[23] = '-', '-', '-', '-'
	return string(out[:])
}
