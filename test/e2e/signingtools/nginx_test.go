//go:build slow

package signingtools_test

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"net"
	"os"
	"regexp"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/signet-kms/signet/test/harness/apitest"
	"github.com/signet-kms/signet/test/harness/daemon"
	"github.com/signet-kms/signet/test/harness/poll"
)

// TestNginx uses the configuration in docs/signing/nginx-tls.md, with unprivileged workers.
func TestNginx(t *testing.T) {
	needsRoot(t)
	apitest.Needs(t, "nginx", engine)
	t.Parallel()
	for _, keyType := range []string{"ecdsa-p256", "rsa-2048"} {
		t.Run(keyType, func(t *testing.T) {
			t.Parallel()
			testNginx(t, keyType)
		})
	}
}

func testNginx(t *testing.T, keyType string) {
	cluster := apitest.NewCluster(t, 3)
	leader := cluster.Leader()
	h := newHost(t, append([]*apitest.Node{leader}, cluster.Followers()...)...)
	site := &site{T: t, address: daemon.AddressForTest(t), roots: x509.NewCertPool()}
	certify := func() {
		site.roots.AppendCertsFromPEM([]byte(h.run("signet key self-sign web --san web.example | tee web.pem")))
	}
	h.run("signet key create web --type " + keyType)
	certify()
	flags := h.appRole("web", "") + " --socket-group nogroup"
	agent := h.agent(flags)
	nginx := h.startNginx(site.address)
	reloads := 0
	reload := func() {
		reloads++
		apitest.NoError(t, nginx.Process.Signal(syscall.SIGHUP))
		poll.Eventually(t, "both old workers exit", func() bool {
			return strings.Count(nginx.log.String(), "exited with code 0") == 2*reloads
		})
	}

	site.underLoad("a reload", reload)

	// New workers must recover even if their first handshake finds no agent.
	reload()
	agent.stop(syscall.SIGKILL)
	if site.handshake(tls.VersionTLS13) == nil {
		t.Fatal("nginx signs without the agent")
	}
	agent = h.agent(flags)
	site.underLoad("a rotation", func() { h.run("signet key rotate web"); reload() })

	certify()
	agent.stop(syscall.SIGTERM)
	h.agent(flags)
	site.underLoad("the change of certificates", reload)
	h.run("signet key state web 1 retired")
	site.underLoad("a failover", func() { leader.Kill(); cluster.Leader() })

	h.run("signet key state web 2 suspended")
	if site.handshake(tls.VersionTLS13) == nil {
		t.Error("nginx signs with a suspended key")
	}
	if strings.Contains(nginx.log.String(), "exited on signal") {
		t.Error("a worker crashed")
	}
}

func (h *host) startNginx(address string) *process {
	guide, err := os.ReadFile("../../../docs/signing/nginx-tls.md")
	apitest.NoError(h.T, err)
	local := strings.NewReplacer(apitest.InstalledModule, apitest.Module(h.T), "/etc/nginx", h.dir, "443", address)
	block := func(language string) string {
		return local.Replace(string(regexp.MustCompile("(?s)```" + language + "\n(.*?)```").FindSubmatch(guide)[1]))
	}
	h.write("openssl.cnf", block("ini"))
	h.write("nginx.conf", `daemon off; user nobody nogroup; worker_processes 2; pid nginx.pid; error_log stderr notice;
events {}
http {
access_log off; client_body_temp_path tmp; proxy_temp_path tmp; fastcgi_temp_path tmp; uwsgi_temp_path tmp; scgi_temp_path tmp;
`+block("nginx")+"}")
	return h.start("start worker process ", `env OPENSSL_CONF=openssl.cnf nginx -e stderr -p "$PWD" -c nginx.conf`)
}

type site struct {
	*testing.T
	address string
	roots   *x509.CertPool
}

func (s *site) handshake(version uint16) error {
	config := &tls.Config{RootCAs: s.roots, ServerName: "web.example", MaxVersion: version}
	conn, err := tls.DialWithDialer(&net.Dialer{Timeout: time.Minute}, "tcp", s.address, config)
	if err == nil {
		_ = conn.Close()
	}
	return err
}

// underLoad makes handshakes before, during, and after an event. None may fail.
func (s *site) underLoad(name string, event func()) {
	var count atomic.Int64
	var done atomic.Bool
	var clients sync.WaitGroup
	failures := make([]error, 4)
	for i := range failures {
		clients.Go(func() {
			for ; !done.Load(); count.Add(1) {
				if err := s.handshake(tls.VersionTLS12 + uint16(i%2)); err != nil {
					failures[i] = err
				}
			}
		})
	}
	defer func() {
		done.Store(true)
		clients.Wait()
		if err := errors.Join(failures...); err != nil {
			s.Errorf("during %s: %v", name, err)
		}
	}()
	more := func() {
		goal := count.Load() + 50
		poll.Eventually(s.T, "more handshakes", func() bool { return count.Load() >= goal })
	}
	more()
	event()
	more()
}
