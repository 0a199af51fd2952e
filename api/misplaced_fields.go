package api

import (
	"bytes"
	"net/http"
	"reflect"
	"slices"
	"strings"

	"github.com/go-json-experiment/json"
	"github.com/go-json-experiment/json/jsontext"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/errs"
)

// A known field has no effect if it is sent in the wrong part of the request. The response points
// this out, so that the client does not assume the field was applied.

// warnOfQuery adds a warning if the query of a POST or PUT has fields that belong in the body.
func (rq *request) warnOfQuery(in any) {
	if rq.r.URL.RawQuery == "" || rq.r.Method != http.MethodPost && rq.r.Method != http.MethodPut {
		return
	}
	fields := map[string]reflect.Type{}
	addJSONFields(fields, reflect.TypeOf(in).Elem())
	var names []string
	for i, p := range rq.query() {
		if fields[p.name] != nil {
			names, rq.parameters[i].read = append(names, p.name), true
		}
	}
	if names = slices.Compact(slices.Sorted(slices.Values(names))); len(names) > 0 {
		rq.warnings().Warn("Endpoint ignored these parameters of the query, which belong in the body: [" + strings.Join(names, " ") + "]")
	}
}

// warnOfBody adds a warning if a POST or PUT to a route without a body has more in it than the {} or null that
// clients send. The warning is minor, so that the status stays 204.
func (rq *request) warnOfBody() {
	writes := rq.r.Method == http.MethodPost || rq.r.Method == http.MethodPut
	if writes && rq.call != nil && rq.route.body == noBody && rq.route.timeout != streaming && rq.r.ContentLength > int64(len("null\r\n")) {
		rq.call.WarnMinor("Endpoint ignored the body: it takes no parameters")
	}
}

// warnOfUnreadParameters adds a warning if the query has other parameters without effect.
func (rq *request) warnOfUnreadParameters() {
	if warning := rq.unreadParameters(); warning != "" {
		rq.warnings().Warn(warning)
	}
}

// refuseInBody returns an error if one of the named query parameters was sent in the body instead
// of the query. It is for requests that cannot be undone, where a warning would come too late.
// Anything else in the body is ignored, because some clients send a body with every request.
func (rq *request) refuseInBody(names ...string) error {
	if rq.r.Body == nil || rq.r.Body == http.NoBody {
		return nil
	}
	b, err := rq.body(rq.s.bodies)
	if err != nil {
		return err
	}
	defer rq.releaseBody(b)
	var fields map[string]jsontext.Value
	notJSON := json.Unmarshal(b.buf, &fields, lenientJSON) != nil // true for a form, or for JSON whose quotes a shell removed
	for _, name := range names {
		inBody := fields[name] != nil || notJSON && bytes.Contains(b.buf, []byte(name))
		if inBody && !(Param{rq, name}).Given() {
			return errs.New(http.StatusBadRequest, wire.BadRequest, name+" belongs in the query, not in the body: write ?"+name+"=")
		}
	}
	return nil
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
func (rq *request) warnOutsideBatch(fields ...sent) {
	var names []string
	for _, f := range fields {
		if f.present {
			names = append(names, f.name)
		}
	}
	if len(names) > 0 {
		rq.warnings().Warn("Endpoint ignored these parameters beside batch_input, where each item has its own: [" + strings.Join(names, " ") + "]")
	}
}
