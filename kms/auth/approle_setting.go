package auth

import (
	"context"
	"net/http"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/policy"
)

// Most settings of a role also have a path of their own, where GET reads the setting, POST sets it
// and DELETE resets it. A setting is identified by its JSON name, such as "token_ttl".

// ReadAppRoleSetting returns one setting of a role. Like ReadAppRole, it repeats some settings
// under their deprecated Vault names. The caller needs the read capability. Error: errs.NotFound.
func (s *Service) ReadAppRoleSetting(c *node.Call, name, setting string) (map[string]any, error) {
	role, err := s.ReadAppRole(c, name)
	if err != nil {
		return nil, err
	}
	fields := fieldsOf(&role)
	out := map[string]any{setting: fields[setting].Interface()}
	for _, pair := range olderNames {
		if pair.name == setting && fields[pair.older].IsValid() {
			out[pair.older] = out[setting]
		}
	}
	return out, nil
}

// SetAppRoleSetting changes one setting of an existing role. Any other settings in req are ignored
// with a warning. The caller needs the update capability. Errors: errs.NotFound; a bad request if
// req lacks the named setting.
func (s *Service) SetAppRoleSetting(ctx context.Context, c *node.Call, name, setting string, req wire.AppRoleRequest) error {
	resolved := req
	resolveOlderNames(c, &resolved)
	value := fieldsOf(&resolved)[setting]
	if value.IsZero() || setting == "role_id" && req.RoleID.Value == "" || setting == "secret_id_bound_cidrs" && value.Len() == 0 {
		return s.RefuseAppRole(c, errs.New(http.StatusBadRequest, wire.BadRequest, "missing "+setting))
	}
	warnOfOtherSettings(c, &req, setting)
	op := node.Operation{Name: "auth/approle/role/set", Need: policy.Update}
	return s.changeAppRole(ctx, c, op, name, onlySetting(resolved, setting), roleNotFound(name))
}

// ClearAppRoleSetting resets one setting of a role to its default. A missing role is not an error.
// The caller needs the delete capability.
func (s *Service) ClearAppRoleSetting(ctx context.Context, c *node.Call, name, setting string) error {
	empty, unlimited, unset := wire.StringList{}, wire.IntOf(0), wire.DurationOf(0)
	defaults := wire.AppRoleRequest{
		BindSecretID: wire.BoolOf(true), SecretIDBoundCIDRs: empty, SecretIDNumUses: unlimited, SecretIDTTL: unset,
		TokenPolicies: empty, TokenBoundCIDRs: empty, TokenNumUses: unlimited, TokenTTL: unset, TokenMaxTTL: unset, TokenPeriod: unset,
	}
	op := node.Operation{Name: "auth/approle/role/clear", Need: policy.Delete}
	return s.changeAppRole(ctx, c, op, name, onlySetting(defaults, setting), nil)
}

// onlySetting returns a copy of req that contains only the named setting.
func onlySetting(req wire.AppRoleRequest, setting string) (out wire.AppRoleRequest) {
	fieldsOf(&out)[setting].Set(fieldsOf(&req)[setting])
	return out
}
