package authstate

import (
	"encoding/base64"

	"github.com/signet-kms/signet/kms/state/stored"
)

// LoginTrust returns a hash of the settings that decide who can log in to a JWT or OIDC role, and under which name.
// Tokens and approval rules store it, so the result for given settings must never change. config is the result of
// JWTConfig.For.
func LoginTrust(config *JWTConfig, role *JWTRule) string {
	settings := struct {
		Config JWTConfig `codec:"c"`
		Role   *JWTRule  `codec:"r"`
	}{*config.withoutCAOmitted(), role}
	settings.Config.ClientSecret, settings.Config.DefaultRole = nil, ""
	return base64.RawURLEncoding.EncodeToString(stored.BasedOn(&settings).Sum)
}
