package approle

import (
	"context"
	"net/http"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/auth/internal/field"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/policy"
)

// Most settings of a role also have a path of their own, where GET reads the setting, POST sets it
// and DELETE resets it. A setting is identified by its JSON name, such as "token_ttl".

// ReadSetting returns one setting of a role. Like ReadRole, it repeats some settings
// under their deprecated Vault names. The caller needs the read capability. Error: errs.NotFound.
func (s *Service) ReadSetting(c *node.Call, name, setting string) (map[string]any, error) {
	role, err := s.ReadRole(c, name)
	if err != nil {
		return nil, err
	}
	fields := field.ByName(&role)
	out := map[string]any{setting: fields[setting].Interface()}
	if older := field.OlderName(setting); fields[older].IsValid() {
		out[older] = out[setting]
	}
	return out, nil
}

// SetSetting changes one setting of an existing role. Any other settings in req are ignored
// with a warning. The caller needs the update capability. Errors: errs.NotFound; a bad request if
// req lacks the named setting.
func (s *Service) SetSetting(ctx context.Context, c *node.Call, name, setting string, req wire.AppRoleRequest) error {
	resolved := req
	field.ResolveOlderNames(c, &resolved)
	value := field.ByName(&resolved)[setting]
	if value.IsZero() || setting == "role_id" && req.RoleID.Value == "" || setting == "secret_id_bound_cidrs" && value.Len() == 0 {
		return s.Refuse(c, errs.New(http.StatusBadRequest, wire.BadRequest, "missing "+setting))
	}
	field.WarnOfOthers(c, &req, setting)
	op := node.Operation{Name: "auth/approle/role/set", Need: policy.Update}
	return s.changeRole(ctx, c, op, name, onlySetting(resolved, setting), roleNotFound(name))
}

// ClearSetting resets one setting of a role to its default. A missing role is not an error.
// The caller needs the delete capability.
func (s *Service) ClearSetting(ctx context.Context, c *node.Call, name, setting string) error {
	empty, unlimited, unset := wire.StringList{}, wire.IntOf(0), wire.DurationOf(0)
	defaults := wire.AppRoleRequest{
		BindSecretID: wire.BoolOf(true), SecretIDBoundCIDRs: empty, SecretIDNumUses: unlimited, SecretIDTTL: unset,
		TokenPolicies: empty, TokenBoundCIDRs: empty, TokenNumUses: unlimited, TokenTTL: unset, TokenMaxTTL: unset, TokenPeriod: unset,
	}
	op := node.Operation{Name: "auth/approle/role/clear", Need: policy.Delete}
	return s.changeRole(ctx, c, op, name, onlySetting(defaults, setting), nil)
}

// onlySetting returns a copy of req that contains only the named setting.
func onlySetting(req wire.AppRoleRequest, setting string) (out wire.AppRoleRequest) {
	field.ByName(&out)[setting].Set(field.ByName(&req)[setting])
	return out
}
