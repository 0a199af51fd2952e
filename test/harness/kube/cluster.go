// Package kube runs a real etcd and kube-apiserver on loopback for tests.
//
// No controller and no kubelet runs: a namespace has no service account until the test creates one,
// and Pods stay Pending. The package imports none of Signet's server and no Kubernetes library.
//
// A start takes about ten seconds, so subtests should share one [Start].
package kube

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"fmt"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/signet-kms/signet/test/harness/daemon"
)

// timeout bounds every wait. It is long because tests share few cores.
const timeout = 3 * time.Minute

// Cluster is a running API server with RBAC. It is safe for concurrent use.
type Cluster struct {
	URL        string // also the issuer of service account tokens, and their default audience
	CA         string // PEM; verifies the API server's certificate
	PublicKey  string // PEM; verifies service account tokens
	AdminToken string // bearer token of a member of system:masters
	Kubeconfig string // path of a file for kubectl and helm, with AdminToken

	client *http.Client
	dir    string
	store  string             // etcd's URL
	etcd   []string           // its flags
	flags  []string           // those of kube-apiserver that never change
	exited [2]<-chan struct{} // closed when etcd or kube-apiserver has exited
	kill   [2]func()
}

// Start starts a cluster that ends with the test, and waits until it is ready. flags are added to those of
// kube-apiserver. If they name a signing key or endpoint for service accounts, PublicKey is not in use.
// The test is skipped if a program is not on the PATH.
func Start(t testing.TB, flags ...string) *Cluster {
	t.Helper()
	for _, program := range []string{"etcd", "kube-apiserver"} {
		if _, err := exec.LookPath(program); err != nil {
			t.Skipf("%s is not installed", program)
		}
	}
	dir := t.TempDir()
	write := func(name, content string) string {
		path := filepath.Join(dir, name)
		check(t, os.WriteFile(path, []byte(content), 0o600))
		return path
	}
	store, peer, address := "http://"+daemon.AddressForTest(t), "http://"+daemon.AddressForTest(t), daemon.AddressForTest(t)
	host, port, _ := net.SplitHostPort(address)
	private, public := newKeyPair(t)
	c := &Cluster{URL: "https://" + address, PublicKey: public, AdminToken: rand.Text(), dir: dir, store: store}
	write("sa.pub", public)
	write("sa.key", private)
	c.etcd = []string{"--data-dir=" + filepath.Join(dir, "etcd"), "--listen-client-urls=" + store, "--advertise-client-urls=" + store,
		"--listen-peer-urls=" + peer, "--initial-advertise-peer-urls=" + peer, "--initial-cluster=default=" + peer}
	c.flags = []string{
		"--etcd-servers=" + store, "--bind-address=" + host, "--secure-port=" + port, "--advertise-address=" + host,
		"--endpoint-reconciler-type=none", "--service-cluster-ip-range=127.77.0.0/24", "--cert-dir=" + dir,
		"--authorization-mode=RBAC", "--token-auth-file=" + write("tokens.csv", c.AdminToken+",admin,1,system:masters\n"),
		"--service-account-issuer=" + c.URL,
	}
	c.Launch(t, flags...)
	c.Await(t, "/readyz")
	t.Cleanup(c.client.CloseIdleConnections)
	c.Kubeconfig = write("kubeconfig", fmt.Sprintf(`apiVersion: v1
kind: Config
current-context: test
clusters: [{name: test, cluster: {server: %q, certificate-authority: %q}}]
users: [{name: admin, user: {token: %q}}]
contexts: [{name: test, context: {cluster: test, user: admin}}]
`, c.URL, c.caFile(), c.AdminToken))
	return c
}

func (c *Cluster) caFile() string { return filepath.Join(c.dir, "apiserver.crt") } // the API server makes it

// Kill kills kube-apiserver and etcd. No other method may be running.
func (c *Cluster) Kill() {
	c.kill[1]()
	c.kill[0]()
	c.client.CloseIdleConnections()
}

// Launch starts a killed cluster with its data and with flags as in [Start]. It does not wait.
func (c *Cluster) Launch(t testing.TB, flags ...string) {
	t.Helper()
	if !slices.ContainsFunc(flags, func(f string) bool { return strings.HasPrefix(f, "--service-account-signing-") }) {
		flags = append(slices.Clip(flags), "--service-account-key-file="+filepath.Join(c.dir, "sa.pub"), "--service-account-signing-key-file="+filepath.Join(c.dir, "sa.key"))
	}
	c.exited[0], c.kill[0] = run(t, "etcd", c.etcd...)
	c.exited[1], c.kill[1] = run(t, "kube-apiserver", slices.Concat(c.flags, flags)...)
}

// Await waits until a GET of path succeeds.
func (c *Cluster) Await(t testing.TB, path string) {
	t.Helper()
	for deadline := time.After(timeout); ; {
		var body []byte
		if c.client != nil || c.connect() {
			status, response, err := c.Send(http.MethodGet, path, nil)
			if body = response; err == nil && status == http.StatusOK {
				return
			}
		}
		select {
		case <-c.exited[0]:
			t.Fatal("etcd exited")
		case <-c.exited[1]:
			t.Fatal("kube-apiserver exited")
		case <-deadline:
			t.Fatalf("%s did not succeed in %s: %s", path, timeout, body)
		case <-time.After(200 * time.Millisecond):
		}
	}
}

// connect reports whether the API server has written its certificates. If so, c has its CA and a client.
func (c *Cluster) connect() bool {
	// The key is written after the certificates.
	if _, err := os.Stat(filepath.Join(c.dir, "apiserver.key")); err != nil {
		return false
	}
	ca, _ := os.ReadFile(c.caFile())
	roots := x509.NewCertPool()
	if !roots.AppendCertsFromPEM(ca) {
		return false
	}
	c.CA, c.client = string(ca), &http.Client{Timeout: timeout, Transport: &http.Transport{TLSClientConfig: &tls.Config{RootCAs: roots}}}
	return true
}

// Client returns a client that trusts the API server, and sends no token.
func (c *Cluster) Client() *http.Client { return c.client }

// run starts a program that is killed when the test ends. The channel is closed when it has exited.
func run(t testing.TB, program string, args ...string) (_ <-chan struct{}, kill func()) {
	t.Helper()
	log, exited := &daemon.Log{}, make(chan struct{})
	cmd := exec.Command(program, args...)
	cmd.Stdout, cmd.Stderr, cmd.Env = log, log, []string{} // no proxy, and no ETCD_ settings
	daemon.SignalOnParentExit(cmd, syscall.SIGKILL)
	check(t, cmd.Start())
	go func() {
		_ = cmd.Wait()
		close(exited)
	}()
	kill = sync.OnceFunc(func() {
		select {
		case <-exited:
			log.PrintIfFailed(t, program)
		default: // it ran to the end, so its long log is unlikely to explain a failure
			_ = cmd.Process.Kill()
			<-exited
		}
	})
	t.Cleanup(kill)
	return exited, kill
}

// newKeyPair returns a key for service account tokens, as PEM.
func newKeyPair(t testing.TB) (private, public string) {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	check(t, err)
	privateDER, err := x509.MarshalECPrivateKey(key)
	check(t, err)
	publicDER, err := x509.MarshalPKIXPublicKey(key.Public())
	check(t, err)
	return string(pem.EncodeToMemory(&pem.Block{Type: "EC PRIVATE KEY", Bytes: privateDER})),
		string(pem.EncodeToMemory(&pem.Block{Type: "PUBLIC KEY", Bytes: publicDER}))
}

func check(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
