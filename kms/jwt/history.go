package jwt

import (
	"github.com/go-json-experiment/json/jsontext"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/internal/changes"
	"github.com/signet-kms/signet/kms/internal/gate"
	"github.com/signet-kms/signet/kms/settings"
	"github.com/signet-kms/signet/kms/state/issuerstate"
)

// noteProfileChange adds a profile's settings to the audit record of a write.
func noteProfileChange(a *gate.Admission, before, after *issuerstate.Profile) {
	changes.Note(a, before, after, func(p *issuerstate.Profile) changes.Object {
		return changes.Object{
			Declared: settings.For[wire.Profile](),
			Data:     jsontext.Value(p.Definition),
			ID:       p.Issuer + "/" + p.Name,
		}
	})
}
