package tombstone

import (
	"testing"

	"github.com/signet-kms/signet/kms/internal/leveltest"
)

func TestMembersOfTombstonesHaveALevel(t *testing.T) {
	t.Parallel()
	leveltest.CheckJSON[tombstoneLine](t, "tombstone")
}
