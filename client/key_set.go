package client

import (
	"bytes"
	"context"
	"crypto"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"time"

	"github.com/signet-kms/signet/client/jose"
	"github.com/signet-kms/signet/client/keycache"
	"github.com/signet-kms/signet/client/wire"
)

// ErrKeySetStale means that a [KeySet] hasn't been able to read its key for longer than [KeySetOptions.MaxStale].
var ErrKeySetStale = errors.New("the key set is out of date")

// publishIntervals is the number of refresh intervals for which a version is published before it signs: one for all
// instances of the service to read it, one for cached copies of the JWKS to expire, and one as a margin.
const publishIntervals = 3

// KeySet signs JWTs with a transit key, follows the key's rotations, and serves its public keys as a JWKS. It is for a
// service that builds its own tokens. The packages golangjwt and gojose connect it to those libraries. It is safe for
// concurrent use.
//
// The JWKS contains the pending, active, and retired versions among the key's newest 100, except those below
// min_decryption_version. A version that is suspended, compromised, or destroyed leaves the JWKS at the next refresh.
//
// A new version is published before it signs. The key set keeps signing with the previous version until the key's lead
// time has passed, and for at least three refresh intervals. It switches sooner only if the previous version can no
// longer sign, for example because it is compromised.
type KeySet struct {
	transit Transit
	name    string
	alg     jose.Alg
	options KeySetOptions

	cache *keycache.Cache[jwtKeys]
	stop  context.CancelFunc
}

// KeySetOptions configures [Transit.KeySet]. The zero value is usable.
type KeySetOptions struct {
	// RefreshInterval is how often the key is read, and how long verifiers may cache the JWKS. The default is 30
	// seconds, and the minimum is one second.
	RefreshInterval time.Duration

	// MaxStale is how long the key set keeps using its last copy of the key after a refresh was due. It limits how long
	// a compromise can go unnoticed while Signet is unreachable. The default is one hour.
	MaxStale time.Duration

	// OnError, if it is set, is called whenever a refresh fails. It must not block or call the key set.
	OnError func(error)
}

// KeySet reads a transit key, and keeps reading it in the background until [KeySet.Close]. alg is the algorithm of
// your tokens, as for [Signer.SignJWS]. ctx limits only the first read.
//
// The client needs the read capability on MOUNT/keys/NAME, and update on MOUNT/sign/NAME. Errors include
// [ErrNotFound], [ErrNotASigningKey], and [ErrSignerOptions].
func (t Transit) KeySet(ctx context.Context, name, alg string, options KeySetOptions) (*KeySet, error) {
	options.RefreshInterval = orDefault(options.RefreshInterval, 30*time.Second)
	options.MaxStale = orDefault(options.MaxStale, time.Hour)
	if options.RefreshInterval < time.Second {
		return nil, fmt.Errorf("the RefreshInterval is %v, but it must be at least one second", options.RefreshInterval)
	}

	// Refreshes don't inherit the values of ctx, so that they don't appear in the trace of the first read.
	background, stop := context.WithCancel(context.Background())
	s := &KeySet{transit: t, name: name, alg: jose.Alg(alg), options: options, stop: stop}
	s.cache = keycache.New(background, keycache.Options[jwtKeys]{
		Fetch: func(next *keycache.State[jwtKeys]) error { return s.refresh(background, next) },
		Report: func(_, err error) {
			if err != nil && background.Err() == nil && options.OnError != nil {
				options.OnError(err)
			}
		},
		Now:         time.Now,
		DemandEvery: time.Second,
		Automatic:   true,
	})

	done, _ := s.cache.Refresh()
	err := awaitRefresh(ctx, done)
	if err == nil {
		err = s.cache.Load().Err
	}
	if err != nil {
		s.Close()
		return nil, err
	}
	return s, nil
}

// Close stops the background refreshes. Don't use the key set afterward.
func (s *KeySet) Close() {
	s.stop()
	s.cache.Close()
}

// Algorithm returns the algorithm that the JWKS declares, and that tokens must therefore use.
func (s *KeySet) Algorithm() string { return string(s.alg) }

// Sign calls sign with the version that signs now, and returns its result. sign builds one token, with key.KeyID() as
// its kid, and returns or wraps the error of key. If that version has just lost the right to sign, Sign refreshes the
// key set and calls sign once more with the version's successor. key.Sign uses ctx, so don't keep key.
func (s *KeySet) Sign(ctx context.Context, sign func(key *Signer) ([]byte, error)) ([]byte, error) {
	key, err := s.Current(ctx)
	if err != nil {
		return nil, err
	}

	token, err := sign(key.withContext(ctx))
	if !hasCode(err, wire.VersionState, wire.VersionTooOld, wire.VersionTooNew, wire.KeyDeleted, wire.KeyNotFound) {
		return token, err
	}

	successor, _ := s.signerOtherThan(ctx, key.version)
	if successor == nil {
		return nil, err // the server's error says why the version can't sign
	}
	return sign(successor.withContext(ctx))
}

