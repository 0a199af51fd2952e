package approle

import (
	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/internal/changes"
	"github.com/signet-kms/signet/kms/internal/gate"
	"github.com/signet-kms/signet/kms/settings"
	"github.com/signet-kms/signet/kms/state/authstate"
)

// noteChange adds a role's settings to the audit record of a write.
func noteChange(a *gate.Admission, before, after *authstate.AppRole) {
	changes.Note(a, before, after, func(r *authstate.AppRole) changes.Object {
		return changes.Object{
			Declared: settings.For[wire.AppRoleRequest](),
			Data:     describeRole(r),
			More:     map[string]any{"role_id": r.RoleID},
			ID:       r.Name,
		}
	})
}
