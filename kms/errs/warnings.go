package errs

import (
	"fmt"
	"strings"
)

// MaxNamed is the maximum number of names in one warning. It also limits how many policy rules get
// a warning.
const MaxNamed = 8

// WarnMissing appends one warning, which says that the named records do not exist. It does nothing
// if names is empty.
func WarnMissing(to *[]string, kind string, names []string, consequence string) {
	if len(names) == 0 {
		return
	}
	more := ""
	if len(names) > MaxNamed {
		more, names = fmt.Sprintf(" and %d more", len(names)-MaxNamed), names[:MaxNamed]
	}
	*to = append(*to, fmt.Sprintf("there is no %s of the name %s%s; it %s", kind, strings.Join(names, ", "), more, consequence))
}
