//go:build linux || darwin

package server

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"net/http"
	"os"
	"os/signal"
	"path/filepath"
	"sync/atomic"
	"syscall"

	"github.com/hashicorp/go-hclog"

	"github.com/signet-kms/signet/api"
	"github.com/signet-kms/signet/cmd/signet/server/certificate"
	"github.com/signet-kms/signet/cmd/signet/server/config"
	"github.com/signet-kms/signet/cmd/signet/server/logqueue"
	"github.com/signet-kms/signet/kms"
	"github.com/signet-kms/signet/kms/clock"
)

// Options are the arguments of Run.
type Options struct {
	// Load returns the configuration. Run calls it once a SIGHUP can no longer kill the process.
	Load func() (*config.Config, error)
	// Ready is called once the node listens, and before an audit sink can write to stdout. An error stops the node.
	Ready func(Status) error

	Log                *logqueue.Queue // the caller finishes it after reporting the error from Run
	Version, BuildDate string
	DevRootToken       string // the root token for a new development node; if empty, it is random
}

// Status describes a node that has started.
type Status struct {
	URL       string
	Sealed    bool
	AuditLog  string    // the path of the active segment
	RootToken kms.Token // set only at the first start of a development node
}

// Run runs a node: it loads the configuration and certificate, hardens the process, opens
// the service, listens, serves, and shuts down.
func Run(ctx context.Context, o Options) error {
	hangups := catchSignals()
	cfg, err := o.Load()
	if err != nil {
		return err
	}
	defer cfg.Cleanup()
	if err := cfg.Prepare(); err != nil {
		return err
	}
	logger := newLogger(cfg, o.Log)
	tuneGC()
	for _, warning := range harden() {
		logger.Warn("a memory protection is unavailable", "what", warning)
	}
	logRSA(logger)
	cfg.LogWarnings(logger)
	if cfg.Certificate != nil {
		defer cfg.Certificate.Watch(logger, clock.Now, certificate.CheckInterval)()
	}
	settings := cfg.Service(logger, o.Version)
	settings.Peers = peers(cfg.RetryJoins())
	settings.Metrics = append(settings.Metrics, droppedLinesMetric(o.Log))
	service, err := kms.Open(settings)
	if err != nil {
		return cfg.OpenError(err)
	}
	defer func() {
		if err := service.Close(); err != nil {
			logger.Error("could not close cleanly during shutdown; acknowledged writes are on disk", "error", err)
		}
	}()
	watchLog(service, o.Log)
	root, err := openDev(ctx, cfg, o.DevRootToken, service, logger)
	if err != nil {
		return err
	}

	var refused atomic.Uint64
	listener, url, err := listen(cfg, &refused)
	if err != nil {
		return err
	}
	handling := cfg.API()
	handling.Service, handling.Logger, handling.BuildDate = service, logger, o.BuildDate
	handling.Listener, handling.RefusedConnections = listener.Addr().(*net.TCPAddr).AddrPort(), refused.Load
	handling.Admit = admitter(cfg)
	server := api.New(handling)
	web := trackConnections(server.HTTPServer())
	served := make(chan error, 1)
	go func() { served <- web.Serve(listener) }()
	err = announce(o, logger, Status{
		URL: url, Sealed: service.Sealing.SealStatus().Sealed, AuditLog: filepath.Join(cfg.Audit.Path, "audit.log"), RootToken: root,
	})
	if err != nil {
		return err
	}
	service.Shipper.Start() // after the ready line, which must be the first on stdout
	notifySystemd(logger, "READY=1")

	joining, stopJoining := context.WithCancel(ctx)
	defer stopJoining()
	go retryJoin(joining, cfg.RetryJoins(), service, logger)
	defer startAutoUnseal(ctx, cfg, logger, service)()
	defer reloadOnHangup(hangups, cfg, logger, service)()
	return waitAndStop(ctx, logger, service, server, web, served)
}

// listen opens the API port, with TLS unless it is disabled. It counts the connections over the limit in refused.
func listen(cfg *config.Config, refused *atomic.Uint64) (_ net.Listener, url string, _ error) {
	tcp, err := net.Listen("tcp", cfg.Listener.Address)
	if err != nil {
		return nil, "", cfg.ListenError(err)
	}
	limited := newLimitedListener(tcp, cfg.Listener.MaxConnections, cfg.Listener.MaxPerSource, refused)
	limited.proxies = cfg.Listener.Proxies()
	if secure := cfg.TLS(); secure != nil {
		return tls.NewListener(limited, secure), "https://" + tcp.Addr().String(), nil
	}
	return limited, "http://" + tcp.Addr().String(), nil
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
