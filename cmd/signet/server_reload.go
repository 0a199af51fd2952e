//go:build linux || darwin

package main

import (
	"os"
	"os/signal"
	"syscall"

	"github.com/hashicorp/go-hclog"

	"github.com/signet-kms/signet/kms"
	"github.com/signet-kms/signet/kms/clock"
)

// catchSignals keeps SIGHUP and SIGPIPE from ending the process, for the rest of its life:
// a start and a stop take time too, and systemd does not restart a service that died of
// either. A SIGHUP during the start waits in the channel.
func catchSignals() <-chan os.Signal {
	// Not signal.Ignore, which a seal's commands would inherit.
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

// reload takes the log level and the certificate, each by itself: a mistake elsewhere in
// the file must not keep a renewed certificate out.
func (c *serverConfig) reload(logger hclog.Logger) {
	fresh := &serverConfig{file: c.file}
	fileErr := fresh.read()
	if level := hclog.LevelFromString(fresh.LogLevel); level != hclog.NoLevel && !fresh.partly {
		logger.SetLevel(level)
	}
	if fileErr == nil && fresh.listener.TLSDisable != c.listener.TLSDisable {
		fileErr = fresh.place(wrong("listener", "turning TLS on or off needs a restart"))
	}
	if fileErr != nil {
		logger.Error("could not reload all of the configuration", "error", fileErr)
	}
	if err := c.reloadCertificate(logger, fresh.listener); err != nil {
		logger.Error("could not reload the certificate; the one in use stays", "error", fresh.place(err))
	} else if fileErr == nil {
		logger.Info("reloaded the certificate and the log level")
	}
}

// reloadCertificate reads the files that l names. If it names none, as when the
// configuration does not parse, it reads those of the certificate in use.
func (c *serverConfig) reloadCertificate(logger hclog.Logger, l listenerConfig) error {
	old := c.cert.current.Load()
	if old == nil {
		return nil
	}
	if l.TLSCertFile == "" || l.TLSKeyFile == "" {
		l.TLSCertFile, l.TLSKeyFile = old.certFile, old.keyFile
	}
	pair, err := readKeyPair(l.TLSCertFile, l.TLSKeyFile)
	if err != nil {
		return err
	}
	return c.cert.replace(logger, pair, clock.Now())
}
