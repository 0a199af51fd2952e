package outbound

import (
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/netip"
	"strings"
	"syscall"
	"time"

	"github.com/signet-kms/signet/client/savedtext"
)

// Limits of a [Client].
const (
	Timeout    = 5 * time.Second // for one request, from its wait for a connection to its last byte
	MaxBody    = 256 << 10       // bytes of a response
	MaxPending = 128             // requests that run or wait, for authenticated and for unauthenticated callers each

	maxConnections = 16 // to one host
)

// Errors of [Client.Do].
var (
	ErrBusy     = fmt.Errorf("%d requests are waiting for that server already", MaxPending)
	ErrTimeout  = fmt.Errorf("no complete response within %v", Timeout)
	ErrTooLarge = fmt.Errorf("the response has more than %d KiB", MaxBody>>10)
	ErrRedirect = errors.New("the response is a redirect, which the node does not follow")
)

// Client sends requests to one party's servers. Keep it for as long as its settings last, since it holds
// the connections and counts the pending requests. It is safe for concurrent use.
type Client struct {
	policy          Policy
	direct, proxied *http.Transport
	queue           queue
}

// Response is a complete response.
type Response struct {
	Status int
	Header http.Header
	Body   []byte
}

// New returns a client that trusts the certificates in caPEM, or the system's if that is empty. It fails
// if caPEM holds anything else.
func New(p Policy, caPEM string) (*Client, error) {
	roots, err := parseRoots(caPEM)
	if err != nil {
		return nil, err
	}
	transport := func(dialer *net.Dialer) *http.Transport {
		return &http.Transport{
			DialContext: dialer.DialContext, TLSClientConfig: &tls.Config{RootCAs: roots}, TLSHandshakeTimeout: cmp.Or(p.Timeout, Timeout),
			MaxConnsPerHost: maxConnections, MaxIdleConnsPerHost: maxConnections, IdleConnTimeout: 30 * time.Second, MaxResponseHeaderBytes: 64 << 10,
		}
	}
	// Control sees the very address that is dialled, so a name cannot resolve differently after the check.
	judge := func(_, address string, _ syscall.RawConn) error {
		to, err := netip.ParseAddrPort(address)
		if err != nil {
			return err
		}
		return p.CheckAddress(to.Addr())
	}
	c := &Client{policy: p, direct: transport(&net.Dialer{Timeout: Timeout, Control: judge}), proxied: transport(&net.Dialer{Timeout: Timeout})}
	c.proxied.Proxy = http.ProxyFromEnvironment
	return c, nil
}

// parseRoots returns nil for an empty text.
//
// It also reads stored values, so it must not become stricter. A write calls keysource.CheckPEM as well.
func parseRoots(text string) (*x509.CertPool, error) {
	if strings.TrimSpace(text) == "" {
		return nil, nil
	}
	roots := x509.NewCertPool()
	blocks, complete := savedtext.StoredBlocks([]byte(text))
	for i, block := range blocks {
		cert, err := x509.ParseCertificate(block.Bytes)
		if err != nil {
			return nil, fmt.Errorf("PEM block %d is not a certificate", i+1)
		}
		roots.AddCert(cert)
	}
	if !complete {
		return nil, errors.New("expected the text of complete CA certificates in PEM")
	}
	return roots, nil
}

// Do sends a request for a caller and reads the response, whose status may be any but a redirect. An error
// begins with the host, and quotes nothing else of the request. It may describe the node's network, so it is
// for operators and not for unauthenticated clients.
func (c *Client) Do(req *http.Request, from Caller) (*Response, error) {
	if err := c.policy.CheckURL(req.URL.String()); err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeoutCause(req.Context(), cmp.Or(c.policy.Timeout, Timeout), ErrTimeout)
	defer cancel()
	resp, err := c.roundTrip(req.WithContext(ctx), from)
	if ctx.Err() != nil { // also without an error: a server that sees the hang-up may still end its body in good form
		err = context.Cause(ctx)
	}
	if err != nil {
		return nil, fmt.Errorf("%s: %w", req.URL.Host, err)
	}
	return resp, nil
}

func (c *Client) roundTrip(req *http.Request, from Caller) (*Response, error) {
	t := c.queue.enter(from, req.URL.Host)
	defer c.queue.leave(t)
	if err := t.wait(req.Context()); err != nil {
		return nil, err
	}
	transport := c.direct
	if proxy, err := c.proxied.Proxy(req); proxy != nil || err != nil {
		transport = c.proxied
	}
	resp, err := transport.RoundTrip(req)
	if err != nil {
		return nil, err
	}
	defer resp.Body.Close()
	if resp.StatusCode/100 == 3 {
		return nil, ErrRedirect
	}
	body, err := io.ReadAll(io.LimitReader(resp.Body, MaxBody+1))
	if len(body) > MaxBody {
		return nil, ErrTooLarge
	}
	return &Response{Status: resp.StatusCode, Header: resp.Header, Body: body}, err
}

// Close closes the idle connections, which would otherwise last 30 s. The client stays usable.
func (c *Client) Close() {
	c.direct.CloseIdleConnections()
	c.proxied.CloseIdleConnections()
}

// NameCA returns the text of a request's error. If the server's CA is unknown, it adds the field that takes it.
func NameCA(text, field string) string {
	if strings.Contains(text, "unknown authority") {
		return text + "; give the server's CA in '" + field + "'"
	}
	return text
}
