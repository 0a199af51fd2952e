package client

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"slices"
	"time"

	"github.com/signet-kms/signet/client/jose"
)

const (
	// outageStartWait limits the first read under [KeySetOptions.StartDuringOutage]. A client with several addresses
	// would otherwise delay the service's start for its whole timeout.
	outageStartWait = 5 * time.Second

	// outageRetry is the time between the reads of a key set that has no usable keys during an outage.
	outageRetry = 2 * time.Second
)

// isOutage reports whether a read that failed with err can succeed later without a change to the service's settings.
func isOutage(err error) bool {
	if response, ok := errors.AsType[*Error](err); ok {
		serverFailed := response.Status >= http.StatusInternalServerError
		return serverFailed || errors.Is(err, ErrUnavailable) || errors.Is(err, ErrRateLimited)
	}

	network, ok := errors.AsType[*NetworkError](err)
	if !ok {
		return errors.Is(err, context.DeadlineExceeded)
	}

	// Docker and headless Kubernetes Services remove a name from DNS while its containers are down.
	if _, lookupFailed := errors.AsType[*net.DNSError](err); lookupFailed {
		return true
	}

	// This is how crypto/tls reports an alert from the server, for example about a missing client certificate.
	operation, ok := errors.AsType[*net.OpError](err)
	handshakeRejected := ok && operation.Op == "remote error"

	return !handshakeRejected && !misconfigured(network.Err) && !errors.Is(err, ErrBadAnswer)
}

// outagePause returns how long a key set without usable keys waits after a read has failed with err.
func outagePause(err error) time.Duration {
	if response, ok := errors.AsType[*Error](err); ok {
		return max(outageRetry, response.RetryAfter)
	}
	return outageRetry
}

// checkKnownAlgorithm rejects an algorithm that fits no key. That is all that a key set can check without its key.
func checkKnownAlgorithm(alg jose.Alg) error {
	supported := slices.DeleteFunc(jose.Algs(), jose.Alg.Symmetric)
	if slices.Contains(supported, alg) {
		return nil
	}
	return fmt.Errorf("%w: a key set can't sign with the algorithm %q; use one of %v", ErrSignerOptions, alg, supported)
}
