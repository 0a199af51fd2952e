package client

import (
	"context"
	"errors"
	"fmt"
	"regexp"
	"time"

	"github.com/signet-kms/signet/client/keycache"
	"github.com/signet-kms/signet/client/wire"
)

// earlyRefreshPause is the minimum time between two refreshes that callers start for the same reason.
const earlyRefreshPause = time.Second

// omitVersionAdvice matches the end of a server's message that is meant for callers who choose key_version themselves.
var omitVersionAdvice = regexp.MustCompile(`; (otherwise, )?omit key_version.*`)

// rejectsVersion reports whether err means that a signer's version can't sign.
func rejectsVersion(err error) bool {
	return hasCode(err, wire.VersionState, wire.VersionTooOld, wire.VersionTooNew, wire.KeyDeleted, wire.KeyNotFound)
}

// followRejection refreshes the key set after the server has rejected a version. It returns the server's error, with
// advice that a user of a key set can follow.
func (s *KeySet) followRejection(ctx context.Context, version int, err error) error {
	rejection, ok := errors.AsType[*Error](err)
	if !ok {
		return err
	}

	reworded := *rejection
	reworded.Errors = nil
	for _, message := range rejection.Errors {
		reworded.Errors = append(reworded.Errors, omitVersionAdvice.ReplaceAllString(message, ""))
	}

	successor, _ := s.signerOtherThan(ctx, version) // OnError reports a failed refresh
	if successor != nil {
		reworded.Errors = append(reworded.Errors, fmt.Sprintf(
			"the key set has switched to version %d, so call Current and build the token again", successor.version))
	}
	return &reworded
}

// signerOtherThan returns the signing version. If there is none, or if it is the rejected one, it refreshes early.
func (s *KeySet) signerOtherThan(ctx context.Context, rejected int) (*Signer, error) {
	for refreshes := 0; ; refreshes++ {
		state := s.cache.Load()
		stale := s.checkFresh(state)
		signer := state.Keys.signer

		// It can take two refreshes, because one that is already running may have read the key before it changed.
		// During an outage, a second one would only double the wait.
		exhausted := refreshes == 2 || (refreshes == 1 && isOutage(state.Err))

		switch {
		case stale == nil && signer != nil && signer.version != rejected:
			return signer, nil
		case exhausted && stale != nil:
			return nil, stale
		case exhausted:
			return nil, fmt.Errorf("the key %s has no active version to sign with: %w", s.name, ErrNotASigningKey)
		}

		err := awaitRefresh(ctx, s.refreshEarly(state, rejected))
		if err != nil && stale != nil {
			return nil, fmt.Errorf("%w; stopped waiting for a refresh: %w", stale, err)
		}
		if err != nil {
			return nil, err
		}
	}
}

// refreshEarly starts a refresh for a caller that can't sign with the state seen, unless another caller has just done
// so. The first rejection of the signing version always starts one. The result is as for [awaitRefresh].
func (s *KeySet) refreshEarly(seen *keycache.State[jwtKeys], rejected int) <-chan struct{} {
	s.mu.Lock()
	defer s.mu.Unlock()

	signer := seen.Keys.signer
	newlyRejected := signer != nil && signer.version == rejected && rejected != s.demandedFor
	if !newlyRejected && time.Since(s.demanded) < earlyRefreshPause {
		done, _ := s.cache.Refresh()
		return done
	}

	done, started := s.cache.Demand(seen)
	if started {
		s.demanded = time.Now()
		s.demandedFor = rejected
	}
	return done
}
