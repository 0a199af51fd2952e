package api

import (
	"slices"
	"strings"

	"github.com/go-json-experiment/json"
	"github.com/go-json-experiment/json/jsontext"

	"github.com/signet-kms/signet/client/wire"
)

// repeatsData reports whether Vault repeats the data fields at the top level for this path.
func repeatsData(pattern string) bool {
	rest, _ := strings.CutPrefix(pattern, "sys/")
	first, _, _ := strings.Cut(rest, "/")
	return rest != pattern && slices.Contains([]string{
		"policy", "mounts", "remount", "auth", "audit", "key-status", "capabilities", "capabilities-self", "capabilities-accessor",
	}, first)
}

// enveloped wraps response data in Vault's envelope. On legacy paths it also copies the data fields
// to the top level, where clients such as vault-ruby and node-vault expect them.
func (rq *request) enveloped(out any) any {
	e := &wire.Envelope[any]{RequestID: rq.origin.RequestID, Data: rq.withEffect(out), Warnings: rq.warnings().Warned()}
	if !rq.route.vault || !repeatsData(rq.route.pattern) {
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

// selfEncoding is response data with a hand-written JSON encoder.
type selfEncoding interface {
	AppendData(b []byte) []byte
	SizeHint() int // approximate encoded size, in bytes
}

// appendEnvelope returns the complete response body, with data inside Vault's envelope.
func appendEnvelope(data selfEncoding, requestID string, warnings []string) []byte {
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
		b = appendQuoted(b, w)
	}
	return append(b, `],"auth":null}`...)
}
