package api

import (
	"github.com/signet-kms/signet/client/readback"
)

// writeBack is like [handle], for a write that also takes what the read of its path returns, which is
// a Data. The operation calls Call.Overwrites, so that the warning names only the read-only fields that
// differ. Without that call it names them all.
func writeBack[Data, Req, Resp any](do func(rq *request, in *Req) (Resp, error)) handler {
	split := func(text []byte) (body []byte, readOnly readback.ReadOnly, err error) {
		if text = trimJSON(text); len(text) == 0 || text[0] != '{' || tooDeep(text) {
			return text, nil, nil // decodeJSON has the answer to these
		}
		if body, readOnly, err = readback.Split[Req, Data](text); err != nil {
			return nil, nil, badBody(err, text)
		}
		return body, readOnly, nil
	}
	return handlePrepared(split, func(rq *request, in *Req, readOnly readback.ReadOnly) (Resp, error) {
		out, err := do(rq, in)
		if warning := readOnly.Warning(rq.call.Overwritten); warning != "" {
			rq.warnings().Warn(warning)
		}
		return out, err
	})
}
