package kmstest

import (
	"context"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/state/stored"
)

// Rotated begins a rotation of an issuer and returns the pending version.
func (n *Node) Rotated(issuer string) *stored.KeyVersion {
	n.T.Helper()
	plan, err := n.JWT.RotateIssuer(n.T.Context(), n.RootCall("jwt/rotate/"+issuer), issuer, wire.RotateIssuerRequest{})
	if err != nil || plan.PendingVersion == 0 {
		n.T.Fatal(plan, err)
	}
	return n.Core.Replica.View().Version(n.MountUUID(), issuer, uint32(plan.PendingVersion))
}

// Hook is the context of a client that does something each time it is asked whether it hung up.
type Hook struct {
	context.Context
	Before func()
}

func (h *Hook) Err() error {
	h.Before()
	return h.Context.Err()
}
