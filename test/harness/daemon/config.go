package daemon

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"strings"
)

// Config is a server configuration. The zero value describes a single node without TLS. That node
// keeps its files in its working directory and listens on a new free port at every start.
type Config struct {
	DataDir, AuditDir string
	Durability        string // durability mode of the audit log: "sync" or "os"
	Listen            string // host:port of the API
	TLSCert, TLSKey   string // paths of the API's certificate and private key, in PEM
	MaxConnections    int

	NodeID        string
	ClusterAddr   string // host:port for cluster traffic, or "" for a standalone node; requires Listen
	ClusterListen string // host:port of the cluster listener, if ClusterAddr belongs to a relay in front of it

	AuditHCL string // additional HCL lines for the audit block
	ExtraHCL string // additional HCL lines for the top level of the file
}

// Write creates dir if necessary and writes the configuration to signet.hcl in it.
func (c Config) Write(dir string) (file string, err error) {
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return "", err
	}
	file = filepath.Join(dir, "signet.hcl")
	return file, os.WriteFile(file, []byte(c.hcl()), 0o600)
}

func (c Config) hcl() string {
	var b strings.Builder
	scheme, tls := "http", "  tls_disable = true\n"
	if c.TLSCert != "" {
		scheme, tls = "https", fmt.Sprintf("  tls_cert_file = %q\n  tls_key_file = %q\n", c.TLSCert, c.TLSKey)
	}
	b.WriteString(c.ExtraHCL + "\n")
	if c.NodeID != "" {
		fmt.Fprintf(&b, "node_id = %q\n", c.NodeID)
	}
	if c.ClusterAddr != "" {
		fmt.Fprintf(&b, "api_addr = \"%s://%s\"\ncluster_addr = \"https://%s\"\n", scheme, c.Listen, c.ClusterAddr)
	}
	fmt.Fprintf(&b, "data_dir = %q\n\nlistener \"tcp\" {\n  address = %q\n", cmp.Or(c.DataDir, "data"), cmp.Or(c.Listen, "127.0.0.1:0"))
	if c.ClusterListen != "" {
		fmt.Fprintf(&b, "  cluster_address = %q\n", c.ClusterListen)
	}
	if c.MaxConnections != 0 {
		fmt.Fprintf(&b, "  max_connections = %d\n", c.MaxConnections)
	}
	fmt.Fprintf(&b, "%s}\n\naudit {\n  path = %q\n", tls, cmp.Or(c.AuditDir, "audit"))
	if c.Durability != "" {
		fmt.Fprintf(&b, "  durability = %q\n", c.Durability)
	}
	b.WriteString(c.AuditHCL + "}\n")
	return b.String()
}

// DevArgs returns the arguments that start a development server on a free port.
func DevArgs(rootToken string) []string {
	return []string{"server", "--dev", "--dev-root-token", rootToken, "--listen", "127.0.0.1:0"}
}
