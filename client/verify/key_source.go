package verify

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"time"

	"github.com/go-json-experiment/json"

	"github.com/signet-kms/signet/client/jose"
	"github.com/signet-kms/signet/client/keycache"
)

// askInterval is the minimum time between fetches that tokens cause, and the longest pause after a failure.
const askInterval = 10 * time.Second

// keySource keeps an issuer's keys current. A timer starts each fetch, so that a service drops a compromised
// key even while it has no requests.
type keySource struct {
	remote  *remote
	issuer  string
	cache   *keycache.Cache[keySet]
	fetched func() // called after each successful fetch; must not block

	// Only the running fetch uses these fields.
	discovery, jwks document      // discovery.url is empty with JWKSURL
	pause           time.Duration // after the last fetch, if that failed
}

func newKeySource(r *remote, issuer, jwksURL string, fetched func()) *keySource {
	s := &keySource{remote: r, issuer: issuer, fetched: fetched, jwks: document{url: jwksURL}}
	if jwksURL == "" {
		s.discovery.url = below(issuer, ".well-known/openid-configuration")
	}
	s.cache = keycache.New(r.ctx, keycache.Options[keySet]{Fetch: s.update, Report: s.report, Now: time.Now, DemandEvery: askInterval, Automatic: true})
	s.cache.Refresh()
	return s
}

func (s *keySource) knownHeader(segment string) *jose.Header {
	return s.cache.Load().Keys.headers[segment]
}

// checkSignature returns nil if one of the issuer's keys has signed t.
func (s *keySource) checkSignature(ctx context.Context, t *jose.Token) error {
	var found bool
	signed, err := s.await(ctx, func(set *keySet) (signed bool) {
		found, signed = set.check(t)
		return signed // even if the kid is known, the issuer may have replaced its key
	})
	switch {
	case err != nil && (!found || ctx.Err() != nil): // during an outage, the last good key with this kid still decides
		return err
	case !found && t.Header.Alg.Symmetric():
		return refuse(UnknownKey, "it is signed with a shared secret, which is never published: only Signet can verify it, at jwt/verify")
	case !found:
		return refuse(UnknownKey, "its signing key isn't in the issuer's JWKS")
	case !signed:
		return refuse(BadSignature, "its signature doesn't match the issuer's key")
	}
	return nil
}

// await reports whether the keys satisfy has. If they do not, it waits for newer ones as far as the limit on
// fetches allows. Error: ErrUnavailable, if the last fetch has failed, so that the issuer may have other keys.
func (s *keySource) await(ctx context.Context, has func(*keySet) bool) (bool, error) {
	for last, fetches := false, 0; ; fetches++ {
		state := s.cache.Load()
		if state.Usable(time.Now()) && has(&state.Keys) {
			return true, nil
		}
		if last {
			return false, s.failed()
		}
		done, started := s.cache.Refresh()
		if done == nil {
			done, started = s.cache.Demand(state)
		}
		if done == nil && state == s.cache.Load() {
			return false, s.failed()
		}
		if done != nil {
			if err := s.remote.wait(ctx, done); err != nil {
				return false, err
			}
		}
		// A fetch that was already running may have begun before the key was published.
		last = started || fetches > 0 || s.failed() != nil
	}
}

// failed returns ErrUnavailable if the last fetch has failed or the Verifier is closed, and otherwise nil.
func (s *keySource) failed() error {
	if s.remote.ctx.Err() != nil {
		return unavailable(errClosed)
	}
	if err := s.cache.Load().Err; err != nil {
		return unavailable(fmt.Errorf("fetching the issuer's keys: %w", err))
	}
	return nil
}

// update fetches the keys, and schedules the next fetch.
func (s *keySource) update(next *keycache.State[keySet]) error {
	err := s.fetch(next)
	if err == nil {
		s.pause, next.Due = 0, s.jwks.expires
	} else {
		s.pause = min(max(2*s.pause, time.Second), askInterval)
		next.Due = time.Now().Add(s.pause)
	}
	return err
}

func (s *keySource) report(previous, latest error) {
	s.remote.report("fetch the issuer's keys", previous, latest)
}

func (s *keySource) fetch(next *keycache.State[keySet]) error {
	if s.discovery.url != "" && !time.Now().Before(s.discovery.expires) {
		// The keys may be served elsewhere, so a known URL is tried even if discovery fails.
		if err := s.discovery.refresh(s.remote, s.discover); err != nil && s.jwks.url == "" {
			return err
		}
	}
	set := next.Keys
	err := s.jwks.refresh(s.remote, func(body []byte) (err error) {
		set, err = parseKeySet(body)
		return err
	})
	if err == nil {
		next.Keep(set, time.Now())
		s.fetched()
		return nil
	}
	s.discovery.expires = time.Time{} // the keys may have moved
	if e, ok := errors.AsType[*statusError](err); ok && e.status == http.StatusNotFound && e.code == "not_found" {
		// Signet itself says that the issuer is gone. Any other 404 may be a proxy's, while Signet is down.
		next.Keys, next.Expires, s.jwks.etag = keySet{}, time.Time{}, ""
	}
	return err
}

// discover takes the URL of the keys from the issuer's metadata (OpenID Connect Discovery 1.0, section 4.3).
func (s *keySource) discover(body []byte) error {
	var metadata struct {
		Issuer  string `json:"issuer"`
		JWKSURI string `json:"jwks_uri"`
	}
	if json.Unmarshal(body, &metadata) != nil {
		return errors.New("the response isn't an issuer's discovery document")
	}
	if metadata.Issuer != s.issuer {
		return fmt.Errorf("the issuer's URL is %.200q, not %q; pass the first URL to New, "+
			"and add JWKSURL if the service can't reach it", metadata.Issuer, s.issuer)
	}
	if err := checkURL("its jwks_uri", metadata.JWKSURI); err != nil {
		return err
	}
	if metadata.JWKSURI != s.jwks.url {
		s.jwks = document{url: metadata.JWKSURI}
	}
	return nil
}
