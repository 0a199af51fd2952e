package wire

// CertLoginRequest is the body of POST auth/:mount/login for the method cert. The credential is the
// client certificate of the connection.
type CertLoginRequest struct {
	Name String `json:"name,omitzero"` // Name of the role. If it is absent, Signet tries all roles.
}

// CertConfigRequest is the body of POST auth/:mount/config for the method cert.
type CertConfigRequest struct {
	// Allow tokens to be renewed without the certificate that they logged in with.
	DisableBinding Bool `json:"disable_binding,omitzero" widens:"on"`
}

// CertConfigData is the response data for GET auth/:mount/config for the method cert.
type CertConfigData struct {
	DisableBinding bool `json:"disable_binding"` // Whether tokens can be renewed without the certificate of their login.
}

// CertRoleRequest is the body of POST auth/:mount/certs/:role. Absent fields are left unchanged. In a pattern, `*`
// matches any text, and an empty list of patterns allows every certificate.
type CertRoleRequest struct {
	TokenSettings

	// The trusted CA certificates, or one client's certificate, in PEM.
	Certificate String `json:"certificate,omitzero" api:"required"`
	// Name of the role's tokens in the audit log. It defaults to the role's name.
	DisplayName String `json:"display_name,omitzero" widens:"never"`
	// Patterns for the common name, a DNS name, or an email address. One of them must match.
	AllowedNames StringList `json:"allowed_names,omitzero" widens:"add unset=any"`
	// Patterns for the common name, in which `*` matches any text. One of them must match.
	AllowedCommonNames StringList `json:"allowed_common_names,omitzero" widens:"add unset=any"`
	// Patterns for a DNS name in the certificate. One of them must match.
	AllowedDNSSANs StringList `json:"allowed_dns_sans,omitzero" widens:"add unset=any"`
	// Patterns for an email address in the certificate. One of them must match.
	AllowedEmailSANs StringList `json:"allowed_email_sans,omitzero" widens:"add unset=any"`
	// Patterns for a URI in the certificate, such as a SPIFFE ID. One of them must match.
	AllowedURISANs StringList `json:"allowed_uri_sans,omitzero" widens:"add unset=any"`
	// Patterns for an organizational unit of the subject. One of them must match.
	AllowedOrganizationalUnits StringList `json:"allowed_organizational_units,omitzero" widens:"add unset=any"`
	// Patterns for an organization of the subject. One of them must match.
	AllowedOrganizations StringList `json:"allowed_organizations,omitzero" widens:"add unset=any"`
	// OIDs of the extensions to copy into the token's metadata.
	AllowedMetadataExtensions StringList `json:"allowed_metadata_extensions,omitzero"`
	// Extensions that the certificate must have. Write `OID:pattern` for a string, or `hex:OID:pattern` to match the
	// DER encoding.
	RequiredExtensions StringList `json:"required_extensions,omitzero" widens:"remove"`
	// Must be false, because Signet doesn't support OCSP. Upload a CRL instead.
	OCSPEnabled Bool `json:"ocsp_enabled,omitzero" api:"compat"`
	// Stored and reported, but has no effect.
	OCSPFailOpen Bool `json:"ocsp_fail_open,omitzero" api:"compat"`
	// Stored and reported, but has no effect.
	OCSPQueryAllServers Bool `json:"ocsp_query_all_servers,omitzero" api:"compat"`
	// Stored and reported, but has no effect.
	OCSPCACertificates String `json:"ocsp_ca_certificates,omitzero" api:"compat"`
	// Stored and reported, but has no effect.
	OCSPServersOverride StringList `json:"ocsp_servers_override,omitzero" api:"compat"`
	// Stored and reported, but has no effect.
	OCSPMaxRetries Int `json:"ocsp_max_retries,omitzero" default:"4" api:"compat"`
	// Stored and reported, but has no effect.
	OCSPThisUpdateMaxAge Duration `json:"ocsp_this_update_max_age,omitzero" api:"compat"`
}

// CertRoleData is the response data for GET auth/:mount/certs/:role.
type CertRoleData struct {
	TokenSettingsData

	Certificate string `json:"certificate"`  // The trusted certificates, in PEM.
	DisplayName string `json:"display_name"` // Name of the role's tokens in the audit log.
	// Patterns for a common name, DNS name, or email address.
	AllowedNames               []string `json:"allowed_names"`
	AllowedCommonNames         []string `json:"allowed_common_names"`         // Patterns for the common name.
	AllowedDNSSANs             []string `json:"allowed_dns_sans"`             // Patterns for a DNS name.
	AllowedEmailSANs           []string `json:"allowed_email_sans"`           // Patterns for an email address.
	AllowedURISANs             []string `json:"allowed_uri_sans"`             // Patterns for a URI.
	AllowedOrganizationalUnits []string `json:"allowed_organizational_units"` // Patterns for an organizational unit.
	AllowedOrganizations       []string `json:"allowed_organizations"`        // Patterns for an organization.
	// OIDs of the extensions that are copied into metadata.
	AllowedMetadataExtensions []string `json:"allowed_metadata_extensions"`
	RequiredExtensions        []string `json:"required_extensions"`      // Extensions that the certificate must have.
	OCSPEnabled               bool     `json:"ocsp_enabled"`             // Always false.
	OCSPFailOpen              bool     `json:"ocsp_fail_open"`           // Stored, but has no effect.
	OCSPQueryAllServers       bool     `json:"ocsp_query_all_servers"`   // Stored, but has no effect.
	OCSPCACertificates        string   `json:"ocsp_ca_certificates"`     // Stored, but has no effect.
	OCSPServersOverride       []string `json:"ocsp_servers_override"`    // Stored, but has no effect.
	OCSPMaxRetries            int64    `json:"ocsp_max_retries"`         // Stored, but has no effect.
	OCSPThisUpdateMaxAge      int64    `json:"ocsp_this_update_max_age"` // Stored, but has no effect.
}

// CRLRequest is the body of POST auth/:mount/crls/:name.
type CRLRequest struct {
	CRL String `json:"crl,omitzero" api:"required"` // The certificate revocation list, in PEM or as base64-encoded DER.
	URL String `json:"url,omitzero" api:"compat"`   // Must be empty, because Signet doesn't fetch revocation lists.
}

// CRLData is the response data for GET auth/:mount/crls/:name.
type CRLData struct {
	Serials map[string]struct{} `json:"serials"` // The revoked serial numbers in decimal, each with an empty object as its value.
}
