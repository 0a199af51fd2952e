package api

import (
	"net/http"
	"slices"
	"strconv"
	"time"

	"github.com/go-json-experiment/json"
	"github.com/go-json-experiment/json/jsontext"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/transit"
)

// nothing is the request or the response of a route that has none.
type nothing struct{}

// bare is a response without the envelope.
type bare[T any] struct{ value T }

// issued is a response whose auth block carries a token; its data is null.
type issued struct{ auth *wire.Auth }

// handle is the one way from HTTP to a verb: read the body within the route's
// limit, decode it, call do, write what it says. Every handler is the few lines
// of its do.
func handle[Req, Resp any](do func(rq *request, in *Req) (Resp, error)) handler {
	return func(rq *request) error {
		var in Req
		rq.warned = nil // of an earlier decision of this request
		if err := rq.decode(&in); err != nil {
			rq.s.kms.Core.Reject(rq.origin, rq.call, err)
			return err
		}
		rq.warnOfQuery(&in)
		out, err := do(rq, &in)
		if err != nil {
			return err
		}
		rq.reply(out)
		return nil
	}
}

// decode reads the body into in, unless the route takes none.
func (rq *request) decode(in any) error {
	if _, none := in.(*nothing); none || rq.r.Body == nil || rq.r.Body == http.NoBody {
		return rq.idempotent(nil)
	}
	from := rq.s.bodies
	if rq.call == nil {
		from = rq.s.strangers
	}
	b, err := rq.body(from)
	if err != nil {
		return err
	}
	defer rq.letGo(b)
	if err := rq.keep(b); err != nil {
		return err
	}
	if err := rq.idempotent(b.buf); err != nil {
		return err
	}
	text := b.buf
	if !rq.route.own && isForm(rq.r.Header.Get("Content-Type"), text) {
		if text, err = formJSON(text); err != nil {
			return err
		}
	}
	warning, err := decodeBody(text, in, rq.route.own)
	if warning != "" {
		rq.warned = wire.Warnings{warning}
	}
	return err
}

// idempotent hands a caller's Idempotency-Key on, with what the request is: its
// path, query and body. POST and PUT are the same request.
func (rq *request) idempotent(body []byte) error {
	keys := rq.r.Header[wire.HeaderIdempotencyKey]
	if len(keys) == 0 || rq.call == nil {
		return nil
	}
	if len(keys) > 1 {
		return errTwoKeys
	}
	method := rq.origin.Method
	if method == http.MethodPut {
		method = http.MethodPost
	}
	return rq.call.Idempotent(keys[0], []byte(method), []byte(rq.origin.Path), []byte(rq.r.URL.RawQuery), body)
}

// Answers that wait for slow readers.
const (
	largeAnswer   = 64 << 10         // bytes; a longer answer is booked like a body
	largePatience = 10 * time.Second // for any of them
	slowestReader = 256 << 10        // bytes a second that a reader of a large one takes
)

// withholds says whether an answer may be kept back for want of memory: that of a
// verb which changed nothing, so that it can be asked for again. A write that is
// done is answered.
func (rq *request) withholds() bool { return rq.call != nil && rq.route.timeout == quick }

// reply writes a success.
func (rq *request) reply(out any) {
	status := rq.status
	if status == 0 {
		status = http.StatusOK
	}
	switch v := out.(type) {
	case nothing:
		if rq.call != nil {
			for _, aside := range rq.call.MinorWarnings {
				rq.w.Header().Add(wire.HeaderWarning, aside)
			}
		}
		if warnings := rq.warnings(); warnings != nil {
			rq.write(status, &wire.Envelope[*nothing]{RequestID: rq.origin.RequestID, Warnings: warnings})
			return
		}
		rq.head(http.StatusNoContent)
	case transit.KeyInfo:
		if rq.route.own { // withEffect may add fields
			rq.write(status, rq.enveloped(jsontext.Value(v.AppendJSON(nil))))
			return
		}
		rq.send(status, appendEnvelope(keyAnswer{v}, rq.origin.RequestID, rq.warnings()))
	case selfWriting:
		rq.send(status, appendEnvelope(v, rq.origin.RequestID, rq.warnings()))
	case interface{ bareValue() any }:
		for _, warning := range rq.warned {
			rq.w.Header().Add(wire.HeaderWarning, warning)
		}
		rq.write(status, v.bareValue())
	case *wire.Keys:
		if err := rq.page(v); err != nil {
			rq.fail(err)
			return
		}
		rq.write(status, rq.enveloped(v))
	case issued:
		rq.write(status, &wire.Envelope[*nothing]{RequestID: rq.origin.RequestID, Warnings: rq.warnings(), Auth: v.auth})
	default:
		rq.write(status, rq.enveloped(out))
	}
}

