package wrap

import (
	"bytes"
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/netip"
	"net/url"
	"strings"
	"time"

	"github.com/signet-kms/signet/client/savedtext"
	"github.com/signet-kms/signet/seal/detach"
)

// maxResponse is the maximum size of a KMS response in bytes.
const maxResponse = 64 << 10

// baseURL validates address. It requires https except on loopback, to protect the token.
func baseURL(address string) (string, error) {
	u, err := url.Parse(address)
	if err != nil || u.Host == "" || u.Hostname() == "" || (u.Scheme != "https" && u.Scheme != "http") || u.User != nil || u.RawQuery != "" || u.Fragment != "" || strings.Trim(u.Path, "/") != "" {
		// Do not quote the address in the error, because it may contain a password.
		return "", fieldError("address", "must be a URL with only a scheme, host, and port, such as https://vault.example:8200")
	}
	if u.Scheme == "http" && !loopback(u.Hostname()) {
		return "", fieldError("address", "http is for loopback addresses only, because the token would be sent unencrypted: use https")
	}
	return u.Scheme + "://" + u.Host, nil
}

func loopback(host string) bool {
	addr, err := netip.ParseAddr(host)
	return host == "localhost" || err == nil && addr.Unmap().IsLoopback()
}

// tlsFiles are the TLS fields of a TransitConfig.
type tlsFiles struct{ CACert, ClientCert, ClientKey, ServerName string }

// httpClient returns a client for a single request, with keep-alives disabled. Each call rereads
// the TLS files, so that renewed certificates need no restart. The client does not follow
// redirects, because they could send the token to another host. Errors: *FieldError.
func (c tlsFiles) httpClient() (*http.Client, error) {
	config := &tls.Config{MinVersion: tls.VersionTLS12, ServerName: c.ServerName}
	if c.CACert != "" {
		pem, err := savedtext.ReadPEM(c.CACert)
		if err != nil {
			return nil, fieldError("tls_ca_cert", "%v", err)
		}
		config.RootCAs = x509.NewCertPool()
		if !config.RootCAs.AppendCertsFromPEM(pem) {
			return nil, fieldError("tls_ca_cert", "%s contains no certificate in PEM format", c.CACert)
		}
	}
	if (c.ClientCert == "") != (c.ClientKey == "") {
		return nil, fieldError("tls_client_cert", "set both tls_client_cert and tls_client_key, or neither")
	}
	if c.ClientCert != "" {
		if err := savedtext.AddKeyPair(config, c.ClientCert, c.ClientKey); err != nil {
			return nil, fieldError("tls_client_cert", "can't load %s with tls_client_key %s: %v", c.ClientCert, c.ClientKey, err)
		}
	}
	return &http.Client{
		Transport:     &http.Transport{TLSClientConfig: config, DisableKeepAlives: true, DisableCompression: true, Proxy: http.ProxyFromEnvironment},
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}, nil
}

// statusError is a non-200 response. It omits the body, which might quote secrets from the request.
type statusError struct {
	status     int
	retryAfter time.Duration
}

func (e *statusError) Error() string { return fmt.Sprintf("answers %d", e.status) }

// statusOf returns the HTTP status of a *statusError, 0 for any other error.
func statusOf(err error) int {
	if refused, ok := errors.AsType[*statusError](err); ok {
		return refused.status
	}
	return 0
}

// errBadResponse means that the response is not the expected JSON.
var errBadResponse = errors.New("returned a response that is not the JSON of a transit engine")

