package api

import (
	"encoding/base64"
	"strconv"

	"github.com/go-json-experiment/json/jsontext"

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
	return appendOutcome(a.member(append(b, '{'), r), r.Err, a.reference(i))
}

// appendOutcome appends a batch item's error, reference and closing brace.
func appendOutcome(b []byte, err error, reference string) []byte {
	if err != nil {
		wrong := itemError(err)
		b = appendQuoted(append(b, `"error":`...), wrong.Error)
		b = appendQuoted(append(b, `,"code":`...), string(wrong.Code))
		b = append(b, ',')
	}
	b = append(b, `"reference":`...)
	return append(appendQuoted(b, reference), '}')
}

func (a *batchResponse) SizeHint() int {
	n := 0
	for i := range a.results {
		n += 64 + len(a.results[i].Text) + base64.StdEncoding.EncodedLen(len(a.results[i].Plain))
	}
	return n
}

// appendQuoted appends text as a JSON string.
func appendQuoted(b []byte, text string) []byte {
	b, _ = jsontext.AppendQuote(b, text) // the only error is invalid UTF-8, and AppendQuote replaces those bytes
	return b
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

// batched is like [handle], for an operation that returns a Data, or a batch with a Result for each item.
func batched[Data, Result, Req any](do func(rq *request, in *Req) (any, error)) handler {
	return handle(do).returning(responseOf[Data](), responseOf[wire.BatchData[Result]]())
}
