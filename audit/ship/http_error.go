package ship

import (
	"bytes"
	"errors"
	"fmt"
	"net/http"
	"os"
	"strconv"
	"time"
)

const maxRetryAfter = 5 * time.Minute

// httpError is a receiver's refusal.
type httpError struct {
	status     int
	reason     string // text of the response is here only through response.quote
	advice     string
	item       bool // the status is that of the first record not accepted
	setup      bool // the cause is not in the records, whatever the status
	diverted   bool // the record was refused despite a 2xx
	retryAfter time.Duration
}

func (e *httpError) Error() string {
	text := fmt.Sprintf("status %d", e.status)
	if e.reason != "" {
		text += " (" + e.reason + ")"
	}
	if e.advice != "" {
		text += "; " + e.advice
	}
	return text
}

// aboutContent reports whether other or fewer records might be accepted.
func (e *httpError) aboutContent() bool {
	return e.diverted || !e.setup && (e.status == http.StatusBadRequest || e.status == http.StatusRequestEntityTooLarge || e.status == http.StatusUnprocessableEntity)
}

// refusal returns the error for a response that does not confirm its request.
func (t *httpTransport) refusal(r response) *httpError {
	e := &httpError{status: r.status, reason: r.quote(r.reason()), advice: t.adviceFor(r.status), retryAfter: parseRetryAfter(r.header.Get("Retry-After"), time.Now())}
	// These faults of the setup come with a status that suggests another cause.
	for _, known := range []struct{ phrase, advice string }{
		{"HTTP request to an HTTPS server", adviceUseHTTPS},     // Go
		{"HTTP request was sent to HTTPS port", adviceUseHTTPS}, // nginx
		{"plain HTTP to an SSL-enabled server", adviceUseHTTPS}, // Apache
		{"No required SSL certificate", adviceClientCert},
		{"-xsrf header", "this is Kibana or OpenSearch Dashboards; " + t.api.checkURL()},
		{"no org id", "Loki requires a tenant ID; set tenant in the sink block"},
		{"cluster_block_exception", adviceWriteBlock},
	} {
		if bytes.Contains(r.body, []byte(known.phrase)) {
			e.advice, e.setup = known.advice, true
		}
	}
	return e
}

// foreignAnswer returns the error for a 2xx that is not the answer of the sink's API.
func (t *httpTransport) foreignAnswer(r response, what string) error {
	if r.isWebPage() {
		what = "the response is a web page, such as a login page or a dashboard"
	}
	return &httpError{status: r.status, reason: r.quote(r.reason()), advice: what + "; " + t.api.checkURL()}
}

// adviceFor returns the way out that a status suggests, if any.
func (t *httpTransport) adviceFor(status int) string {
	denied := status == http.StatusUnauthorized || status == http.StatusForbidden
	switch {
	case status/100 == 3:
		return "redirects are not followed, so set url to the final address; if that is a login page, check the sink's credentials"
	case denied && t.Secret == nil:
		return "check the sink's credentials: it has neither a token_file nor a password_file"
	case status == http.StatusUnauthorized && t.TokenHeader != "":
		return "check the sink's credentials: token_file is sent as the whole value of " + t.TokenHeader + ", so it must include the scheme, such as Bearer, if the receiver requires one"
	case status == http.StatusUnauthorized && t.Username == "":
		return "check the sink's credentials: the token is sent as " + t.api.scheme + t.api.otherLogin
	case denied:
		return "check the sink's credentials and their permissions"
	case status == http.StatusProxyAuthRequired:
		return "the proxy requires credentials; check HTTP_PROXY and NO_PROXY"
	case status == http.StatusNotFound || status == http.StatusMethodNotAllowed:
		return t.api.checkURL()
	case status == http.StatusUnsupportedMediaType:
		return "the receiver does not accept " + t.api.contentType + "; check the sink's type and url"
	}
	return ""
}

// timedOut reports whether the sink, the receiver or a gateway gave up waiting.
func timedOut(err error) bool {
	if e, ok := errors.AsType[*httpError](err); ok {
		return e.status == http.StatusRequestTimeout || e.status == http.StatusGatewayTimeout
	}
	return os.IsTimeout(err)
}

// parseRetryAfter reads seconds or a date (RFC 9110, section 10.2.3). Anything else gives 0.
func parseRetryAfter(text string, now time.Time) time.Duration {
	if at, err := http.ParseTime(text); err == nil {
		return min(max(at.Sub(now), 0), maxRetryAfter)
	}
	seconds, _ := strconv.ParseUint(text, 10, 31) // the maximum on overflow
	return min(time.Duration(seconds)*time.Second, maxRetryAfter)
}
