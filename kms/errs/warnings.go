package errs

import (
	"fmt"
	"strings"
)

// MaxNamed is how many names a warning lists, or how many rules have one.
const MaxNamed = 8

// WarnMissing adds one warning, of at most a few names.
func WarnMissing(to *[]string, what string, names []string, so string) {
	if len(names) == 0 {
		return
	}
	more := ""
	if len(names) > MaxNamed {
		more, names = fmt.Sprintf(" and %d more", len(names)-MaxNamed), names[:MaxNamed]
	}
	*to = append(*to, fmt.Sprintf("there is no %s of the name %s%s; it %s", what, strings.Join(names, ", "), more, so))
}
