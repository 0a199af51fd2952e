package api

import "github.com/signet-kms/signet/kms"

// certAuthRoutes returns the routes of the auth method cert.
func certAuthRoutes(k *kms.Service) []*route {
	return []*route{
		{methods: "POST PUT", pattern: "auth/cert/login", action: "auth/cert/login", auth: public, vault: true,
			doc: "Log in with the client certificate of the connection.", serve: login(k.CertAuth.Login)},
		{methods: "POST PUT", pattern: "auth/cert/explain", action: "auth/cert/explain", timeout: quick,
			doc:   "Show which rules of a role a certificate meets. No token is issued.",
			serve: write(k.CertAuth.Explain)},
		{methods: "GET", pattern: "auth/cert/config", action: "auth/cert/config/read", vault: true,
			doc: "Read the method's settings.", serve: read(k.CertAuth.ReadConfig)},
		{methods: "POST PUT", pattern: "auth/cert/config", action: "auth/cert/config/write", vault: true,
			doc: "Change the method's settings.", serve: update(k.CertAuth.WriteConfig)},
		{methods: "LIST", pattern: "auth/cert/certs", action: "auth/cert/role/list", vault: true,
			doc: "List the roles.", serve: list(k.CertAuth.ListRoles)},
		{methods: "GET", pattern: "auth/cert/certs/{role}", action: "auth/cert/role/read", vault: true,
			doc: "Describe a role.", serve: readNamed(k.CertAuth.ReadRole)},
		{methods: "POST PUT", pattern: "auth/cert/certs/{role}", action: "auth/cert/role/write", vault: true,
			doc:   "Create or change a role, which trusts CAs or pins one certificate.",
			serve: updateNamed(k.CertAuth.WriteRole)},
		{methods: "DELETE", pattern: "auth/cert/certs/{role}", action: "auth/cert/role/delete", vault: true,
			doc: "Delete a role.", serve: remove(k.CertAuth.DeleteRole)},
		{methods: "LIST", pattern: "auth/cert/crls", action: "auth/cert/crl/list", vault: true,
			doc: "List the CRLs.", serve: list(k.CertAuth.ListCRLs)},
		{methods: "GET", pattern: "auth/cert/crls/{name}", action: "auth/cert/crl/read", vault: true,
			doc: "Read the serial numbers in a CRL.", serve: readNamed(k.CertAuth.ReadCRL)},
		{methods: "POST PUT", pattern: "auth/cert/crls/{name}", action: "auth/cert/crl/write", vault: true,
			doc:   "Store a CRL. What it lists can neither log in nor renew.",
			serve: updateNamed(k.CertAuth.WriteCRL)},
		{methods: "DELETE", pattern: "auth/cert/crls/{name}", action: "auth/cert/crl/delete", vault: true,
			doc: "Delete a CRL.", serve: remove(k.CertAuth.DeleteCRL)},
	}
}
