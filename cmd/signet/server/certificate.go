//go:build linux || darwin

package server

import (
	"cmp"
	"crypto/tls"
	"crypto/x509"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/go-hclog"
)

const (
	// certificateCheckInterval is how often the certificate's files and validity dates are checked.
	// A timer set for the expiry would miss clock changes and system sleep.
	certificateCheckInterval = 5 * time.Second
	// Expiry warnings begin when a quarter of the certificate's lifetime is left, but at most
	// longestExpiryNotice before it expires. Automatic renewal usually happens earlier, with a
	// third of the lifetime left, and so causes no warning.
	longestExpiryNotice = 30 * 24 * time.Hour
)

// expiryNotice returns how long before its expiry a certificate causes warnings and an alarm.
func expiryNotice(cert *x509.Certificate) time.Duration {
	return min(cert.NotAfter.Sub(cert.NotBefore)/4, longestExpiryNotice)
}

// servedCertificate holds the listener's certificate, replaces it and warns of its expiry.
type servedCertificate struct {
	current atomic.Pointer[keyPair] // the certificate being served; nil without TLS

	mu      sync.Mutex
	named   pairFiles                           // the files named at the last SIGHUP, even if they were refused; if zero, those being served
	seen    pairStamp                           // their state at the last check
	refusal string                              // why they are not served, as last logged
	warned  map[*x509.Certificate]expiryWarning // certificate in the current chain → last warning
}

type expiryWarning struct {
	text string
	at   time.Time // when the warning was logged, by the wall clock only
}

// get implements tls.Config.GetCertificate.
func (s *servedCertificate) get(*tls.ClientHelloInfo) (*tls.Certificate, error) {
	return s.current.Load().tls, nil
}

// replace starts serving the certificate in files to new connections. If it is refused, the periodic
// check tries again. This saves a second reload when the CA's clock is slightly ahead.
func (s *servedCertificate) replace(logger hclog.Logger, files pairFiles, now time.Time) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.named = files
	p, err := readKeyPair(files.certFile, files.keyFile)
	if err == nil {
		err = s.serve(logger, p, now)
	}
	if err != nil {
		s.refusal = err.Error() // the caller logs it
	}
	s.warn(logger, now)
	return err
}

// serve makes p the current certificate, unless its dates are worse. The caller holds mu.
func (s *servedCertificate) serve(logger hclog.Logger, p *keyPair, now time.Time) error {
	if err := p.mayReplace(s.current.Load(), now); err != nil {
		return err
	}
	s.current.Store(p)
	s.refusal, s.warned = "", nil
	logger.Info("serving the TLS certificate", "file", p.certFile, "not_after", p.expiry().Format(time.RFC3339))
	return nil
}

// reloadIfChanged serves files that have changed, once they have been at rest since the last check:
// a leaf loads even while its intermediates are still to be appended. The caller holds mu.
func (s *servedCertificate) reloadIfChanged(logger hclog.Logger, now time.Time) {
	old := s.current.Load()
	files, before := cmp.Or(s.named, old.pairFiles), s.seen
	if s.seen = files.stamp(); s.seen != before || s.seen == old.loaded || s.seen.special {
		return
	}
	p, err := readKeyPair(files.certFile, files.keyFile)
	if err == nil {
		err = p.checkWhole()
	}
	if files.stamp() != s.seen {
		return
	}
	if err == nil {
		err = s.serve(logger, p, now)
	}
	if err != nil && err.Error() != s.refusal {
		s.refusal = err.Error()
		logger.Error("could not reload the certificate; the one in use stays", "error", err)
	}
}

// watch checks the certificate at once, and then at each interval until stop is called.
func (s *servedCertificate) watch(logger hclog.Logger, now func() time.Time, interval time.Duration) (stop func()) {
	if s.current.Load() == nil {
		return func() {}
	}
	s.check(logger, now())
	done := make(chan struct{})
	go func() {
		for ticks := time.Tick(interval); ; {
			select {
			case <-ticks:
				s.check(logger, now())
			case <-done:
				return
			}
		}
	}()
	return func() { close(done) }
}

func (s *servedCertificate) check(logger hclog.Logger, now time.Time) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.reloadIfChanged(logger, now)
	s.warn(logger, now)
}

// warn logs each certificate in the chain that is invalid or about to expire. The message repeats
// daily, or hourly if the certificate is invalid or has less than a day left. The caller holds mu.
func (s *servedCertificate) warn(logger hclog.Logger, now time.Time) {
	if s.warned == nil {
		s.warned = map[*x509.Certificate]expiryWarning{}
	}
	p := s.current.Load()
	for _, cert := range p.chain {
		level, text, repeat := hclog.Warn, "the TLS certificate expires soon; replace its files", time.Hour
		switch left := cert.NotAfter.Sub(now); {
		case left < 0:
			level, text = hclog.Error, "the TLS certificate has expired; replace its files"
		case now.Before(cert.NotBefore):
			text = "the TLS certificate is not valid yet; check this machine's clock"
		case left > expiryNotice(cert):
			continue
		case left > 24*time.Hour:
			repeat = 24 * time.Hour
		}
		if last := s.warned[cert]; last.text == text && now.Sub(last.at).Abs() < repeat {
			continue
		}
		s.warned[cert] = expiryWarning{text, now.Round(0)}
		logger.Log(level, text, "file", p.certFile, "subject", cert.Subject.String(),
			"not_before", cert.NotBefore.Format(time.RFC3339), "not_after", cert.NotAfter.Format(time.RFC3339))
	}
}
