package auth

import (
	"cmp"
	"errors"
	"fmt"

	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/credential"
	"github.com/signet-kms/signet/kms/internal/node"
)

// Malformed adds a cause such as credential.Misplaced returns to a "not found" error, and names the
// field whose value can never have been valid. Without a cause it returns err.
func Malformed(err error, field, cause string) error {
	if cause == "" {
		return err
	}
	return errs.InField(field, fmt.Errorf("%w: the value %s", err, cause))
}

// IsGone reports whether err means that a credential does not exist, but may have existed.
func IsGone(err error) bool {
	return (errors.Is(err, errs.TokenNotFound) || errors.Is(err, errs.NotFound)) && !errs.IsStale(err) && errs.Field(err) == ""
}

// flaw says why no token of this cluster can ever have matched ref, or returns "".
func (ref TokenRef) flaw(c *node.Call) string {
	text := ref.Token.Reveal()
	switch {
	case ref.Self:
		return ""
	case ref.Accessor != "" && credential.HasForm(ref.Accessor, credential.FormAccessor):
		return ""
	case ref.Accessor == " ":
		return "is missing: send it in 'accessor'"
	case ref.Accessor != "":
		return cmp.Or(credential.Misplaced(ref.Accessor, credential.FormAccessor), "is not an accessor, which has 24 letters and digits")
	case text == "":
		return "is missing: send it in 'token'; if you have an accessor, use the endpoint that ends in -accessor"
	case credential.ValidToken(c.View.Cluster.TokenKey, text):
		return ""
	}
	return cmp.Or(credential.Misplaced(text, credential.FormToken), "is incomplete or not from this cluster")
}
