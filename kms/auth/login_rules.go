package auth

import (
	"github.com/signet-kms/signet/kms/internal/access"
	"github.com/signet-kms/signet/kms/internal/replica"
)

// AddressAllowed reports whether a list such as token_bound_cidrs allows the client's address. An empty list allows
// every address.
func AddressAllowed(bound []string, remote string) bool {
	return len(bound) == 0 || access.AddressIn(bound, remote)
}

// CheckApplication decides whether a role's application, which may be "", allows logins. The error contains the reason
// for a block, so check the credentials first. Errors: errs.ApplicationBlocked, errs.InvalidToken.
func CheckApplication(v *replica.View, application string) error {
	if application == "" {
		return nil
	}
	return access.CheckApplication(v, application)
}
