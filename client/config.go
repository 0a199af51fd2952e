package client

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/signet-kms/signet/client/savedtext"
	"github.com/signet-kms/signet/client/wire"
)

// DefaultAddress is the server address used when none is configured.
const DefaultAddress = "https://127.0.0.1:8200"

// Errors returned by [New].
var (
	ErrBadAddress = errors.New("the address must be a URL such as https://signet.example:8200")
	ErrPlaintext  = errors.New("http is for loopback addresses only, since a token would cross the network unencrypted: use https")
	ErrBadTLS     = errors.New("the TLS files cannot be used")
)

// Config configures a [Client]. The zero value uses the default address, no token and the system's
// root certificates.
type Config struct {
	// Addresses are the base URLs of one cluster's nodes, nearest first. The default is
	// [DefaultAddress]. Calls go to the first address, fail over to the others while it is
	// unavailable, and return to it when it recovers. Node-specific calls, such as Unseal and
	// Health, go only to the first address.
	Addresses []string
	// AnyOrder makes the client prefer a randomly chosen address instead of the first, so that
	// programs with the same configuration spread over the nodes. Node-specific calls still go to
	// the first address.
	AnyOrder bool
	// AllowHTTP permits http addresses outside loopback, such as that of a development node in another container.
	// Tokens and data then cross the network unencrypted, so never set it for a production cluster.
	AllowHTTP bool
	// NoIndex turns off read-your-writes consistency: the client no longer sends [Client.Index]
	// with its calls. A call may then be served by a node that has not yet applied the client's
	// earlier writes.
	NoIndex bool
	// Token supplies the auth token. It is invoked for each authenticated API call.
	//
	// If the source logs in, as [AppRole.TokenSource] does, and the server rejects its token, the client logs in and
	// sends the call once more. It returns [ErrInvalidToken] instead if the call's outcome is unknown, if the call is
	// a write under [WithIdempotencyKey], if it renews or revokes that token, or if Retry.Attempts is 1.
	Token TokenSource
	// OnLogin, if set, is called with each token that Token obtains by a login during a call of this
	// client. A short-lived program can use it to revoke the token before it ends.
	OnLogin func(*wire.Auth)
	// CACert is the path of a PEM file whose certificates replace the system's roots.
	CACert string
	// CACertPEM is like CACert, but holds the PEM data itself.
	CACertPEM []byte
	// ClientCert and ClientKey are paths of PEM files. Set both or neither. They are read again
	// for each connection on which a server asks for a certificate, and so for each [CertAuth.Login].
	ClientCert, ClientKey string
	// Timeout limits a call, including all retries, unless its context ends sooner. The default is
	// 30 s.
	Timeout time.Duration
	// Retry sets the number of attempts per call and the waits between them.
	Retry Retry
	// IdleConnections is the number of HTTP/1.1 connections kept per node. The default is 64. Set it
	// to the number of concurrent calls. Over TLS, only small operations that change no state, such as
	// sign and decrypt, use HTTP/1.1, and never more connections than this. Other calls share an
	// HTTP/2 connection, and so do all calls if Retry.Attempts is 1.
	IdleConnections int
	// Warn is called for each warning in a response, for example when a key to be created already
	// exists. New also calls it for a damaged certificate in the TLS settings.
	//
	// If both Warn and WarnCoded are nil, warnings are dropped, with one exception. The first time that the server
	// ignores a context, and the first time that it ignores associated data, the client logs that with log/slog.
	Warn func(warning string)
	// WarnCoded, if it is set, is called instead of Warn. It also gets the warning's subcode, which is
	// empty for most warnings, and for all warnings of a server before 0.6.0.
	WarnCoded func(subcode wire.Subcode, warning string)
	// NoCoalescing gives every call of [Signer.Sign] and [JWT.Sign] a request of its own. By default,
	// concurrent calls share batch requests, which costs the server much less. A batch has one
	// request ID. Calls that a rate limit or a token's num_uses counts never share one.
	NoCoalescing bool
	// WrapTransport, if it is set, wraps each of the client's HTTP transports, for example to add tracing with
	// otelhttp. The wrapper sees every attempt, with the context of its call. It must pass that context on, and must
	// not retry requests, because only the client knows when a retry is safe. Headers and bodies contain secrets, so
	// don't log them.
	//
	// WrapTransport implies NoCoalescing, because a shared request couldn't carry the trace of each call.
	WrapTransport func(http.RoundTripper) http.RoundTripper
}

