package keysource

import (
	"fmt"
	"strings"

	"github.com/signet-kms/signet/client/savedtext"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/state"
)

// commentedPEMLevel is the feature level from which all nodes can read a stored value with a commented-out block.
const commentedPEMLevel = min(13, state.Level)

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

		tooEarly := c.View.Membership.Level < commentedPEMLevel
		if tooEarly && savedtext.NeedsComments([]byte(value)) { // older nodes would trust none of the blocks
			return errs.InField(field, errs.Errorf(errs.ClusterLevel, "a commented-out block in '%s' requires feature "+
				"level %d; remove the block, or upgrade all nodes", field, commentedPEMLevel))
		}

		switch warning, minor := savedtext.RepairWarning([]byte(value)); {
		case minor:
			c.WarnMinor(field + ": " + item + warning)
		case warning != "":
			c.Warn(field + ": " + item + warning)
		}
	}
	return nil
}
