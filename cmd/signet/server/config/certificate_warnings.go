//go:build linux || darwin

package config

import (
	"slices"

	"github.com/zclconf/go-cty/cty"

	"github.com/signet-kms/signet/client/savedtext"
)

// warnOfCertificates warns about damaged certificates in the files that any block names.
// The node still starts, because it may need only the other certificates in the file.
func (c *Config) warnOfCertificates() {
	fields := []string{"tls_cert_file", "tls_ca_cert", "tls_client_cert", "tls_client_ca_file", "leader_ca_cert_file"}

	for _, a := range attributesOf(c.body) {
		value := valueOf(a)
		isText := value.IsKnown() && !value.IsNull() && value.Type() == cty.String
		if !isText || !slices.Contains(fields, a.Name) {
			continue
		}

		if warning := savedtext.CertificateFileWarning(value.AsString()); warning != "" {
			c.warn(&lineError{c.file, a.NameRange.Start.Line, fieldErrorf(a.Name, "%s", warning)})
		}
	}
}
