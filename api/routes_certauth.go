package api

// certAuthRoutes returns the routes of the auth method cert.
func (s *Server) certAuthRoutes() []*route {
	k := s.kms
	return []*route{
		{"POST PUT", "auth/cert/login", publicBody, commit, public, vaultAPI, "auth/cert/login",
			"Log in with the client certificate of the connection.", login(k.CertAuth.Login)},
		{"POST PUT", "auth/cert/explain", controlBody, quick, token, signetAPI, "auth/cert/explain",
			"Show which rules of a role a certificate meets. No token is issued.", write(k.CertAuth.Explain)},
		{"GET", "auth/cert/config", noBody, quick, token, vaultAPI, "auth/cert/config/read",
			"Read the method's settings.", read(k.CertAuth.ReadConfig)},
		{"POST PUT", "auth/cert/config", controlBody, commit, token, vaultAPI, "auth/cert/config/write",
			"Change the method's settings.", update(k.CertAuth.WriteConfig)},
		{"LIST", "auth/cert/certs", noBody, quick, token, vaultAPI, "auth/cert/role/list",
			"List the roles.", list(k.CertAuth.ListRoles)},
		{"GET", "auth/cert/certs/{role}", noBody, quick, token, vaultAPI, "auth/cert/role/read",
			"Describe a role.", readNamed(k.CertAuth.ReadRole)},
		{"POST PUT", "auth/cert/certs/{role}", controlBody, commit, token, vaultAPI, "auth/cert/role/write",
			"Create or change a role, which trusts CAs or pins one certificate.", updateNamed(k.CertAuth.WriteRole)},
		{"DELETE", "auth/cert/certs/{role}", noBody, commit, token, vaultAPI, "auth/cert/role/delete",
			"Delete a role.", remove(k.CertAuth.DeleteRole)},
		{"LIST", "auth/cert/crls", noBody, quick, token, vaultAPI, "auth/cert/crl/list",
			"List the CRLs.", list(k.CertAuth.ListCRLs)},
		{"GET", "auth/cert/crls/{name}", noBody, quick, token, vaultAPI, "auth/cert/crl/read",
			"Read the serial numbers in a CRL.", readNamed(k.CertAuth.ReadCRL)},
		{"POST PUT", "auth/cert/crls/{name}", controlBody, commit, token, vaultAPI, "auth/cert/crl/write",
			"Store a CRL. What it lists can neither log in nor renew.", updateNamed(k.CertAuth.WriteCRL)},
		{"DELETE", "auth/cert/crls/{name}", noBody, commit, token, vaultAPI, "auth/cert/crl/delete",
			"Delete a CRL.", remove(k.CertAuth.DeleteCRL)},
	}
}
