//go:build linux || darwin

package config

import (
	"bytes"
	"cmp"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"os"
	"reflect"
	"slices"
	"syscall"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/hcl/v2/gohcl"
	"github.com/hashicorp/hcl/v2/hclsyntax"

	"github.com/signet-kms/signet/api"
	"github.com/signet-kms/signet/api/console"
	"github.com/signet-kms/signet/client/savedtext"
	"github.com/signet-kms/signet/cmd/signet/internal/hclfile"
	"github.com/signet-kms/signet/cmd/signet/server/certificate"
	"github.com/signet-kms/signet/kms"
	"github.com/signet-kms/signet/seal"
	"github.com/signet-kms/signet/seal/wrap"
)

// Config is the decoded configuration file, or the equivalent for a development node. Every
// field has a default.
type Config struct {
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
	Listeners       []Listener       `hcl:"listener,block"`
	Seals           []*sealConfig    `hcl:"seal,block"`
	Devices         []*deviceConfig  `hcl:"device,block"`
	Audit           *auditConfig     `hcl:"audit,block"`
	Raft            *Raft            `hcl:"raft,block"`
	Snapshots       *snapshotsConfig `hcl:"snapshots,block"`
	Alarms          *alarmsConfig    `hcl:"alarms,block"`
	Outbound        *outboundConfig  `hcl:"outbound,block"`

	Dev          bool                // whether this is a development node
	Temporary    bool                // whether Cleanup removes DataDir
	Listener     Listener            // the listener block, with defaults applied
	Certificate  *certificate.Served // nil without TLS, and until Prepare has loaded it
	RenewedSeals []*wrap.Transit     // the seals whose token needs renewing

	file       string          // path of the configuration file; "" for a development node
	text       []byte          // its content
	body       *hclsyntax.Body // parsed file; nil if it does not parse
	variables  variables       // the environment variables that the file uses
	incomplete bool            // whether some fields could not be decoded
	warnings   []error         // settings without effect, or with another one than they seem to have
	wrappers   []seal.Wrapper  // one wrapper per auto-unseal block, in file order
	devices    []kms.Device    // the device blocks, with defaults applied

	inheritsPort bool // whether the previous process has left the API port open
}

// outboundConfig is the outbound block. It concerns the servers that are named through the API, such as
// an issuer of JWTs, and not those that the configuration file names.
type outboundConfig struct {
	AllowLoopback bool `hcl:"allow_loopback,optional"`
}

// Load reads and validates a configuration file. Errors name the file, line, and field.
func Load(file string) (*Config, error) {
	c := &Config{file: savedtext.ExpandHome(file)}
	if err := c.read(); err != nil {
		return nil, err
	}
	return c, c.refuseDevData()
}

// Validate returns the first error in a configuration for another machine, so it doesn't check files or ports. The
// error names the field, but no line.
func Validate(text []byte) error {
	c := &Config{file: "signet.hcl"}
	err := c.decode(text)
	if first, ok := errors.AsType[*lineError](err); ok {
		return first.err
	}
	return err
}

// Prepare readies a start. It loads the certificate and tries the addresses, and only then creates the data directory.
func (c *Config) Prepare() error {
	if err := c.collectErrors(nil, errors.Join(c.loadTLS(), c.checkAddresses(c.heldByNode))); err != nil {
		return err
	}
	return c.withLine(c.makeDataDir())
}

// Service returns the configuration for kms.Open, without the peers that the daemon adds. The version is the program's.
func (c *Config) Service(logger hclog.Logger, version string) kms.Config {
	return kms.Config{
		Store:       c.store(logger),
		Audit:       c.Audit.options(logger),
		AuditSinks:  c.Audit.sinks,
		Witnesses:   c.Audit.witnesses,
		Logger:      logger,
		Version:     version,
		APIAddr:     c.APIAddr,
		ClusterName: c.ClusterName,
		Snapshots:   c.schedule(),
		Alarms:      c.alarmOptions(),
		Loopback:    c.Outbound != nil && c.Outbound.AllowLoopback,
		Dev:         c.Dev,
		Seals:       c.wrappers,
		Devices:     c.devices,
	}
}