// Retry limits how often and how fast a call is retried.
type Retry struct {
	// Attempts is the maximum number of attempts per call; 1 disables retries. The default is 4
	// with one address, and as many as the timeout allows with several. Unless Attempts is 1, the
	// client tries every address before it waits or gives up.
	Attempts int
	// MinWait is the initial backoff, which doubles each time and is jittered. The default is 100
	// ms. There is no wait before trying a different address.
	MinWait time.Duration
	// MaxWait caps each wait, even if a Retry-After header asks for more. The default is 5 s. As an
	// exception, a rate-limited call is never retried early: it fails if Retry-After exceeds
	// MaxWait.
	MaxWait time.Duration
}

// Client is a client for one Signet cluster. It is safe for concurrent use.
type Client struct {
	nodes     *nodes
	token     TokenSource
	http      *http.Client
	pools     map[*url.URL]*http1Pool // node.base → its pool, if it has one
	timeout   time.Duration
	retry     Retry
	warn      func(string)
	warnCoded func(wire.Subcode, string)
	sleep     func(context.Context, time.Duration) error
	noIndex   bool
	index     atomic.Uint64 // highest raft log index seen in a response; see Client.Index

	addresses  []string // Config.Addresses
	onLogin    func(*wire.Auth)
	certLogins *http.Client // nil without a client certificate

	coalescer *coalescer // nil if calls never share a request
	profiles  profileLimits

	loggedFields sync.Map // the set of field names that logIgnoredFields has logged
}

// New returns a client. It reads the TLS files but opens no connection. On failure, the error is
// [ErrBadAddress], [ErrPlaintext] or [ErrBadTLS].
func New(cfg Config) (*Client, error) {
	addresses, err := parseAddresses(cfg.Addresses)
	if err != nil {
		return nil, err
	}
	if !cfg.AllowHTTP {
		if err := rejectPlaintext(addresses); err != nil {
			return nil, err
		}
	}
	tlsConfig, err := loadTLS(cfg)
	if err != nil {
		return nil, err
	}
	c := &Client{
		nodes:   newNodes(addresses, cfg.AnyOrder),
		token:   cfg.Token,
		http:    newSharedClient(cfg, tlsConfig),
		pools:   map[*url.URL]*http1Pool{},
		timeout: orDefault(cfg.Timeout, 30*time.Second),
		retry: Retry{
			Attempts: max(cfg.Retry.Attempts, 0),
			MinWait:  orDefault(cfg.Retry.MinWait, 100*time.Millisecond),
			MaxWait:  orDefault(cfg.Retry.MaxWait, 5*time.Second),
		},
		warn:      cfg.Warn,
		warnCoded: cfg.WarnCoded,
		sleep:     sleep,
		noIndex:   cfg.NoIndex,

		addresses: slices.Clone(cfg.Addresses),
		onLogin:   cfg.OnLogin,
	}
	if cfg.ClientCert != "" {
		c.certLogins = newCertLoginClient(cfg, tlsConfig)
	}
	if !cfg.NoCoalescing && cfg.WrapTransport == nil {
		c.coalescer = newCoalescer()
	}
	for _, base := range addresses {
		if base.Scheme == "https" && cfg.Retry.Attempts != 1 { // a pool relies on sending a request again
			c.pools[base] = newHTTP1Pool(cfg, tlsConfig)
		}
	}
	return c, nil
}

// Close drops idle connections. A closed client still works.
func (c *Client) Close() {
	c.http.CloseIdleConnections()
	for _, pool := range c.pools {
		pool.http.CloseIdleConnections()
	}
}

