package rest

import (
	"cmp"
	"net/http"
	"strconv"
	"strings"
	"time"

	"github.com/go-json-experiment/json"
	"github.com/go-json-experiment/json/jsontext"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/wrapping"
)

// Limits that protect against clients that read large responses slowly.
const (
	largeResponse     = 64 << 10         // responses over this many bytes count against the memory budget
	largeResponseTime = 10 * time.Second // base time allowed for writing a large response
	// Slowest client tolerated, in bytes per second; extends largeResponseTime by size/minReadRate.
	minReadRate = 256 << 10
)

// Reply writes a successful response, in the form that its type selects. Every response with data ends in
// [Request.Send].
func (rq *Request) Reply(out any) {
	status := cmp.Or(rq.Status, http.StatusOK)
	if _, ok := out.(Nothing); ok {
		rq.replyNothing(status)
		return
	}

	if list, ok := out.(*wire.Keys); ok {
		if err := rq.page(list); err != nil {
			rq.fail(err)
			return
		}
	}
	rq.warnOfUnreadParameters() // after paging, which is the last step to read the query

	switch v := out.(type) {
	case *wire.WrapInfo:
		sendWrapInfo(rq, v)
	case *wrapping.Response:
		rq.WarnInHeader(rq.Warnings().Warned())
		rq.Send(v.Status, v.Body)
	case SelfEncoding:
		if batch, ok := v.(Batch); ok {
			rq.ReportFailedItems(batch.Len(), batch.ErrorOf)
		}
		envelope := AppendEnvelope(v, rq.Origin.RequestID, rq.Warnings().Warned())
		rq.Send(status, rq.withBatchError(envelope))
	case interface{ bareValue() any }:
		rq.WarnInHeader(rq.Warnings().Warned())
		rq.WriteJSON(status, v.bareValue())
	case Issued:
		rq.noteToken(v.Auth)
		e := rq.envelope()
		e.Auth = v.Auth
		rq.WriteJSON(status, e)
	default:
		rq.WriteJSON(status, rq.enveloped(out))
	}
}

func (b Bare[T]) bareValue() any { return b.Value }

// Warnings returns the request's one list of warnings. The list moves into the call when that begins.
func (rq *Request) Warnings() *errs.Warnings {
	if rq.Call == nil {
		return &rq.early
	}
	return &rq.Call.Warnings
}

// WarnInHeader sends warnings for a response whose body has no place for them.
func (rq *Request) WarnInHeader(warnings []string) {
	for _, warning := range warnings {
		rq.W.Header().Add(wire.HeaderWarning, warning)
	}
}

// replyNothing responds with 204, or with 200 if there are warnings that belong in a body.
func (rq *Request) replyNothing(status int) {
	rq.MustWrap = false

	inBody := []errs.Severity{errs.Normal}
	vaultUserMustAct := fromVaultGoClient(rq.HTTP) && rq.Warnings().Warned(errs.NeedsAction) != nil
	if FromSDK(rq.HTTP) || vaultUserMustAct {
		// Both accept a 200 in place of a 204. Vault's client, and the SDK of 0.4.0, read no warning in a header.
		inBody = nil
	} else {
		rq.WarnInHeader(rq.Warnings().Warned(errs.Minor, errs.NeedsAction))
	}

	if rq.Warnings().Warned(inBody...) == nil {
		rq.WriteHeader(http.StatusNoContent)
		return
	}
	rq.warnOfUnreadParameters()
	rq.WriteJSON(status, rq.envelope(inBody...))
}

// WriteJSON encodes v, and passes it to Send.
func (rq *Request) WriteJSON(status int, v any) {
	out, err := json.Marshal(v)
	if err != nil {
		rq.Server.Log.Error("response does not encode as JSON", "request_id", rq.Origin.RequestID, "error", err)
		rq.Outcome = wire.Internal
		rq.WriteHeader(http.StatusInternalServerError)
		return
	}
	rq.Send(status, out)
}

// Send writes an already encoded response, or a wrapping token for it if the client asked for one.
func (rq *Request) Send(status int, out []byte) {
	if rq.MustWrap {
		sendWrapped(rq, status, out)
		return
	}

	if len(out) > largeResponse {
		if err := rq.reserveResponse(len(out)); err != nil && rq.mayWithhold() {
			rq.Server.KMS.Core.Withhold(rq.Call, err)
			rq.fail(err)
			return
		}
		// Limit how long a slow reader can hold the memory.
		timeout := largeResponseTime + time.Duration(len(out)/minReadRate)*time.Second
		_ = http.NewResponseController(rq.W).SetWriteDeadline(time.Now().Add(min(timeout, WriteTimeout)))
		rq.doneWorking()
	}

	// With a length, a client need not wait while its unread body is drained.
	rq.length[0] = strconv.Itoa(len(out) + 1)
	rq.W.Header()["Content-Length"] = rq.length[:]
	rq.WriteHeader(status)
	if rq.HTTP.Method == http.MethodHead {
		return
	}

	if len(out) > largeResponse {
		out = rq.sendChunks(out)
	}
	_, _ = rq.W.Write(append(out, '\n')) // an error means that the client is gone
}

