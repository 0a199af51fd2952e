package api

import (
	"github.com/signet-kms/signet/client/wire"
)

// readRoleSetting, writeRoleSetting and clearRoleSetting return handlers for a single role setting.
func readRoleSetting(setting string) handler {
	return handle(func(rq *request, _ *nothing) (map[string]any, error) {
		return rq.s.kms.AppRole.ReadSetting(rq.call, rq.vars["role"], setting)
	})
}

func writeRoleSetting(setting string) handler {
	return handle(func(rq *request, in *wire.AppRoleRequest) (nothing, error) {
		return nothing{}, rq.s.kms.AppRole.SetSetting(rq.context(), rq.call, rq.vars["role"], setting, *in)
	})
}

func clearRoleSetting(setting string) handler {
	return handle(func(rq *request, _ *nothing) (nothing, error) {
		return nothing{}, rq.s.kms.AppRole.ClearSetting(rq.context(), rq.call, rq.vars["role"], setting)
	})
}

// unblockApplication takes no parameters. Any field in the body is refused.
func unblockApplication(rq *request, _ *struct{}) (nothing, error) {
	return nothing{}, rq.s.kms.Auth.UnblockApplication(rq.context(), rq.call, rq.vars["name"])
}

func writeApplication(rq *request, in *wire.ApplicationRequest) (nothing, error) {
	return nothing{}, rq.s.kms.Auth.WriteApplication(rq.context(), rq.call, rq.vars["name"], *in)
}
