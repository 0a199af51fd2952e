package rest

import (
	"bytes"
	"io"
	"net/http"
	"net/url"
	"reflect"
	"slices"
	"strings"
	"unicode"

	"github.com/go-json-experiment/json"
	"github.com/go-json-experiment/json/jsontext"

	"github.com/signet-kms/signet/client/readback"
	"github.com/signet-kms/signet/client/savedtext"
	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/errs"
)

// A safeguard is a parameter that the server must never ignore, because a warning would come after a permanent
// change. Its value is the parameter's usual name.
type safeguard string

const (
	dryRunSafeguard safeguard = "dry_run" // if ignored, the request would be carried out
	deviceSafeguard safeguard = "device"  // if ignored, the request might create a software key
)

// safeguardNamed returns the safeguard that name is a spelling of, or "". It recognizes names such as --dry-run,
// dryRun, and import[device].
func safeguardNamed(name string) safeguard {
	name = strings.TrimRight(name, "[]")
	lastPart := name[strings.LastIndexAny(name, ".[")+1:]

	switch {
	case strings.Contains(lettersOf(name), "dryrun"):
		return dryRunSafeguard
	case slices.Contains([]string{"device", "devicekey", "devicename"}, lettersOf(lastPart)):
		return deviceSafeguard
	}
	return ""
}

// lettersOf returns the letters of text in lowercase.
func lettersOf(text string) string {
	return strings.Map(func(r rune) rune {
		if !unicode.IsLetter(r) {
			return -1
		}
		return unicode.ToLower(r)
	}, text)
}

// requestedByText reports whether a value in a query or a form asks for the safeguard. A dry_run without a value does,
// as does one that isn't clearly false.
func (s safeguard) requestedByText(value string) bool {
	value = strings.ToLower(strings.TrimSpace(value))
	if s == deviceSafeguard {
		return value != ""
	}

	if on, err := wire.ParseBool(value); err == nil {
		return on
	}
	return !slices.Contains([]string{"no", "n", "off", "null"}, value)
}

// requestedByJSON is like requestedByText, except that "" means an absent field, as it does everywhere in JSON.
func (s safeguard) requestedByJSON(value jsontext.Value) bool {
	var text string
	if json.Unmarshal(value, &text) == nil { // a string or null
		return text != "" && s.requestedByText(text)
	}

	isUnset := value.Kind() == 'f' || string(value) == "0" || isEmpty(value)
	return !isUnset
}

// enforces reports whether the request must be rejected if it asks for the safeguard where that has no effect.
func (rq *Request) enforces(s safeguard) bool {
	switch {
	case rq.Route.Auth.EndUserResponse: // a gateway passes on a request that was meant for another server
		return false
	case s == deviceSafeguard: // any other request may well name a sensor, or the user's phone
		return rq.Route.CreatesKey
	}

	// Even without a write to the state, such a request can issue a signature or start a ceremony.
	acts := rq.isPostOrPut() || rq.HTTP.Method == http.MethodDelete
	return acts || rq.Route.Effect == MayWrite
}

// rejectIgnored returns an error if the request enforces one of the safeguards, which it asked for in the wrong place.
func (rq *Request) rejectIgnored(ignored ...safeguard) error {
	if slices.Contains(ignored, deviceSafeguard) {
		rq.ignoredDevice = true
	}

	for _, s := range []safeguard{dryRunSafeguard, deviceSafeguard} {
		if slices.Contains(ignored, s) && rq.enforces(s) {
			return rq.Route.ignoredError(s)
		}
	}
	return nil
}

// CheckIgnoredDevice returns an error if the request named a device without effect. It is for a route that only
// sometimes creates a key, and so doesn't declare CreatesKey.
func (rq *Request) CheckIgnoredDevice() error {
	if !rq.ignoredDevice {
		return nil
	}
	return rq.Route.ignoredError(deviceSafeguard)
}

func (r *Route) ignoredError(s safeguard) error {
	message := "nothing was done, because this request asks for a dry run in a way that has no effect; "
	if s == deviceSafeguard {
		message = "nothing was done, because this request names a device in a way that has no effect; "
	}
	return errs.InField(string(s), errs.New(http.StatusBadRequest, wire.BadRequest, message+r.advice(s)))
}

// advice tells the client where the route takes the safeguard.
func (r *Route) advice(s safeguard) string {
	name := string(s)
	body := fieldsOf(r.Handler.Body)

	if body[name] != nil {
		return "send '" + name + "' once, with that spelling and a value, at the top level of the body"
	}
	for parent, t := range body {
		if fieldsOf(t)[name] != nil {
			return "send '" + name + "' inside '" + parent + "' in the JSON body"
		}
	}

	switch {
	case fieldsOf(r.Handler.Query)[name] != nil:
		return "write ?" + name + "=true, with that spelling"
	case s == deviceSafeguard:
		return "to adopt a device key, send 'device' and 'device_key' to keys/NAME/import or keys/NAME/import_version"
	}
	return "this endpoint has no dry run, so remove the parameter only if you want to carry out the request"
}

// fieldsOf is like readback.Fields, but also accepts a pointer type or nil.
func fieldsOf(t reflect.Type) map[string]reflect.Type {
	if t == nil {
		return nil
	}
	if t.Kind() == reflect.Pointer {
		t = t.Elem()
	}
	return readback.Fields(t)
}

