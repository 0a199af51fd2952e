package external

import (
	"fmt"
	"strings"

	"github.com/signet-kms/signet/kms/auth"
	"github.com/signet-kms/signet/kms/auth/internal/field"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/state/authstate"
)

// applySharedRules applies the rules of all methods to the result of a [Verify]. An explanation lists these rules only
// if they fail.
func (a *Attempt) applySharedRules(id *Identity) {
	// A method that forgets to report its failure must not let the client in.
	verified := id != nil && a.Role != nil
	if !verified && !a.Failed() {
		a.Fail("credential", errs.LoginDenied, "the method verified no identity")
	}

	if a.Role != nil {
		a.reportIfFailed(a.checkRole())
	}
	if !a.Failed() {
		a.reportIfFailed(checkMetadata(id.Meta))
	}
}

func (a *Attempt) reportIfFailed(check Check) {
	if check.Err != nil {
		a.Report(check)
	}
}

// checkRole decides whether the role accepts any login from this client. An explanation skips the address, because the
// operator who asks for it isn't the client.
func (a *Attempt) checkRole() Check {
	open := CheckOpen(a.Role)
	if open.Err != nil || a.Explain {
		return open
	}
	return checkAddress(a.Role, a.Call.Remote)
}

// CheckOpen rejects a role that a restore brought back, until an operator writes it again (invariant 11: anything that
// was revoked stays that way).
func CheckOpen(role *authstate.ExternalRole) Check {
	if role.Closed {
		return Failed("closed", errs.LoginDenied,
			"a restore brought the role back; check it, and write it again to open it")
	}
	return Passed("closed")
}

// checkAddress rejects a client that couldn't use the token from its address.
func checkAddress(role *authstate.ExternalRole, remote string) Check {
	if !auth.AddressAllowed(role.TokenCIDRs, remote) {
		return Failed("address", errs.LoginDenied,
			"the client's address is not in token_bound_cidrs: %s", strings.Join(role.TokenCIDRs, ", "))
	}
	return Passed("address")
}

// maxMetadata limits the keys and values of a login's metadata, in bytes, because every audit record of the token
// repeats them.
const maxMetadata = 4 << 10

// checkMetadata rejects metadata that is too large, or that looks like a secret (invariant 3: no token appears in
// plaintext in an audit record). The client is told the reason, because the metadata comes from its own credential.
func checkMetadata(meta map[string]string) Check {
	size := 0
	for key, value := range meta {
		size += len(key) + len(value)
	}

	err := field.CheckMetadata(meta)
	if size > maxMetadata {
		err = fmt.Errorf("the token's metadata would have %d bytes, and the limit is %d: map fewer or shorter claims",
			size, maxMetadata)
	}
	if err != nil {
		return Check{Rule: "metadata", Err: err, Told: errs.Errorf(errs.LoginRefused, "%v", err)}
	}
	return Passed("metadata")
}
