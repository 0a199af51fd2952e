package resttest

import (
	"bytes"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strconv"
	"strings"
	"testing"

	"github.com/signet-kms/signet/audit"
	"github.com/signet-kms/signet/client/wire"
)

// Response is the result of one request.
type Response struct {
	*httptest.ResponseRecorder
	T testing.TB

	// Records has the audit records that the node made during the request, including throttled ones. If requests
	// overlap, it has those of the others too. It is empty without [Client.RecordAudit].
	Records []audit.Record

	request     *http.Request
	requestBody any
}

// Errorf reports a failure, followed by the request and the response.
func (r *Response) Errorf(format string, args ...any) {
	r.T.Helper()
	body := ""
	if r.requestBody != nil {
		body = fmt.Sprint(r.requestBody)
	}

	r.T.Errorf("%s\nrequest:  %s %.300s %.500s\n          from %s with %.100v\nresponse: %d %.2000s",
		fmt.Sprintf(format, args...),
		r.request.Method, r.request.URL, body, r.request.RemoteAddr, r.request.Header,
		r.Code, r.Body)
}

func (r *Response) fatalf(format string, args ...any) {
	r.T.Helper()
	r.Errorf(format, args...)
	r.T.FailNow()
}

// Value formats the JSON value at a path such as "data.grants.0.scope" with fmt.Sprint. It returns "" if the value
// is missing or null.
func (r *Response) Value(path string) string {
	var value any
	decoder := json.NewDecoder(bytes.NewReader(r.Body.Bytes()))
	decoder.UseNumber()
	_ = decoder.Decode(&value) // A body that isn't JSON has no values.

	for name := range strings.SplitSeq(path, ".") {
		value = child(value, name)
		if value == nil {
			return ""
		}
	}
	return fmt.Sprint(value)
}

// child returns a field of an object or an item of a list, or nil.
func child(parent any, name string) any {
	switch parent := parent.(type) {
	case map[string]any:
		return parent[name]
	case []any:
		index, err := strconv.Atoi(name)
		if err == nil && index < len(parent) {
			return parent[index]
		}
	}
	return nil
}

func (r *Response) unmarshal(text []byte, into any) {
	r.T.Helper()
	if err := json.Unmarshal(text, into); err != nil {
		r.fatalf("can't decode the response: %v", err)
	}
}

// Decode returns the data or auth block of a response, or its whole body if it has neither. The status must be 200.
func Decode[T any](r *Response) T {
	r.T.Helper()
	r.WantStatus(http.StatusOK)

	content := r.Body.Bytes()
	var envelope map[string]json.RawMessage
	r.unmarshal(content, &envelope)
	for _, name := range []string{"data", "auth"} {
		if bytes.HasPrefix(envelope[name], []byte("{")) {
			content = envelope[name]
			break
		}
	}

	var out T
	r.unmarshal(content, &out)
	return out
}

// Data returns the data block of the response, or nil if it has none.
func (r *Response) Data() Fields {
	r.T.Helper()
	var envelope struct{ Data Fields }
	r.unmarshal(r.Body.Bytes(), &envelope)
	return envelope.Data
}

// Token returns the token that a login or a token creation has issued. The status must be 200.
func (r *Response) Token() string {
	r.T.Helper()
	token := r.WantStatus(http.StatusOK).Value("auth.client_token")
	if token == "" {
		r.fatalf("auth.client_token is missing, want a token")
	}
	return token
}

// Warnings returns the warnings in the response's envelope, or those in its headers if it has no envelope.
func (r *Response) Warnings() []string {
	r.T.Helper()
	var envelope map[string]json.RawMessage
	_ = json.Unmarshal(r.Body.Bytes(), &envelope) // A body that isn't JSON has no envelope.
	if envelope["warnings"] == nil {
		return r.Header().Values(wire.HeaderWarning)
	}

	var warnings []string
	r.unmarshal(envelope["warnings"], &warnings)
	return warnings
}

// Claims returns a copy of the response whose body is the payload of the JWT at a path. It doesn't verify the JWT.
func (r *Response) Claims(path string) *Response {
	r.T.Helper()
	parts := strings.Split(r.Value(path), ".")
	if len(parts) != 3 {
		r.fatalf("%s has %d segments, want a JWT with 3", path, len(parts))
	}
	payload, err := base64.RawURLEncoding.DecodeString(parts[1])
	if err != nil {
		r.fatalf("can't decode the payload of %s: %v", path, err)
	}

	claims := *r
	claims.ResponseRecorder = httptest.NewRecorder()
	claims.Body = bytes.NewBuffer(payload)
	return &claims
}
