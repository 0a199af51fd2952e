package alarm

import (
	"time"

	"github.com/signet-kms/signet/kms/internal/gate"
	"github.com/signet-kms/signet/kms/internal/keysource"
)

// KeyFetcher is a subsystem that fetches the keys of other issuers.
type KeyFetcher interface {
	// KeyFailures returns the failing sources by the subject of their alarm.
	KeyFailures() map[string]*keysource.Failure
}

// WatchKeys adds subsystems to the alarm issuer_keys_old. Call it before Run.
func (s *Service) WatchKeys(fetchers ...KeyFetcher) { s.fetchers = append(s.fetchers, fetchers...) }

func (s *Service) checkIssuerKeys(now time.Time, found map[key]finding) {
	for _, fetcher := range s.fetchers {
		for subject, failure := range fetcher.KeyFailures() {
			fields := expiryFields(failure.Expires)
			fields["reason"] = gate.Scrub(failure.Err.Error())
			found[key{issuerKeysOld, subject}] = finding{now.Sub(failure.Since) >= window, fields}
		}
	}
}
