package api

import (
	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms"
)

// policyRoutes returns the routes for policies.
func policyRoutes(k *kms.Service) []*route {
	return []*route{
		{methods: "LIST GET", pattern: "sys/policies/acl", action: "sys/policy/list", vault: true,
			doc: "List the policies.", serve: list(k.Auth.ListPolicies)},
		{methods: "GET", pattern: "sys/policies/acl/{policy}", action: "sys/policy/read", vault: true,
			doc: "Read a policy.", serve: handle(readPolicy)},
		{methods: "POST PUT", pattern: "sys/policies/acl/{policy}", action: "sys/policy/write", vault: true,
			doc: "Write a policy.", serve: handle(writePolicy)},
		{methods: "DELETE", pattern: "sys/policies/acl/{policy}", action: "sys/policy/delete", vault: true,
			doc: "Delete a policy.", serve: remove(k.Auth.DeletePolicy)},
		{methods: "LIST GET", pattern: "sys/policy", action: "sys/policy/list", vault: true,
			doc: "List the policies in Vault's legacy format.", serve: handle(listPoliciesLegacy)},
		{methods: "GET", pattern: "sys/policy/{policy}", action: "sys/policy/read", vault: true,
			doc: "Read a policy in Vault's legacy format.", serve: handle(readPolicyLegacy)},
		{methods: "POST PUT", pattern: "sys/policy/{policy}", action: "sys/policy/write", vault: true,
			doc: "Write a policy in Vault's legacy format.", serve: handle(writePolicyLegacy)},
		{methods: "DELETE", pattern: "sys/policy/{policy}", action: "sys/policy/delete", vault: true,
			doc: "Delete a policy through Vault's legacy path.", serve: remove(k.Auth.DeletePolicy)},
		{methods: "POST PUT", pattern: "sys/policies/check", action: "sys/policy/check", timeout: quick,
			doc:   "Explain which policy rule applies to a path, and why.",
			serve: handle(checkPolicy).returning(responseOf[wire.PolicyCheckData](), responseOf[wire.PolicyTextData]())},
	}
}

// capabilityRoutes returns the routes that report what a token may do.
func capabilityRoutes() []*route {
	return []*route{
		{methods: "POST PUT", pattern: "sys/capabilities-self", action: "sys/capabilities-self",
			vault: true, timeout: quick,
			doc: "List the caller's capabilities on the given paths.", serve: handle(capabilitiesSelf)},
		{methods: "POST PUT", pattern: "sys/capabilities", action: "sys/capabilities",
			vault: true, timeout: quick,
			doc: "List a token's capabilities on the given paths.", serve: handle(capabilities)},
		{methods: "POST PUT", pattern: "sys/capabilities-accessor", action: "sys/capabilities-accessor",
			vault: true, timeout: quick,
			doc:   "List a token's capabilities on the given paths, by its accessor.",
			serve: handle(capabilitiesAccessor)},
	}
}
