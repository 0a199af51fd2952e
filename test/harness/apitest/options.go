package apitest

import (
	"path/filepath"
	"strings"
	"time"
)

// Option configures a node.
type Option func(*options)

type options struct {
	shares, threshold   int
	stage               stage
	durability          string
	dataDir, auditDir   string // both default to paths in the test's temporary directory
	cert, key           string // paths of the TLS certificate and key; "" disables TLS
	hooked              bool   // run the build with test hooks
	recordKeys, clocked bool
	initialClock        time.Duration
	limits              []string // NAME=VALUE
	seal                string   // seal blocks of the configuration; "" means unsealing with shares
	audit               string   // additional lines for the audit block
	settings            string   // additional lines for the top level of the configuration
	dev                 bool
	temporary           bool   // the development node creates and deletes its own data directory
	listen              string // API address, the same across restarts
	network             *Network
	under               string // parent directory of the cluster nodes' data and audit logs
	binary              string // path of a server binary to run instead of the default build
	connections         int    // max_connections; 0 means the default
}

// stage is the state in which New leaves a node.
type stage int

const (
	unsealed stage = iota
	initialized
	started
)

// Shares sets the number of shares n and the threshold k. Both default to 1.
func Shares(n, k int) Option {
	return func(o *options) { o.shares, o.threshold = n, k }
}

// Sealed leaves the node initialized and sealed.
func Sealed() Option { return func(o *options) { o.stage = initialized } }

// Uninitialized starts the node without initializing it.
func Uninitialized() Option { return func(o *options) { o.stage = started } }

// Durability sets audit.durability, "sync" or "os"; the default is the daemon's.
func Durability(d string) Option { return func(o *options) { o.durability = d } }

// AuditDir puts the audit log into dir.
func AuditDir(dir string) Option { return func(o *options) { o.auditDir = dir } }

// AuditBlock adds lines to the audit block of the configuration.
func AuditBlock(lines ...string) Option {
	return func(o *options) { o.audit = strings.Join(lines, "\n") + "\n" }
}

// Settings adds lines to the top level of the configuration.
func Settings(lines ...string) Option {
	return func(o *options) { o.settings = strings.Join(lines, "\n") + "\n" }
}

// DataDir puts the data into dir.
func DataDir(dir string) Option { return func(o *options) { o.dataDir = dir } }

// TLS enables TLS with the given PEM files. The certificate must be valid for 127.0.0.1.
func TLS(cert, key string) Option { return func(o *options) { o.cert, o.key = cert, key } }

// Under puts each cluster node's data in dir/ID/data/signet and its audit log in
// dir/ID/audit/signet, so that a test can mount file systems on the parent directories.
func Under(dir string) Option { return func(o *options) { o.under = dir } }

// In puts each cluster node in its own network namespace within the network w.
func In(w *Network) Option { return func(o *options) { o.network = w } }

// SealedBy configures auto-unseal with the given seal blocks. The node's shares are then recovery
// shares.
func SealedBy(blocks string) Option { return func(o *options) { o.seal = blocks } }

// Connections limits the number of concurrent connections.
func Connections(most int) Option { return func(o *options) { o.connections = most } }

func (o *options) complete(dir string) {
	if o.shares == 0 {
		o.shares, o.threshold = 1, 1
	}
	if o.dataDir == "" {
		o.dataDir = filepath.Join(dir, "data")
	}
	if o.auditDir == "" {
		o.auditDir = filepath.Join(dir, "audit")
	}
}
