package resttest

import (
	"bytes"
	"fmt"
	"reflect"
	"strings"
	"testing"

	"github.com/signet-kms/signet/audit"
	"github.com/signet-kms/signet/client/wire"
)

// WantOK stops the test unless the status is 2xx.
func (r *Response) WantOK() *Response {
	r.T.Helper()
	if r.Code/100 != 2 {
		r.fatalf("the status is %d, want 2xx", r.Code)
	}
	return r
}

// WantStatus stops the test unless the response has this status.
func (r *Response) WantStatus(status int) *Response {
	r.T.Helper()
	if r.Code != status {
		r.fatalf("the status is %d, want %d", r.Code, status)
	}
	return r
}

// WantError checks the status and code of an error, and the field that it names. An empty field means that it must
// name none.
func (r *Response) WantError(status int, code wire.Code, field string) *Response {
	r.T.Helper()
	r.WantEqual("the status", r.Code, status)
	r.WantValue("code", string(code))
	return r.WantValue("field", field)
}

// WantMessage checks that the error's messages contain the words.
func (r *Response) WantMessage(words string) *Response {
	r.T.Helper()
	return r.WantValueContains("errors", words)
}

// WantOAuthError checks an OAuth error (RFC 6749, section 5.2), and that the node audited it as a failure.
func (r *Response) WantOAuthError(status int, name string) *Response {
	r.T.Helper()
	r.WantEqual("the status", r.Code, status)
	r.WantValue("error", name)
	r.WantHeader("Cache-Control", "no-store")

	forbidden := func(c rune) bool { return c < ' ' || c > '~' || c == '"' || c == '\\' }
	if strings.ContainsFunc(r.Value("error_description"), forbidden) {
		r.Errorf("error_description has a character that RFC 6749 forbids")
	}

	record := r.Record()
	if record.Outcome == audit.OutcomeOK {
		r.Errorf("the audited outcome is %q, want a failure", record.Outcome)
	}
	return r.WantEqual("the audited request ID", record.RequestID, r.Value("request_id"))
}

// WantChallenge checks the status, and that the WWW-Authenticate header contains the words.
func (r *Response) WantChallenge(status int, words string) *Response {
	r.T.Helper()
	r.WantEqual("the status", r.Code, status)
	return r.WantHeaderContains("WWW-Authenticate", words)
}

// WantWarning checks that the warnings contain the words. For the rows of a table, empty words mean that there must
// be no warning.
func (r *Response) WantWarning(words string) *Response {
	r.T.Helper()
	if words == "" {
		return r.WantNoWarnings()
	}
	return r.wantContains("the list of warnings", fmt.Sprint(r.Warnings()), words)
}

// WantNoWarnings checks that neither the body nor the headers have a warning.
func (r *Response) WantNoWarnings() *Response {
	r.T.Helper()
	r.WantValue("warnings", "")
	return r.WantNoHeader(wire.HeaderWarning)
}

// WantValue checks the JSON value at a path, as [Response.Value] formats it.
func (r *Response) WantValue(path, want string) *Response {
	r.T.Helper()
	return r.WantEqual(path, r.Value(path), want)
}

// WantValueContains checks that the JSON value at a path contains the text.
func (r *Response) WantValueContains(path, text string) *Response {
	r.T.Helper()
	return r.wantContains(path, r.Value(path), text)
}

// WantValueOmits checks that the JSON value at a path doesn't contain the text.
func (r *Response) WantValueOmits(path, text string) *Response {
	r.T.Helper()
	if strings.Contains(r.Value(path), text) {
		r.Errorf("%s contains %q, but must not", path, text)
	}
	return r
}

// WantBodyContains checks that the raw body contains the text.
func (r *Response) WantBodyContains(text string) *Response {
	r.T.Helper()
	if !strings.Contains(r.Body.String(), text) {
		r.Errorf("want the body to contain %#q", text)
	}
	return r
}

// WantBodyOmits checks that the raw body doesn't contain the text.
func (r *Response) WantBodyOmits(text string) *Response {
	r.T.Helper()
	if strings.Contains(r.Body.String(), text) {
		r.Errorf("the body contains %#q, but must not", text)
	}
	return r
}

// WantHeader checks the first value of a header.
func (r *Response) WantHeader(name, want string) *Response {
	r.T.Helper()
	return r.WantEqual("the header "+name, r.Header().Get(name), want)
}

// WantHeaderContains checks that the first value of a header contains the text.
func (r *Response) WantHeaderContains(name, text string) *Response {
	r.T.Helper()
	return r.wantContains("the header "+name, r.Header().Get(name), text)
}

// WantHeaderSet checks that a header is present and isn't empty.
func (r *Response) WantHeaderSet(name string) *Response {
	r.T.Helper()
	if r.Header().Get(name) == "" {
		r.Errorf("the header %s is missing, want a value", name)
	}
	return r
}

// WantNoHeader checks that a header is absent.
func (r *Response) WantNoHeader(name string) *Response {
	r.T.Helper()
	if got := r.Header().Values(name); got != nil {
		r.Errorf("the header %s is %q, want no such header", name, got)
	}
	return r
}

// WantEqual checks any other fact about the response, which what names. The two values must have the same type.
func (r *Response) WantEqual(what string, got, want any) *Response {
	r.T.Helper()
	if got != want {
		r.Errorf("%s is %#v, want %#v", what, got, want)
	}
	return r
}

func (r *Response) wantContains(what, got, text string) *Response {
	r.T.Helper()
	if !strings.Contains(got, text) {
		r.Errorf("%s is %.1000q, want it to contain %q", what, got, text)
	}
	return r
}

// checkWrapping checks that a response with a wrapping token doesn't also reveal what it wraps.
func (r *Response) checkWrapping() {
	if bytes.Contains(r.Body.Bytes(), []byte(`"wrap_info":{`)) {
		r.WantValue("data", "")
		r.WantValue("auth", "")
	}
}

// WantEqual checks one fact that doesn't belong to a single response. It compares the values deeply.
func WantEqual[T any](t testing.TB, what string, got, want T) {
	t.Helper()
	if !reflect.DeepEqual(got, want) {
		t.Errorf("%s is %#v, want %#v", what, got, want)
	}
}
