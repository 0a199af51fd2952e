package auth

import "github.com/signet-kms/signet/kms/state/authstate"

// RoleDisallows reports whether a token role never gives the named policy to anyone.
func RoleDisallows(role *authstate.TokenRole, name string) bool { return disallows(role, name) }

// RoleOffers reports whether a token role gives the named policy to callers who don't have it themselves.
func RoleOffers(role *authstate.TokenRole, name string) bool {
	return len(role.Allowed)+len(role.AllowedGlobs) != 0 && allows(role, name) && !disallows(role, name)
}
