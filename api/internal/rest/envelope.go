package rest

import (
	"github.com/go-json-experiment/json"
	"github.com/go-json-experiment/json/jsontext"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/errs"
)

// envelope returns an envelope without data. It has the warnings of the given severities, or else all warnings.
func (rq *Request) envelope(severities ...errs.Severity) *wire.Envelope[any] {
	w := rq.Warnings()
	return &wire.Envelope[any]{
		RequestID:       rq.Origin.RequestID,
		Warnings:        w.Warned(severities...),
		WarningSubcodes: w.WarnedSubcodes(severities...),
	}
}

// enveloped wraps response data in Vault's envelope. On legacy paths it also copies the data fields
// to the top level, where clients such as vault-ruby and node-vault expect them.
func (rq *Request) enveloped(out any) any {
	e := rq.envelope()
	e.Data = rq.withEffect(out)
	if !rq.Route.DataAtTopLevel {
		return e
	}
	both := map[string]jsontext.Value{}
	for _, part := range []any{out, e} { // the envelope goes last, so that its fields win if names collide
		raw, err := json.Marshal(part)
		if err == nil {
			err = json.Unmarshal(raw, &both)
		}
		if err != nil {
			return e // the caller gets the same error when it encodes e, and reports it
		}
	}
	return both
}

// SelfEncoding is response data with a hand-written JSON encoder.
type SelfEncoding interface {
	AppendData(b []byte) []byte
	SizeHint() int // approximate encoded size, in bytes
}

// AppendEnvelope returns the complete response body, with data inside Vault's envelope.
func AppendEnvelope(data SelfEncoding, requestID string, warnings []string) []byte {
	b := make([]byte, 0, 256+data.SizeHint())
	b = append(b, `{"request_id":"`...)
	b = append(b, requestID...) // a UUID, so it needs no escaping
	b = append(b, `","lease_id":"","renewable":false,"lease_duration":0,"data":`...)
	b = data.AppendData(b)
	b = append(b, `,"wrap_info":null,"warnings":`...)
	if len(warnings) == 0 {
		return append(b, `null,"auth":null}`...)
	}
	for i, w := range warnings {
		b = append(b, "[,"[min(i, 1)])
		b = AppendQuoted(b, w)
	}
	return append(b, `],"auth":null}`...)
}

// AppendOutcome appends a batch item's error, reference and closing brace.
func AppendOutcome(b []byte, err error, reference string) []byte {
	if err != nil {
		wrong := ItemError(err)
		b = AppendQuoted(append(b, `"error":`...), wrong.Error)
		b = AppendQuoted(append(b, `,"code":`...), string(wrong.Code))
		b = append(b, ',')
	}
	b = append(b, `"reference":`...)
	return append(AppendQuoted(b, reference), '}')
}

// AppendQuoted appends text as a JSON string.
func AppendQuoted(b []byte, text string) []byte {
	b, _ = jsontext.AppendQuote(b, text) // the only error is invalid UTF-8, and AppendQuote replaces those bytes
	return b
}