// sendChunks writes a large response except for the last chunk, which it returns.
func (rq *Request) sendChunks(out []byte) (end []byte) {
	for {
		if rq.mayWithhold() {
			rq.abortIfAccessEnded()
		}
		if len(out) <= largeResponse {
			return out
		}

		if _, err := rq.W.Write(out[:largeResponse]); err != nil {
			rq.Outcome = outcomeAborted
			return nil
		}
		out = out[largeResponse:]
	}
}

// abortIfAccessEnded cuts off a large response, which can take a minute to send, if the caller has lost its access in
// the meantime (invariant 7: access is checked again at the end of a request).
func (rq *Request) abortIfAccessEnded() {
	began := time.Now()
	if err := rq.Server.KMS.Core.ConfirmWaiting(rq.Call); err != nil {
		rq.Server.KMS.Core.Withhold(rq.Call, err)
		rq.Abort()
	}

	if time.Since(began) > time.Second { // the check used up the client's time to read
		_ = http.NewResponseController(rq.W).SetWriteDeadline(time.Now().Add(WriteTimeout))
	}
}

// mayWithhold reports whether the response may be dropped, for example for lack of memory. That is
// safe for read-only operations, which the client can repeat. A committed write always gets its
// response.
func (rq *Request) mayWithhold() bool { return rq.Call != nil && !rq.Route.HandledAsWrite() }

// WriteHeader sends the status and headers. It adds X-Signet-Index and the other headers about the
// cluster's state, unless a gateway might forward them to end users.
func (rq *Request) WriteHeader(status int) {
	if status < http.StatusBadRequest {
		if warning := rq.unreadParameters(); warning != "" { // no body has taken it
			rq.W.Header().Add(wire.HeaderWarning, warning)
		}
	}

	if c := rq.Call; c != nil && !rq.Route.Auth.EndUserResponse {
		h := rq.W.Header()
		rq.index[0] = strconv.FormatUint(c.StateIndex(), 10)
		h[wire.HeaderIndex] = rq.index[:]
		if took, everywhere := c.Everywhere(); everywhere {
			h[wire.HeaderEffective] = effectiveEverywhere
			h[wire.HeaderBarrierMS] = []string{strconv.FormatInt(milliseconds(took), 10)}
		}
	}
	rq.W.WriteHeader(status)
}

var effectiveEverywhere = []string{wire.Everywhere}

// milliseconds converts d to milliseconds, rounding up.
func milliseconds(d time.Duration) int64 {
	return int64((d + time.Millisecond - 1) / time.Millisecond)
}

// withEffect adds the "effective" and "barrier_ms" fields to a response body if the write has taken
// effect on every node. Vault-compatible paths report this only in headers.
func (rq *Request) withEffect(out any) any {
	if rq.Call == nil || rq.Route.Vault {
		return out
	}
	took, everywhere := rq.Call.Everywhere()
	if !everywhere {
		return out
	}
	data, err := json.Marshal(out)
	var has wire.Effective
	if err != nil || len(data) < 2 || data[0] != '{' || json.Unmarshal(data, &has) != nil {
		return out
	}
	effect := wire.Effective{Effective: wire.Everywhere, BarrierMS: milliseconds(took)}
	if has.Effective != "" { // out already has the "effective" field
		effect.Effective = ""
	}
	more, err := json.Marshal(&effect)
	if err != nil {
		return out
	}
	if string(data) == "{}" {
		return jsontext.Value(more)
	}
	more[0] = ',' // join the two JSON objects: a comma replaces the first's "}" and the second's "{"
	return jsontext.Value(append(data[:len(data)-1], more...))
}

// FromSDK reports whether Signet's own SDK, of any release, sent r. The signet command uses it too.
func FromSDK(r *http.Request) bool { return r.UserAgent() == "signet-client" }

// fromVaultGoClient reports whether Vault's Go client, which Vault's CLI uses, sent r. It keeps Go's default
// User-Agent. hvac also sends X-Vault-Request, but with the User-Agent of Python's requests.
func fromVaultGoClient(r *http.Request) bool {
	return r.Header.Get(wire.HeaderRequest) != "" && strings.HasPrefix(r.UserAgent(), "Go-http-client/")
}
