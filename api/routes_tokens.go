package api

// consoleRoutes returns the routes for sessions of the web console.
func (s *Server) consoleRoutes() []*route {
	return []*route{
		{"POST PUT", "sys/console/session", noBody, commit, token, signetAPI, "sys/console/session/open",
			"Exchange the caller's token for a console session. Needs no policy, but a rule can deny it. " +
				"With ?own_token=true, the token of an external login ends with the session.",
			handle(openSession)},
		{"DELETE", "sys/console/session", noBody, commit, token, signetAPI, "sys/console/session/close",
			"End the caller's console session.", handle(closeSession)},
		{"POST PUT", "sys/console/session/renew", noBody, commit, token, signetAPI, "sys/console/session/renew",
			"Restart the idle time of the caller's console session.", handle(renewSession)},
		{"GET", "sys/console/logins", noBody, quick, public, signetAPI, "sys/console/logins",
			"List the auth methods at which people can log in, if their listing_visibility is unauth.", handle(listLogins)},
	}
}

// wrappingRoutes returns the routes for response wrapping.
func (s *Server) wrappingRoutes() []*route {
	k := s.kms
	return []*route{
		{"POST PUT", "sys/wrapping/wrap", controlBody, commit, token, vaultAPI, "sys/wrapping/wrap",
			"Wrap the JSON object in the body. Needs the header X-Vault-Wrap-TTL.", handle(wrapData)},
		{"POST PUT", "sys/wrapping/unwrap", publicBody, commit, public, vaultAPI, "sys/wrapping/unwrap",
			"Exchange a wrapping token for its response, once. Send it as the client token, or in the body " +
				"along with any valid client token.",
			handle(unwrapResponse)},
		{"GET POST PUT", "sys/wrapping/lookup", publicBody, quick, public, vaultAPI, "sys/wrapping/lookup",
			"Describe a wrapping token without using it.", handle(lookupWrapping)},
		{"POST PUT", "sys/wrapping/rewrap", controlBody, commit, token, vaultAPI, "sys/wrapping/rewrap",
			"Replace a wrapping token with a new one for the same response.", handle(rewrapResponse)},
		{"GET", "sys/wrapping/owners", noBody, quick, token, signetAPI, "sys/wrapping/owners",
			"List the owners of wrapped responses, with their bytes. Needs sudo.", read(k.Wrapping.Owners)},
		{"DELETE", "sys/wrapping/owners/{name}", noBody, commit, token, signetAPI, "sys/wrapping/owners/revoke",
			"Revoke all wrapping tokens of the owner with this id. Needs sudo.", remove(k.Wrapping.RevokeOwner)},
	}
}

// tokenRoutes returns the routes for tokens and token roles.
func (s *Server) tokenRoutes() []*route {
	k := s.kms
	return []*route{
		{"POST PUT", "auth/token/create", controlBody, commit, token, vaultAPI, "auth/token/create",
			"Create a token.", handle(createToken)},
		{"POST PUT", "auth/token/create-orphan", controlBody, commit, token, vaultAPI, "auth/token/create",
			"Create a token without a parent.", handle(createOrphan)},
		{"POST PUT", "auth/token/create/{role}", controlBody, commit, token, vaultAPI, "auth/token/create",
			"Create a token from a token role.", handle(createWithRole)},
		{"LIST", "auth/token/roles", noBody, quick, token, vaultAPI, "auth/token/roles/list",
			"List the token roles.", list(k.Auth.ListTokenRoles)},
		{"GET", "auth/token/roles/{role}", noBody, quick, token, vaultAPI, "auth/token/roles/read",
			"Describe a token role.", readNamed(k.Auth.ReadTokenRole)},
		{"POST PUT", "auth/token/roles/{role}", controlBody, commit, token, vaultAPI, "auth/token/roles/write",
			"Create or change a token role.", updateNamed(k.Auth.WriteTokenRole)},
		{"DELETE", "auth/token/roles/{role}", noBody, commit, token, vaultAPI, "auth/token/roles/delete",
			"Delete a token role. Its tokens stay valid until they expire but cannot be renewed.",
			remove(k.Auth.DeleteTokenRole)},
		{"LIST", "auth/token/accessors", noBody, quick, token, vaultAPI, "auth/token/accessors",
			"List the accessors of all tokens. Needs sudo. With `?detail=true` it [describes " +
				"them](access.md#lists-with-details).",
			handle(listAccessors)},
		{"GET POST PUT", "auth/token/lookup-self", controlBody, quick, token, vaultAPI, "auth/token/lookup",
			"Describe the caller's token.", handle(lookupSelf)},
		{"POST PUT", "auth/token/lookup", controlBody, quick, token, vaultAPI, "auth/token/lookup",
			"Describe a token.", handle(lookup)},
		{"POST PUT", "auth/token/lookup-accessor", controlBody, quick, token, vaultAPI, "auth/token/lookup",
			"Describe a token by its accessor.", handle(lookupAccessor)},
		{"POST PUT", "auth/token/renew-self", controlBody, commit, token, vaultAPI, "auth/token/renew",
			"Renew the caller's token.", handle(renewSelf)},
		{"POST PUT", "auth/token/renew", controlBody, commit, token, vaultAPI, "auth/token/renew",
			"Renew a token.", handle(renew)},
		{"POST PUT", "auth/token/renew-accessor", controlBody, commit, token, vaultAPI, "auth/token/renew",
			"Renew a token by its accessor.", handle(renewAccessor)},
		{"POST PUT", "auth/token/revoke-self", noBody, commit, token, vaultAPI, "auth/token/revoke",
			"Revoke the caller's token.", handle(revokeSelf)},
		{"POST PUT", "auth/token/revoke", controlBody, commit, token, vaultAPI, "auth/token/revoke",
			"Revoke a token and its children.", handle(revoke)},
		{"POST PUT", "auth/token/revoke-accessor", controlBody, commit, token, vaultAPI, "auth/token/revoke",
			"Revoke a token by its accessor.", handle(revokeAccessor)},
		{"POST PUT", "auth/token/revoke-orphan", controlBody, commit, token, vaultAPI, "auth/token/revoke",
			"Revoke a token and keep its children. Needs sudo.", handle(revokeOrphan)},
		{"POST PUT", "sys/leases/revoke-prefix/{prefix}", controlBody, commit, token, vaultAPI, "auth/token/revoke-prefix",
			"Revoke the tokens that were [issued at or below a path](access.md#revoke-tokens-by-path), such as " +
				"`auth/approle/login`, and their children. Needs sudo.",
			writeNamed(k.Auth.RevokePath)},
		{"POST PUT", "sys/leases/revoke-force/{prefix}", controlBody, commit, token, vaultAPI, "auth/token/revoke-prefix",
			"The same as `sys/leases/revoke-prefix`, which never needs force.", writeNamed(k.Auth.RevokePath)},
		{"POST PUT", "sys/revoke-prefix/{prefix}", controlBody, commit, token, vaultAPI, "auth/token/revoke-prefix",
			"Vault's legacy path for `sys/leases/revoke-prefix`.", writeNamed(k.Auth.RevokePath)},
		{"POST PUT", "sys/revoke-force/{prefix}", controlBody, commit, token, vaultAPI, "auth/token/revoke-prefix",
			"Vault's legacy path for `sys/leases/revoke-force`.", writeNamed(k.Auth.RevokePath)},
	}
}
