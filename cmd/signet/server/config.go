//go:build linux || darwin

package server

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io"
	"net"
	"net/netip"
	"net/url"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"sync/atomic"
	"syscall"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/hcl/v2/gohcl"
	"github.com/hashicorp/hcl/v2/hclsyntax"

	"github.com/signet-kms/signet/client/savedtext"
	"github.com/signet-kms/signet/cmd/signet/buildinfo"
	"github.com/signet-kms/signet/kms"
	"github.com/signet-kms/signet/kms/clock"
	"github.com/signet-kms/signet/kms/members"
	"github.com/signet-kms/signet/raftstore"
	"github.com/signet-kms/signet/seal"
	"github.com/signet-kms/signet/seal/wrap"
)

// serverConfig is the decoded configuration file, or the equivalent for a development node. Every
// field has a default.
type serverConfig struct {
	NodeID          string           `hcl:"node_id,optional"`
	DataDir         string           `hcl:"data_dir,optional"`
	APIAddr         string           `hcl:"api_addr,optional"`
	ClusterAddr     string           `hcl:"cluster_addr,optional"`
	ClusterName     string           `hcl:"cluster_name,optional"`
	LogLevel        string           `hcl:"log_level,optional"`
	LogFormat       string           `hcl:"log_format,optional"`
	PublicMetrics   bool             `hcl:"unauthenticated_metrics,optional"`
	UI              *bool            `hcl:"ui,optional"`
	OpenCeremonies  []string         `hcl:"enable_unauthenticated_access,optional"`
	LocalCeremonies *bool            `hcl:"unauthenticated_local_ceremonies,optional"`
	Listeners       []listenerConfig `hcl:"listener,block"`
	Seals           []*sealConfig    `hcl:"seal,block"`
	Audit           *auditConfig     `hcl:"audit,block"`
	Raft            *raftConfig      `hcl:"raft,block"`
	Snapshots       *snapshotsConfig `hcl:"snapshots,block"`
	Alarms          *alarmsConfig    `hcl:"alarms,block"`
	Outbound        *outboundConfig  `hcl:"outbound,block"`

	file       string          // path of the configuration file; "" for a development node
	body       *hclsyntax.Body // parsed file; nil if it does not parse
	variables  variables       // the environment variables that the file uses
	incomplete bool            // whether some fields could not be decoded
	warnings   []error         // settings without effect, or with another one than they seem to have
	dev        bool
	rootToken  string         // value of --dev-root-token
	temporary  bool           // whether to remove DataDir on exit
	listener   listenerConfig // the listener block, with defaults applied
	cert       servedCertificate
	refused    atomic.Uint64 // number of connections that exceeded the limit; see limitedListener

	wrappers []seal.Wrapper  // one wrapper per auto-unseal block, in file order
	renewed  []*wrap.Transit // the wrappers whose token needs renewing
}

type listenerConfig struct {
	Kind           string `hcl:"kind,label"`
	Address        string `hcl:"address,optional"`
	ClusterAddress string `hcl:"cluster_address,optional"`
	TLSCertFile    string `hcl:"tls_cert_file,optional"`
	TLSKeyFile     string `hcl:"tls_key_file,optional"`
	TLSDisable     bool   `hcl:"tls_disable,optional"`

	MaxConnections int `hcl:"max_connections,optional"`
	MaxPerSource   int `hcl:"max_connections_per_source,optional"` // connection limit per IPv4 address or IPv6 /64

	Clients clientsConfig `hcl:",remain"`
}

const defaultListen = "127.0.0.1:8200"

// loadServerConfig reads the configuration file, or builds the configuration of a development
// node. Errors name the file, line and field.
func loadServerConfig(f serverFlags) (*serverConfig, error) {
	if err := f.validate(); err != nil {
		return nil, err
	}
	if f.dev {
		return devConfig(f)
	}
	c := &serverConfig{file: savedtext.ExpandHome(f.config)}
	if err := c.read(); err != nil {
		return nil, err
	}
	return c, c.refuseDevData()
}

// maxConfigSize limits the configuration file, because parsing takes about 100 times its size in memory.
const maxConfigSize = 1 << 20

func readConfigFile(name string) ([]byte, error) {
	f, err := os.Open(name)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	text, err := io.ReadAll(io.LimitReader(f, maxConfigSize+1))
	if len(text) > maxConfigSize {
		return nil, fmt.Errorf("%s is over the limit of %d MiB; check that it is the right file", name, maxConfigSize>>20)
	}
	return text, err
}

