//go:build linux || darwin

package server

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"os/signal"
	"syscall"

	"github.com/hashicorp/go-hclog"
	"github.com/spf13/cobra"

	"github.com/signet-kms/signet/api"
	"github.com/signet-kms/signet/cmd/signet/buildinfo"
	"github.com/signet-kms/signet/cmd/signet/cli"
	"github.com/signet-kms/signet/kms"
	"github.com/signet-kms/signet/kms/clock"
	"github.com/signet-kms/signet/raftstore"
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

SIGHUP rotates the audit log, and reloads the TLS certificate and the log level.
Once listening, the node prints one line on stdout: signet ready addr=… sealed=…`,
		Example: "  signet server --config /etc/signet/signet.hcl --check\n  signet server --config /etc/signet/signet.hcl\n  signet server --dev --dev-root-token root",
		Args:    cli.ExactArgs(),
		RunE: func(cmd *cobra.Command, _ []string) error {
			if f.check {
				return checkConfig(f, cmd.OutOrStdout())
			}
			return runServer(cmd.Context(), f, cmd.OutOrStdout(), cmd.ErrOrStderr())
		},
	}
	cmd.Flags().StringVar(&f.config, "config", "", "configuration file (HCL)")
	cmd.Flags().BoolVar(&f.check, "check", false, "validate the configuration and the files it names, report all errors, and exit")
	cmd.Flags().BoolVar(&f.dev, "dev", false, "development node: loopback, plaintext, unsealed at once")
	cmd.Flags().StringVar(&f.rootToken, "dev-root-token", "", "root token of a development node (default: a random one, printed)")
	cmd.Flags().StringVar(&f.listen, "listen", "", "address of a development node (default 127.0.0.1:8200)")
	cmd.Flags().StringVar(&f.dataDir, "data-dir", "", "data directory of a development node (default: a temporary one)")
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
	if err := cfg.loadTLS(); err != nil {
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
	defer cfg.cert.watch(logger, clock.Now, certificateCheckInterval)()

	service, err := kms.Open(cfg.serviceConfig(logger))
	if errors.Is(err, raftstore.ErrNodeID) {
		return cfg.withLine(fieldErrorf("node_id", "%w", err))
	}
	if errors.Is(err, raftstore.ErrPortMissing) {
		return cfg.withLine(fieldErrorf("cluster_addr", "%w", err))
	}
	if err != nil {
		return err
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
