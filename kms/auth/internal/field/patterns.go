package field

import (
	"slices"
	"strings"

	"github.com/signet-kms/signet/kms/internal/gate"
)

// maxPattern limits an entry of a list of patterns, in bytes.
const maxPattern = 512

// SetPatterns sets a list of globs in the given order, if the request has the field. An empty entry is
// refused and not dropped, because an empty list may admit everybody. Error: errs.BadRequest.
func SetPatterns(to *[]string, name string, from []string) error {
	if from == nil {
		return nil
	}
	list := slices.Clone(from)
	for i := range list {
		switch list[i] = strings.TrimSpace(list[i]); {
		case i == MaxEntries || list[i] == "" || len(list[i]) > maxPattern:
			return Errorf(name, "%s takes at most %d entries, each of 1 to %d bytes", name, MaxEntries, maxPattern)
		case gate.LooksSecret(list[i]):
			return Errorf(name, "%s: an entry looks like a token or a share, and would be visible to anyone who can read the role", name)
		}
	}
	if *to = list; len(list) == 0 {
		*to = nil
	}
	return nil
}
