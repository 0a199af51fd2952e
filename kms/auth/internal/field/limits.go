package field

import (
	"fmt"
	"maps"
	"slices"

	"github.com/signet-kms/signet/kms/internal/node"
)

// Limits maps the JSON name of each setting that can restrict a role to whether the role has set it.
type Limits map[string]bool

// WarnOfEmptied warns about each limit that the request removed with an empty string, which may come from an unset
// shell variable. An explicit 0 or [] is deliberate, and gets no warning. The warning is minor, so that a 204 stays
// a 204. It doesn't quote the old value, which the caller may not be allowed to read.
func WarnOfEmptied(c *node.Call, before, after Limits) {
	for _, name := range slices.Sorted(maps.Keys(before)) {
		removed := before[name] && !after[name]
		emptied := slices.Contains(c.Emptied, name) || slices.Contains(c.Emptied, OlderName(name))
		if removed && emptied {
			c.WarnMinor(fmt.Sprintf("an empty value removed the role's %s setting; if you didn't intend that, "+
				"check for an unset variable, and write the setting again", name))
		}
	}
}
