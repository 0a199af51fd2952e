package mount

import (
	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/internal/changes"
	"github.com/signet-kms/signet/kms/internal/gate"
	"github.com/signet-kms/signet/kms/settings"
	"github.com/signet-kms/signet/kms/state"
	"github.com/signet-kms/signet/kms/state/mounts"
)

// noteAuthChange adds an auth method's settings to the audit record of cmd. before is nil for a new mount.
func noteAuthChange(a *gate.Admission, before *mounts.Mount, cmd state.Command) {
	switch cmd := cmd.(type) {
	case *state.PutMount:
		changes.Note(a, before, &cmd.Mount, auditedMount)
	case *state.DeleteMount:
		changes.Note(a, before, nil, auditedMount)
	}
}

func auditedMount(m *mounts.Mount) changes.Object {
	return changes.Object{
		Declared: settings.For[wire.MountSettings](),
		Data:     wire.MountTune{Description: m.Description, MountConfig: describe(m).Config},
		More:     map[string]any{"type": m.Type},
		ID:       m.UUID,
	}
}
