package wire

// CertLoginRequest is the body of POST auth/:mount/login for the method cert. The credential is the
// client certificate of the connection.
type CertLoginRequest struct {
	Name String `json:"name,omitzero"` // the role; all are tried if it is absent
}

// CertConfigRequest is the body of POST auth/:mount/config for the method cert.
type CertConfigRequest struct {
	DisableBinding Bool `json:"disable_binding,omitzero"` // a renewal does not need the login's certificate
}

// CertConfigData is the response data for GET auth/:mount/config.
type CertConfigData struct {
	DisableBinding bool `json:"disable_binding"`
}

// CertRoleRequest is the body of POST auth/:mount/certs/:role. Absent fields are left unchanged.
type CertRoleRequest struct {
	TokenSettings

	Certificate                String     `json:"certificate,omitzero"` // PEM: CA certificates, or one client's certificate
	DisplayName                String     `json:"display_name,omitzero"`
	AllowedNames               StringList `json:"allowed_names,omitzero"`
	AllowedCommonNames         StringList `json:"allowed_common_names,omitzero"`
	AllowedDNSSANs             StringList `json:"allowed_dns_sans,omitzero"`
	AllowedEmailSANs           StringList `json:"allowed_email_sans,omitzero"`
	AllowedURISANs             StringList `json:"allowed_uri_sans,omitzero"`
	AllowedOrganizationalUnits StringList `json:"allowed_organizational_units,omitzero"`
	AllowedOrganizations       StringList `json:"allowed_organizations,omitzero"`
	AllowedMetadataExtensions  StringList `json:"allowed_metadata_extensions,omitzero"`
	RequiredExtensions         StringList `json:"required_extensions,omitzero"`

	// Signet does not ask OCSP responders, so true is refused.
	OCSPEnabled         Bool `json:"ocsp_enabled,omitzero"`
	OCSPFailOpen        Bool `json:"ocsp_fail_open,omitzero"`
	OCSPQueryAllServers Bool `json:"ocsp_query_all_servers,omitzero"`
}

// CertRoleData is the response data for GET auth/:mount/certs/:role.
type CertRoleData struct {
	TokenSettingsData

	Certificate                string   `json:"certificate"`
	DisplayName                string   `json:"display_name"`
	AllowedNames               []string `json:"allowed_names"`
	AllowedCommonNames         []string `json:"allowed_common_names"`
	AllowedDNSSANs             []string `json:"allowed_dns_sans"`
	AllowedEmailSANs           []string `json:"allowed_email_sans"`
	AllowedURISANs             []string `json:"allowed_uri_sans"`
	AllowedOrganizationalUnits []string `json:"allowed_organizational_units"`
	AllowedOrganizations       []string `json:"allowed_organizations"`
	AllowedMetadataExtensions  []string `json:"allowed_metadata_extensions"`
	RequiredExtensions         []string `json:"required_extensions"`

	// Always false.
	OCSPEnabled         bool `json:"ocsp_enabled"`
	OCSPFailOpen        bool `json:"ocsp_fail_open"`
	OCSPQueryAllServers bool `json:"ocsp_query_all_servers"`
}

// CRLRequest is the body of POST auth/:mount/crls/:name.
type CRLRequest struct {
	CRL String `json:"crl,omitzero"` // PEM, or DER in base64
	URL String `json:"url,omitzero"` // refused: Signet fetches no CRL
}

// CRLData is the response data for GET auth/:mount/crls/:name.
type CRLData struct {
	Serials map[string]struct{} `json:"serials"` // the revoked serial numbers, in decimal
}