// read decodes the file, applies defaults and validates it. Field errors are returned together as
// a cli.ErrorList.
func (c *serverConfig) read() error {
	text, err := readConfigFile(c.file)
	if errors.Is(err, syscall.EISDIR) {
		return fmt.Errorf("configuration: %s is a directory; a node reads one file, so name that, and join several into one", c.file)
	}
	if err != nil {
		return fmt.Errorf("configuration: %w", err)
	}
	if decoded, err := savedtext.Decode(text); err == nil {
		text = decoded // if decoding fails, the HCL parser reports any invalid bytes outside comments
	}
	if !bytes.Contains(text, []byte("\n")) {
		text = bytes.ReplaceAll(text, []byte("\r"), []byte("\n")) // convert classic Mac OS line endings
	}
	body, found := parseConfig(text, c.file)
	if found.HasErrors() {
		// Report only the first syntax error. Later ones are often caused by it.
		return cmp.Or(otherFormat(c.file), slices.MinFunc(c.syntaxErrors(text, found), byLine))
	}
	c.body, c.variables = body, expandVariables(body)
	readValuesAlike(c.body, reflect.TypeOf(c))
	var syntax []error
	if found := gohcl.DecodeBody(body, nil, c); found.HasErrors() {
		syntax, c.incomplete = c.syntaxErrors(text, found), true
	}
	c.warnOfValues(text)
	err = c.collectErrors(syntax, c.complete())
	c.warn(c.withoutEffect())
	if syntax != nil && c.variables.holds("") { // the other checks took the fields without a value for absent
		c.warnings = nil
		return c.collectErrors(syntax, nil)
	}
	return err
}

// complete applies defaults and validates the values. It returns all errors, joined.
func (c *serverConfig) complete() error {
	c.expandHome()
	setDefault(&c.DataDir, "/var/lib/signet")
	setDefault(&c.LogLevel, "info")
	setDefault(&c.LogFormat, "standard")
	c.listener = listenerConfig{Kind: "tcp"}
	if len(c.Listeners) > 0 {
		c.listener = c.Listeners[0]
	}
	setDefault(&c.listener.Address, defaultListen)
	// Loopback traffic never leaves the machine, so TLS is optional there.
	if l := &c.listener; l.TLSCertFile == "" && l.TLSKeyFile == "" && isLoopback(l.Address) {
		l.TLSDisable = true
	}
	c.listener.limitConnections()
	return errors.Join(c.checkLogging(), c.checkOpenCeremonies(), c.completeAudit(), checkURL("api_addr", c.APIAddr), checkURL("cluster_addr", c.ClusterAddr), c.checkCluster(), c.checkListener(), c.checkSnapshots(), c.checkAlarms(), c.completeSeals())
}

func (c *serverConfig) checkOpenCeremonies() error {
	for _, name := range c.OpenCeremonies {
		if name != "generate-root" && name != "rekey" {
			return fieldErrorf("enable_unauthenticated_access", `want "generate-root" or "rekey", not %s`, kms.Quote(name))
		}
	}
	return nil
}

// checkLogging validates log_level and log_format.
func (c *serverConfig) checkLogging() error {
	var found []error
	if hclog.LevelFromString(c.LogLevel) == hclog.NoLevel {
		found = append(found, fieldErrorf("log_level", "%q is unknown; use trace, debug, info, warn, error or off", c.LogLevel))
	}
	if c.LogFormat != "standard" && c.LogFormat != "json" {
		found = append(found, fieldErrorf("log_format", "%q is unknown; use standard or json", c.LogFormat))
	}
	return errors.Join(found...)
}

// expandHome expands "~" in all configured paths.
func (c *serverConfig) expandHome() {
	paths := []*string{&c.DataDir}
	if c.Audit != nil {
		paths = append(paths, &c.Audit.Path)
	}
	for i := range c.Listeners {
		paths = append(paths, &c.Listeners[i].TLSCertFile, &c.Listeners[i].TLSKeyFile, &c.Listeners[i].Clients.CAFile)
	}
	if c.Snapshots != nil {
		paths = append(paths, &c.Snapshots.Directory)
	}
	if c.Raft != nil {
		for i := range c.Raft.RetryJoin {
			paths = append(paths, &c.Raft.RetryJoin[i].LeaderCACertFile, &c.Raft.RetryJoin[i].JoinTokenFile)
		}
	}
	for _, s := range c.Seals {
		paths = append(paths, &s.TokenFile, &s.CACert, &s.ClientCert, &s.ClientKey)
		for _, command := range [][]string{s.Wrap, s.Unwrap} {
			if len(command) > 0 {
				paths = append(paths, &command[0])
			}
		}
	}
	for _, path := range paths {
		*path = savedtext.ExpandHome(*path)
	}
}

