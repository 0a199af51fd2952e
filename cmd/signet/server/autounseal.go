//go:build linux || darwin

package server

import (
	"context"
	"sync"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/signet-kms/signet/cmd/signet/server/config"
	"github.com/signet-kms/signet/kms"
	"github.com/signet-kms/signet/seal"
)

// startAutoUnseal unseals the node in the background and renews the transit seals' tokens, until
// stop is called.
func startAutoUnseal(ctx context.Context, cfg *config.Config, logger hclog.Logger, service *kms.Service) (stop func()) {
	ctx, cancel := context.WithCancel(ctx)
	var running sync.WaitGroup
	running.Go(func() { service.Sealing.AutoUnseal(ctx) })
	for _, t := range cfg.RenewedSeals {
		// Shutdown doesn't wait for this, because the token's file may be on a hung volume.
		go t.KeepToken(ctx, tokenLogger(logger.With("name", t.Name())))
	}
	return func() {
		cancel()
		running.Wait()
	}
}

// tokenLogger returns a callback that logs warnings about a transit seal's token. A new warning is
// logged at once, and an unchanged warning once an hour.
func tokenLogger(logger hclog.Logger) func(seal.TokenStatus) {
	var last string
	var loggedAt time.Time
	return func(s seal.TokenStatus) {
		switch {
		case s.Warning == "" && last != "":
			logger.Info("the transit seal's token is healthy again")
		case s.Warning != "" && (s.Warning+s.Detail != last || time.Since(loggedAt) >= time.Hour):
			args := []any{"why", s.Warning}
			if s.Detail != "" {
				args = append(args, "error", s.Detail)
			}
			if ttl, ok := s.TTL(); ok {
				args = append(args, "expires_in", ttl.Round(time.Second).String())
			}
			logger.Warn("auto-unseal may fail at the next start because of the transit seal's token", args...)
			loggedAt = time.Now()
		}
		last = s.Warning + s.Detail
	}
}