// checkQuerySafeguards rejects a safeguard in the query, unless the route declares that parameter.
func (rq *Request) checkQuerySafeguards() error {
	if rq.HTTP.URL.RawQuery == "" || !rq.enforces(dryRunSafeguard) { // whatever enforces device also enforces dry_run
		return nil
	}
	return rq.rejectIgnored(safeguardsInPairs(rq.HTTP.URL.RawQuery, fieldsOf(rq.Route.Handler.Query))...)
}

// safeguardsInPairs returns the safeguards that a query or a form asks for under names that aren't known. It also
// reads pairs that a strict parser would drop, or take for part of another pair.
func safeguardsInPairs(text string, known map[string]reflect.Type) (found []safeguard) {
	unescape := func(text string) string {
		if plain, err := url.QueryUnescape(text); err == nil {
			return plain
		}
		return text
	}

	for pair := range strings.FieldsFuncSeq(text, func(r rune) bool { return r == '&' || r == ';' || r == '?' }) {
		name, value, _ := strings.Cut(pair, "=")
		name = unescape(name)

		s := safeguardNamed(name)
		isIgnored := s != "" && known[name] == nil
		if isIgnored && s.requestedByText(unescape(value)) && !slices.Contains(found, s) {
			found = append(found, s)
		}
	}
	return found
}

// checkDryRunHasValue rejects a dry_run without a value in a form that becomes JSON, where it would count as absent.
func (rq *Request) checkDryRunHasValue(form []byte) error {
	values, _ := url.ParseQuery(strings.TrimSpace(string(form))) // formToJSON reports a malformed form
	for name := range values {
		if safeguardNamed(name) == dryRunSafeguard && slices.Contains(values[name], "") {
			return rq.rejectIgnored(dryRunSafeguard)
		}
	}
	return nil
}

// checkUnusedBody rejects a safeguard in a body that the route doesn't decode. Anything else there is ignored, because
// some clients send a body with every request.
func (rq *Request) checkUnusedBody() error {
	length := rq.HTTP.ContentLength
	tooShort := length >= 0 && length < int64(len("dryrun"))
	if !rq.hasBody() || tooShort || !rq.enforces(dryRunSafeguard) {
		return nil
	}

	body, err := rq.readUnusedBody()
	if err != nil {
		return err
	}

	if !rq.bodyRead { // the body is too long to keep, so borrow memory for the check
		pool, by := &rq.Server.publicBodies.large, rq.holders()
		if !pool.acquire(ControlBody, by) {
			return errOverloaded
		}
		defer pool.release(ControlBody, by)

		if body, err = rq.finishUnusedBody(body); err != nil {
			return err
		}
	}

	if text, err := savedtext.Decode(body); err == nil {
		body = text
	}

	isMultipart := strings.HasPrefix(rq.HTTP.Header.Get("Content-Type"), "multipart/")
	switch {
	case jsontext.Value(body).IsValid(LenientJSON):
		return rq.rejectIgnored(unknownFields(body, reflect.TypeFor[Nothing]()).safeguards...)
	case isMultipart && strings.Contains(lettersOf(string(body)), "dryrun"):
		return rq.rejectIgnored(dryRunSafeguard)
	}
	return rq.rejectIgnored(safeguardsInPairs(string(body), nil)...)
}

// maxUnusedBody is how many bytes are kept of a body that the route doesn't decode.
const maxUnusedBody = 64 << 10

// readUnusedBody returns the start of a body that the route doesn't decode, and keeps it for a retry. It doesn't draw
// on the memory budgets, so that a busy node can still revoke a token or be sealed.
func (rq *Request) readUnusedBody() ([]byte, error) {
	if rq.bodyRead || rq.unusedBody != nil || !rq.hasBody() {
		return rq.unusedBody, nil
	}

	body, err := io.ReadAll(io.LimitReader(rq.HTTP.Body, maxUnusedBody+1))
	if err != nil {
		return nil, ErrBodyBroken
	}

	rq.unusedBody = body
	if len(body) <= maxUnusedBody {
		rq.bodyRead = true
		rq.ClearReadDeadline()
	}
	return body, nil
}

// finishUnusedBody returns the whole of a long body, of which readUnusedBody has returned the start.
func (rq *Request) finishUnusedBody(start []byte) ([]byte, error) {
	body, err := io.ReadAll(io.LimitReader(io.MultiReader(bytes.NewReader(start), rq.HTTP.Body), ControlBody+1))
	switch {
	case err != nil:
		return nil, ErrBodyBroken
	case len(body) > ControlBody:
		return nil, bodyTooLarge(ControlBody)
	}

	rq.bodyRead = true
	rq.ClearReadDeadline()
	return body, nil
}

// CheckReadOnlyDevice rejects a write that repeats the result of a read, if that names a device other than the one
// that the object is in. current returns "" for a software key, and for an object that doesn't exist yet.
func (rq *Request) CheckReadOnlyDevice(readOnly readback.ReadOnly, current func() string) error {
	value := readOnly[string(deviceSafeguard)]
	if value == nil || !deviceSafeguard.requestedByJSON(value) {
		return nil
	}

	var named string
	if json.Unmarshal(value, &named) == nil && named == current() {
		return nil
	}
	return rq.rejectIgnored(deviceSafeguard)
}
