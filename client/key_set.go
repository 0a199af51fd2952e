package client

import (
	"bytes"
	"context"
	"crypto"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"sync"
	"time"

	"github.com/signet-kms/signet/client/jose"
	"github.com/signet-kms/signet/client/keycache"
	"github.com/signet-kms/signet/client/wire"
)

// ErrKeySetStale means that a [KeySet] hasn't been able to read its key for longer than [KeySetOptions.MaxStale],
// or that it started during an outage and hasn't read its key yet.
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

	mu          sync.Mutex // guards the fields below
	demanded    time.Time  // when a caller last started a refresh early
	demandedFor int        // the rejected version that caused that refresh, or 0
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

	// StartDuringOutage makes [Transit.KeySet] return an empty key set instead of an error if Signet is unreachable,
	// sealed, or overloaded. It waits for Signet for at most five seconds, or until the deadline of its context.
	//
	// Until a refresh succeeds, the key set responds with 503, and its methods return [ErrKeySetStale]. Set OnError
	// too, because a mistake such as a wrong key name can then show only after Signet returns.
	StartDuringOutage bool
}

// KeySet reads a transit key, and keeps reading it in the background until [KeySet.Close]. alg is the algorithm of
// your tokens, as for [Signer.SignJWS]. ctx limits only the first read.
//
// The client needs the read capability on MOUNT/keys/NAME, and update on MOUNT/sign/NAME. Errors include
// [ErrNotFound], [ErrNotASigningKey], and [ErrSignerOptions]. If Signet is down, the error matches [ErrUnavailable],
// unless you set [KeySetOptions.StartDuringOutage].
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
		Now:       time.Now,
		Automatic: true,
	})

	done, _ := s.cache.Refresh()
	err := awaitRefresh(ctx, done)
	if err == nil {
		err = s.cache.Load().Err
	}
	if options.StartDuringOutage && isOutage(err) {
		err = checkKnownAlgorithm(s.alg)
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
	if !rejectsVersion(err) {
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
//
// The signer never changes its version, because your token already has its kid. If Signet rejects that version, the
// signature fails, and the key set refreshes before it returns the error. The next call of Current then returns the
// version's successor.
func (s *KeySet) Current(ctx context.Context) (*Signer, error) { return s.signerOtherThan(ctx, 0) }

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
// to the internet. Like an issuer's JWKS, it allows requests from any origin, unless your own middleware has already
// set Access-Control-Allow-Origin.
func (s *KeySet) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	if w.Header().Get("Access-Control-Allow-Origin") == "" {
		w.Header().Set("Access-Control-Allow-Origin", "*")
	}
	w.Header().Set("X-Content-Type-Options", "nosniff")

	if r.Method == http.MethodOptions {
		w.Header().Set("Access-Control-Allow-Methods", "GET, HEAD")
		w.Header().Set("Access-Control-Allow-Headers", "If-None-Match")
		w.Header().Set("Access-Control-Max-Age", "86400")
		w.Header().Set("Allow", "GET, HEAD, OPTIONS")
		w.WriteHeader(http.StatusNoContent)
		return
	}
	if r.Method != http.MethodGet && r.Method != http.MethodHead {
		w.Header().Set("Allow", "GET, HEAD, OPTIONS")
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
	if first := next.Due.IsZero(); first && s.options.StartDuringOutage {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, outageStartWait)
		defer cancel()
	}

	key, err := s.transit.ReadKey(ctx, s.name)
	now := time.Now()
	next.Due = now.Add(s.options.RefreshInterval)
	if isOutage(err) && !next.Usable(now) {
		next.Due = now.Add(min(s.options.RefreshInterval, outagePause(err)))
	}

	deleted := hasCode(err, wire.NotFound, wire.KeyNotFound, wire.KeyDeleted)
	if err != nil && !deleted {
		return err
	}

	if err == nil {
		next.Keys, err = s.transit.jwtKeys(key, s.alg, now.Add(-publishIntervals*s.options.RefreshInterval))
	}
	if err != nil && next.Expires.IsZero() {
		// The key set has never worked, so its name or algorithm may be wrong. An empty JWKS would make verifiers
		// drop the keys that they got from the service's other instances.
		return err
	}
	if err != nil {
		next.Keys = jwtKeys{jwks: jose.AppendJWKS(nil)}
	}
	if next.Keys.signer != nil {
		next.Keys.signer.keySet = s
	}

	// Round selects the wall clock, because the monotonic clock stops while the host is suspended.
	next.Expires = next.Due.Add(s.options.MaxStale).Round(0)
	return err
}

// checkFresh returns [ErrKeySetStale], with its cause, if state is too old to use.
func (s *KeySet) checkFresh(state *keycache.State[jwtKeys]) error {
	if state.Usable(time.Now()) {
		return nil
	}

	err := fmt.Errorf("%s: %w", s.name, ErrKeySetStale)
	if state.Expires.IsZero() {
		err = fmt.Errorf("%w, because it hasn't been able to read the key since it started", err)
	}
	if state.Err != nil {
		err = fmt.Errorf("%w: %w", err, state.Err)
	}
	return err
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
