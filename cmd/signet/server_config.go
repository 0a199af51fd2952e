//go:build linux || darwin

package main

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/hcl/v2"
	"github.com/hashicorp/hcl/v2/gohcl"
	"github.com/hashicorp/hcl/v2/hclsyntax"

	"github.com/signet-kms/signet/client/savedtext"
	"github.com/signet-kms/signet/kms"
	"github.com/signet-kms/signet/kms/clock"
	"github.com/signet-kms/signet/kms/members"
	"github.com/signet-kms/signet/raftstore"
	"github.com/signet-kms/signet/seal"
	"github.com/signet-kms/signet/seal/wrap"
)

// serverConfig is the configuration file, and what the flags of a development
// node make of it. Every field is usable unset.
type serverConfig struct {
	NodeID        string           `hcl:"node_id,optional"`
	DataDir       string           `hcl:"data_dir,optional"`
	APIAddr       string           `hcl:"api_addr,optional"`
	ClusterAddr   string           `hcl:"cluster_addr,optional"`
	ClusterName   string           `hcl:"cluster_name,optional"`
	LogLevel      string           `hcl:"log_level,optional"`
	LogFormat     string           `hcl:"log_format,optional"`
	PublicMetrics bool             `hcl:"unauthenticated_metrics,optional"`
	Listeners     []listenerConfig `hcl:"listener,block"`
	Seals         []*sealConfig    `hcl:"seal,block"`
	Audit         *auditConfig     `hcl:"audit,block"`
	Raft          *raftConfig      `hcl:"raft,block"`
	Snapshots     *snapshotsConfig `hcl:"snapshots,block"`

	file      string          // the configuration file; "" of a development node
	body      *hclsyntax.Body // what it holds; nil if that is no HCL
	partly    bool            // not all that the file says could be read
	dev       bool
	rootToken string         // of a development node, from its flag
	temporary bool           // DataDir goes when the node stops
	listener  listenerConfig // the one in use
	cert      servedCertificate
	refused   atomic.Uint64 // connections that found no room: see limitedListener

	wrappers []seal.Wrapper  // of the seal blocks, in their order
	renewed  []*wrap.Transit // those of them whose token is renewed
}

type listenerConfig struct {
	Kind        string `hcl:"kind,label"`
	Address     string `hcl:"address,optional"`
	TLSCertFile string `hcl:"tls_cert_file,optional"`
	TLSKeyFile  string `hcl:"tls_key_file,optional"`
	TLSDisable  bool   `hcl:"tls_disable,optional"`

	MaxConnections int `hcl:"max_connections,optional"`
	MaxPerSource   int `hcl:"max_connections_per_source,optional"` // an IPv4 address, or the /64 of an IPv6 address
}

const defaultListen = "127.0.0.1:8200"

// loadServerConfig reads the file, or makes the configuration of a development
// node. Its errors name the file, the line and the field.
func loadServerConfig(f serverFlags) (*serverConfig, error) {
	switch {
	case f.dev && f.config != "":
		return nil, usageError("--dev and --config exclude each other", "a development node has no configuration file")
	case !f.dev && f.config == "":
		return nil, usageError("no configuration", "give --config FILE, or --dev to try things out")
	case !f.dev && (f.rootToken != "" || f.listen != "" || f.dataDir != ""):
		return nil, usageError("--dev-root-token, --listen and --data-dir are for --dev alone", "a configured node takes them from its file")
	case f.dev:
		return devConfig(f)
	}
	c := &serverConfig{file: savedtext.Home(f.config)}
	if err := c.read(); err != nil {
		return nil, err
	}
	return c, c.refuseDevData()
}

// read decodes the file and completes what it says. Error: mistakes, all that there are.
func (c *serverConfig) read() error {
	text, err := os.ReadFile(c.file)
	if err != nil {
		return fmt.Errorf("configuration: %w", err)
	}
	if decoded, err := savedtext.Decode(text); err == nil {
		text = decoded // else HCL names the place, and lets comments be in any encoding
	}
	if !bytes.Contains(text, []byte("\n")) {
		text = bytes.ReplaceAll(text, []byte("\r"), []byte("\n")) // as old Macs end lines
	}
	file, found := hclsyntax.ParseConfig(text, c.file, hcl.InitialPos)
	if found.HasErrors() {
		// The first one in the file: those after it often follow from it.
		return slices.MinFunc(misread(found), func(a, b error) int { return cmp.Compare(lineOf(a), lineOf(b)) })
	}
	c.body, _ = file.Body.(*hclsyntax.Body)
	var syntax []error
	if found := gohcl.DecodeBody(file.Body, nil, c); found.HasErrors() {
		syntax, c.partly = misread(found), true
	}
	return c.placeAll(syntax, c.complete())
}

// complete fills in the defaults and checks what the syntax does not. Its errors are all
// that there are, joined.
func (c *serverConfig) complete() error {
	c.findHome()
	def(&c.DataDir, "/var/lib/signet")
	def(&c.LogLevel, "info")
	def(&c.LogFormat, "standard")
	c.listener = listenerConfig{Kind: "tcp"}
	if len(c.Listeners) > 0 {
		c.listener = c.Listeners[0]
	}
	def(&c.listener.Address, defaultListen)
	// Nobody else hears what stays on this machine, so a certificate is not asked for.
	if l := &c.listener; l.TLSCertFile == "" && l.TLSKeyFile == "" && loopback(l.Address) {
		l.TLSDisable = true
	}
	c.listener.limitConnections()
	return errors.Join(c.checkWords(), c.completeAudit(), checkURL("api_addr", c.APIAddr), checkURL("cluster_addr", c.ClusterAddr), c.checkCluster(), c.checkListener(), c.checkSnapshots(), c.completeSeals())
}

