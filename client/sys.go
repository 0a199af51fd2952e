package client

import (
	"context"
	"net/http"

	"github.com/go-json-experiment/json"

	"github.com/signet-kms/signet/client/wire"
)

// Sys provides the endpoints under sys/, such as node status, init, unseal and mounts.
// Node-specific calls (Init, InitStatus, SealStatus, Unseal, ResetUnseal, VerifyShare, Seal,
// Health, Leader, Metrics, GenerateRoot, Rekey) go only to the first configured address.
type Sys struct{ c *Client }

// Sys returns the API for sys/.
func (c *Client) Sys() Sys { return Sys{c} }

// InitStatus reports whether the server is initialized. It needs no token.
func (s Sys) InitStatus(ctx context.Context) (bool, error) {
	out, err := s.InitProgress(ctx)
	return out.Initialized, err
}

// InitProgress is like [Sys.InitStatus], but also shows an init that has not finished.
func (s Sys) InitProgress(ctx context.Context) (wire.InitStatus, error) {
	var out wire.InitStatus
	err := s.c.do(ctx, call{method: http.MethodGet, path: "sys/init", noToken: true, pinned: true}, &out)
	return out, err
}

// Init initializes the server and returns the shares and root token, which cannot be retrieved
// again. It needs no token.
//
// If the error matches [ErrOutcomeUnknown], the server may have been initialized although the
// shares and root token never arrived. In that case, wipe the server's data and start over.
func (s Sys) Init(ctx context.Context, shares, threshold int) (*wire.InitResponse, error) {
	return s.InitWith(ctx, wire.InitRequest{SecretShares: wire.IntOf(shares), SecretThreshold: wire.IntOf(threshold)})
}

// InitWith is like [Sys.Init], but takes the whole request, which can name PGP keys for the shares
// and the root token, and nodes for a standing join token. A server that is too old for those
// ignores them, and returns no join token.
func (s Sys) InitWith(ctx context.Context, req wire.InitRequest) (*wire.InitResponse, error) {
	cl := call{method: http.MethodPut, path: "sys/init", noToken: true, pinned: true, mutates: true, body: req}
	out := new(wire.InitResponse)
	if err := s.c.do(ctx, cl, out); err != nil {
		return nil, err
	}
	if len(out.Keys) < int(req.SecretShares.Value) || len(out.RecoveryKeys) < int(req.RecoveryShares.Value) || out.RootToken.Reveal() == "" {
		return nil, cl.badResponse("shares or root token are missing")
	}
	return out, nil
}

// SealStatus returns the node's seal status. It needs no token.
func (s Sys) SealStatus(ctx context.Context) (wire.SealStatus, error) {
	return s.sealStatus(ctx, call{method: http.MethodGet, path: "sys/seal-status", noToken: true, pinned: true})
}

// Unseal submits one share, in hex or base64, and returns the progress. It needs no token. A bad
// share does not count toward the threshold, and Unseal returns an [*Error] whose code starts with
// "share_".
func (s Sys) Unseal(ctx context.Context, share Secret) (wire.SealStatus, error) {
	return s.sealStatus(ctx, call{
		method: http.MethodPut, path: "sys/unseal", noToken: true, pinned: true, mutates: true, body: wire.UnsealRequest{Key: share},
	})
}

// ResetUnseal discards the shares submitted so far. It needs no token.
func (s Sys) ResetUnseal(ctx context.Context) (wire.SealStatus, error) {
	return s.sealStatus(ctx, call{
		method: http.MethodPut, path: "sys/unseal", noToken: true, pinned: true, mutates: true, body: wire.UnsealRequest{Reset: wire.BoolOf(true)},
	})
}

func (s Sys) sealStatus(ctx context.Context, cl call) (wire.SealStatus, error) {
	var out wire.SealStatus
	err := s.c.do(ctx, cl, &out)
	if err == nil && out.Type == "" {
		err = cl.badResponse("missing seal status")
	}
	return out, err
}

// VerifyShare checks an unseal share without counting it towards unsealing. It needs no token.
func (s Sys) VerifyShare(ctx context.Context, share Secret) (wire.VerifyShareData, error) {
	return fetch[wire.VerifyShareData](ctx, s.c, call{
		method: http.MethodPut, path: "sys/verify-share", noToken: true, pinned: true, body: wire.VerifyShareRequest{Key: share},
	})
}

// Seal seals the node at the first configured address, and never another one. It works during an outage, provided that
// the client already has a token which that node knows.
func (s Sys) Seal(ctx context.Context) error {
	return s.c.run(ctx, call{method: http.MethodPut, path: "sys/seal", pinned: true, mutates: true, unkeyed: true})
}

// Health returns the node's health, even if the node is sealed or a standby. The call needs no
// token. An unhealthy status is not an error.
func (s Sys) Health(ctx context.Context) (wire.Health, error) {
	var out wire.Health
	err := s.c.do(ctx, call{method: http.MethodGet, path: "sys/health", noToken: true, pinned: true, accept: isHealth}, &out)
	return out, err
}

// isHealth distinguishes a health response from a proxy error with the same status.
func isHealth(status int, body []byte) bool {
	switch status {
	case http.StatusTooManyRequests, http.StatusNotImplemented, http.StatusServiceUnavailable:
		var probe struct {
			Sealed *bool `json:"sealed"`
		}
		return json.Unmarshal(body, &probe) == nil && probe.Sealed != nil
	}
	return false
}

// Leader returns the current leader as known to the node. It needs no token.
func (s Sys) Leader(ctx context.Context) (wire.Leader, error) {
	var out wire.Leader
	err := s.c.do(ctx, call{method: http.MethodGet, path: "sys/leader", noToken: true, pinned: true}, &out)
	return out, err
}

// Mounts returns the mounts by path. Paths end with "/".
func (s Sys) Mounts(ctx context.Context) (wire.Mounts, error) {
	return fetch[wire.Mounts](ctx, s.c, call{method: http.MethodGet, path: "sys/mounts"})
}

// Metrics returns the metrics in the text format of Prometheus.
func (s Sys) Metrics(ctx context.Context) ([]byte, error) {
	got, err := s.c.send(ctx, call{method: http.MethodGet, path: "sys/metrics", pinned: true})
	if err != nil {
		return nil, err
	}
	return got.body, nil
}
