package api

// kubeAuthRoutes returns the routes of the auth method kubernetes.
func (s *Server) kubeAuthRoutes() []*route {
	k := s.kms
	return []*route{
		{"POST PUT", "auth/kubernetes/login", jwtLoginBody, commit, public, vaultAPI, "auth/kubernetes/login",
			"Log in with the token of a service account.", login(k.KubeAuth.Login)},
		{"POST PUT", "auth/kubernetes/explain", controlBody, quick, token, signetAPI, "auth/kubernetes/explain",
			"Show which rules of a role a service account's token meets. No token is issued.", write(k.KubeAuth.Explain)},
		{"GET", "auth/kubernetes/config", noBody, quick, token, vaultAPI, "auth/kubernetes/config/read",
			"Read the method's settings, without the reviewer's token.", read(k.KubeAuth.ReadConfig)},
		{"POST PUT", "auth/kubernetes/config", controlBody, commit, token, vaultAPI, "auth/kubernetes/config/write",
			"Replace the method's settings, which name the API server.", update(k.KubeAuth.WriteConfig)},
		{"LIST", "auth/kubernetes/role", noBody, quick, token, vaultAPI, "auth/kubernetes/role/list",
			"List the roles.", list(k.KubeAuth.ListRoles)},
		{"GET", "auth/kubernetes/role/{role}", noBody, quick, token, vaultAPI, "auth/kubernetes/role/read",
			"Describe a role.", readNamed(k.KubeAuth.ReadRole)},
		{"POST PUT", "auth/kubernetes/role/{role}", controlBody, commit, token, vaultAPI, "auth/kubernetes/role/write",
			"Create or change a role. It needs an audience.", updateNamed(k.KubeAuth.WriteRole)},
		{"DELETE", "auth/kubernetes/role/{role}", noBody, commit, token, vaultAPI, "auth/kubernetes/role/delete",
			"Delete a role.", remove(k.KubeAuth.DeleteRole)},
	}
}