// API returns the part of the configuration for api.New that comes from the file. Call Prepare first.
func (c *Config) API() api.Config {
	settings := api.Config{
		LoopbackOnly:        c.Dev && !c.Exposed(),
		PublicMetrics:       c.PublicMetrics,
		OpenCeremonies:      c.OpenCeremonies,
		NoLocalCeremonies:   c.LocalCeremonies != nil && !*c.LocalCeremonies,
		Proxies:             c.Listener.Clients.proxies,
		AsksForCertificates: c.Listener.Clients.clientAuth() != tls.NoClientCert,
	}
	if c.Certificate != nil {
		settings.CertificateExpiry = c.Certificate.Expiry
	}
	if c.UI == nil || *c.UI {
		settings.Console = console.New()
	}
	return settings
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
// a problem.List.
func (c *Config) read() error {
	text, err := readConfigFile(c.file)
	if errors.Is(err, syscall.EISDIR) {
		return fmt.Errorf("configuration: %s is a directory; pass a single file to --config, and merge your files if you have several", c.file)
	}
	if err != nil {
		return fmt.Errorf("configuration: %w", err)
	}
	return c.decode(text)
}

// decode is like read for the content of the file.
func (c *Config) decode(text []byte) error {
	c.text = bytes.Clone(text)
	if decoded, err := savedtext.Decode(text); err == nil {
		text = decoded // if decoding fails, the HCL parser reports any invalid bytes outside comments
	}
	if !bytes.Contains(text, []byte("\n")) {
		text = bytes.ReplaceAll(text, []byte("\r"), []byte("\n")) // convert classic Mac OS line endings
	}
	text = hclfile.Pasted(text)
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
	err := c.collectErrors(syntax, c.complete())
	c.warn(c.withoutEffect())
	c.warnOfCertificates()
	if syntax != nil && c.variables.holds("") { // the other checks took the fields without a value for absent
		c.warnings = nil
		return c.collectErrors(syntax, nil)
	}
	return err
}

// complete applies defaults and validates the values. It returns all errors, joined.
func (c *Config) complete() error {
	c.expandHome()
	setDefault(&c.DataDir, "/var/lib/signet")
	setDefault(&c.LogLevel, "info")
	setDefault(&c.LogFormat, "standard")
	c.Listener = Listener{Kind: "tcp"}
	if len(c.Listeners) > 0 {
		c.Listener = c.Listeners[0]
	}
	setDefault(&c.Listener.Address, defaultListen)
	// Loopback traffic never leaves the machine, so TLS is optional there.
	if l := &c.Listener; l.TLSCertFile == "" && l.TLSKeyFile == "" && IsLoopback(l.Address) {
		l.TLSDisable = true
	}
	c.warn(c.Listener.limitConnections(maxOpenFiles()))
	return errors.Join(
		c.checkLogging(), c.checkOpenCeremonies(), c.completeAudit(),
		checkURL("api_addr", c.APIAddr), checkURL("cluster_addr", c.ClusterAddr), c.checkCluster(),
		c.checkListener(), c.checkSnapshots(), c.checkAlarms(), c.completeSeals(), c.completeDevices(),
	)
}

func (c *Config) checkOpenCeremonies() error {
	for _, name := range c.OpenCeremonies {
		if name != "generate-root" && name != "rekey" {
			return fieldErrorf("enable_unauthenticated_access", `must be "generate-root" or "rekey", not %s`, kms.Quote(name))
		}
	}
	return nil
}

// checkLogging validates log_level and log_format.
func (c *Config) checkLogging() error {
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
func (c *Config) expandHome() {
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
	for _, d := range c.Devices {
		if len(d.Command) > 0 {
			paths = append(paths, &d.Command[0])
		}
	}
	for _, path := range paths {
		*path = savedtext.ExpandHome(*path)
	}
}

func setDefault(field *string, value string) {
	if *field == "" {
		*field = value
	}
}
