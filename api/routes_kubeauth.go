package api

import "github.com/signet-kms/signet/kms"

// kubeAuthRoutes returns the routes of the auth method kubernetes.
func kubeAuthRoutes(k *kms.Service) []*route {
	return []*route{
		{methods: "POST PUT", pattern: "auth/kubernetes/login", action: "auth/kubernetes/login",
			auth: public, vault: true, body: jwtLoginBody,
			doc: "Log in with the token of a service account.", serve: login(k.KubeAuth.Login)},
		{methods: "POST PUT", pattern: "auth/kubernetes/explain", action: "auth/kubernetes/explain", timeout: quick,
			doc:   "Show which rules of a role a service account's token meets. No token is issued.",
			serve: write(k.KubeAuth.Explain)},
		{methods: "GET", pattern: "auth/kubernetes/config", action: "auth/kubernetes/config/read", vault: true,
			doc: "Read the method's settings, without the reviewer's token.", serve: read(k.KubeAuth.ReadConfig)},
		{methods: "POST PUT", pattern: "auth/kubernetes/config", action: "auth/kubernetes/config/write",
			vault: true,
			doc:   "Replace the method's settings, which name the API server.",
			serve: update(k.KubeAuth.WriteConfig)},
		{methods: "LIST", pattern: "auth/kubernetes/role", action: "auth/kubernetes/role/list", vault: true,
			doc: "List the roles.", serve: list(k.KubeAuth.ListRoles)},
		{methods: "GET", pattern: "auth/kubernetes/role/{role}", action: "auth/kubernetes/role/read", vault: true,
			doc: "Describe a role.", serve: readNamed(k.KubeAuth.ReadRole)},
		{methods: "POST PUT", pattern: "auth/kubernetes/role/{role}", action: "auth/kubernetes/role/write",
			vault: true,
			doc:   "Create or change a role. It needs an audience.", serve: updateNamed(k.KubeAuth.WriteRole)},
		{methods: "DELETE", pattern: "auth/kubernetes/role/{role}", action: "auth/kubernetes/role/delete",
			vault: true,
			doc:   "Delete a role.", serve: remove(k.KubeAuth.DeleteRole)},
	}
}
