package main

import (
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/signet-kms/signet/cmd/signet/loadgen"
	"github.com/signet-kms/signet/test/harness/daemon"
	"github.com/signet-kms/signet/test/harness/link"
)

type kind string

const (
	signet    kind = "Signet"
	libcrypto kind = "Signet with libcrypto"
	vault     kind = "Vault"
	bare      kind = "the bare handler"
)

// A server is one process under measurement. It keeps its address across restarts.
type server struct {
	*daemon.Process
	kind        kind
	binary, dir string
	config      daemon.Config
	link        *link.Link // in front of the cluster port; nil unless the server is part of a cluster
	http1       *http.Client
	http2       *http.Client
	share, root string
	token       string // has the policy below
}

const policy = `
path "transit/*"             { capabilities = ["update"] }
path "jwt/sign/*"            { capabilities = ["update"] }
path "jwt/verify/*"          { capabilities = ["update"] }
path "identity/oidc/token/*" { capabilities = ["read"] }
path "transit/keys/*"        { capabilities = ["create", "read", "update"] }
path "auth/token/create"     { capabilities = ["update"] }
`

// largeSegments keeps Signet from compressing its audit log during a run. That takes a second at a
// time, which would be charged to whichever row is being measured.
const largeSegments = "  rotate_size = \"1GiB\"\n"

// Without a seal, telemetry, service_registration or retry_join block, Vault has nobody to call.
// A performance_multiplier of 1 gives it its shortest election timeouts. The default is 5.
// By default, it rejects a JSON string of more than 1 MiB.
const vaultConfig = `
api_addr      = "https://%[1]s"
cluster_addr  = "https://%[2]s"
disable_mlock = true

listener "tcp" {
  address         = %[1]q
  cluster_address = %[5]q
  tls_cert_file   = %[3]q
  tls_key_file    = %[4]q

  max_json_string_value_length = 33554432
}
storage "raft" {
  path                   = "."
  node_id                = %[6]q
  performance_multiplier = 1
}
`

// vaultEnvironment is all of Vault's environment, since variables can name a seal or a proxy. It
// turns off the usage reports of the enterprise edition, and a library's search for D-Bus.
func vaultEnvironment(home string) []string {
	return []string{"HOME=" + home, "OPTOUT_LICENSE_REPORTING=true", "DBUS_SESSION_BUS_ADDRESS=disabled:"}
}

// newServer starts a server without data. A server with a nodeID can be part of a cluster.
func (b *bench) newServer(ctx context.Context, k kind, nodeID string) (s *server, err error) {
	s = &server{kind: k, binary: b.binaries[k], config: daemon.Config{NodeID: nodeID, Durability: "sync", AuditHCL: largeSegments}}
	s.config.TLSCert, s.config.TLSKey = certificateFiles(b.dir)
	if s.dir, err = os.MkdirTemp(b.dir, "server"); err != nil {
		return nil, err
	}
	if s.config.Listen, err = daemon.ReserveAddress(); err != nil {
		return nil, err
	}
	if nodeID != "" || k == vault {
		if s.config.ClusterListen, err = daemon.ReserveAddress(); err != nil {
			return nil, err
		}
		s.config.ClusterAddr = s.config.ClusterListen
	}
	if nodeID != "" {
		if s.link, err = link.To(s.config.ClusterListen); err != nil {
			return nil, err
		}
		s.config.ClusterAddr = s.link.Address()
	}
	certificate, err := os.ReadFile(s.config.TLSCert)
	if err != nil {
		return nil, err
	}
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM(certificate)
	var http2 http.Protocols
	http2.SetHTTP2(true)
	s.http1 = &http.Client{Timeout: time.Minute, Transport: &http.Transport{TLSClientConfig: &tls.Config{RootCAs: roots}, MaxIdleConnsPerHost: fillers}}
	s.http2 = &http.Client{Timeout: time.Minute, Transport: &http.Transport{TLSClientConfig: &tls.Config{RootCAs: roots}, MaxConnsPerHost: 1, Protocols: &http2}}
	err = s.start(ctx)
	if s.Process != nil {
		b.servers = append(b.servers, s)
	}
	return s, err
}

// start runs the process and waits until it answers.
func (s *server) start(ctx context.Context) (err error) {
	c := s.config
	o := daemon.Options{Binary: s.binary, Dir: s.dir}
	switch s.kind {
	case bare:
		o.Args = []string{"-bare", c.Listen, "-dir", filepath.Dir(c.TLSCert)}
	case vault:
		config := fmt.Appendf(nil, vaultConfig, c.Listen, c.ClusterAddr, c.TLSCert, c.TLSKey, c.ClusterListen, cmp.Or(c.NodeID, "n1"))
		err = os.WriteFile(filepath.Join(s.dir, "vault.hcl"), config, 0o600)
		// The shell prints the line that daemon.Start waits for, and then becomes Vault.
		o.Binary, o.Args = "sh", []string{"-c", `echo "vault ready addr=$0" && exec env -i "$@"`, "https://" + c.Listen}
		o.Args = append(append(o.Args, vaultEnvironment(s.dir)...), s.binary, "server", "-config=vault.hcl")
	default:
		var file string
		file, err = c.Write(s.dir)
		o.Args = []string{"server", "--config", file}
	}
	if err != nil {
		return err
	}
	p, err := daemon.Start(ctx, o)
	if err != nil {
		return err
	}
	s.Process = p
	if s.kind == bare {
		return nil
	}
	return s.await(ctx, func() error { return s.admin(ctx, "GET", "sys/seal-status", "", nil) })
}