// Current returns the version that signs now. Call it for each token, and prefer [KeySet.Sign] where you can. If no
// version can sign, for example because the key is suspended, the error matches [ErrNotASigningKey].
func (s *KeySet) Current(ctx context.Context) (*Signer, error) { return s.signerOtherThan(ctx, 0) }

// signerOtherThan returns the signing version. If there is none, or if it is the rejected one, it refreshes early.
func (s *KeySet) signerOtherThan(ctx context.Context, rejected int) (*Signer, error) {
	// It can take two refreshes, because one that is already running may have read the key before it changed.
	for refreshes := 0; ; refreshes++ {
		state := s.cache.Load()
		stale := s.checkFresh(state)
		signer := state.Keys.signer

		switch {
		case stale == nil && signer != nil && signer.version != rejected:
			return signer, nil
		case refreshes == 2 && stale != nil:
			return nil, stale
		case refreshes == 2:
			return nil, fmt.Errorf("the key %s has no active version to sign with: %w", s.name, ErrNotASigningKey)
		}

		done, _ := s.cache.Demand(state)
		if err := awaitRefresh(ctx, done); err != nil {
			return nil, err
		}
	}
}

// JWKS returns the public keys as a JSON Web Key Set (RFC 7517, section 5), or [ErrKeySetStale]. It makes no request.
func (s *KeySet) JWKS() ([]byte, error) {
	state := s.cache.Load()
	if err := s.checkFresh(state); err != nil {
		return nil, err
	}
	return bytes.Clone(state.Keys.jwks), nil
}

// PublicKeys returns the keys of the JWKS by their kid, or [ErrKeySetStale]. Use it if your service verifies its own
// tokens. It makes no request.
func (s *KeySet) PublicKeys() (map[string]crypto.PublicKey, error) {
	state := s.cache.Load()
	if err := s.checkFresh(state); err != nil {
		return nil, err
	}
	return maps.Clone(state.Keys.public), nil
}

// ServeHTTP serves the JWKS, or responds with 503 if the key set is stale. It never calls Signet, so you can expose it
// to the internet.
func (s *KeySet) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	if r.Method != http.MethodGet && r.Method != http.MethodHead {
		w.Header().Set("Allow", "GET, HEAD")
		http.Error(w, "use GET to read the public keys", http.StatusMethodNotAllowed)
		return
	}

	jwks, err := s.JWKS()
	if err != nil {
		w.Header().Set("Cache-Control", "no-store")
		http.Error(w, "the public keys are unavailable", http.StatusServiceUnavailable)
		return
	}

	w.Header().Set("Content-Type", "application/json")
	w.Header().Set("Cache-Control", fmt.Sprintf("public, max-age=%d", s.options.RefreshInterval/time.Second))
	_, _ = w.Write(jwks) // an error means that the verifier has disconnected
}

// refresh reads the key into next. If Signet doesn't say what the key is now, next keeps the previous versions.
func (s *KeySet) refresh(ctx context.Context, next *keycache.State[jwtKeys]) error {
	key, err := s.transit.ReadKey(ctx, s.name)
	now := time.Now()
	next.Due = now.Add(s.options.RefreshInterval)

	deleted := hasCode(err, wire.NotFound, wire.KeyNotFound, wire.KeyDeleted)
	if err != nil && !deleted {
		return err
	}

	if err == nil {
		next.Keys, err = s.transit.jwtKeys(key, s.alg, now.Add(-publishIntervals*s.options.RefreshInterval))
	}
	if err != nil {
		next.Keys = jwtKeys{jwks: jose.AppendJWKS(nil)}
	}

	// Round selects the wall clock, because the monotonic clock stops while the host is suspended.
	next.Expires = next.Due.Add(s.options.MaxStale).Round(0)
	return err
}

// checkFresh returns [ErrKeySetStale], with its cause, if state is too old to use.
func (s *KeySet) checkFresh(state *keycache.State[jwtKeys]) error {
	switch {
	case state.Usable(time.Now()):
		return nil
	case state.Err == nil:
		return fmt.Errorf("%s: %w", s.name, ErrKeySetStale)
	}
	return fmt.Errorf("%s: %w: %w", s.name, ErrKeySetStale, state.Err)
}

// awaitRefresh waits until done is closed. A nil channel means that no refresh is running.
func awaitRefresh(ctx context.Context, done <-chan struct{}) error {
	if done == nil {
		return nil
	}

	select {
	case <-done:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}
