package kubeauth

import (
	"cmp"
	"net"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/signet-kms/signet/client/wire"
)

// rereadAfter is how long the files of the Pod are remembered. The kubelet replaces its token in place.
const rereadAfter = time.Minute

// pod is the service account of the Pod in which the node runs, if it runs in one.
type pod struct {
	dir     string
	servers []string // host:port of the Pod's API server, under each of its names

	mu    sync.Mutex
	read  time.Time
	token wire.Secret
	ca    string
}

func ownPod() *pod {
	p := &pod{dir: "/var/run/secrets/kubernetes.io/serviceaccount"}
	if host := os.Getenv("KUBERNETES_SERVICE_HOST"); host != "" {
		p.servers = []string{
			net.JoinHostPort(strings.ToLower(host), os.Getenv("KUBERNETES_SERVICE_PORT")),
			"kubernetes.default:443", "kubernetes.default.svc:443", "kubernetes.default.svc.cluster.local:443",
		}
	}
	return p
}

// files returns the Pod's token and the CA of its cluster. Each is empty if it cannot be read.
func (p *pod) files(now time.Time) (token wire.Secret, ca string) {
	if p.servers == nil {
		return wire.Secret{}, ""
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	if now.Sub(p.read).Abs() >= rereadAfter {
		text := func(name string) string {
			content, _ := os.ReadFile(filepath.Join(p.dir, name))
			return strings.TrimSpace(string(content))
		}
		p.read, p.token, p.ca = now, wire.SecretOf(text("token")), text("ca.crt")
	}
	return p.token, p.ca
}

// isOwnServer reports whether host is the URL of the Pod's API server. A path could lead through that
// server's proxy to any Pod.
func (p *pod) isOwnServer(host string) bool {
	u, err := url.Parse(host)
	if err != nil || u.Scheme != "https" || strings.Trim(u.Path, "/") != "" {
		return false
	}
	return slices.Contains(p.servers, net.JoinHostPort(strings.ToLower(u.Hostname()), cmp.Or(u.Port(), "443")))
}
