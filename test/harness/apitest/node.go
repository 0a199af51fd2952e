package apitest

import (
	"cmp"
	"crypto/tls"
	"crypto/x509"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/signet-kms/signet/client"
	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/test/harness/daemon"
	"github.com/signet-kms/signet/test/harness/poll"
)

// Node is one server: its directories, which survive restarts, and its current process, if any.
// Methods fail the test on harness errors. Send and Acked may be called from any goroutine; call
// the other methods only from the test's goroutine.
type Node struct {
	httpClient // provides the request methods, such as Send and Do
	ledger     // records responses and secrets for CheckAll

	t    testing.TB
	o    options
	dir  string // directory for the node's files, by default including its data and audit log
	root string
	keys []string // unseal shares in hex

	id          string   // node ID; "" for a standalone node
	clusterAddr string   // host:port for cluster traffic
	place       int      // the node's index in its Network, starting at 1
	namespace   *os.File // network namespace; nil outside a Network

	log *buffer // the node's stdout and stderr, across restarts

	binary string // path of the server binary; "" selects the default

	expected string // an error string that CheckAll tolerates in the log; see Expect
	tampers  bool   // see Tampers

	compared *sync.Once // for compareWithTrees; the nodes of a cluster share it

	procMu sync.Mutex      // guards proc
	proc   *daemon.Process // the current server process; nil while the node is stopped
}

// New starts, initializes and unseals a node, and checks the node's invariants when the test ends.
// By default the node has one unseal share, a plaintext loopback listener and the server's default
// settings.
func New(t testing.TB, opts ...Option) *Node {
	t.Helper()
	n := newNode(t, opts)
	n.Configure()
	n.Start()
	if n.o.stage == started {
		return n
	}
	n.Init()
	if n.o.stage == initialized {
		return n
	}
	if n.o.seal != "" {
		n.AwaitUnsealed()
		return n
	}
	n.Unseal()
	return n
}

// FreshDev is like [Dev], but starts without any data, as a user's development node does. The node's data is deleted
// when its process exits.
func FreshDev(t testing.TB) *Node {
	t.Helper()
	n := newNode(t, nil)
	n.o.temporary = true
	n.startDev("dev-root-" + randomHex(24))
	return n
}

func (n *Node) startDev(rootToken string) {
	n.t.Helper()
	n.o.dev = true
	n.root = rootToken
	n.TrackSecret("the dev root token", n.root)
	n.Start()
}

func newNode(t testing.TB, opts []Option) *Node {
	t.Helper()
	n := &Node{t: t, dir: t.TempDir(), log: &buffer{}, compared: new(sync.Once), ledger: ledger{secrets: map[string]string{}}}
	for _, opt := range opts {
		opt(&n.o)
	}
	n.o.complete(n.dir)
	n.binary, n.o.listen = n.o.binary, daemon.AddressForTest(t)
	if n.o.hooked {
		skipSecondBuild(t)
	}
	if n.o.clocked {
		n.SetClock(n.o.initialClock)
	}
	n.httpClient = httpClient{t: t, baseURL: n.url, observe: n.afterResponse}
	n.http = &http.Client{
		Transport:     n.Transport(),
		Timeout:       2 * time.Minute,
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}
	t.Cleanup(n.finish)
	return n
}

// afterResponse records a response. After a seal, it waits for the node to restart, as the CLI does, so that a test's
// next signal reaches the new process.
func (n *Node) afterResponse(method, path string, r Reply) {
	n.register(method, path, r)

	if strings.HasSuffix(path, "sys/seal") && r.Status == http.StatusNoContent {
		if status, err := n.http.Get(n.url() + "/v1/sys/seal-status"); err == nil {
			_ = status.Body.Close()
		}
	}
}