// FromEnvironment builds a Config from SIGNET_ADDR (comma-separated addresses of one cluster,
// nearest first), SIGNET_TOKEN, SIGNET_CACERT, SIGNET_CLIENT_CERT, SIGNET_CLIENT_KEY, and SIGNET_ALLOW_HTTP. If
// SIGNET_TOKEN is unset, the client uses the token that `signet login` stored, or logs in by itself; see
// [EnvironmentToken].
func FromEnvironment() Config {
	allowHTTP, _ := wire.ParseBool(savedtext.Getenv("SIGNET_ALLOW_HTTP")) // any other text allows nothing
	return Config{
		Addresses:  environmentAddresses(),
		AllowHTTP:  allowHTTP,
		CACert:     savedtext.Getenv("SIGNET_CACERT"),
		ClientCert: savedtext.Getenv("SIGNET_CLIENT_CERT"),
		ClientKey:  savedtext.Getenv("SIGNET_CLIENT_KEY"),
		Token:      EnvironmentToken(),
	}
}

func parseAddresses(list []string) ([]*url.URL, error) {
	if len(list) == 0 {
		list = []string{DefaultAddress}
	}
	out := make([]*url.URL, 0, len(list))
	for _, text := range list {
		u, err := url.Parse(text)
		if err != nil || u.Host == "" || u.Hostname() == "" || (u.Scheme != "https" && u.Scheme != "http") ||
			strings.Trim(u.Path, "/") != "" || u.RawQuery != "" || u.Fragment != "" || u.User != nil {
			// Do not echo the address: it may contain a password.
			return nil, ErrBadAddress
		}
		out = append(out, &url.URL{Scheme: u.Scheme, Host: u.Host})
	}
	return out, nil
}

// rejectPlaintext returns ErrPlaintext if a request to one of the addresses would leave this machine unencrypted.
func rejectPlaintext(addresses []*url.URL) error {
	for _, u := range addresses {
		if u.Scheme == "http" && !isLoopback(u.Hostname()) {
			return fmt.Errorf("%s: %w", u.Host, ErrPlaintext)
		}
	}
	return nil
}

func isLoopback(host string) bool {
	if strings.EqualFold(host, "localhost") {
		return true
	}
	ip := net.ParseIP(host)
	return ip != nil && ip.IsLoopback()
}

func loadTLS(cfg Config) (*tls.Config, error) {
	out := &tls.Config{MinVersion: tls.VersionTLS12}
	if cfg.CACert != "" {
		pem, err := savedtext.ReadPEM(cfg.CACert)
		if err != nil {
			return nil, fmt.Errorf("%w: %w", ErrBadTLS, err)
		}
		out.RootCAs = x509.NewCertPool()
		if !out.RootCAs.AppendCertsFromPEM(pem) {
			return nil, fmt.Errorf("%w: %s contains no PEM certificate", ErrBadTLS, cfg.CACert)
		}
	}
	if len(cfg.CACertPEM) > 0 {
		if out.RootCAs == nil {
			out.RootCAs = x509.NewCertPool()
		}
		if !out.RootCAs.AppendCertsFromPEM(savedtext.PEM(cfg.CACertPEM)) {
			return nil, fmt.Errorf("%w: the CA certificate is not valid PEM", ErrBadTLS)
		}
	}
	warnOfCertificates(cfg)
	if cfg.ClientCert == "" && cfg.ClientKey == "" {
		return out, nil
	}
	if cfg.ClientCert == "" || cfg.ClientKey == "" {
		return nil, fmt.Errorf("%w: a client certificate and its key must be set together", ErrBadTLS)
	}
	pair := &clientCertificate{certFile: cfg.ClientCert, keyFile: cfg.ClientKey}
	if err := pair.read(); err != nil {
		return nil, fmt.Errorf("%w: %w", ErrBadTLS, err)
	}
	out.GetClientCertificate = pair.get
	return out, nil
}

func orDefault[T int | time.Duration](v, def T) T {
	if v <= 0 {
		return def
	}
	return v
}

// Secret holds a sensitive value, such as a token or an unseal share; see [wire.Secret].
type Secret = wire.Secret
