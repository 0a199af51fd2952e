package rest

import (
	"bytes"
	"net/http"
	"reflect"
	"slices"
	"strings"

	"github.com/go-json-experiment/json"
	"github.com/go-json-experiment/json/jsontext"

	"github.com/signet-kms/signet/client/readback"
	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/errs"
)

// A known field has no effect if it is sent in the wrong part of the request. The response points
// this out, so that the client does not assume the field was applied.

// warnOfQuery adds a warning if the query of a POST or PUT has fields that belong in the body.
func (rq *Request) warnOfQuery(in any) {
	if rq.HTTP.URL.RawQuery == "" || !rq.isPostOrPut() {
		return
	}

	fields := readback.Fields(reflect.TypeOf(in).Elem())
	var names []string
	for i, p := range rq.query() {
		if fields[p.name] != nil {
			names = append(names, p.name)
			rq.parameters[i].read = true
		}
	}

	names = slices.Compact(slices.Sorted(slices.Values(names)))
	if len(names) > 0 {
		rq.Warnings().Warn("Endpoint ignored these parameters of the query, which belong in the body: [" +
			strings.Join(names, " ") + "]")
	}
}

func (rq *Request) isPostOrPut() bool {
	return rq.HTTP.Method == http.MethodPost || rq.HTTP.Method == http.MethodPut
}

// warnOfBody adds a warning if a POST or PUT to a route without a body has more in it than the {} or null that
// clients send. The warning is minor, so that the status stays 204.
func (rq *Request) warnOfBody() {
	ignoresBody := rq.Route.Body == NoBody && !rq.Route.Streams
	hasContent := rq.HTTP.ContentLength > int64(len("null\r\n"))
	if rq.isPostOrPut() && rq.Call != nil && ignoresBody && hasContent {
		rq.Call.WarnMinor("Endpoint ignored the body: it takes no parameters")
	}
}

// warnOfUnreadParameters adds a warning if the query has other parameters without effect.
func (rq *Request) warnOfUnreadParameters() {
	if warning := rq.unreadParameters(); warning != "" {
		rq.Warnings().Warn(warning)
	}
}

// rejectInBody returns an error if one of the named query parameters was sent in the body instead
// of the query. It is for requests that cannot be undone, where a warning would come too late.
// Anything else in the body is ignored, because some clients send a body with every request.
func (rq *Request) rejectInBody(names ...string) error {
	if !rq.hasBody() {
		return nil
	}
	b, err := rq.body(rq.Server.bodies)
	if err != nil {
		return err
	}
	defer rq.releaseBody(b)
	var fields map[string]jsontext.Value
	// True for a form, or for JSON whose quotes a shell removed.
	notJSON := json.Unmarshal(b.buf, &fields, LenientJSON) != nil
	for _, name := range names {
		inText := notJSON && bytes.Contains(b.buf, []byte(name))
		inBody := fields[name] != nil || inText
		if inBody && !(Param{rq, name}).Given() {
			return errs.New(http.StatusBadRequest, wire.BadRequest,
				name+" belongs in the query, not in the body: write ?"+name+"=")
		}
	}
	return nil
}
