package kubeauth

import (
	"github.com/signet-kms/signet/kms/auth"
	"github.com/signet-kms/signet/kms/auth/external"
	"github.com/signet-kms/signet/kms/auth/internal/derived"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/internal/outbound"
	"github.com/signet-kms/signet/kms/state/authstate"
	"github.com/signet-kms/signet/kms/state/mounts"
)

// Service implements auth.Method and auth.Renewer. It is safe for concurrent use.
type Service struct {
	*external.Method

	policy   outbound.Policy
	pod      *pod
	clusters derived.Cache[authstate.KubernetesConfig, *cluster]
}

// New returns the method for a node.
func New(n *node.Node, logins *auth.Service) *Service {
	return &Service{Method: external.New(n, logins, mounts.KubernetesMount, "role", history{}), policy: n.Config.Outbound(), pod: ownPod()}
}
