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
	"syscall"
	"testing"
	"time"

	"github.com/signet-kms/signet/api/apitest/daemon"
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
}

// Start starts a cluster that ends with the test, and waits until it is ready. flags are added to those of
// kube-apiserver. The test is skipped under -short, and if a program is not on the PATH.
func Start(t testing.TB, flags ...string) *Cluster {
	t.Helper()
	if testing.Short() {
		t.Skip("runs etcd and kube-apiserver")
	}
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
	c := &Cluster{URL: "https://" + address, PublicKey: public, AdminToken: rand.Text()}

	etcdExited := run(t, "etcd", "--data-dir="+filepath.Join(dir, "etcd"), "--listen-client-urls="+store, "--advertise-client-urls="+store,
		"--listen-peer-urls="+peer, "--initial-advertise-peer-urls="+peer, "--initial-cluster=default="+peer)
	serverExited := run(t, "kube-apiserver", append([]string{
		"--etcd-servers=" + store, "--bind-address=" + host, "--secure-port=" + port, "--advertise-address=" + host,
		"--endpoint-reconciler-type=none", "--service-cluster-ip-range=127.77.0.0/24", "--cert-dir=" + dir,
		"--authorization-mode=RBAC", "--token-auth-file=" + write("tokens.csv", c.AdminToken+",admin,1,system:masters\n"),
		"--service-account-issuer=" + c.URL, "--service-account-key-file=" + write("sa.pub", public),
		"--service-account-signing-key-file=" + write("sa.key", private),
	}, flags...)...)

	caFile := filepath.Join(dir, "apiserver.crt") // the API server makes it
	for deadline := time.After(timeout); !c.ready(caFile); {
		select {
		case <-etcdExited:
			t.Fatal("etcd exited")
		case <-serverExited:
			t.Fatal("kube-apiserver exited")
		case <-deadline:
			t.Fatalf("kube-apiserver was not ready after %s", timeout)
		case <-time.After(200 * time.Millisecond):
		}
	}
	t.Cleanup(c.client.CloseIdleConnections)
	c.Kubeconfig = write("kubeconfig", fmt.Sprintf(`apiVersion: v1
kind: Config
current-context: test
clusters: [{name: test, cluster: {server: %q, certificate-authority: %q}}]
users: [{name: admin, user: {token: %q}}]
contexts: [{name: test, context: {cluster: test, user: admin}}]
`, c.URL, caFile, c.AdminToken))
	return c
}

// ready reports whether the API server is ready. If so, c has its CA and a client.
func (c *Cluster) ready(caFile string) bool {
	ca, _ := os.ReadFile(caFile)
	roots := x509.NewCertPool()
	if !roots.AppendCertsFromPEM(ca) {
		return false
	}
	c.CA, c.client = string(ca), &http.Client{Timeout: timeout, Transport: &http.Transport{TLSClientConfig: &tls.Config{RootCAs: roots}}}
	defer c.client.CloseIdleConnections()
	status, _, err := c.send(http.MethodGet, "/readyz", nil)
	return err == nil && status == http.StatusOK
}

// run starts a program that is killed when the test ends. The channel is closed when it has exited.
func run(t testing.TB, program string, args ...string) <-chan struct{} {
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
	t.Cleanup(func() {
		select {
		case <-exited:
			log.PrintIfFailed(t, program)
		default: // it ran to the end, so its long log is unlikely to explain a failure
			_ = cmd.Process.Kill()
			<-exited
		}
	})
	return exited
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
