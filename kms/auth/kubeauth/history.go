package kubeauth

import (
	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/internal/changes"
	"github.com/signet-kms/signet/kms/settings"
	"github.com/signet-kms/signet/kms/state/authstate"
)

// history implements external.History.
type history struct{}

func (history) Role(r *authstate.ExternalRole) changes.Object {
	return changes.Object{Declared: settings.For[wire.KubernetesRoleRequest](), Data: describe(r)}
}

func (history) Config(config *authstate.ExternalConfig) changes.Object {
	return changes.Object{
		Declared: settings.For[wire.KubernetesConfigRequest](),
		Data:     describeConfig(config.Kubernetes),
		More:     map[string]any{"token_reviewer_jwt": changes.Secret(config.Kubernetes.Reviewer)},
	}
}
