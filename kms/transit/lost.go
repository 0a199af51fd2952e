package transit

import (
	"fmt"

	"github.com/signet-kms/signet/kms/internal/node"
)

// explainMissing returns notFound, with the remedy if the key was lost in a disaster recovery.
func explainMissing(c *node.Call, mount, name string, notFound error) error {
	if notFound == nil || c.View.LostKey(mount, name) == nil {
		return notFound
	}
	return fmt.Errorf("%w; it was lost when the cluster was rebuilt, and a later backup brings it back unless a new key takes its name", notFound)
}
