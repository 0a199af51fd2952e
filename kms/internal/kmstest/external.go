package kmstest

import (
	"github.com/signet-kms/signet/kms/internal/gate"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/policy"
	"github.com/signet-kms/signet/kms/state"
	"github.com/signet-kms/signet/kms/state/authstate"
	"github.com/signet-kms/signet/kms/state/stored"
)

// CloseRole closes a role of the external auth method at a path such as "auth/cert/", as a restore does.
func (n *Node) CloseRole(path, name string) {
	n.T.Helper()
	c := n.RootCall(path + "role/" + name)
	_, err := n.Core.Write(n.T.Context(), c, node.Operation{Name: "test/close", Need: policy.Update}, func(*gate.Admission) (state.Command, error) {
		old := c.View.ExternalRole(c.View.Mounts().At(path).RoleName(name))
		closed := *old
		closed.Closed = true
		return &authstate.PutExternalRole{Role: closed, Basis: stored.BasedOn(old)}, nil
	})
	n.Succeeds(err)
}