// checkCluster rejects a cluster_addr that peers could not reach, and cluster_address or retry_join
// without a cluster_addr.
func (c *serverConfig) checkCluster() error {
	var joins []retryJoinConfig
	if c.Raft != nil {
		joins = c.Raft.RetryJoin
	}
	if c.ClusterAddr == "" {
		if len(joins) > 0 {
			return fieldErrorf("retry_join", "a node that joins others needs a cluster_addr")
		}
		if c.listener.ClusterAddress != "" {
			return fieldErrorf("cluster_address", "is where the cluster port listens; also write cluster_addr at the top level, the URL at which other nodes reach it")
		}
		return nil
	}
	var found []error
	if strings.HasPrefix(c.ClusterAddr, "http://") {
		found = append(found, fieldErrorf("cluster_addr", "the cluster port requires TLS: write https://"))
	} else if err := raftstore.CheckAddress(c.clusterPort()); err != nil && members.CheckAPIAddress(c.ClusterAddr) == nil {
		found = append(found, fieldErrorf("cluster_addr", "%w", err))
	}
	if address := c.listener.ClusterAddress; address != "" {
		_, port, _ := net.SplitHostPort(address)
		if n, err := net.LookupPort("tcp", port); err != nil || n == 0 {
			found = append(found, fieldErrorf("cluster_address", "%q is not host:port, such as 0.0.0.0:8201", address))
		}
	}
	for _, at := range joins {
		found = append(found, checkURL("leader_api_addr", at.LeaderAPIAddr))
	}
	return errors.Join(found...)
}

// clusterPort returns the host:port of cluster_addr. The port defaults to 8201.
func (c *serverConfig) clusterPort() string {
	if c.ClusterAddr == "" || c.dev {
		return "" // this node has no cluster listener
	}
	u, err := url.Parse(c.ClusterAddr)
	if err != nil {
		return ""
	}
	return net.JoinHostPort(u.Hostname(), cmp.Or(u.Port(), "8201"))
}

// clusterListen returns the host:port on which the cluster port listens, or "" if there is none.
func (c *serverConfig) clusterListen() string {
	return cmp.Or(c.listener.ClusterAddress, c.clusterPort())
}

// checkURL rejects a URL that peers could not use to reach a node.
func checkURL(field, text string) error {
	if members.CheckAPIAddress(text) != nil {
		return fieldErrorf(field, "want a URL of scheme, host and port, such as https://10.0.0.1:8200") // do not quote the value: it may contain a password
	}
	return nil
}

func setDefault(field *string, value string) {
	if *field == "" {
		*field = value
	}
}

func (c *serverConfig) checkListener() error {
	l := c.listener
	var found []error
	if len(c.Listeners) > 1 {
		found = append(found, fieldErrorf("listener", "there is more than one; a node has one address"))
	}
	if l.Kind != "tcp" {
		found = append(found, fieldErrorf("listener", "type %q is unknown; use tcp, on a loopback address for local clients", l.Kind))
	}
	_, port, err := net.SplitHostPort(l.Address)
	if err == nil {
		_, err = net.LookupPort("tcp", port)
	}
	switch {
	case err != nil:
		found = append(found, blockFieldErrorf("listener", l.Kind, "address", "%q is not host:port, such as 0.0.0.0:8200", l.Address))
	case l.TLSDisable && !isLoopback(l.Address):
		found = append(found, fieldErrorf("tls_disable", "%s is not a loopback address, and tokens must not be sent unencrypted", l.Address))
	case !l.TLSDisable && (l.TLSCertFile == "" || l.TLSKeyFile == ""):
		found = append(found, fieldErrorf("listener", "tls_cert_file and tls_key_file are needed; tls_disable = true is only allowed on loopback"))
	}
	return errors.Join(append(found, l.checkConnections(), c.listener.completeClients())...)
}

func isLoopback(address string) bool {
	host, _, err := net.SplitHostPort(address)
	if err != nil {
		return false
	}
	if host == "localhost" {
		return true
	}
	addr, err := netip.ParseAddr(strings.Trim(host, "[]"))
	return err == nil && addr.Unmap().IsLoopback()
}

// serviceConfig returns the configuration for kms.Open.
func (c *serverConfig) serviceConfig(logger hclog.Logger) kms.Config {
	return kms.Config{
		Store:       raftstore.Options{Dir: filepath.Join(c.DataDir, "raft"), NodeID: c.NodeID, Address: c.clusterPort(), Listen: c.clusterListen(), Logger: logger.Named("raftstore"), Now: clock.Now},
		Audit:       c.Audit.options(logger),
		AuditSinks:  c.Audit.sinks,
		Witnesses:   c.Audit.witnesses,
		Logger:      logger,
		Version:     buildinfo.Version,
		APIAddr:     c.APIAddr,
		ClusterName: c.ClusterName,
		Snapshots:   c.schedule(),
		Alarms:      c.alarmOptions(),
		Loopback:    c.Outbound.allowsLoopback(),
		Dev:         c.dev,
		Peers:       c.peers(),
		Seals:       c.wrappers,
	}
}

// cleanup removes a development node's temporary data directory.
func (c *serverConfig) cleanup() {
	if c.temporary {
		_ = os.RemoveAll(c.DataDir) // best effort: it is a private temporary directory
	}
}