// request sends one HTTP request; Transit.call adds the retries.
//
// Errors: *statusError, errBadResponse, *tokenError, *Failure (for bad TLS files), and context and
// network errors.
func (t *Transit) request(ctx context.Context, method, path string, in, out any) error {
	client, err := readFiles(ctx, t.reading, t.tls.httpClient)
	if err != nil {
		return &Failure{text: err.Error()}
	}
	var body []byte
	if in != nil {
		if body, err = json.Marshal(in); err != nil {
			return err
		}
		defer clear(body)
	}
	rq, err := http.NewRequestWithContext(ctx, method, t.base+"/v1/"+path, bytes.NewReader(body))
	if err != nil {
		return err
	}
	if path != "sys/seal-status" { // every route except sys/seal-status needs the token
		token, err := readFiles(ctx, t.reading, t.token.read)
		if err != nil {
			return &tokenError{err}
		}
		rq.Header.Set("X-Vault-Token", token)
	}
	rq.Header.Set("X-Vault-Request", "true") // Vault Agent may require this header
	if t.namespace != "" {
		rq.Header.Set("X-Vault-Namespace", t.namespace)
	}
	if in != nil {
		rq.Header.Set("Content-Type", "application/json")
	}
	response, err := client.Do(rq)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK {
		return &statusError{response.StatusCode, retryAfter(response.Header)}
	}
	b, err := io.ReadAll(io.LimitReader(response.Body, maxResponse+1))
	defer clear(b)
	if err != nil {
		return err
	}
	if len(b) > maxResponse || json.Unmarshal(b, out) != nil {
		return errBadResponse
	}
	return nil
}

var errFilesBlocked = errors.New("reading the seal's files is blocked; check the volume that contains them")

// readFiles calls read, but doesn't wait indefinitely for a hung volume.
func readFiles[T any](ctx context.Context, limit detach.Limit, read func() (T, error)) (T, error) {
	patience, release := detach.WithGrace(ctx, abandonAfter)
	defer release()

	result, err := detach.Call(patience, limit, read)
	if errors.Is(err, detach.ErrBlocked) {
		err = errFilesBlocked
	}
	return result, err
}

// tokenError is a failure to read a usable token. Its message contains no secret and is shown
// without the KMS address.
type tokenError struct{ err error }

func (e *tokenError) Error() string { return "can't read the token: " + e.err.Error() }
func (e *tokenError) Unwrap() error { return e.err }

func (t *Transit) fail(format string, args ...any) error {
	return &Failure{text: t.base + " " + fmt.Sprintf(format, args...)}
}

// failure converts an error from Transit.call into a message that an operator can act on. The verb
// is "encrypt", "decrypt", or "" for other requests.
func (t *Transit) failure(err error, verb string) error {
	path := t.mount + "/" + verb + "/" + t.key
	var (
		failed *Failure
		status *statusError
		file   *tokenError
		remote *url.Error
		cert   *tls.CertificateVerificationError
		timed  net.Error
	)
	switch {
	case errors.As(err, &failed):
		return failed
	case errors.As(err, &status):
		return t.fail("responded with %d: %s", status.status, reason(status.status, verb, path))
	case errors.As(err, &file):
		return &Failure{text: file.Error()}
	case errors.Is(err, context.DeadlineExceeded), errors.As(err, &timed) && timed.Timeout():
		return &Failure{text: fmt.Sprintf("%s did not respond within %s", t.base, t.timeout), cause: err}
	case errors.As(err, &cert):
		return t.fail("presented a certificate that is not trusted: %v; check tls_ca_cert and tls_server_name", cert.Err)
	case errors.As(err, &remote):
		return t.fail("cannot be reached: %v", remote.Err)
	}
	return t.fail("%v", err)
}

func reason(status int, verb, path string) string {
	switch {
	case status == http.StatusTooManyRequests:
		return "it is rate limiting requests"
	case verb == "" && status >= 400 && status < 500:
		return "it rejected the request"
	case status == http.StatusForbidden || status == http.StatusUnauthorized:
		return "the token has expired, or its policies do not allow update on " + path +
			"; if it is a wrapping token from Vault, unwrap it first"
	case status == http.StatusNotFound:
		return "there is no such engine or key: " + path
	case status == http.StatusBadRequest && verb == "decrypt":
		return "the key does not decrypt the wrapped root key: check that it is the right key, that the version that wrapped the root key is still allowed, and that the data belongs to this cluster"
	case status == http.StatusBadRequest:
		return "the key does not exist or does not encrypt: " + path
	case status == http.StatusServiceUnavailable:
		return "it is sealed, or not ready"
	case status >= 300 && status < 400:
		return "Signet doesn't follow redirects: set address to the redirect's target"
	}
	return "the request failed"
}
