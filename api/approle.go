package api

import (
	"cmp"
	"net/http"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/auth"
)

func login(rq *request, in *wire.LoginRequest) (issued, error) {
	call, err := rq.begin(false)
	if err != nil {
		rq.s.kms.Core.Reject(rq.origin, nil, err)
		return issued{}, err
	}
	ctx, cancel := rq.context()
	defer cancel()
	token, info, err := rq.s.kms.Auth.LoginAppRole(ctx, call, in.RoleID.Value, in.SecretID.Reveal())
	rq.call = call // for the warnings
	if err != nil {
		return issued{}, err
	}
	return issued{authOf(info, token.Reveal())}, nil
}

func writeAppRole(rq *request, in *wire.AppRoleRequest) (nothing, error) {
	if err := appRoleWritable(in); err != nil {
		rq.s.kms.Core.Reject(rq.origin, rq.call, err)
		return nothing{}, err
	}
	rq.warnOfOlderNames(in)
	ctx, cancel := rq.context()
	defer cancel()
	return nothing{}, rq.s.kms.Auth.WriteAppRole(ctx, rq.call, rq.vars.get("role"), appRoleChange(in))
}

func appRoleChange(in *wire.AppRoleRequest) auth.AppRoleChange {
	change := auth.AppRoleChange{
		RoleID: given(in.RoleID.Set, in.RoleID.Value), Application: given(in.Application.Set, in.Application.Value),
		BindSecretID: given(in.BindSecretID.Set, in.BindSecretID.Value), SecretCIDRs: in.SecretIDBoundCIDRs,
		SecretUses: given(in.SecretIDNumUses.Set, in.SecretIDNumUses.Value), SecretTTL: duration(in.SecretIDTTL),
		Policies: in.TokenPolicies, NoDefault: given(in.TokenNoDefaultPolicy.Set, in.TokenNoDefaultPolicy.Value),
		TTL: duration(in.TokenTTL), MaxTTL: duration(in.TokenMaxTTL), ExplicitMax: duration(in.TokenExplicitMaxTTL),
		Period: duration(in.TokenPeriod, in.Period), Uses: given(in.TokenNumUses.Set, in.TokenNumUses.Value), TokenCIDRs: in.TokenBoundCIDRs,
		TokenType: given(in.TokenType.Set, in.TokenType.Value),
	}
	if change.SecretCIDRs == nil {
		change.SecretCIDRs = in.BoundCIDRList
	}
	if change.Policies == nil {
		change.Policies = in.Policies
	}
	return change
}

// appRoleWritable refuses what Vault's clients may ask of a role and this server
// does not do.
func appRoleWritable(in *wire.AppRoleRequest) error {
	if in.LocalSecretIDs.Value {
		return refuse(http.StatusBadRequest, wire.Unsupported, "local_secret_ids is not supported: secret ids are the cluster's")
	}
	return nil
}

func readAppRole(rq *request, _ *nothing) (*wire.AppRoleData, error) {
	r, err := rq.s.kms.Auth.ReadAppRole(rq.call, rq.vars.get("role"))
	if err != nil {
		return nil, err
	}
	return &wire.AppRoleData{
		Application: r.Application, BindSecretID: !r.NoSecretID, SecretIDBoundCIDRs: r.SecretCIDRs, SecretIDNumUses: r.SecretUses, SecretIDTTL: r.SecretTTL,
		TokenTTL: r.TTL, TokenMaxTTL: r.MaxTTL, TokenPolicies: r.Policies, Policies: r.Policies, TokenBoundCIDRs: r.TokenCIDRs,
		TokenExplicitMaxTTL: r.ExplicitMax, TokenNoDefaultPolicy: r.NoDefault, TokenNumUses: r.Uses, TokenPeriod: r.Period, Period: r.Period,
		TokenType: cmp.Or(r.TokenType, "default"),
	}, nil
}

func listAppRoles(rq *request, _ *nothing) (*wire.Keys, error) {
	names, err := rq.s.kms.Auth.ListAppRoles(rq.call)
	return &wire.Keys{Keys: names}, err
}

func deleteAppRole(rq *request, _ *nothing) (nothing, error) {
	ctx, cancel := rq.context()
	defer cancel()
	return nothing{}, rq.s.kms.Auth.DeleteAppRole(ctx, rq.call, rq.vars.get("role"))
}

func readRoleID(rq *request, _ *nothing) (*wire.RoleIDData, error) {
	r, err := rq.s.kms.Auth.ReadAppRole(rq.call, rq.vars.get("role"))
	return &wire.RoleIDData{RoleID: r.RoleID}, err
}
