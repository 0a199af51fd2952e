package verify

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"sync"
	"sync/atomic"
	"time"

	"github.com/go-json-experiment/json"

	"github.com/signet-kms/signet/client/jose"
)

// Limits of a keySource.
const (
	askInterval = 10 * time.Second // between fetches for unknown keys, and the longest pause after a failure
	maxStale    = 24 * time.Hour   // how long keys serve after the last successful fetch
)

// keySource keeps an issuer's keys current. A timer starts each fetch, so that a service drops a compromised
// key even while it has no requests.
type keySource struct {
	remote  *remote
	issuer  string
	current atomic.Pointer[fetchedKeys] // never nil
	fetched func()                      // called after each successful fetch; must not block

	discovery, jwks document // only the running fetch uses them; discovery.url is empty with JWKSURL

	mu       sync.Mutex
	fetching <-chan struct{} // closed when the running fetch ends; nil if none runs
	timer    *time.Timer
	due      time.Time     // when the timer fires
	asked    time.Time     // when an unknown key last started a fetch
	failure  error         // of the last fetch
	pause    time.Duration // after the last fetch, if that failed
}

type fetchedKeys struct {
	keySet
	until time.Time // when they stop serving
}

func newKeySource(r *remote, issuer, jwksURL string, fetched func()) *keySource {
	s := &keySource{remote: r, issuer: issuer, fetched: fetched, jwks: document{url: jwksURL}}
	if jwksURL == "" {
		s.discovery.url = below(issuer, ".well-known/openid-configuration")
	}
	s.current.Store(&fetchedKeys{})
	s.mu.Lock()
	defer s.mu.Unlock()
	s.timer = time.AfterFunc(0, func() { s.start(false) })
	return s
}

// stop stops the timer. Close the remote first, or a running fetch would set it again.
func (s *keySource) stop() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.timer.Stop()
}

func (s *keySource) knownHeader(segment string) *jose.Header {
	return s.current.Load().headers[segment]
}

// checkSignature returns nil if one of the issuer's keys has signed t.
func (s *keySource) checkSignature(ctx context.Context, t *jose.Token) error {
	var signed bool
	found, err := s.await(ctx, func(set *keySet) (found bool) {
		found, signed = set.check(t)
		return found
	})
	switch {
	case err != nil:
		return err
	case !found && t.Header.Alg.Symmetric():
		return refuse(UnknownKey, "it is signed with a shared secret, which is never published: only Signet can verify it, at jwt/verify")
	case !found:
		return refuse(UnknownKey, "the issuer publishes no key for it")
	case !signed:
		return refuse(BadSignature, "the key that it names has not signed it")
	}
	return nil
}

// await reports whether the keys satisfy has. If they do not, it waits for newer ones as far as the limit on
// fetches allows. Error: ErrUnavailable, if the last fetch has failed, so that the issuer may have other keys.
func (s *keySource) await(ctx context.Context, has func(*keySet) bool) (bool, error) {
	for last, fetches := false, 0; ; fetches++ {
		keys := s.current.Load()
		if time.Now().Before(keys.until) && has(&keys.keySet) {
			return true, nil
		}
		if last {
			return false, s.failed()
		}
		done, started := s.start(true)
		if done == nil && keys == s.current.Load() {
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

func (s *keySource) failed() error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.failure == nil {
		return nil
	}
	return unavailable(fmt.Errorf("fetching the issuer's keys: %w", s.failure))
}

// start returns the channel of the running fetch. If there is none, it starts one that is due, or that may come
// early for an unknown key. Otherwise done is nil.
func (s *keySource) start(unknownKey bool) (done <-chan struct{}, started bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	switch now := time.Now(); {
	case s.fetching != nil:
		return s.fetching, false
	case !now.Before(s.due):
	case unknownKey && now.Sub(s.asked) >= askInterval:
		s.asked = now
	default:
		return nil, false
	}
	s.fetching = s.remote.spawn(func() { s.finish(s.fetch()) })
	return s.fetching, true
}

// finish records the outcome of a fetch, and schedules the next.
func (s *keySource) finish(err error) {
	s.mu.Lock()
	before := s.failure
	s.fetching, s.failure = nil, err
	if err == nil {
		s.pause, s.due = 0, s.jwks.expires
	} else {
		s.pause = min(max(2*s.pause, time.Second), askInterval)
		s.due = time.Now().Add(s.pause)
	}
	s.timer.Reset(time.Until(s.due))
	s.mu.Unlock()
	s.remote.report("fetch the issuer's keys", before, err)
}

func (s *keySource) fetch() error {
	if s.discovery.url != "" && !time.Now().Before(s.discovery.expires) {
		// The keys may be served elsewhere, so a known URL is tried even if discovery fails.
		if err := s.discovery.refresh(s.remote, s.discover); err != nil && s.jwks.url == "" {
			return err
		}
	}
	set := s.current.Load().keySet
	err := s.jwks.refresh(s.remote, func(body []byte) (err error) {
		set, err = parseKeySet(body)
		return err
	})
	if err == nil {
		s.current.Store(&fetchedKeys{set, time.Now().Add(maxStale)})
		s.fetched()
		return nil
	}
	s.discovery.expires = time.Time{} // the keys may have moved
	if e, ok := errors.AsType[*statusError](err); ok && e.status == http.StatusNotFound && e.code == "not_found" {
		// Signet itself says that the issuer is gone. Any other 404 may be a proxy's, while Signet is down.
		s.current.Store(&fetchedKeys{})
		s.jwks.etag = ""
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
		return errors.New("this is not an issuer's metadata")
	}
	if metadata.Issuer != s.issuer {
		return fmt.Errorf("the issuer's URL is %.200q, not %q: give that to New, with a JWKSURL if the service cannot reach it", metadata.Issuer, s.issuer)
	}
	if err := checkURL("its jwks_uri", metadata.JWKSURI); err != nil {
		return err
	}
	if metadata.JWKSURI != s.jwks.url {
		s.jwks = document{url: metadata.JWKSURI}
	}
	return nil
}
