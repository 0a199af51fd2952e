package transitapi

import (
	"encoding/base64"
	"net/http"
	"strconv"
	"strings"

	"github.com/signet-kms/signet/api/internal/rest"
	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/transit"
)

// batchResponse is the response to a transit batch. It is encoded by hand for speed: results are
// mostly long base64 strings, and passing them through the JSON encoder would take as long as the
// encryption itself. A test checks that the output matches the types in package wire.
type batchResponse struct {
	results   []transit.Result
	member    func(b []byte, r *transit.Result) []byte // appends the result's fields and a trailing comma
	reference func(i int) string
}

// newBatchResponse builds the response to a batch, where results[i] belongs to items[i]. The
// reference callback returns the client's label for an item, which the response echoes.
func newBatchResponse[T any](results []transit.Result, items []T, member func(b []byte, r *transit.Result) []byte, reference func(item *T) string) *batchResponse {
	return &batchResponse{results, member, func(i int) string { return reference(&items[i]) }}
}

func (a *batchResponse) Len() int { return len(a.results) }

func (a *batchResponse) ErrorOf(i int) error { return a.results[i].Err }

func (a *batchResponse) AppendData(b []byte) []byte {
	b = append(b, `{"batch_results":[`...)
	for i := range a.results {
		if i > 0 {
			b = append(b, ',')
		}
		b = a.appendResult(b, i)
	}
	return append(b, `]}`...)
}

func (a *batchResponse) appendResult(b []byte, i int) []byte {
	r := &a.results[i]
	return rest.AppendOutcome(a.member(append(b, '{'), r), r.Err, a.reference(i))
}

func (a *batchResponse) SizeHint() int {
	n := 0
	for i := range a.results {
		n += sizeOf(&a.results[i])
	}
	return n
}

// textMember returns an encoder that writes Result.Text as the named field, unless the item failed.
// The text is base64 or hex with an optional prefix, so it needs no escaping.
func textMember(name string) func(b []byte, r *transit.Result) []byte {
	return func(b []byte, r *transit.Result) []byte {
		if r.Err != nil {
			return b
		}
		b = append(append(append(b, '"'), name...), `":"`...)
		return append(append(b, r.Text...), `",`...)
	}
}

// versionedMember is like textMember but also writes key_version.
func versionedMember(name string) func(b []byte, r *transit.Result) []byte {
	text := textMember(name)
	return func(b []byte, r *transit.Result) []byte {
		if r.Err != nil {
			return b
		}
		b = append(text(b, r), `"key_version":`...)
		return append(strconv.AppendUint(b, uint64(r.Version), 10), ',')
	}
}

// plaintextMember appends the plaintext field, even if the item failed.
func plaintextMember(b []byte, r *transit.Result) []byte {
	b = append(b, `"plaintext":"`...)
	return append(base64.StdEncoding.AppendEncode(b, r.Plain), `",`...)
}

// validMember appends the valid field, even if the item failed.
func validMember(b []byte, r *transit.Result) []byte {
	b = append(b, `"valid":`...)
	return append(strconv.AppendBool(b, r.Valid), ',')
}

// singleResponse is the response to a non-batch transit operation. It is encoded by hand because it
// is frequent, and because it can be 20 MiB long, of which the JSON encoder would keep three copies.
type singleResponse struct {
	result *transit.Result
	member func(b []byte, r *transit.Result) []byte // appends the result's fields and a trailing comma
}

func (a singleResponse) AppendData(b []byte) []byte {
	b = a.member(append(b, '{'), a.result)
	b[len(b)-1] = '}'
	return b
}

func (a singleResponse) SizeHint() int { return sizeOf(a.result) }

// sizeOf estimates the length of a result's JSON.
func sizeOf(r *transit.Result) int {
	return 64 + len(r.Text) + len(r.Token) + len(r.KID) + base64.StdEncoding.EncodedLen(len(r.Plain))
}

// sent describes one top-level request field for warnOutsideBatch.
type sent struct {
	name    string
	present bool // the field has a non-empty value in the request
}

func filled(b wire.Bytes) bool {
	value, err := b.Value()
	return len(value) > 0 || err != nil
}

// warnOutsideBatch warns about top-level fields that are ignored because batch_input is set.
func warnOutsideBatch(rq *rest.Request, fields ...sent) {
	var names []string
	for _, f := range fields {
		if f.present {
			names = append(names, f.name)
		}
	}
	if len(names) > 0 {
		rq.Warnings().Warn("Endpoint ignored these parameters outside batch_input; " +
			"set them in each item instead: [" + strings.Join(names, " ") + "]")
	}
}

// warnWithoutBatch warns of a partial_failure_response_code in a request that is no batch.
func warnWithoutBatch(rq *rest.Request, status wire.Int) {
	if status.Value != 0 && status.Value != http.StatusBadRequest {
		rq.Warnings().Warn("Endpoint ignored partial_failure_response_code: it applies only to batch_input")
	}
}

// setBatchStatus sets the HTTP status of a batch with failed items. It uses the client's
// partial_failure_response_code if that is valid, and otherwise the route's default status.
//
// If every item failed, the client's code applies only on routes whose default is 200, such as
// rewrap.
func setBatchStatus(rq *rest.Request, results []transit.Result, asked wire.Int, otherwise int) {
	failed := 0
	for _, r := range results {
		if r.Err != nil {
			if failed++; failed == 1 {
				_, rq.Outcome, _ = rest.DescribeError(r.Err)
			}
		}
	}
	if failed == 0 {
		return
	}
	rq.Status = otherwise
	switch status := asked.Value; {
	case !asked.Set || failed == len(results) && otherwise != http.StatusOK:
	case status < 200 || status > 599 || status == http.StatusNoContent || status == http.StatusNotModified:
		rq.Warnings().Warn("Endpoint ignored partial_failure_response_code: it must be a status from 200 to 599 that allows a response body")
	default:
		rq.Status = int(status)
	}
	if rq.Status < http.StatusBadRequest {
		rq.Outcome = "" // clear the failed item's error, so that the metrics agree with the status and count a success
	}
}
