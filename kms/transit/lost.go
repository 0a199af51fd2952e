package transit

import (
	"fmt"
	"strings"

	"github.com/signet-kms/signet/kms/internal/node"
)

// explainMissing returns notFound, with the remedy if the key was lost in a disaster recovery, or if
// its name is that of a hash.
func explainMissing(c *node.Call, mount, name string, notFound error) error {
	if notFound != nil && (strings.HasPrefix(name, "sha2-") || strings.HasPrefix(name, "sha3-")) && c.View.LostKey(mount, name) == nil {
		return fmt.Errorf("%w; in the path, the key's name comes before the hash", notFound)
	}
	if notFound == nil || c.View.LostKey(mount, name) == nil {
		return notFound
	}
	return fmt.Errorf("%w; it was lost in disaster recovery; to get it back, "+
		"restore a later backup before you reuse its name", notFound)
}

// WarnOfLostName warns if the key or issuer that the call has just created took the name of a lost one.
func WarnOfLostName(c *node.Call, mount, name string) {
	if t := c.View.Tombstone(mount, name); t != nil && t.Lost != nil {
		c.Warnf("this replaces the %s that was lost in disaster recovery, "+
			"which can no longer be restored into this cluster; if you need the lost one, "+
			"restore a later backup into a separate cluster", name)
	}
}
