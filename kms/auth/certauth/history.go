package certauth

import (
	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/internal/changes"
	"github.com/signet-kms/signet/kms/settings"
	"github.com/signet-kms/signet/kms/state/authstate"
)

// history implements external.History.
type history struct{}

func (history) Role(r *authstate.ExternalRole) changes.Object {
	return changes.Object{Declared: settings.For[wire.CertRoleRequest](), Data: describe(r)}
}

func (history) Config(config *authstate.ExternalConfig) changes.Object {
	crls := map[string]any{}
	for name, der := range settingsOf(config).CRLs {
		crls["crls."+name] = changes.Fingerprint(der)
	}
	return changes.Object{
		Declared: settings.For[wire.CertConfigRequest](),
		Data:     describeConfig(config),
		More:     crls,
	}
}