// newNode starts a server that is ready for every operation.
func (b *bench) newNode(ctx context.Context, k kind, nodeID string) (*server, error) {
	s, err := b.newServer(ctx, k, nodeID)
	if err != nil || k == bare {
		return s, err
	}
	return s, s.initialize(ctx)
}

// initialize initializes and unseals a new server, and creates its keys and its token.
func (s *server) initialize(ctx context.Context) (err error) {
	var initialized struct {
		Keys [1]string `json:"keys"`
		Root string    `json:"root_token"`
	}
	if err := s.admin(ctx, "PUT", "sys/init", `{"secret_shares":1,"secret_threshold":1}`, &initialized); err != nil {
		return err
	}
	s.share, s.root = initialized.Keys[0], initialized.Root
	if err := s.unseal(ctx); err != nil {
		return err
	}
	steps := []write{{"sys/policies/acl/bench", fmt.Sprintf(`{"policy":%q}`, policy)}}
	if s.kind == vault { // Signet has both from the start
		steps = append(steps, write{"sys/mounts/transit", `{"type":"transit"}`},
			write{"sys/audit/file", fmt.Sprintf(`{"type":"file","options":{"file_path":%q}}`, filepath.Join(s.dir, "audit.log"))})
	}
	for _, key := range []string{"ecdsa-p256", "ed25519", "rsa-2048", "aes256-gcm96"} {
		steps = append(steps, write{"transit/keys/" + key, fmt.Sprintf(`{"type":%q}`, key)})
	}
	if err := s.apply(ctx, steps...); err != nil {
		return err
	}
	s.token, err = s.newToken(ctx, "auth/token/create", `{"policies":["bench"],"ttl":"2h"}`)
	return err
}

// unseal returns once the server answers requests.
func (s *server) unseal(ctx context.Context) error {
	if err := s.await(ctx, func() error { return s.admin(ctx, "PUT", "sys/unseal", fmt.Sprintf(`{"key":%q}`, s.share), nil) }); err != nil {
		return err
	}
	return s.await(ctx, func() error { return s.admin(ctx, "GET", "auth/token/lookup-self", "", nil) })
}

// A write is a step of a server's set-up.
type write struct{ path, body string }

func (s *server) apply(ctx context.Context, steps ...write) error {
	for _, w := range steps {
		if err := s.admin(ctx, "POST", w.path, w.body, nil); err != nil {
			return err
		}
	}
	return nil
}

func (s *server) newToken(ctx context.Context, path, body string) (string, error) {
	var out struct {
		Auth struct {
			Token string `json:"client_token"`
		}
	}
	err := s.admin(ctx, "POST", path, body, &out)
	return out.Auth.Token, err
}

// admin sends a request with the root token, and decodes the response into out unless that is nil.
func (s *server) admin(ctx context.Context, method, path, body string, out any) error {
	response, err := s.send(ctx, s.http1, s.root, method, path, body)
	if err != nil || out == nil {
		return err
	}
	return json.Unmarshal(response, out)
}

// send returns the body of a successful response. The path is relative to /v1/.
func (s *server) send(ctx context.Context, via *http.Client, token, method, path, body string) ([]byte, error) {
	req, err := http.NewRequestWithContext(ctx, method, "https://"+s.config.Listen+"/v1/"+path, strings.NewReader(body))
	if err != nil {
		return nil, err
	}
	req.Header.Set("X-Vault-Token", token)
	resp, err := via.Do(req)
	if err != nil {
		return nil, err
	}
	defer func() { _ = resp.Body.Close() }()
	response, err := io.ReadAll(resp.Body)
	if err == nil && resp.StatusCode/100 != 2 {
		err = fmt.Errorf("%s: %s %s: %w", s.kind, method, path, daemon.NewStatusError(resp.StatusCode, response))
	}
	return response, err
}

// await repeats try until it succeeds, the server exits, or a minute has passed.
func (s *server) await(ctx context.Context, try func() error) error {
	for end := time.Now().Add(time.Minute); ; {
		err := try()
		if err == nil {
			return nil
		}
		if s.State() != nil || time.Now().After(end) {
			return fmt.Errorf("%w\nthe log of %s:\n%s", err, s.kind, s.Log)
		}
		if err := loadgen.Sleep(ctx, 5*time.Millisecond); err != nil {
			return err
		}
	}
}