// Transport returns a new transport to the node. Its requests bypass Send, so CheckAll does not
// look for their audit records.
func (n *Node) Transport() *http.Transport {
	tr := &http.Transport{
		MaxIdleConnsPerHost: 32, DisableCompression: true, DialContext: n.dial,
		IdleConnTimeout:       30 * time.Second, // so that no request races with the server closing an idle connection
		ExpectContinueTimeout: time.Minute,      // after "Expect: 100-continue", hold the body until the server asks for it
	}
	if n.o.cert == "" {
		return tr
	}
	pem, err := os.ReadFile(n.o.cert)
	if err != nil {
		n.t.Fatal(err)
	}
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM(pem)
	tr.TLSClientConfig = &tls.Config{RootCAs: roots, MinVersion: tls.VersionTLS12}
	return tr
}

// finish runs when the test ends. It checks the running node, stops it, and checks its files.
func (n *Node) finish() {
	defer n.http.CloseIdleConnections()
	if n.Running() {
		n.report(checker{n}.liveProblems())
		n.compared.Do(n.compareWithTrees)
		n.Stop()
	}
	n.report(checker{n}.fileProblems())
	n.log.PrintIfFailed(n.t, cmp.Or(n.id, "the node"))
}

func (n *Node) report(problems []string) {
	n.t.Helper()
	for _, p := range problems {
		n.t.Error(p)
	}
}

// Root returns the root token.
func (n *Node) Root() string { return n.root }

// Shares returns the unseal shares in hex.
func (n *Node) Shares() []string { return n.keys }

// Log returns the output of all the node's processes so far.
func (n *Node) Log() string { return n.log.String() }

// AuditDir returns the audit log directory.
func (n *Node) AuditDir() string { return n.o.auditDir }

// AuditLog returns the path of the current audit log file.
func (n *Node) AuditLog() string { return filepath.Join(n.o.auditDir, "audit.log") }

// DataDir returns the data directory.
func (n *Node) DataDir() string { return n.o.dataDir }

// KeyRecord returns the file to which a node with the RecordKeys option writes its keys.
func (n *Node) KeyRecord() string { return filepath.Join(n.dir, "key-record") }

// ConfigFile returns the path of the configuration file.
func (n *Node) ConfigFile() string { return filepath.Join(n.dir, "signet.hcl") }

// Client returns an SDK client for the running server.
func (n *Node) Client(token string) *client.Client {
	n.t.Helper()
	c, err := client.New(client.Config{
		Addresses: []string{n.URL()}, Token: client.StaticToken(wire.SecretOf(token)), CACert: n.o.cert,
		Timeout: poll.Timeout, // generating an RSA key can outlast the default
	})
	if err != nil {
		n.t.Fatal(err)
	}
	n.t.Cleanup(c.Close)
	return c
}

// Configure rewrites the configuration file with additional lines. They take effect at the next
// start or, if reloadable, on SIGHUP.
func (n *Node) Configure(lines ...string) {
	n.t.Helper()
	config := daemon.Config{
		DataDir: n.o.dataDir, AuditDir: n.o.auditDir, Durability: n.o.durability,
		Listen: n.o.listen, TLSCert: n.o.cert, TLSKey: n.o.key, MaxConnections: n.o.connections,
		NodeID: n.id, ClusterAddr: n.clusterAddr,
		AuditHCL: n.o.audit, ExtraHCL: strings.Join(lines, "\n") + "\n" + n.o.settings + n.o.seal,
	}
	if _, err := config.Write(n.dir); err != nil {
		n.t.Fatal(err)
	}
}

// AskForClientCertificates configures the listener of a node with [TLS] to ask for them from its next start.
func (n *Node) AskForClientCertificates() {
	n.t.Helper()
	n.Configure()
	text, err := os.ReadFile(n.ConfigFile())
	if err == nil {
		err = os.WriteFile(n.ConfigFile(), []byte(strings.Replace(string(text), "tls_cert_file", "tls_request_client_cert = true\n  tls_cert_file", 1)), 0o600)
	}
	if err != nil {
		n.t.Fatal(err)
	}
}
