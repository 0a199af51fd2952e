package api

// policyRoutes returns the routes for policies.
func (s *Server) policyRoutes() []*route {
	k := s.kms
	return []*route{
		{"LIST GET", "sys/policies/acl", noBody, quick, token, vaultAPI, "sys/policy/list",
			"List the policies.", list(k.Auth.ListPolicies)},
		{"GET", "sys/policies/acl/{policy}", noBody, quick, token, vaultAPI, "sys/policy/read",
			"Read a policy.", handle(readPolicy)},
		{"POST PUT", "sys/policies/acl/{policy}", controlBody, commit, token, vaultAPI, "sys/policy/write",
			"Write a policy.", handle(writePolicy)},
		{"DELETE", "sys/policies/acl/{policy}", noBody, commit, token, vaultAPI, "sys/policy/delete",
			"Delete a policy.", remove(k.Auth.DeletePolicy)},
		{"LIST GET", "sys/policy", noBody, quick, token, vaultAPI, "sys/policy/list",
			"List the policies in Vault's legacy format.", handle(listPoliciesLegacy)},
		{"GET", "sys/policy/{policy}", noBody, quick, token, vaultAPI, "sys/policy/read",
			"Read a policy in Vault's legacy format.", handle(readPolicyLegacy)},
		{"POST PUT", "sys/policy/{policy}", controlBody, commit, token, vaultAPI, "sys/policy/write",
			"Write a policy in Vault's legacy format.", handle(writePolicyLegacy)},
		{"DELETE", "sys/policy/{policy}", noBody, commit, token, vaultAPI, "sys/policy/delete",
			"Delete a policy through Vault's legacy path.", remove(k.Auth.DeletePolicy)},
		{"POST PUT", "sys/policies/check", controlBody, quick, token, signetAPI, "sys/policy/check",
			"Explain which policy rule applies to a path, and why.", handle(checkPolicy)},
	}
}

// capabilityRoutes returns the routes that report what a token may do.
func (s *Server) capabilityRoutes() []*route {
	return []*route{
		{"POST PUT", "sys/capabilities-self", controlBody, quick, token, vaultAPI, "sys/capabilities-self",
			"List the caller's capabilities on the given paths.", handle(capabilitiesSelf)},
		{"POST PUT", "sys/capabilities", controlBody, quick, token, vaultAPI, "sys/capabilities",
			"List a token's capabilities on the given paths.", handle(capabilities)},
		{"POST PUT", "sys/capabilities-accessor", controlBody, quick, token, vaultAPI, "sys/capabilities-accessor",
			"List a token's capabilities on the given paths, by its accessor.", handle(capabilitiesAccessor)},
	}
}
