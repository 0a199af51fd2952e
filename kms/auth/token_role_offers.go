package auth

import "github.com/signet-kms/signet/kms/state/authstate"

// RoleOffers reports whether a token role gives the named policy to callers who don't have it themselves.
func RoleOffers(role *authstate.TokenRole, name string) bool {
	return len(role.Allowed)+len(role.AllowedGlobs) != 0 && allows(role, name) && !disallows(role, name)
}
