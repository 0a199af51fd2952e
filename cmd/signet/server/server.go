//go:build linux || darwin

package server

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"os/signal"
	"strings"
	"syscall"

	"github.com/hashicorp/go-hclog"
	"github.com/spf13/cobra"

	"github.com/signet-kms/signet/api"
	"github.com/signet-kms/signet/cmd/signet/buildinfo"
	"github.com/signet-kms/signet/cmd/signet/cli"
	"github.com/signet-kms/signet/kms"
	"github.com/signet-kms/signet/kms/clock"
)

// serverFlags are the flags of signet server.
type serverFlags struct {
	config    string
	check     bool
	dev       bool
	rootToken string
	listen    string
	dataDir   string
}

func (f serverFlags) validate() error {
	switch {
	case f.dev && f.config != "":
		return cli.UsageError("--dev and --config are mutually exclusive", "a development node has no configuration file")
	case !f.dev && f.config == "":
		return cli.UsageError("no configuration", "give --config FILE, or --dev to try things out")
	case !f.dev && (f.rootToken != "" || f.listen != "" || f.dataDir != ""):
		return cli.UsageError("--dev-root-token, --listen and --data-dir require --dev", "a configured node takes them from its file")
	}
	return nil
}

// acceptVaultFlags accepts the flags of vault server that have an equivalent, and explains the others.
func acceptVaultFlags(cmd *cobra.Command) {
	refusals := map[string]string{}
	for names, hint := range map[string]string{
		"log-level":  "set log_level in the configuration file",
		"log-format": "set log_format in the configuration file",
		"log-file log-rotate-bytes log-rotate-duration log-rotate-max-files": "the server logs to stderr",
		"dev-tls dev-tls-cert-dir dev-tls-san":                               "a development node serves plaintext; for TLS use --config",
		"dev-no-store-token":                                                 "leave it out: a development node stores no token",
		"recovery":                                                           "to regain a lost quorum, see: signet operator recover --help",
		"dev-plugin-dir dev-kv-v1 dev-no-kv dev-ha experiment":               "leave it out: Signet does not have this feature",
	} {
		for name := range strings.FieldsSeq(names) {
			refusals[name] = hint
		}
	}
	cli.AcceptVaultFlags(cmd, map[string]string{"dev-root-token-id": "dev-root-token", "dev-listen-address": "listen", "test-verify-only": "check"}, refusals)
}

// NewCommand returns "signet server".
func NewCommand() *cobra.Command {
	var f serverFlags
	cmd := &cobra.Command{
		Use:   "server",
		Short: "run a node",
		Long: `Runs a node until SIGTERM or SIGINT.

--config FILE runs a production node, which starts sealed. Initialize it with 'signet
operator init' and unseal it with 'signet operator unseal'. With a "transit" or "exec"
seal it unseals automatically.

--dev runs a single node for experiments: plain HTTP on loopback, already initialized
and unsealed. Without --data-dir, its data is deleted on exit.

The TLS certificate is reloaded when its files change. SIGHUP reloads it at once,
rotates the audit log, and reloads the log level.
Once listening, the node prints one line on stdout: signet ready addr=… sealed=…`,
		Example: "  signet server --config /etc/signet/signet.hcl --check\n  signet server --config /etc/signet/signet.hcl\n  signet server --dev --dev-root-token root",
		Args: func(cmd *cobra.Command, args []string) error {
			if len(args) > 0 && cli.IsFile(args[0]) {
				return cli.Usage(cmd, "give the file as --config FILE; a node reads only one")
			}
			return cli.ExactArgs()(cmd, args)
		},
		RunE: func(cmd *cobra.Command, _ []string) error {
			if f.check {
				return checkConfig(f, cmd.OutOrStdout(), cmd.ErrOrStderr())
			}
			return runServer(cmd.Context(), f, cmd.OutOrStdout(), cmd.ErrOrStderr())
		},
	}
	cmd.Flags().StringVar(&f.config, "config", "", "configuration file (HCL or JSON)")
	cmd.Flags().BoolVar(&f.check, "check", false, "validate the configuration and the files, ports and directories it names, and exit")
	cmd.Flags().BoolVar(&f.dev, "dev", false, "development node: loopback, plaintext, unsealed at once")
	cmd.Flags().StringVar(&f.rootToken, "dev-root-token", "", "root token of a development node (default: a random one, printed)")
	cmd.Flags().StringVar(&f.listen, "listen", "", "address of a development node (default 127.0.0.1:8200)")
	cmd.Flags().StringVar(&f.dataDir, "data-dir", "", "data directory of a development node (default: a temporary one)")
	acceptVaultFlags(cmd)
	return cmd
}

