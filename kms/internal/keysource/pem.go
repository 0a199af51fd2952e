package keysource

import (
	"fmt"
	"slices"
	"strings"

	"github.com/signet-kms/signet/client/savedtext"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/node"
)

// CheckPEM checks the values of a setting that has trusted keys or CAs. It returns errs.BadRequest if one fails
// [savedtext.CheckStorable], and warns about a block that OpenSSL may skip.
//
// Call it only on a request's values. Stored values may have damaged blocks, and their intact blocks must keep working.
func CheckPEM(c *node.Call, field string, values ...string) error {
	for i, value := range values {
		if strings.HasPrefix(savedtext.Plain(strings.TrimSpace(value)), "{") {
			continue // lists of keys also accept JWKs
		}

		item := ""
		if len(values) > 1 {
			item = fmt.Sprintf("item %d: ", i+1)
		}

		if err := savedtext.CheckStorable([]byte(value)); err != nil {
			return errs.Invalid(field, "can't be read: %s%v", item, err)
		}

		if savedtext.Storable(value) != value {
			c.WarnMinor(field + ": " + item + "Signet doesn't store the PEM blocks that are commented out")
		}

		switch warning, minor := savedtext.RepairWarning([]byte(value)); {
		case minor:
			c.WarnMinor(field + ": " + item + warning)
		case warning != "":
			c.WarnAs(errs.NeedsAction, field+": "+item+warning)
		}
	}
	return nil
}

// StorableKeys applies [savedtext.Storable] to a list of pasted keys, and returns a new list.
func StorableKeys(keys []string) []string {
	storable := slices.Clone(keys)
	for i, text := range storable {
		storable[i] = savedtext.Storable(text)
	}
	return storable
}