// checkWords refuses a word that a field does not know.
func (c *serverConfig) checkWords() error {
	var found []error
	if hclog.LevelFromString(c.LogLevel) == hclog.NoLevel {
		found = append(found, wrong("log_level", "%q is unknown; use trace, debug, info, warn, error or off", c.LogLevel))
	}
	if c.LogFormat != "standard" && c.LogFormat != "json" {
		found = append(found, wrong("log_format", "%q is unknown; use standard or json", c.LogFormat))
	}
	return errors.Join(found...)
}

// findHome replaces "~" in the paths of the configuration.
func (c *serverConfig) findHome() {
	paths := []*string{&c.DataDir}
	if c.Audit != nil {
		paths = append(paths, &c.Audit.Path)
	}
	for i := range c.Listeners {
		paths = append(paths, &c.Listeners[i].TLSCertFile, &c.Listeners[i].TLSKeyFile)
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
		*path = savedtext.Home(*path)
	}
}

// checkCluster refuses a cluster address that others could not reach, and members to
// join without one.
func (c *serverConfig) checkCluster() error {
	var joins []retryJoinConfig
	if c.Raft != nil {
		joins = c.Raft.RetryJoin
	}
	if c.ClusterAddr == "" {
		if len(joins) > 0 {
			return wrong("retry_join", "a node that joins others needs a cluster_addr")
		}
		return nil
	}
	var found []error
	if strings.HasPrefix(c.ClusterAddr, "http://") {
		found = append(found, wrong("cluster_addr", "the cluster port speaks TLS alone: write https://"))
	} else if err := raftstore.CheckAddress(c.clusterPort()); err != nil && members.CheckAPIAddress(c.ClusterAddr) == nil {
		found = append(found, wrong("cluster_addr", "%w", err))
	}
	for _, at := range joins {
		found = append(found, checkURL("leader_api_addr", at.LeaderAPIAddr))
	}
	return errors.Join(found...)
}

// clusterPort is host and port of the cluster address; 8201 where it names none.
func (c *serverConfig) clusterPort() string {
	if c.ClusterAddr == "" || c.dev {
		return "" // dev mode opens none
	}
	u, err := url.Parse(c.ClusterAddr)
	if err != nil {
		return ""
	}
	return net.JoinHostPort(u.Hostname(), cmp.Or(u.Port(), "8201"))
}

// checkURL refuses an address that others could not use to reach this node.
func checkURL(field, text string) error {
	if members.CheckAPIAddress(text) != nil {
		return wrong(field, "want a URL of scheme, host and port, such as https://10.0.0.1:8200") // what it is may hold a password
	}
	return nil
}

func def(field *string, value string) {
	if *field == "" {
		*field = value
	}
}

func (c *serverConfig) checkListener() error {
	l := c.listener
	var found []error
	if len(c.Listeners) > 1 {
		found = append(found, wrong("listener", "there is more than one; a node has one address"))
	}
	if l.Kind != "tcp" {
		found = append(found, wrong("listener", "type %q is unknown; use tcp", l.Kind))
	}
	_, port, err := net.SplitHostPort(l.Address)
	if err == nil {
		_, err = net.LookupPort("tcp", port)
	}
	switch {
	case err != nil:
		found = append(found, wrong("address", "%q is not host:port, such as 0.0.0.0:8200", l.Address))
	case l.TLSDisable && !loopback(l.Address):
		found = append(found, wrong("tls_disable", "%s is not a loopback address, and tokens do not travel in clear", l.Address))
	case !l.TLSDisable && (l.TLSCertFile == "" || l.TLSKeyFile == ""):
		found = append(found, wrong("listener", "tls_cert_file and tls_key_file are needed; tls_disable = true is for loopback alone"))
	}
	return errors.Join(append(found, l.checkConnections())...)
}

func loopback(address string) bool {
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

// serviceConfig hands the domain its part of the configuration.
func (c *serverConfig) serviceConfig(logger hclog.Logger) kms.Config {
	return kms.Config{
		Store:       raftstore.Options{Dir: filepath.Join(c.DataDir, "raft"), NodeID: c.NodeID, Address: c.clusterPort(), Listen: c.clusterPort(), Dev: c.dev, Logger: logger.Named("raftstore"), Now: clock.Now},
		Audit:       c.Audit.options(logger),
		Logger:      logger,
		Version:     version,
		APIAddr:     c.APIAddr,
		ClusterName: c.ClusterName,
		Snapshots:   c.schedule(),
		Dev:         c.dev,
		Joins:       !c.dev && c.Raft != nil && len(c.Raft.RetryJoin) > 0,
		Seals:       c.wrappers,
	}
}

// cleanup removes what a development node without a data directory leaves.
func (c *serverConfig) cleanup() {
	if c.temporary {
		_ = os.RemoveAll(c.DataDir) // under the system's temporary directory, and 0700
	}
}
