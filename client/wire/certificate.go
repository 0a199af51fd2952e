package wire

// ExportCertificateChain is the kind for :mount/export/:kind/:name that returns each version's
// certificate chain as PEM, in a [KeyExport].
const ExportCertificateChain = "certificate-chain"

// CSRRequest is the body of POST :mount/keys/:name/csr. The response data is [CSRData].
type CSRRequest struct {
	Version Int `json:"version,omitzero"` // The key version, by default the one that currently signs.
	// A certificate request in PEM, signed by any key, whose subject and extensions are copied to the new request.
	CSR String `json:"csr,omitzero"`
}

// CSRData is a certificate request that a key version signed.
type CSRData struct {
	Name string `json:"name"` // The name of the key.
	Type string `json:"type"` // The type of the key.
	CSR  string `json:"csr"`  // The PKCS #10 certificate request, in PEM.
}

// CertificateRequest is the body of POST :mount/keys/:name/set-certificate. The response data is
// [CertificateData].
type CertificateRequest struct {
	Version Int `json:"version,omitzero"` // The key version, by default the one that currently signs.
	// The certificate chain in PEM, starting with the version's own certificate.
	CertificateChain String `json:"certificate_chain,omitzero" api:"required"`
}

// CertificateData is the certificate chain that was stored.
type CertificateData struct {
	Name             string `json:"name"`              // The name of the key.
	Type             string `json:"type"`              // The type of the key.
	CertificateChain string `json:"certificate-chain"` // The certificate chain in PEM. As in Vault, the name has a hyphen.
}
