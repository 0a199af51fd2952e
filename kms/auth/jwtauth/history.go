package jwtauth

import (
	"github.com/go-json-experiment/json/jsontext"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/internal/changes"
	"github.com/signet-kms/signet/kms/settings"
	"github.com/signet-kms/signet/kms/state/authstate"
)

// history implements external.History.
type history struct{}

func (history) Role(r *authstate.ExternalRole) changes.Object {
	object := changes.Object{Declared: settings.For[wire.JWTRoleRequest](), Data: describe(r)}
	if len(r.JWT.Claims) != 0 {
		object.More = map[string]any{"bound_claims": jsontext.Value(r.JWT.Claims)}
	}
	return object
}

func (history) Config(config *authstate.ExternalConfig) changes.Object {
	data := describeConfig(config.JWT)
	for i := range data.JWKSPairs {
		data.JWKSPairs[i].OmitEmptyCA = false // leaving out an empty CA isn't a change
	}

	return changes.Object{
		Declared: settings.For[wire.JWTAuthConfigRequest](),
		Data:     data,
		More:     map[string]any{"oidc_client_secret": changes.Secret(config.JWT.ClientSecret)},
	}
}
