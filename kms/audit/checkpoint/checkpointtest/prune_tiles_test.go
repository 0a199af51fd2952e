package checkpointtest

import (
	"errors"
	"io/fs"
	"os"
	"slices"
	"testing"

	"github.com/signet-kms/signet/kms/internal/kmstest"
	"github.com/signet-kms/signet/kms/state/auditstate"
)

// A tile of pruned records stays while an earlier head needs it, and is removed once that head is dropped.
func TestAKeptTileGoesWithItsHead(t *testing.T) {
	t.Parallel()
	n := kmstest.NewNode(t)
	next := func() *auditstate.Tree {
		n.AddRecords(1)
		return n.Checkpoint()
	}
	n.AddRecords(256)
	tree := next()
	for tree.Head.Number%4 != 0 { // such a head outlasts the restarts below
		tree = next()
	}
	n.AddRecords(512)
	n.PruneAuditLog()
	tile := n.AuditPath("tree", tree.ID, "tile", "0", "001")
	_, err := os.Stat(tile)
	n.Succeeds(err)
	for slices.ContainsFunc(tree.Earlier, func(h auditstate.Head) bool { return h.Size/256 == 1 }) {
		tree = next()
	}
	if _, err := os.Stat(tile); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("the tile is still there: %v", err)
	}
}
