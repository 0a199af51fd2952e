package keysource

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/signet-kms/signet/client/jose"
	"github.com/signet-kms/signet/kms/clock"
	"github.com/signet-kms/signet/kms/internal/fairshare"
	"github.com/signet-kms/signet/kms/internal/outbound"
)

// Settings say where an issuer's keys come from. One of Pasted, JWKS and Discovery is set.
type Settings struct {
	Pasted    []string // each is PEM, a JWK or a JWK Set
	JWKS      []Server
	Discovery Server // the issuer's URL

	Issuer string     // the name that discovery may give in place of its URL
	Algs   []jose.Alg // the accepted algorithms; all of [Algs] if empty
}

// Server is a URL, with the CA certificates of its server in PEM, or "" for the system's.
type Server struct {
	URL, CA string
	Issuer  string // the only iss that its keys may sign, or "" for any; see [Source.For]
}

func (s Server) same(other Server) bool {
	return s.URL == other.URL && strings.TrimSpace(s.CA) == strings.TrimSpace(other.CA)
}

// Errors of [Source.Verify]. Each is wrapped in a text for operators.
var (
	ErrAlg         = errors.New("the algorithm is not accepted")
	ErrUnknownKey  = errors.New("the key is unknown")
	ErrSignature   = errors.New("the signature is wrong")
	ErrUnavailable = errors.New("the issuer's keys could not be fetched")
)

// Source has the keys of one issuer. It is safe for concurrent use.
type Source struct {
	algs   []jose.Alg
	pasted []key
	feeds  []*feed
	now    func() time.Time
	stop   context.CancelFunc // ends the fetches
}

// New checks the settings, and returns a source that has fetched nothing yet. Errors quote no setting.
func New(policy outbound.Policy, settings Settings) (*Source, error) {
	s := &Source{algs: settings.Algs, now: clock.Now}
	if len(s.algs) == 0 {
		s.algs = Algs()
	}
	for i, text := range settings.Pasted {
		keys, err := parsePasted(text)
		if err != nil {
			return nil, fmt.Errorf("item %d: %w", i+1, err)
		}
		if s.pasted = append(s.pasted, keys...); len(s.pasted) > maxKeys {
			return nil, fmt.Errorf("there are more than %d keys", maxKeys)
		}
	}
	servers, discovery := settings.JWKS, settings.Discovery.URL != ""
	if discovery {
		servers = []Server{settings.Discovery}
	}
	var ctx context.Context
	ctx, s.stop = context.WithCancel(context.Background())
	for _, server := range servers {
		if err := policy.CheckURL(server.URL); err != nil {
			return nil, err
		}
		client, err := outbound.New(policy, server.CA)
		if err != nil {
			return nil, fmt.Errorf("its CA: %w", err)
		}
		r := remote{client: client, server: server, discovery: discovery, issuer: settings.Issuer}
		s.feeds = append(s.feeds, newFeed(ctx, r, func() time.Time { return s.now() })) // tests replace s.now
	}
	return s, nil
}

// Close ends the fetches and waits for them. The source goes on verifying with the keys that it has.
func (s *Source) Close() {
	s.stop()
	for _, f := range s.feeds {
		f.Close()
		f.client.Close()
	}
}

// Refresh starts the fetches that are due, and does not wait for them. Call it every few seconds.
func (s *Source) Refresh() {
	for _, f := range s.feeds {
		f.Refresh()
	}
}

// For returns a view of the source without the servers of issuers other than iss. Only s needs to be closed.
func (s *Source) For(iss string) *Source {
	other := func(f *feed) bool { return f.server.Issuer != "" && f.server.Issuer != iss }
	if !slices.ContainsFunc(s.feeds, other) {
		return s
	}
	view := *s
	view.feeds = slices.DeleteFunc(slices.Clone(s.feeds), other)
	return &view
}

// Check is like Refresh, but waits, and returns the error of a failed fetch. It ignores the servers that have the URL
// and CA of one in except.
func (s *Source) Check(ctx context.Context, except ...Server) error {
	s.Refresh()
	for i, f := range s.feeds {
		if slices.ContainsFunc(except, f.server.same) {
			continue
		}
		done, _ := f.Refresh()
		switch err := cmp.Or(f.await(ctx, done), f.Load().Err); {
		case err != nil && len(s.feeds) > 1:
			return fmt.Errorf("item %d: %w", i+1, err)
		case err != nil:
			return err
		}
	}
	return nil
}

// Failure describes fetches that keep failing.
type Failure struct {
	Err     error
	Since   time.Time
	Expires time.Time // when the last good keys stop serving; zero if there never were any
}

// Failure returns the failure of the first server whose latest fetch failed, or nil.
func (s *Source) Failure() *Failure {
	for _, f := range s.feeds {
		if h := f.Load(); h.Err != nil {
			return &Failure{Err: h.Err, Since: h.Failing, Expires: h.Expires}
		}
	}
	return nil
}

