package mount

import (
	"errors"
	"testing"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/internal/replica"
	"github.com/signet-kms/signet/kms/state"
	"github.com/signet-kms/signet/kms/state/feature"
	"github.com/signet-kms/signet/kms/state/mounts"
)

func TestNewerListsNeedTheirLevel(t *testing.T) {
	t.Parallel()
	for level, want := range map[uint64]error{feature.ManagedKeyLists - 1: errs.ClusterLevel, feature.ManagedKeyLists: nil} {
		for _, req := range []wire.MountSettings{{AllowedManagedKeys: []string{"a"}}, {DelegatedAuthAccessors: []string{"a"}}} {
			c := &node.Call{View: &replica.View{State: &state.State{}}}
			c.View.Membership.Level = level
			if err := applyReported(c, &mounts.Mount{}, &req, &wire.EnableMountRequest{}); !errors.Is(err, want) {
				t.Errorf("level %d: got %v, want %v", level, err, want)
			}
		}
	}
}