func (b bare[T]) bareValue() any { return b.value }

// page leaves of a list the names that ?after= and ?limit= ask for, as OpenBao does. A page
// that is empty is a 404, as an empty list is.
func (rq *request) page(list *wire.Keys) error {
	if rq.r.URL.RawQuery == "" {
		return nil
	}
	q := rq.r.URL.Query()
	after, limit := q.Get("after"), 0
	if text := q.Get("limit"); text != "" {
		n, err := strconv.Atoi(text)
		if err != nil {
			return errLimit
		}
		limit = n
	}
	if after == "" && limit <= 0 {
		return nil
	}
	keys := slices.Sorted(slices.Values(list.Keys))
	from, found := slices.BinarySearch(keys, after)
	if found {
		from++
	}
	if keys = keys[from:]; limit > 0 {
		keys = keys[:min(limit, len(keys))]
	}
	if list.Keys = keys; len(keys) == 0 {
		return errs.NotFound
	}
	return nil
}

func (rq *request) warnings() wire.Warnings {
	if rq.call == nil {
		return rq.warned
	}
	return append(rq.warned, rq.call.Warnings...)
}

func (rq *request) write(status int, v any) {
	out, err := json.Marshal(v)
	if err != nil {
		rq.s.log.Error("an answer does not encode", "request_id", rq.origin.RequestID, "error", err)
		rq.outcome = wire.Internal
		rq.head(http.StatusInternalServerError)
		return
	}
	rq.send(status, out)
}

// send writes an answer that is encoded.
func (rq *request) send(status int, out []byte) {
	if len(out) > largeAnswer {
		if err := rq.bookAnswer(len(out)); err != nil && rq.withholds() {
			rq.s.kms.Core.Withhold(rq.call, err)
			rq.fail(err)
			return
		}
		// Who does not read must not keep the memory for long.
		patience := largePatience + time.Duration(len(out)/slowestReader)*time.Second
		_ = http.NewResponseController(rq.w).SetWriteDeadline(time.Now().Add(min(patience, writeTimeout)))
		rq.doneWorking()
	}
	if rq.drains { // the client must see its end while the rest of the body is read
		rq.w.Header().Set("Content-Length", strconv.Itoa(len(out)+1))
	}
	rq.head(status)
	if rq.r.Method == http.MethodHead {
		return
	}
	if len(out) > largeAnswer {
		out = rq.sendMost(out)
	}
	_, _ = rq.w.Write(append(out, '\n')) // the client is gone if this fails; its audit record stands
}

// sendMost writes a large answer but for its end, which it returns. A reader may take a
// minute for it, and gets no more of it when it may not have it any more.
func (rq *request) sendMost(out []byte) (end []byte) {
	for {
		if rq.withholds() {
			began := time.Now()
			if err := rq.s.kms.Core.ConfirmWaiting(rq.call); err != nil {
				rq.s.kms.Core.Withhold(rq.call, err)
				rq.abort()
			}
			if time.Since(began) > time.Second { // for a lease, which is not the reader's fault
				_ = http.NewResponseController(rq.w).SetWriteDeadline(time.Now().Add(writeTimeout))
			}
		}
		if len(out) <= largeAnswer {
			return out
		}
		if _, err := rq.w.Write(out[:largeAnswer]); err != nil {
			rq.outcome = outcomeAborted
			return nil
		}
		out = out[largeAnswer:]
	}
}