// Provider returns the discovery document, or nil if the source does not use discovery. It waits only
// if it has none. Error: [ErrUnavailable].
func (s *Source) Provider(ctx context.Context) (*Provider, error) {
	if len(s.feeds) == 0 || !s.feeds[0].discovery {
		return nil, nil
	}
	f := s.feeds[0]
	h := f.Load()
	if h.Usable(s.now()) {
		return h.Keys.provider, nil
	}
	done, _ := f.Demand(h)
	err := f.await(ctx, done)
	if h = f.Load(); !h.Usable(s.now()) {
		return nil, fmt.Errorf("%w: %w", ErrUnavailable, cmp.Or(err, h.Err, errNotYet))
	}
	return h.Keys.provider, nil
}

// Verify checks a token's signature. It waits for a fetch only if none of its keys verifies the token.
// Errors: [ErrAlg], [ErrUnknownKey], [ErrSignature], [ErrUnavailable].
func (s *Source) Verify(ctx context.Context, t *jose.Token) error {
	_, err := s.Signer(ctx, nil, t)
	return err
}

// Signer is like Verify, and also returns the public key that signed the token, as SPKI DER. It checks
// signatures in a slot of the given job, so it can also return the errors of fairshare.Job.Acquire.
func (s *Source) Signer(ctx context.Context, cpu *fairshare.Job, t *jose.Token) ([]byte, error) {
	return s.SignerWithin(ctx, nil, cpu, t)
}

// SignerWithin is like Signer, but waits for fetches only as long as the budget allows.
func (s *Source) SignerWithin(ctx context.Context, budget *Budget, cpu *fairshare.Job, t *jose.Token) ([]byte, error) {
	if !Lists(s.algs, t.Header.Alg) {
		return nil, fmt.Errorf("%w: the token has %s, and the accepted ones are %v", ErrAlg, t.Header.Alg, s.algs)
	}
	if len(s.feeds) == 0 {
		signer, _, err := verify(cpu, t, s.pasted)
		return signer, err
	}
	seen := s.snapshot()
	signer, named, err := verify(cpu, t, s.keysOf(seen))
	if err == nil || fairshare.Rejected(err) {
		return signer, err
	}
	cpu.Release() // a batch must not keep its slot during a fetch

	// Even if the kid is known, the issuer may have replaced its key.
	fetches := make([]<-chan struct{}, len(s.feeds))
	for i, f := range s.feeds {
		fetches[i], _ = f.Demand(seen[i])
	}
	var unfinished, failed error
	for i, f := range s.feeds {
		unfinished = cmp.Or(unfinished, budget.await(ctx, f, fetches[i]))
		failed = cmp.Or(failed, f.Load().Err)
		if latest := s.snapshot(); !slices.Equal(latest, seen) {
			signer, named, err = verify(cpu, t, s.keysOf(latest))
			if err == nil || fairshare.Rejected(err) {
				return signer, err
			}
			seen = latest
		}
	}
	// During an outage, the last good key with the token's kid still decides.
	if unfinished != nil || failed != nil && !named {
		return nil, fmt.Errorf("%w: %w", ErrUnavailable, cmp.Or(unfinished, failed))
	}
	return nil, err
}

func (s *Source) snapshot() []*held {
	all := make([]*held, len(s.feeds))
	for i, f := range s.feeds {
		all[i] = f.Load()
	}
	return all
}

func (s *Source) keysOf(all []*held) (keys []key) {
	now := s.now()
	for _, h := range all {
		if h.Usable(now) {
			keys = append(keys, h.Keys.keys...)
		}
	}
	return keys
}

// verify tries the keys that may be the token's: where both have a kid, it must be the same. named
// reports whether the token's kid is among them.
func verify(cpu *fairshare.Job, t *jose.Token, keys []key) (signer []byte, named bool, err error) {
	release, err := cpu.Acquire()
	if err != nil {
		return nil, false, err
	}
	defer release()

	kid, tried := t.Header.KID, false
	var unfit error
	for _, k := range keys {
		if kid != "" && k.kid != "" && k.kid != kid {
			continue
		}
		named = named || kid != "" && k.kid == kid
		problem := k.unusable
		if problem == nil {
			problem = k.public.CheckVerify(t.Header.Alg)
		}
		if problem == nil && k.public.Verifies(t) {
			return k.spki, named, nil
		}
		tried, unfit = tried || problem == nil, cmp.Or(unfit, problem)
	}
	switch {
	case tried:
		return nil, named, fmt.Errorf("%w: no key of the issuer verifies it", ErrSignature)
	case unfit != nil:
		return nil, named, fmt.Errorf("%w: no key of the issuer fits alg %s and kid %q: %w", ErrUnknownKey, t.Header.Alg, kid, unfit)
	}
	return nil, named, fmt.Errorf("%w: none of the issuer's %d keys has the kid %q", ErrUnknownKey, len(keys), kid)
}
