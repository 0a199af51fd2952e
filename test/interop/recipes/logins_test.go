//go:build slow

package recipes

import (
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"github.com/signet-kms/signet/test/harness/daemon"
)

// TestLogins logs in by jwt, kubernetes and cert. Its recipes share one Kubernetes API server.
func TestLogins(t *testing.T) {
	t.Parallel()
	version := needPrograms(t, "vault")
	id := newIdentities(t)
	env := []string{"IDENTITIES=" + id.dir, "ISSUER=" + id.issuer.URL, "CLUSTER=" + id.cluster.URL, "VAULT_CACERT=" + id.path("ca.pem")}
	t.Run("agent", func(t *testing.T) {
		t.Parallel()
		report(t, "vault agent", version)
		id.start(t, serverKind()).script("vault-agent", env...)
	})
	t.Run("terraform", func(t *testing.T) {
		t.Parallel()
		plugins := needTerraform(t)
		id.start(t, serverKind()).script("terraform-logins", append([]string{plugins}, env...)...)
	})
	t.Run("hvac", func(t *testing.T) {
		t.Parallel()
		r := report(t, "hvac", "-")
		r.version = id.start(t, serverKind()).run(libraryFiles(t), env, needHvac(t), "-I", "-W", "ignore", "use_hvac_logins.py")
	})
	t.Run("beside-vault", func(t *testing.T) {
		t.Parallel()
		report(t, "vault server", version)
		compareLogins(t, id)
	})
}

// start runs a server of the given kind whose listener asks for client certificates.
func (id *identities) start(t *testing.T, kind string) server {
	t.Helper()
	dir, address := t.TempDir(), daemon.AddressForTest(t)
	file := filepath.Join(dir, "server.hcl")
	listener := fmt.Sprintf("listener \"tcp\" {\n address = %q\n tls_cert_file = %q\n tls_key_file = %q\n tls_disable_client_certs = false\n",
		address, id.path("server.pem"), id.path("server.key"))
	s := connect(t, "https://"+address, rootToken)
	id.present(s, "")
	if kind == "vault" {
		must(t, os.WriteFile(file, fmt.Appendf(nil, "%s cluster_address = %q\n}\n", listener, daemon.AddressForTest(t)), 0o600))
		startVault(t, "-config="+file)
		return s
	}
	must(t, os.WriteFile(file, []byte(listener+"}\ndata_dir = \"data\"\naudit { path = \"audit\" }\noutbound { allow_loopback = true }\n"), 0o600))
	daemon.StartForTest(t, "server", "--config", file)
	shares, root, err := s.Init(t.Context(), 1, 1)
	must(t, err)
	must(t, s.Unseal(t.Context(), shares...))
	s.Token = root
	return s
}

// present makes s trust the CA, and present the named certificate unless that is "".
func (id *identities) present(s server, name string) {
	config := &tls.Config{RootCAs: x509.NewCertPool()}
	config.RootCAs.AddCert(id.ca.Leaf)
	if name != "" {
		config.Certificates = []tls.Certificate{id.pair(s.t, name)}
	}
	s.UseTLS(config)
}
