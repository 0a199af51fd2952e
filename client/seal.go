package client

import (
	"context"
	"net/http"

	"github.com/signet-kms/signet/client/wire"
)

// MigrateSeal changes how the root key is wrapped for auto-unseal. The argument "to" selects a seal
// type from the node's configuration; if it is empty, the key is wrapped with every configured
// seal. The type "shamir" turns auto-unseal off, so that only shares can unseal the server.
//
// The request goes only to the client's first address, because nodes may have different seal
// configurations. It requires sudo on sys/migrate-seal.
func (s Sys) MigrateSeal(ctx context.Context, to string) (wire.SealMigration, error) {
	return fetch[wire.SealMigration](ctx, s.c, call{
		method: http.MethodPost, path: "sys/migrate-seal", pinned: true, mutates: true, body: wire.MigrateSealRequest{To: to},
	})
}

// InitRecovery is like [Sys.Init] for a server configured for auto-unseal. It returns recovery
// shares in RecoveryKeys.
func (s Sys) InitRecovery(ctx context.Context, shares, threshold int) (*wire.InitResponse, error) {
	cl := call{method: http.MethodPut, path: "sys/init", noToken: true, pinned: true, mutates: true, body: wire.InitRequest{
		RecoveryShares: wire.IntOf(shares), RecoveryThreshold: wire.IntOf(threshold),
	}}
	out := new(wire.InitResponse)
	if err := s.c.do(ctx, cl, out); err != nil {
		return nil, err
	}
	if len(out.RecoveryKeys) != shares || out.RootToken.Reveal() == "" {
		return nil, cl.badResponse("recovery shares or root token are missing")
	}
	return out, nil
}
