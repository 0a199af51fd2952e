//go:build linux || darwin

package main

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

func newServerCommand() *cobra.Command {
	var f serverFlags
	cmd := &cobra.Command{
		Use:   "server",
		Short: "run a node",
		Long: `Run a node until SIGTERM or SIGINT.

With --config FILE it is a node for real work: it starts sealed, and is made with
'signet operator init' and opened with 'signet operator unseal', or by itself when
the file has a seal "transit" or "exec".

With --dev it is one node for trying things out: plaintext on loopback,
initialized and unsealed at once. Without --data-dir nothing of it stays.

SIGHUP rotates the audit log, and reloads the TLS certificate and the log level.

When it answers it prints one line on stdout: signet ready addr=… sealed=…`,
		Example: "  signet server --config /etc/signet/signet.hcl --check\n  signet server --config /etc/signet/signet.hcl\n  signet server --dev --dev-root-token root",
		Args:    exactly(),
		RunE: func(cmd *cobra.Command, _ []string) error {
			if f.check {
				return checkConfig(f, cmd.OutOrStdout())
			}
			return runServer(cmd.Context(), f, cmd.OutOrStdout(), cmd.ErrOrStderr())
		},
	}
	cmd.Flags().StringVar(&f.config, "config", "", "configuration file (HCL)")
	cmd.Flags().BoolVar(&f.check, "check", false, "read the configuration and the files that it names, say all that is wrong, and start nothing")
	cmd.Flags().BoolVar(&f.dev, "dev", false, "development node: loopback, plaintext, unsealed at once")
	cmd.Flags().StringVar(&f.rootToken, "dev-root-token", "", "root token of a development node (default: a random one, printed)")
	cmd.Flags().StringVar(&f.listen, "listen", "", "address of a development node (default 127.0.0.1:8200)")
	cmd.Flags().StringVar(&f.dataDir, "data-dir", "", "data directory of a development node (default: a temporary one)")
	return cmd
}

// runServer is a node's life in order: read the configuration and the certificate,
// harden the process, open the domain, listen, serve, and stop cleanly.
func runServer(ctx context.Context, f serverFlags, stdout, stderr io.Writer) error {
	hangups := catchSignals()
	cfg, err := loadServerConfig(f)
	if err != nil {
		return err
	}
	defer cfg.cleanup()
	if err := cfg.readyTLS(); err != nil {
		return err
	}
	if err := cfg.makeDataDir(); err != nil {
		return cfg.place(err)
	}
	logger := hclog.New(&hclog.LoggerOptions{Name: "signet", Level: hclog.LevelFromString(cfg.LogLevel), Output: stderr, JSONFormat: cfg.LogFormat == "json"})
	defer tuneGC()()
	for _, warning := range harden() {
		logger.Warn("the process could not be hardened fully", "what", warning)
	}
	cfg.warnOfDataDir(logger)
	defer cfg.cert.watch(logger, clock.Now, certificateCheckInterval)()

	service, err := kms.Open(cfg.serviceConfig(logger))
	if errors.Is(err, raftstore.ErrNodeID) {
		return cfg.place(wrong("node_id", "%w", err))
	}
	if errors.Is(err, raftstore.ErrPortMissing) {
		return cfg.place(wrong("cluster_addr", "%w", err))
	}
	if err != nil {
		return err
	}
	defer func() {
		if err := service.Close(); err != nil {
			logger.Error("could not close cleanly; what was acknowledged is on disk", "error", err)
		}
	}()
	root, err := cfg.openDev(ctx, service, logger)
	if err != nil {
		return err
	}

	server := api.New(api.Config{
		Service: service, Logger: logger, LoopbackOnly: cfg.dev, PublicMetrics: cfg.PublicMetrics, BuildDate: buildDate(),
		RefusedConnections: cfg.refused.Load, Admit: cfg.admitter(), CertificateExpiry: cfg.certificateExpiry(),
	})
	listener, err := cfg.listen()
	if err != nil {
		return err
	}
	web := server.HTTPServer()
	watch(web)
	served := make(chan error, 1)
	go func() { served <- web.Serve(listener) }()

	_, err = fmt.Fprintf(stdout, "signet ready addr=%s sealed=%t\n", cfg.url(listener.Addr()), service.Sealing.SealStatus().Sealed)
	if err != nil && !errors.Is(err, syscall.EPIPE) { // EPIPE: nobody waits for the line
		return fmt.Errorf("could not print that the node is ready: %w", err)
	}
	tellManager(logger, "READY=1")
	cfg.printDev(stderr, listener.Addr(), root)
	joining, stopJoining := context.WithCancel(ctx)
	defer stopJoining()
	go cfg.keepJoining(joining, service, logger)
	defer cfg.unsealUnattended(ctx, logger, service)()
	stopReload := cfg.reloadOnHangup(hangups, logger, service)
	defer stopReload()
	return waitAndStop(ctx, logger, service, server, web, served)
}

// waitAndStop serves until a signal, a failed listener, or an error after which
// the node's state is not to be trusted.
func waitAndStop(ctx context.Context, logger hclog.Logger, service *kms.Service, server *api.Server, web *http.Server, served <-chan error) error {
	ctx, stop := signal.NotifyContext(ctx, os.Interrupt, syscall.SIGTERM)
	defer stop()
	fatal := service.Core.Fatal()
	select {
	case <-ctx.Done():
		tellManager(logger, "STOPPING=1")
		logger.Info("stopping: requests under way are finished first")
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
		// No answer may leave any more: what is in memory is not to be trusted.
		// Starting again recovers from what is on disk.
		logger.Error("this node must stop; start it again to recover", "error", err)
		_ = web.Close()
		return fmt.Errorf("the node stopped itself: %w", err)
	}
}

// url is how clients reach a listener.
func (c *serverConfig) url(addr net.Addr) string {
	scheme := "https"
	if c.listener.TLSDisable {
		scheme = "http"
	}
	return scheme + "://" + addr.String()
}
