package external

import (
	"github.com/signet-kms/signet/kms/internal/changes"
	"github.com/signet-kms/signet/kms/internal/gate"
	"github.com/signet-kms/signet/kms/state/authstate"
)

// History describes a method's roles and settings for the audit records of their changes.
type History interface {
	Role(*authstate.ExternalRole) changes.Object
	Config(*authstate.ExternalConfig) changes.Object
}

func (x *Method) noteRoleChange(a *gate.Admission, before, after *authstate.ExternalRole) {
	changes.Note(a, before, after, func(r *authstate.ExternalRole) changes.Object {
		object := x.history.Role(r)
		object.ID = r.Name
		if object.More == nil {
			object.More = map[string]any{}
		}
		object.More["closed"] = r.Closed
		return object
	})
}

func (x *Method) noteConfigChange(a *gate.Admission, before, after *authstate.ExternalConfig) {
	changes.Note(a, before, after, func(config *authstate.ExternalConfig) changes.Object {
		object := x.history.Config(config)
		object.ID = config.Mount
		return object
	})
}
