package rest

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
func (rq *Request) warnOfQuery(in any) {
	if rq.HTTP.URL.RawQuery == "" || rq.HTTP.Method != http.MethodPost && rq.HTTP.Method != http.MethodPut {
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
		rq.Warnings().Warn("Endpoint ignored these parameters of the query, which belong in the body: [" + strings.Join(names, " ") + "]")
	}
}

// warnOfBody adds a warning if a POST or PUT to a route without a body has more in it than the {} or null that
// clients send. The warning is minor, so that the status stays 204.
func (rq *Request) warnOfBody() {
	writes := rq.HTTP.Method == http.MethodPost || rq.HTTP.Method == http.MethodPut
	if writes && rq.Call != nil && rq.Route.Body == NoBody && !rq.Route.Streams && rq.HTTP.ContentLength > int64(len("null\r\n")) {
		rq.Call.WarnMinor("Endpoint ignored the body: it takes no parameters")
	}
}

// warnOfUnreadParameters adds a warning if the query has other parameters without effect.
func (rq *Request) warnOfUnreadParameters() {
	if warning := rq.unreadParameters(); warning != "" {
		rq.Warnings().Warn(warning)
	}
}

// refuseInBody returns an error if one of the named query parameters was sent in the body instead
// of the query. It is for requests that cannot be undone, where a warning would come too late.
// Anything else in the body is ignored, because some clients send a body with every request.
func (rq *Request) refuseInBody(names ...string) error {
	if rq.HTTP.Body == nil || rq.HTTP.Body == http.NoBody {
		return nil
	}
	b, err := rq.body(rq.Server.bodies)
	if err != nil {
		return err
	}
	defer rq.releaseBody(b)
	var fields map[string]jsontext.Value
	notJSON := json.Unmarshal(b.buf, &fields, LenientJSON) != nil // true for a form, or for JSON whose quotes a shell removed
	for _, name := range names {
		inBody := fields[name] != nil || notJSON && bytes.Contains(b.buf, []byte(name))
		if inBody && !(Param{rq, name}).Given() {
			return errs.New(http.StatusBadRequest, wire.BadRequest, name+" belongs in the query, not in the body: write ?"+name+"=")
		}
	}
	return nil
}
