package operatorcmd

import (
	"context"
	"errors"
	"time"

	"github.com/signet-kms/signet/client"
	"github.com/signet-kms/signet/client/wire"
)

const (
	// dnsPatience is twice as long as Kubernetes's DNS caches the answer that a name doesn't exist.
	dnsPatience      = time.Minute
	dnsRetryInterval = 2 * time.Second
)

// awaitDNS repeats an attempt to initialize the server for as long as a name in its retry_join doesn't resolve, up to
// dnsPatience. The limit never interrupts an attempt, because the response may contain the only copy of the shares.
func awaitDNS(
	ctx context.Context, note func(string), attempt func() (*wire.InitResponse, error),
) (*wire.InitResponse, error) {
	deadline := time.Now().Add(dnsPatience)
	out, err := attempt()
	if peerUnresolved(err) {
		note("waiting up to a minute for DNS, because a host name in the server's retry_join doesn't resolve yet")
	}

	for peerUnresolved(err) && time.Now().Before(deadline) {
		select {
		case <-time.After(dnsRetryInterval):
		case <-ctx.Done():
			return nil, ctx.Err()
		}
		out, err = attempt()
	}
	return out, err
}

// peerUnresolved reports whether the server itself said that it initialized nothing because of DNS. No other error
// allows a retry. In particular, a request without a response may have created the cluster.
func peerUnresolved(err error) bool {
	rejection, ok := errors.AsType[*client.Error](err)
	return ok && rejection.Subcode == wire.SubcodePeerUnresolved && !errors.Is(err, client.ErrOutcomeUnknown)
}