// runServer runs a node: it loads the configuration and certificate, hardens the process, opens
// the service, listens, serves and shuts down.
func runServer(ctx context.Context, f serverFlags, stdout, stderr io.Writer) error {
	hangups := catchSignals()
	cfg, err := loadServerConfig(f)
	if err != nil {
		return err
	}
	defer cfg.cleanup()
	if err := cfg.collectErrors(nil, cfg.prepare()); err != nil {
		return err
	}
	if err := cfg.makeDataDir(); err != nil {
		return cfg.withLine(err)
	}
	logger := hclog.New(&hclog.LoggerOptions{Name: "signet", Level: hclog.LevelFromString(cfg.LogLevel), Output: stderr, JSONFormat: cfg.LogFormat == "json"})
	tuneGC()
	for _, warning := range harden() {
		logger.Warn("the process could not be hardened fully", "what", warning)
	}
	logRSA(logger)
	cfg.warnAboutDataDir(logger)
	cfg.warn(cfg.ignoredVariables())
	for _, warning := range cfg.warnings {
		logger.Warn("check the configuration", "what", warning)
	}
	defer cfg.cert.watch(logger, clock.Now, certificateCheckInterval)()

	service, err := kms.Open(cfg.serviceConfig(logger))
	if err != nil {
		return cfg.withLine(blameField(err))
	}
	defer func() {
		if err := service.Close(); err != nil {
			logger.Error("could not close cleanly; acknowledged writes are on disk", "error", err)
		}
	}()
	root, err := cfg.openDev(ctx, service, logger)
	if err != nil {
		return err
	}

	listener, err := cfg.listen()
	if err != nil {
		return err
	}
	server := api.New(api.Config{
		Service: service, Logger: logger, LoopbackOnly: cfg.dev, PublicMetrics: cfg.PublicMetrics, BuildDate: buildinfo.Date(),
		OpenCeremonies: cfg.OpenCeremonies, NoLocalCeremonies: cfg.LocalCeremonies != nil && !*cfg.LocalCeremonies, Listener: listener.Addr().(*net.TCPAddr).AddrPort(),
		RefusedConnections: cfg.refused.Load, Admit: cfg.admitter(), CertificateExpiry: cfg.certificateExpiry(), Console: cfg.console(),
		Proxies: cfg.listener.Clients.proxies, AsksForCertificates: cfg.listener.Clients.clientAuth() != tls.NoClientCert,
	})
	web := trackConnections(server.HTTPServer())
	served := make(chan error, 1)
	go func() { served <- web.Serve(listener) }()

	_, err = fmt.Fprintf(stdout, "signet ready addr=%s sealed=%t\n", cfg.url(listener.Addr()), service.Sealing.SealStatus().Sealed)
	if err != nil && !errors.Is(err, syscall.EPIPE) { // a closed stdout (EPIPE) is harmless, but other errors are fatal
		return fmt.Errorf("could not print that the node is ready: %w", err)
	}
	service.Shipper.Start() // after the ready line, which must be the first on stdout
	notifySystemd(logger, "READY=1")
	cfg.printDev(stderr, listener.Addr(), root)
	joining, stopJoining := context.WithCancel(ctx)
	defer stopJoining()
	go cfg.retryJoin(joining, service, logger)
	defer cfg.startAutoUnseal(ctx, logger, service)()
	stopReload := cfg.reloadOnHangup(hangups, logger, service)
	defer stopReload()
	return waitAndStop(ctx, logger, service, server, web, served)
}

// waitAndStop serves until a signal arrives, the listener fails or the service reports a fatal
// error.
func waitAndStop(ctx context.Context, logger hclog.Logger, service *kms.Service, server *api.Server, web *http.Server, served <-chan error) error {
	ctx, stop := signal.NotifyContext(ctx, os.Interrupt, syscall.SIGTERM)
	defer stop()
	fatal := service.Core.Fatal()
	select {
	case <-ctx.Done():
		notifySystemd(logger, "STOPPING=1")
		logger.Info("stopping: finishing in-flight requests")
		if err := drain(logger, service, server, web, fatal); err != nil {
			return fmt.Errorf("the node stopped itself: %w", err)
		}
		return nil
	case err := <-served:
		if errors.Is(err, http.ErrServerClosed) {
			return nil
		}
		return fmt.Errorf("the listener failed: %w", err)
	case err := <-fatal:
		// In-memory state can no longer be trusted, so send no more responses. A restart recovers
		// from disk.
		logger.Error("this node must stop; start it again to recover", "error", err)
		_ = web.Close()
		return fmt.Errorf("the node stopped itself: %w", err)
	}
}

// url returns the URL of a listener.
func (c *serverConfig) url(addr net.Addr) string {
	scheme := "https"
	if c.listener.TLSDisable {
		scheme = "http"
	}
	return scheme + "://" + addr.String()
}
