//go:build linux || darwin

package server

import (
	"os"
	"os/signal"
	"strings"
	"syscall"

	"github.com/hashicorp/go-hclog"

	"github.com/signet-kms/signet/kms"
	"github.com/signet-kms/signet/kms/clock"
)

// catchSignals keeps SIGHUP and SIGPIPE from killing the process, even during startup and shutdown.
// systemd would not restart a service killed by either signal. The returned channel delivers
// SIGHUP, and buffers a signal that arrives during startup.
func catchSignals() <-chan os.Signal {
	// Use Notify rather than Ignore. Child processes, such as the commands of exec seals, would
	// inherit an ignored signal.
	signal.Notify(make(chan os.Signal, 1), syscall.SIGPIPE)
	hangups := make(chan os.Signal, 1)
	signal.Notify(hangups, syscall.SIGHUP)
	return hangups
}

// reloadOnHangup rotates the audit log at each SIGHUP, and then reloads the configuration
// file if there is one.
func (c *serverConfig) reloadOnHangup(hangups <-chan os.Signal, logger hclog.Logger, service *kms.Service) (stop func()) {
	done := make(chan struct{})
	go func() {
		for {
			select {
			case <-hangups:
			case <-done:
				return
			}
			service.Sys.RotateAuditLogOnSignal()
			if !c.dev {
				c.reload(logger)
			}
		}
	}()
	return func() { close(done) }
}

// reload rereads the configuration file, and updates the log level and the TLS certificate. The two
// updates are independent, so that an unrelated error in the file does not block a renewed
// certificate.
func (c *serverConfig) reload(logger hclog.Logger) {
	fresh := &serverConfig{file: c.file}
	fileErr := fresh.read()
	if level := hclog.LevelFromString(fresh.LogLevel); level != hclog.NoLevel && !fresh.incomplete {
		logger.SetLevel(level)
	}
	if fileErr == nil && fresh.listener.TLSDisable != c.listener.TLSDisable {
		fileErr = fresh.withLine(fieldErrorf("listener", "turning TLS on or off needs a restart"))
	}
	if fileErr != nil {
		logger.Error("could not reload all of the configuration", "error", fileErr)
	}
	for _, warning := range fresh.warnings {
		logger.Warn("check the configuration", "what", warning)
	}
	if fileErr == nil {
		if names := c.needsRestart(fresh); names != nil {
			logger.Warn("these changes need a restart, and are not in effect", "settings", strings.Join(names, ", "))
		}
	}
	if err := c.reloadCertificate(logger, fresh.listener); err != nil {
		logger.Error("could not reload the certificate; the one in use stays", "error", fresh.withLine(err))
	} else if fileErr == nil {
		logger.Info("reloaded the certificate and the log level")
	}
}

// reloadCertificate loads the TLS certificate and key files named in the listener's configuration.
// A syntax error in the configuration can leave a file name missing. In that case it rereads the
// current certificate's files.
func (c *serverConfig) reloadCertificate(logger hclog.Logger, l listenerConfig) error {
	old := c.cert.current.Load()
	if old == nil {
		return nil
	}
	if l.TLSCertFile == "" || l.TLSKeyFile == "" {
		l.TLSCertFile, l.TLSKeyFile = old.certFile, old.keyFile
	}
	return c.cert.replace(logger, pairFiles{l.TLSCertFile, l.TLSKeyFile}, clock.Now())
}
