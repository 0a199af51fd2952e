package field

import (
	"strings"

	"github.com/signet-kms/signet/client/savedtext"
	"github.com/signet-kms/signet/kms/errs"
)

// CheckPEM returns errs.BadRequest if a value of the named field has a damaged PEM block. Call it only on a
// request's values. Stored values may have such blocks, and their intact blocks must keep working.
func CheckPEM(name string, values ...string) error {
	for i, value := range values {
		if strings.HasPrefix(savedtext.Plain(strings.TrimSpace(value)), "{") {
			continue // lists of keys also accept JWKs
		}

		err := savedtext.CheckPEM([]byte(value))
		if err != nil && len(values) > 1 {
			return errs.Invalid(name, "can't be read: item %d: %v", i+1, err)
		}
		if err != nil {
			return errs.Invalid(name, "can't be read: %v", err)
		}
	}
	return nil
}
