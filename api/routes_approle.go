package api

import (
	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms"
)

// appRoleRoutes returns the routes for AppRole's login, roles and secret ids.
func appRoleRoutes(k *kms.Service) []*route {
	return []*route{
		{methods: "POST PUT", pattern: "auth/approle/login", action: "auth/approle/login",
			auth: public, vault: true,
			doc: "Log in with a role id and a secret id.", serve: login(k.AppRole.Login)},
		{methods: "LIST", pattern: "auth/approle/role", action: "auth/approle/role/list", vault: true,
			doc: "List the roles.", serve: list(k.AppRole.ListRoles)},
		{methods: "GET", pattern: "auth/approle/role/{role}", action: "auth/approle/role/read", vault: true,
			doc: "Describe a role.", serve: readNamed(k.AppRole.ReadRole)},
		{methods: "POST PUT", pattern: "auth/approle/role/{role}", action: "auth/approle/role/write", vault: true,
			doc: "Create or change a role.", serve: updateNamed(k.AppRole.WriteRole)},
		{methods: "DELETE", pattern: "auth/approle/role/{role}", action: "auth/approle/role/delete", vault: true,
			doc: "Delete a role and its secret ids.", serve: remove(k.AppRole.DeleteRole)},
		{methods: "GET", pattern: "auth/approle/role/{role}/role-id", action: "auth/approle/role-id/read",
			vault: true,
			doc:   "Read a role's id.", serve: readNamed(k.AppRole.ReadRoleID)},
		{methods: "POST PUT", pattern: "auth/approle/role/{role}/role-id", action: "auth/approle/role-id/write",
			vault: true,
			doc:   "Set a role's id.", serve: writeRoleSetting("role_id")},
		{methods: "POST PUT", pattern: "auth/approle/role/{role}/secret-id", action: "auth/approle/secret-id/create",
			vault: true,
			doc:   "Generate a secret id. It is returned only once.", serve: handle(createSecretID)},
		{methods: "LIST", pattern: "auth/approle/role/{role}/secret-id", action: "auth/approle/secret-id/list",
			vault: true,
			doc:   "List the accessors of a role's secret ids.", serve: listNamed(k.AppRole.ListSecretIDs)},
		{methods: "POST PUT", pattern: "auth/approle/role/{role}/custom-secret-id", action: "auth/approle/secret-id/create",
			vault: true,
			doc:   "Register a secret id chosen by the caller.", serve: handle(createCustomSecretID)},
		{methods: "POST PUT", pattern: "auth/approle/role/{role}/secret-id/lookup", action: "auth/approle/secret-id/lookup",
			vault: true, timeout: quick,
			doc:   "Describe a secret id.",
			serve: handle(lookupSecretID).returning(responseOf[wire.SecretIDData](), responseOf[nothing]())},
		{methods: "POST PUT DELETE", pattern: "auth/approle/role/{role}/secret-id/destroy", action: "auth/approle/secret-id/destroy",
			vault: true,
			doc:   "Destroy a secret id.", serve: handleQuery(destroySecretID)},
		{methods: "POST PUT", pattern: "auth/approle/role/{role}/secret-id-accessor/lookup", action: "auth/approle/secret-id/lookup",
			vault: true, timeout: quick,
			doc:   "Describe a secret id by its accessor.",
			serve: handle(lookupSecretIDAccessor).returning(responseOf[wire.SecretIDData](), responseOf[nothing]())},
		{methods: "POST PUT DELETE", pattern: "auth/approle/role/{role}/secret-id-accessor/destroy", action: "auth/approle/secret-id/destroy",
			vault: true,
			doc:   "Destroy a secret id by its accessor.", serve: handleQuery(destroySecretIDAccessor)},
		{methods: "POST PUT", pattern: "auth/approle/tidy/secret-id", action: "auth/approle/tidy",
			vault: true, body: noBody,
			doc: "Remove expired secret ids now.", serve: handle(tidySecretIDs)},
	}
}

// appRoleSettingRoutes returns the routes for single settings of a role.
func appRoleSettingRoutes() (routes []*route) {
	const base = "auth/approle/role/{role}/"
	for _, s := range []struct{ path, field, words string }{
		{"policies", "token_policies", "token policies"},
		{"bind-secret-id", "bind_secret_id", "secret id requirement"},
		{"secret-id-bound-cidrs", "secret_id_bound_cidrs", "allowed CIDRs for login"},
		{"secret-id-num-uses", "secret_id_num_uses", "use limit for secret ids"},
		{"secret-id-ttl", "secret_id_ttl", "secret id TTL"},
		{"token-ttl", "token_ttl", "token TTL"},
		{"token-max-ttl", "token_max_ttl", "maximum token TTL"},
		{"token-num-uses", "token_num_uses", "use limit for tokens"},
		{"token-bound-cidrs", "token_bound_cidrs", "allowed CIDRs for token use"},
		{"period", "token_period", "token period"},
	} {
		routes = append(routes, []*route{
			{methods: "GET", pattern: base + s.path, action: "auth/approle/role/read", vault: true,
				doc: "Read a role's " + s.words + ".", serve: readRoleSetting(s.field)},
			{methods: "POST PUT", pattern: base + s.path, action: "auth/approle/role/set", vault: true,
				doc: "Set a role's " + s.words + ".", serve: writeRoleSetting(s.field)},
			{methods: "DELETE", pattern: base + s.path, action: "auth/approle/role/clear", vault: true,
				doc: "Reset a role's " + s.words + " to the default.", serve: clearRoleSetting(s.field)},
		}...)
	}
	return append(routes, &route{methods: "GET", pattern: base + "local-secret-ids", action: "auth/approle/role/read", vault: true,
		doc:   "Read a role's local_secret_ids setting, which is always false.",
		serve: readRoleSetting("local_secret_ids")})
}
